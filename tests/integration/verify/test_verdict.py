"""A verification waits for the cluster, is red only for what is new, and is never green before it has settled."""

from dataclasses import replace

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.record.model import Cause, Scenario, Verdict
from clusterspec.reports.record.recorder import Recorder
from clusterspec.verify.changes import runs
from clusterspec.verify.memory.baseline import Baseline
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.verdicts.comparison import Comparison
from tests.apiserver.objects import READY, container, waiting
from tests.apiserver.site import Site, ago, ended, running
from tests.unit.verify.story import NEW, OLD, Repository, flux, named, recorded, shop, taken, verified

NEXT = "example.org/app:2"
LEGACY = "Deployment shop/legacy: CrashLoopBackOff"
NOT_FOUND = waiting("ErrImagePull", f"failed to resolve reference {NEXT}: not found")
BLOCKED = [("Ready", "False", "DependencyNotReady", "dependency 'shop/base' is not ready")]
BROKEN = [("Ready", "False", "BuildFailed", "kustomize build failed: yaml: line 3")]


def rolling(pod):
    return shop(READY, pod, revision=NEW, image=NEXT, outdated=1)


def test_a_harmless_rollout_on_a_red_cluster_is_green_once_it_finishes(tmp_path):
    moments = {
        0: shop(),
        7: shop(revision=NEW, applied=OLD),
        9: rolling(running(1)),
        30: shop(revision=NEW, image=NEXT),
    }
    found, seconds = verified(shop(), moments, tmp_path)
    assert (found.colour, found.headline, named(found.still_there)) == ("green", "no new problem", [LEGACY])
    assert 35 <= seconds <= 37
    assert found.passes.startswith("compared with the run of ")
    assert found.passes.endswith("(1 object changed)")


def test_a_new_crash_is_red_even_if_its_scenario_was_already_red(tmp_path):
    found, seconds = verified(shop(), {0: rolling(running(1)), 12: rolling(ended())}, tmp_path)
    assert (found.colour, named(found.problems)) == ("red", ["Deployment shop/web: CrashLoopBackOff"])
    assert named(found.still_there) == [LEGACY]
    assert seconds < 60, "it has not waited for the end of the rollout"
    cause = found.problems[0].cause
    assert f"image: example.org/app:1 → {NEXT}" in cause.change
    assert (cause.commit, cause.revert) == ("", ""), "the range may also contain a fix"


def test_an_image_that_does_not_exist_ends_the_wait_at_once(tmp_path):
    found, seconds = verified(shop(), {0: rolling(NOT_FOUND)}, tmp_path)
    assert named(found.problems) == ["Deployment shop/web: ImagePullBackOff"]
    assert seconds <= 16


def test_a_crash_that_recovers_on_restart_is_green(tmp_path):
    found, _ = verified(shop(), {0: rolling(ended()), 22: shop(revision=NEW, image=NEXT)}, tmp_path)
    assert found.colour == "green"


@pytest.mark.parametrize(("listed_again_at", "colour"), [(12, "green"), (1000, "unknown")])
def test_a_truncated_list_is_requested_again(listed_again_at, colour, tmp_path):
    cut = shop(revision=NEW)
    cut.unread = {"Deployment": "truncated: closed without an answer"}
    found, seconds = verified(shop(), {0: cut, listed_again_at: shop(revision=NEW)}, tmp_path)
    assert (found.colour, 12 <= seconds < 60) == (colour, True)


def test_a_pod_that_is_ready_between_two_crashes_has_not_settled(tmp_path):
    last = {"reason": "Error", "exitCode": 3, "startedAt": ago(4), "finishedAt": ago(2)}
    restarted = {**READY, "containerStatuses": [container(ready=True, restarts=1, last=last)]}
    moments = {0: shop(restarted, revision=NEW, image=NEXT), 15: shop(ended(), revision=NEW, image=NEXT)}
    assert verified(shop(), moments, tmp_path)[0].colour == "red"


@pytest.mark.parametrize(
    ("site", "pending"),
    [
        (shop, "GitRepository shop/git: it is at aaaaaaaaaa, and has not fetched bbbbbbbbbb yet"),
        (
            lambda: shop(revision=NEW, applied=OLD),
            "Kustomization shop/apps: it has not applied the revision of its source yet",
        ),
        (lambda: rolling(running(20)), "Deployment shop/web: 1 pod still to be replaced"),
    ],
)
def test_a_cluster_that_has_not_settled_is_unknown(site, pending, tmp_path):
    found, seconds = verified(shop(), {0: site()}, tmp_path, timeout=40)
    assert (found.colour, found.headline, found.pending) == (
        "unknown",
        "the cluster has not settled",
        (pending,),
    )
    assert seconds == 40


def test_without_an_earlier_run_all_problems_are_reported(tmp_path):
    found, _ = verified(None, {0: shop(revision=NEW)}, tmp_path)
    assert (found.colour, found.headline, named(found.problems)) == ("red", "1 problem", [LEGACY])
    assert found.passes == "there is no run from before the change, so all problems are reported"


def test_a_failure_that_the_commit_fixes_does_not_fail_the_verification(tmp_path):
    moments = {0: shop(NOT_FOUND, image=NEXT), 40: shop(revision=NEW, legacy=READY)}
    found, _ = verified(shop(), moments, tmp_path)
    assert (found.colour, named(found.mended)) == ("green", [LEGACY])


def test_an_old_failure_with_another_reason_is_not_new(tmp_path):
    found, _ = verified(shop(), {0: shop(revision=NEW, legacy=ended(137, "OOMKilled"))}, tmp_path)
    assert (found.colour, found.still_there, named(found.unrelated), found.mended) == (
        "green",
        (),
        ["Deployment shop/legacy: OOMKilled"],
        (),
    )


@pytest.mark.parametrize(
    ("committed", "age"),
    [(ago(60), "older"), (ago(7200), "new"), ("", "new")],
    ids=["later", "earlier", "unknown"],
)
def test_without_a_changed_object_only_failures_older_than_the_commit_count_as_old(committed, age):
    before, now = taken(shop(legacy=READY)), taken(shop(revision=NEW, legacy=running(3600)))
    earlier = BaselineRun(recorded(before[0]), before[1])
    comparison = Comparison(earlier, now[1], is_of_a_commit=True, committed=committed)
    ages = {
        comparison.age(result.id, cause)
        for result in recorded(now[0]).scenarios
        for cause in result.diagnosis
    }
    assert ages == {age}


def test_a_commit_that_changes_only_a_secret_value_can_be_blamed(tmp_path):
    repository = Repository(tmp_path)
    old, new = (repository.commit({"apps/secret.yaml": f"kind: Secret\ndata: {value}"}) for value in "ab")
    found, _ = verified(shop(revision=old), {0: shop(ended(), revision=new)}, tmp_path, revision=new)
    assert [(entry.cause.object, entry.cause.commit) for entry in found.problems] == [
        ("Deployment shop/web", new)
    ]


def test_a_run_on_a_cluster_without_pods_can_be_the_baseline(tmp_path):
    snapshot, fingerprint = taken(Site("shop"))
    Recorder(tmp_path, Redactor()).whole_run(recorded(snapshot))
    assert Baseline(tmp_path, "home", None).compare(snapshot, fingerprint).earlier is not None


@pytest.mark.parametrize(("image", "age"), [(NEXT, "still there"), ("example.org/app:1", "new")])
def test_an_old_scenario_failure_counts_as_new_once_its_path_has_changed(image, age, tmp_path):
    cause = Cause("Deployment shop/web", "ErrorAnswer")
    failed = Scenario("own", "", "", Verdict.FAIL, diagnosis=(cause,))
    for number, (site, more) in enumerate(((shop(image=NEXT), (failed,)), (shop(image=image), ()))):
        snapshot, fingerprint = taken(site)
        run, recorder = recorded(snapshot), Recorder(tmp_path, Redactor())
        recorder.whole_run(
            replace(run, id=f"2026010{number + 1}T000000Z-000000", scenarios=(*run.scenarios, *more))
        )
        runs.save_fingerprint(fingerprint, recorder.folder, Redactor())
    comparison = Baseline(tmp_path, "home", None).compare(*taken(shop(image=image, revision=NEW)))
    assert comparison.age("own", cause) == age


def test_green_result_lists_what_was_observed_and_left_out(tmp_path):
    site = shop(revision=NEW, legacy=False)
    site.service()
    site.ingress()
    found, _ = verified(site, {0: site}, tmp_path)
    assert found.observed == (
        "observed 7 objects, 0 hosts, 0 logins and 0 scenarios; left out: 1 host and the --network checks"
    )


def test_a_revision_that_cannot_be_built_is_red(tmp_path):
    found, _ = verified(shop(), {0: shop(revision=NEW, applied=OLD, attempted=NEW, said=BROKEN)}, tmp_path)
    assert named(found.problems) == ["Kustomization shop/apps: BuildFailed"]
    assert found.problems[0].cause.change == f"within {OLD[:10]}..{NEW[:10]}"


def test_verify_does_not_wait_for_health_checks_that_an_old_failure_blocks(tmp_path):
    checking = [("Ready", "Unknown", "Progressing"), ("Healthy", "Unknown", "Progressing")]
    found, seconds = verified(
        shop(), {0: shop(revision=NEW, applied=OLD, attempted=NEW, said=checking)}, tmp_path
    )
    assert (found.colour, seconds) == ("green", 5)


@pytest.mark.parametrize(("file", "colour"), [("apps/web.yaml", "green"), ("late/job.yaml", "unknown")])
def test_a_commit_for_a_blocked_kustomization_is_not_verified(file, colour, tmp_path):
    repository = Repository(tmp_path)
    old, new = repository.commit({"README": ""}), repository.commit({file: "kind: Nothing"})

    def with_blocked(revision):
        site = shop(revision=revision)
        flux(site, revision, OLD, name="base", attempted=revision, said=BROKEN)
        flux(site, revision, OLD, name="late", said=BLOCKED, dependsOn=[{"name": "base"}])
        return site

    found, _ = verified(with_blocked(old), {0: with_blocked(new)}, tmp_path, revision=new)
    why = "it depends on Kustomization shop/base, which is not ready"
    assert (found.colour, found.headline == "the commit has not been applied") == (
        colour,
        colour == "unknown",
    )
    assert (found.pending == (f"Kustomization shop/late has not applied the change: {why}",)) == (
        colour == "unknown"
    )
    assert (f"Kustomization shop/late: {why}" in map(str, found.gaps)) == (colour == "green")
