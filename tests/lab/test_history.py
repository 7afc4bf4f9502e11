"""The pages after real runs with different selections: green, red with two faults, another subset, and green again."""

import re
import shutil
from dataclasses import replace

from clusterspec.lab.faults.catalogue.public_path import INGRESS_ABSENT
from clusterspec.lab.faults.injection import get_journal_dir, inject_faults
from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT
from clusterspec.probes.waiting import NO_PROGRESS
from tests.shared_lab import REPORTS, ROOT, outcome
from tests.unit.reports.links import find_broken_links
from tests.unit.reports.saved import Saved
from tests.unit.reports.test_states import ALL_PAGES

SMOKE = ("-m", "smoke")
NO_PODS = kubernetes.ObjectChanged(
    "/apis/apps/v1/namespaces/matrix/deployments/synapse", {"spec": {"replicas": 0}}
)
WRONG_PORT = kubernetes.ObjectChanged(
    "/api/v1/namespaces/test-app/services/test-web-server",
    {"spec": {"ports": {EACH_ELEMENT: {"targetPort": 8081}}}},
)


def begin_with_a_green_run(kept, out):
    """Take over the full run that has built this lab, if there is one."""
    built = outcome(0, "", ROOT / "reports/out").results
    if built.get("identity") != kept.target().identity or built["red"] or built["provider"] != "lab":
        return kept.specification(*SMOKE, workers=2, out=out).results
    shutil.copytree(ROOT / "reports/out/runs" / built["run_id"], out / "runs" / built["run_id"])
    for name in ALL_PAGES:
        shutil.copy(ROOT / "reports/out" / name, out)
    return built


def test_the_pages_tell_the_whole_state_after_each_run(kept):
    out, target = REPORTS / "history", kept.target()
    shutil.rmtree(out, ignore_errors=True)
    saved = Saved(out)
    green = begin_with_a_green_run(kept, out)
    assert saved.list_green_pages() == ALL_PAGES

    # Not with --fault, which would keep the run out of the history.
    faults = [
        replace(INGRESS_ABSENT, slug=slug, kind=kind, shows=None)
        for slug, kind in {
            "chat_absent": NO_PODS,
            "wrong_port": WRONG_PORT,
        }.items()
    ]
    with inject_faults(faults, target, get_journal_dir(target), progress=lambda _: NO_PROGRESS):
        red = kept.specification(*SMOKE, inventory=kept.impatient, workers=2, out=out)
        objects = {root["cause"]["object"] for root in red.results["roots"] if root["cause"]}
        assert {"Deployment matrix/synapse", "Service test-app/test-web-server"} <= objects, red.end
        assert (saved.list_green_pages(), red.results["changes"]["since"]) == ([], green["run_id"])
        assert find_broken_links(out) == []
        assert re.search(rf'Last passed <a href="./runs/{green["run_id"]}/', saved.read())
        lines = {line["text"]: line["state"] for line in red.results["roadmap"]["lines"]}
        assert lines["Matrix, with single sign-on"] == "fails"
        assert lines["The VPS passes TLS through to the cluster"] != "fails"
        assert red.results["roadmap"]["counts"]["holds"] > green["roadmap"]["counts"]["holds"] / 2

        subset = kept.specification("--scenario=axfr-complete", out=out)
        assert (subset.code, saved.list_green_pages(), find_broken_links(out)) == (0, [], []), subset.end
        assert re.search(rf'Since:</b>\s*<a href="./runs/{red.results["run_id"]}/', saved.read())
        assert "the transferred records" in saved.words()

    kept.be_healthy()
    again = kept.specification(*SMOKE, workers=2, out=out)
    assert (again.code, saved.list_green_pages(), find_broken_links(out)) == (0, ALL_PAGES, []), again.end
    assert {*again.results["changes"]["recovered"]} == {
        name for name, one in red.verdicts.items() if one in {"fail", "unknown"}
    }
