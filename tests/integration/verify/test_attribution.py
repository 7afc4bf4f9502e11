"""Which of the commits of one push a new problem is laid on."""

import copy
from dataclasses import replace

import pytest
import yaml

from clusterspec.reports.evaluation.digest import DigestEntry, build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.record.model import Cause
from clusterspec.verify.gitops.revision import GitHistory
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.settling.watch import ClusterObservation
from clusterspec.verify.verdicts import faults, verdict
from clusterspec.verify.verdicts.attribution import Attribution
from clusterspec.verify.verdicts.comparison import Comparison
from tests.unit.verify.story import APPLIED_BY, Repository, recorded, shop, taken

CRASH = Cause("Deployment shop/web", "CrashLoopBackOff")
EDITS = {
    "label": lambda objects: objects["web"]["metadata"]["labels"].update(team="shop"),
    "restart": lambda objects: objects["web"]["spec"]["template"]["metadata"].update(
        annotations={"kubectl.kubernetes.io/restartedAt": "now"}
    ),
    "filter": lambda objects: objects["web"]["spec"]["template"]["spec"]["containers"][0].update(
        args=["--label-filter=a"]
    ),
    "elsewhere": lambda objects: objects["other"]["data"].update(mode="fast"),
}


def pushed(edits, folder, image="example.org/app:1"):
    """Return the comparison after a commit for each edit."""
    repository, site = Repository(folder), shop(legacy=False, image=image)
    other = site.add("ConfigMap", "other", metadata={"labels": {**APPLIED_BY}}, data={"mode": "slow"})
    objects = copy.deepcopy({"web": site.item("Deployment"), "other": other})

    def commit(title):
        files = {f"apps/{name}.yaml": yaml.safe_dump(item) for name, item in objects.items()}
        live = shop(revision=repository.commit(files, title), legacy=False)
        live.items = [
            *(one for one in live.items if one["kind"] != "Deployment"),
            *copy.deepcopy(objects).values(),
        ]
        return taken(live)

    snapshot, before = commit("first")
    for edit in edits:
        EDITS[edit](objects)
        now = commit(edit)[1]
    return Comparison(BaselineRun(recorded(snapshot), before), now, is_of_a_commit=True), snapshot


@pytest.mark.parametrize(
    ("edits", "blamed"),
    [(["label", "elsewhere"], "elsewhere"), (["label"], "label"), (["restart", "elsewhere"], "restart")],
)
def test_a_label_on_the_path_is_blamed_only_if_nothing_else_has_changed(edits, blamed, tmp_path):
    comparison, snapshot = pushed(edits, tmp_path)
    entry = DigestEntry(CRASH, tuple(scenario.id for scenario in recorded(snapshot).scenarios))
    found = Attribution(comparison, GitHistory(tmp_path), (), lambda _: ()).attribute(entry)
    assert f"“{blamed}”" in found.cause.change
    assert found.cause.commit


def test_a_missing_dns_record_is_attributed_to_a_change_of_external_dns(tmp_path):
    comparison, snapshot = pushed(["filter", "elsewhere"], tmp_path, "example.org/external-dns:1")
    cause = Cause("Name a.example.org", "NameNotResolved", affects=("a.example.org",))
    entry = DigestEntry(cause, tuple(scenario.id for scenario in recorded(snapshot).scenarios))
    change = Attribution(comparison, GitHistory(tmp_path), (), lambda _: ()).attribute(entry).cause.change
    assert change.startswith("Deployment shop/web: ")
    assert "“filter”" in change


def test_a_regression_warning_gets_a_commit_only_if_its_object_is_affected(tmp_path):
    attribution = Attribution(pushed(["filter"], tmp_path)[0], GitHistory(tmp_path), (), lambda _: ())
    affected, unrelated = (
        attribution.attribute_warning(
            DigestEntry(Cause(f"Deployment shop/{name}", "SignalLost"), ("still-served",))
        )
        for name in ("web", "db")
    )
    assert affected.cause.commit
    assert not unrelated.cause.change


def test_websites_broken_by_the_same_change_are_merged_into_one_problem(tmp_path):
    comparison, snapshot = pushed(["elsewhere"], tmp_path)
    run = recorded(snapshot)
    failures = {
        "a.example.org": "NameNotResolved",
        "b.example.org": "NameNotResolved",
        "c.example.org": "NoAnswer",
    }
    problems = tuple(
        DigestEntry(
            Cause(f"Name {host}", reason, affects=(host,)), tuple(scenario.id for scenario in run.scenarios)
        )
        for host, reason in failures.items()
    )
    seen = replace(build_digest(run, evaluate_run(run)), problems=problems)
    look = ClusterObservation(snapshot, comparison, run.scenarios, is_final=True)
    found = verdict.decide(verdict.Evidence(look, [seen], run.scenarios, GitHistory(tmp_path)))
    [problem], _ = faults.merge_by_fault(found.problems, [])
    assert problem.cause.affects == ("a.example.org", "b.example.org")
    assert problem.cause.effects[-1] == "Name c.example.org (c.example.org is down)"
    assert problem.cause.commit
