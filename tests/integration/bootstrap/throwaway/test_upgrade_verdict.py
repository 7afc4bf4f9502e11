"""The verdict on an upgrade, with scripted statuses. Those of HelmReleases follow the source of helm-controller."""

from dataclasses import replace

import pytest

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.throwaway import MARKER_LOST
from clusterspec.reports.record.model import Cause, Scenario, Verdict
from clusterspec.verify.memory.earlier import BaselineRun
from clusterspec.verify.settling.watch import ClusterReader, SettleWatcher
from clusterspec.verify.upgrade import edits
from clusterspec.verify.upgrade.judging import Judge
from clusterspec.verify.upgrade.markers import Markers
from clusterspec.verify.upgrade.rollout import Evidence, UpgradeComparison
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ended, said
from tests.integration.bootstrap.throwaway.repositories import kustomization, release
from tests.integration.bootstrap.throwaway.test_upgrade_plan import PullRequest, build_application
from tests.unit.bootstrap.throwaway.samples import workload
from tests.unit.probes.test_waiting import FakeClock
from tests.unit.verify.story import recorded, taken

ROLLED_BACK = "Helm rollback to previous release apps/chat.v1 with chart chat@1.0.0 succeeded"
UPGRADE_FAILED = "Helm upgrade failed for release apps/chat with chart chat@2.0.0: context deadline exceeded"


def build_site(tag=1, **pods):
    site = Site("apps")
    for name, status in ({"wiki": READY, "blog": READY} | pods).items():
        site.workload(name, status, app={"image": f"{name}:{tag}"}, status={"updatedReplicas": 1})
    return site


def judge(revisions, before, after, *findings, journeys=()):
    snapshot, fingerprint = taken(before)
    earlier = BaselineRun(recorded(snapshot), fingerprint)
    watcher = SettleWatcher(
        ClusterReader(lambda: taken(after)[0], lambda: taken(after)),
        None,
        lambda _, now: UpgradeComparison(earlier, now, is_of_a_commit=True),
        clock=FakeClock(0.0),
        any_start=True,
        waits_for_all=True,
    )
    evidence = Evidence(watcher.settle(120), Markers(None), {}, [*findings], is_watched=True)
    run = recorded(taken(Site("none"))[0])
    return Judge(revisions, "home", ()).judge_upgrade(evidence, replace(run, scenarios=journeys))


@pytest.fixture(scope="module")
def revisions(tmp_path_factory):
    return PullRequest(tmp_path_factory.mktemp("upgrade")).plan(
        build_application("wiki", 2) | build_application("blog", 2)
    )


def test_crash_makes_only_its_application_red_and_names_the_changed_field(revisions):
    result = judge(revisions, build_site(), build_site(2, wiki=ended()))
    assert (result.colour, {row.name: row.result for row in result.rows}) == (
        "red",
        {"wiki": "red", "blog": "green"},
    )
    (problem,) = result.problems
    assert problem.cause.change == "Deployment apps/wiki: containers[c0].image: wiki:1 → wiki:2"
    assert "| blog | blog:1 | blog:2 | green (ready) |" in result.format_markdown()


@pytest.mark.parametrize(("wiki", "warned"), [(ended(), []), (READY, ["Deployment apps/wiki"])])
def test_crash_that_a_failed_journey_has_seen_is_a_warning_unless_it_is_a_problem(revisions, wiki, warned):
    crash = Cause("Deployment apps/wiki", "CrashLoopBackOff", "0 of 1 ready")
    journey = Scenario(
        "blog-answers",
        "Blog",
        "The blog answers",
        verdict=Verdict.FAIL,
        diagnosis=(Cause("Host blog.example", "CanaryCheckFailed", "observed HTTP 500"),),
        also_broken=(crash,),
    )
    result = judge(revisions, build_site(), build_site(2, wiki=wiki), journeys=(journey,))
    assert [entry.cause.object for entry in result.warnings] == warned


def test_problem_of_the_earlier_revision_does_not_count(revisions):
    assert judge(revisions, build_site(legacy=ended()), build_site(legacy=ended())).colour == "green"


def test_lost_marker_is_red_although_everything_is_ready(revisions):
    lost = Finding.of(MARKER_LOST, Ref("Deployment", "apps", "blog"), "no pod mounts it now")
    result = judge(revisions, build_site(), build_site(2), lost)
    assert {row.name: row.outcome for row in result.rows} == {
        "wiki": "green (ready)",
        "blog": "red (MarkerLost)",
    }


def build_release(version):
    chart = {"chart": "chat", "version": version, "sourceRef": {"kind": "HelmRepository", "name": "charts"}}
    return release("chat") | {"spec": {"chart": {"spec": chart}}}


def test_release_that_was_rolled_back_is_red_although_its_pods_are_ready(tmp_path):
    pull_request = PullRequest(tmp_path)
    pull_request.commit(
        {"k8s/chat.yaml": kustomization("chat", "./chat"), "chat/all.yaml": build_release("1.0.0")}
    )
    revisions = pull_request.plan({"chat/all.yaml": build_release("2.0.0")})
    before, after = build_site(), build_site()
    before.add("HelmRelease", "chat", said("Ready", "True"), spec=build_release("1.0.0")["spec"])
    conditions = (
        ("Ready", "False", "RollbackSucceeded", ROLLED_BACK),
        ("Released", "False", "UpgradeFailed", UPGRADE_FAILED),
        ("Remediated", "True", "RollbackSucceeded", ROLLED_BACK),
    )
    status = {
        "conditions": [said(*words, since=1)["conditions"][0] for words in conditions],
        "upgradeFailures": 1,
    }
    after.add("HelmRelease", "chat", status, spec=build_release("2.0.0")["spec"])

    result = judge(revisions, before, after)

    assert [row[:4] for row in result.rows] == [("chat", "chart 1.0.0", "chart 2.0.0", "red")]
    assert "chart version: 1.0.0 → 2.0.0" in result.problems[0].cause.change


def test_version_of_a_chart_in_the_repository_is_a_changed_field(tmp_path):
    def build_chart(version):
        return {
            "charts/chat/Chart.yaml": {"apiVersion": "v2", "name": "chat", "version": version},
            "charts/chat/templates/all.yaml": workload("chat", f"chat:{version}"),
        }

    chart = {"chart": "./charts/chat", "sourceRef": {"kind": "GitRepository", "name": "flux-system"}}
    chart["sourceRef"]["namespace"] = "flux-system"
    pull_request = PullRequest(tmp_path)
    pull_request.commit(
        build_chart("1.0.0")
        | {
            "k8s/chat.yaml": kustomization("chat", "./chat"),
            "chat/all.yaml": release("chat") | {"spec": {"chart": {"spec": chart}}},
        }
    )
    parts = Judge(pull_request.plan(build_chart("2.0.0")), "home", ()).parts
    assert [versions.split(", ")[0] for versions in parts.describe_versions("chat")] == [
        "chart 1.0.0",
        "chart 2.0.0",
    ]


@pytest.mark.parametrize(
    ("name", "path"),
    [("Secret apps/wiki", "stringData.url"), ("HelmRelease apps/wiki", "values.auth.password")],
)
def test_edit_of_a_secret_shows_no_value(name, path):
    (edit,) = edits.list_edits({name: {path: "hunter-one"}}, {name: {path: "hunter-two"}})
    assert (path in edit.what, "hunter" in edit.what) == (True, False)


def test_only_removed_and_added_object_of_a_kind_count_as_renamed():
    old, new = ({f"StatefulSet apps/{name}": {"metadata.name": name}} for name in ("db", "postgres"))
    assert [edit.what for edit in edits.list_edits(old, new)] == ["metadata.name: db → postgres"]
