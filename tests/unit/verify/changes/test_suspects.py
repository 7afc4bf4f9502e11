"""What a run says of the changes on the path of a failure, by the runs before it."""

from dataclasses import replace

import pytest

from clusterspec.check.health import Ref
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.record import archive, store
from clusterspec.reports.record.model import Cause, Verdict
from clusterspec.reports.record.recorder import Recorder
from clusterspec.reports.text import console
from clusterspec.verify import changes
from clusterspec.verify.changes import runs
from clusterspec.verify.changes.paths import PathStart
from tests.unit.reports.made import run, scenario
from tests.unit.verify.changes.objects import (
    APPS,
    WEB,
    at_commit,
    by_name,
    container,
    fingerprint,
    made,
    shop,
    write,
)

SHOP = [PathStart(Ref("Host", "", "shop.example.org"), is_subject=True)]
PASSES, FAILS = scenario("answers"), scenario("answers", Verdict.FAIL)
CRASH = Cause(str(WEB), "CrashLoopBackOff", "it ends", "Read its log.", change="a guess by time")
BLOG_CRASH = Cause("Deployment shop/blog", "CrashLoopBackOff")


class Nights:
    def __init__(self, out):
        self.out, self.day, self.checkouts = out, 1, []

    def __call__(self, cluster, *scenarios, target="lab", starts=SHOP, built="once"):
        """Record the run of the next day, and return its digest."""
        self.day += 1
        began = f"2030-01-{self.day:02}T00:00:00Z"
        record = run(*scenarios, id=f"203001{self.day:02}T000000Z-0000", started=began, target=target)
        if cluster is not None:
            taken = replace(fingerprint(cluster, self.day), cluster=built)
            runs.save_fingerprint(taken, store.run_folder(self.out, record.id), Redactor())
            record = runs.annotate_with_changes(record, taken, self.out, self.checkouts, lambda _: starts)
        return build_digest(record, Recorder(self.out).whole_run(record)[0])


@pytest.fixture
def night(tmp_path):
    return Nights(tmp_path / "out")


def failing_by(*causes):
    return replace(FAILS, diagnosis=causes, causes=(causes[0].reason,), root=causes[0].reason)


def edited(cluster, name, commit, day=2, **fields):
    cluster = at_commit(cluster, commit * 40 if len(commit) == 1 else commit)
    container(write(cluster[name], at=f"2030-01-{day:02}T12:00:00Z")).update(fields)
    return cluster


def test_failures_are_listed_below_a_confirmed_cause(night):
    cause = Cause(object=str(WEB), reason="ScaledToZero", message="it is scaled to 0")
    (problem,) = night(shop(), failing_by(cause)).problems
    assert console.format_problem(problem)[:3] == [
        f"✖ {WEB}  ScaledToZero",
        "  it is scaled to 0",
        "  Failed: steps/made.py::answers: it did not.",
    ]


def test_scenarios_without_a_cause_share_the_change_as_their_suspect(night):
    night(shop(), PASSES, scenario("sells"))
    after = edited(edited(shop(), "Deployment shop/blog", "b", image="blog:2"), str(WEB), "b", args=[])
    found = night(after, FAILS, scenario("sells", Verdict.FAIL))
    (problem,) = found.problems
    assert len(problem.scenarios) == 2
    assert [line for line in console.format_problem(problem) if "since" not in line] == [
        "Failed: steps/made.py::answers and steps/made.py::sells: it did not.",
        (
            "  containers[main].args[--policy]=sync removed; at 2030-01-02 12:00:00 UTC by kustomize-controller. "
            "It came within aaaaaaaaaa..bbbbbbbbbb."
        ),
        "  Next: Inspect the object:",
        "    kubectl -n shop describe deployment/web",
    ]
    assert (problem.cause.object, problem.cause.suspect, problem.cause.commit) == (str(WEB), True, "")


def test_blamed_object_is_annotated_with_a_change_to_any_dependency(night):
    starts = [replace(start, is_subject=False) for start in SHOP]
    night(shop(), PASSES, starts=starts)
    blamed = failing_by(Cause("Application shop", "LoginFails", blamed=True))
    (problem,) = night(edited(shop(), str(WEB), "b", args=[]), blamed, starts=starts).problems
    assert problem.cause.change.startswith(f"{WEB}: containers[main].args[--policy]=sync removed")


def test_change_to_an_unrelated_object_is_not_a_suspect(night):
    night(shop(), PASSES)
    assert (
        night(edited(shop(), "Deployment shop/blog", "b", image="blog:2"), FAILS).problems[0].cause.object
        == ""
    )


@pytest.mark.parametrize("earlier", [None, shop()])
def test_a_run_without_a_fingerprint_or_of_a_former_cluster_is_not_compared(night, earlier):
    night(earlier, PASSES, built="before")
    assert night(edited(shop(), str(WEB), "b", args=[]), FAILS).problems[0].cause.object == ""


def test_change_made_after_the_first_failure_is_not_a_suspect(night):
    night(shop(), PASSES)
    broken = edited(shop(), "Deployment shop/db", "b", image="db:2")
    night(broken, FAILS)
    cause = night(edited(broken, str(WEB), "c", day=3, args=[]), FAILS).problems[0].cause
    assert (cause.object, cause.revert) == ("Deployment shop/db", "")
    assert "within aaaaaaaaaa..bbbbbbbbbb" in cause.message
    assert "web" not in cause.message


def test_checks_between_nightly_runs_narrow_the_commit_range(night):
    night(shop(), PASSES)
    night(shop("b" * 40), PASSES, target="check")
    broken = edited(shop(), str(WEB), "c", day=3, args=[])
    night(broken, PASSES, target="check")
    assert "bbbbbbbbbb..cccccccccc" in night(at_commit(broken, "d" * 40), FAILS).problems[0].cause.message


def test_an_edit_made_before_the_last_passing_run_is_not_a_suspect(night):
    changed = edited(shop(), str(WEB), "b", day=1, image="app:2")
    night(changed, PASSES)
    assert night(changed, failing_by(CRASH)).problems[0].cause.change == ""


def test_additional_finding_in_a_failing_scenario_is_new_and_has_its_own_change(night):
    night(shop(), failing_by(BLOG_CRASH), starts=[])
    found = night(edited(shop(), str(WEB), "b", image="app:2"), failing_by(BLOG_CRASH, CRASH), starts=[])
    assert [(entry.is_new, bool(entry.cause.change)) for entry in found.problems] == [
        (False, False),
        (True, True),
    ]


def test_cause_in_another_object_is_annotated_with_the_change_to_the_scenario_subject(night):
    night(shop(), PASSES)
    found = night(edited(shop(), str(WEB), "b", args=["--log-level=debug"]), failing_by(BLOG_CRASH))
    assert "args[--log-level]=debug added" in found.problems[0].cause.change


def test_helm_release_and_its_rendered_objects_are_one_suspect(night):
    before = shop() | by_name([made("HelmRelease shop/web", spec={"values": {"policy": "sync"}})])
    own = {"helm.toolkit.fluxcd.io/name": "web", "helm.toolkit.fluxcd.io/namespace": "shop"}
    before[str(WEB)]["metadata"]["labels"] = own
    night(before, PASSES)
    after = edited(before, str(WEB), "b", args=["--policy=upsert-only"])
    write(after["HelmRelease shop/web"])["spec"]["values"] = {"a": True}
    (problem,) = night(after, FAILS).problems
    assert problem.cause.object == "HelmRelease shop/web"
    assert "spec.values.policy=sync removed" in problem.cause.message
    assert (
        "This also changed Deployment shop/web: containers[main].args[--policy]: sync → upsert-only."
        in problem.cause.message
    )


def test_generated_configmap_is_reported_by_its_changed_key_and_not_as_a_new_object(night):
    def generated(suffix, level):
        cluster = shop() | by_name([made(f"ConfigMap shop/app-{suffix}", data={"LEVEL": level, "a": "b"})])
        container(cluster[str(WEB)])["envFrom"] = [{"configMapRef": {"name": f"app-{suffix}"}}]
        return cluster

    night(generated("2456789bcd", "info"), PASSES)
    cause = night(generated("fghkmt2456", "debug"), FAILS).problems[0].cause
    assert (cause.object, cause.message.partition(";")[0]) == (
        "ConfigMap shop/app-fghkmt2456",
        "data.LEVEL: info → debug",
    )


def test_fingerprint_is_kept_when_run_evidence_is_pruned(night):
    for _ in range(3):
        night(shop(), PASSES)
    archive.prune_runs(night.out, evidence=1)
    assert {file.name for file in store.list_saved_runs(night.out)[-1].iterdir()} == {
        "index.html",
        store.RESULTS_FILE,
        changes.FILE,
    }


def test_cause_lists_only_the_changes_that_can_produce_it(night):
    night(shop(), PASSES)
    after = edited(
        edited(shop(), "Deployment shop/db", "b", args=["--fast"]), str(WEB), "b", image="app:2", args=[]
    )
    change = night(after, failing_by(replace(CRASH, reason="ImagePullBackOff"))).problems[0].cause.change
    assert ("image" in change, "args" in change, "shop/db" in change) == (True, False, False)


def test_new_label_is_not_reported_as_the_change_behind_a_cause(night):
    night(shop(), PASSES)
    after = shop("b" * 40)
    write(after[str(WEB)])["metadata"]["labels"]["team"] = "sales"
    assert night(after, failing_by(CRASH)).problems[0].cause.change == ""


def test_failed_revision_is_taken_from_the_first_failing_run(night):
    def failing_at(commit):
        cluster = shop()
        cluster[str(APPS)]["status"]["lastAttemptedRevision"] = f"main@sha1:{commit * 40}"
        return cluster

    night(shop(), PASSES)
    night(failing_at("b"), failing_by(Cause(str(APPS), "BuildFailed")))
    cause = night(failing_at("c"), failing_by(Cause(str(APPS), "BuildFailed"))).problems[0].cause
    assert cause.change.endswith("within aaaaaaaaaa..bbbbbbbbbb.")
