"""The stages of Applications, on scrubbed objects that were written from Argo CD's source."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.verify.gitops import argo_delivery
from clusterspec.verify.gitops.change import Change
from clusterspec.verify.gitops.revision import GitHistory, TargetCommit
from tests.apiserver.site import ago
from tests.controllers.argocd_stories import CHART, manifest, settings
from tests.unit.verify.story import Repository

URL = "https://git.example.org/ops/cluster.git"
HOOK = manifest("Job", "migration", "batch/v1", {"argocd.argoproj.io/hook": "PreSync"})


def application(name, revision, sync="Synced", *, synced=None, source=None, policy=None, **status):
    declared = {"repoURL": URL, "targetRevision": "main", "path": name, **(source or {})}
    return {
        "apiVersion": "argoproj.io/v1alpha1",
        "kind": "Application",
        "metadata": {"name": name, "namespace": "argocd"},
        "spec": {"source": declared, "syncPolicy": {"automated": {}} if policy is None else policy},
        "status": {
            "sync": {"status": sync, "revision": revision, "comparedTo": {"source": {**declared}}},
            "history": [{"revision": synced or revision, "source": {**declared}}],
            **status,
        },
    }


def failing(old, began):
    error = {"type": "ComparisonError", "lastTransitionTime": began}
    return application("wiki", "", "Unknown", synced=old, conditions=[error], reconciledAt=began)


def ended(phase, revision, **asked):
    return {"phase": phase, "operation": {"sync": asked}, "syncResult": {"revision": revision}}


def left(*names):
    return [
        {"kind": "ConfigMap", "name": name, "status": "OutOfSync", "requiresPruning": True} for name in names
    ]


class Pushed:
    """Two commits. The second edits a manifest and a base, removes one, and adds a hook and a folder."""

    def __init__(self, folder):
        repository = Repository(folder)
        (folder / "chart").mkdir()
        (folder / "apps").mkdir()
        files = {f"{name}/settings.yaml": settings(name) for name in ("wiki", "base", "calm", "apps/one")}
        links = {
            "base/kustomization.yaml": "resources: [settings.yaml]",
            "overlay/kustomization.yaml": "resources: [../base]",
        }
        self.old = repository.commit({**CHART, **files, **links, "gone/old.yaml": settings("old")})
        (folder / "gone/old.yaml").unlink()
        edits = {f"{name}/settings.yaml": settings(name, "blue") for name in ("wiki", "base", "apps/two")}
        self.new = repository.commit({**edits, "hook/job.yaml": HOOK, "values/a.yaml": "colour: blue"})
        self.history = GitHistory(folder)

    def deliveries(self, *items, history=None):
        history = history or self.history
        change = Change.up_to(self.new, history)
        change.asked = datetime.now(UTC)
        found = argo_delivery.iter_sync_states(
            health.snapshot_from_objects(items), TargetCommit(self.new, history).is_in, change
        )
        return {one.object.name: one for one in found}

    def stage(self, item, **more):
        """Return its stage beside an Application that has the commit, and whether it is concerned."""
        found = self.deliveries(item, application("calm", self.new, synced=self.old), **more)[
            item["metadata"]["name"]
        ]
        return found.stage, found.may_be_concerned


@pytest.fixture(scope="module")
def pushed(tmp_path_factory):
    return Pushed(tmp_path_factory.mktemp("checkout"))


@pytest.mark.parametrize(
    ("name", "source", "expected"),
    [
        ("wiki", {}, ("behind", True)),
        ("overlay", {}, ("behind", True)),
        ("chart", {}, ("behind", False)),
        ("chart", {"helm": {"valueFiles": ["../values/a.yaml"]}}, ("behind", True)),
        ("apps", {}, ("behind", False)),
        ("apps", {"directory": {"recurse": True}}, ("behind", True)),
        ("wiki", {"targetRevision": "HEAD"}, ("behind", True)),
        ("wiki", {"repoURL": "ssh://git@gitea.gitea.svc/ops/cluster"}, ("behind", True)),
        ("wiki", {"targetRevision": "v1"}, ("applied", False)),
    ],
)
def test_lagging_application_is_affected_only_if_its_inputs_changed(name, source, expected, pushed):
    assert pushed.stage(application(name, pushed.old, source=source)) == expected


def test_without_a_checkout_only_applications_of_other_repositories_are_unaffected(pushed, tmp_path):
    foreign = application("wiki", "c" * 40, source={"repoURL": "https://git.example.org/other/charts"})
    lagging = application("chart", pushed.old, source={"targetRevision": "HEAD"})
    stages = [pushed.stage(item, history=GitHistory(tmp_path)) for item in (foreign, lagging)]
    assert stages == [("applied", False), ("behind", True)]


@pytest.mark.parametrize(
    ("phase", "asked", "stage"),
    [
        ("Succeeded", {}, "applied"),
        ("Succeeded", {"dryRun": True}, "held"),
        ("Succeeded", {"resources": [{"kind": "ConfigMap", "name": "one"}]}, "held"),
        ("Running", {}, "syncing"),
        ("Failed", {}, "failed"),
    ],
)
def test_only_a_complete_successful_sync_counts_as_applied(phase, asked, stage, pushed):
    item = application(
        "wiki", pushed.new, "OutOfSync", synced=pushed.old, operationState=ended(phase, pushed.new, **asked)
    )
    assert pushed.stage(item) == (stage, True)


@pytest.mark.parametrize(
    ("retry", "stage"),
    [
        ({"retryCount": 3, "finishedAt": ago(5)}, "syncing"),
        ({"retryCount": 4, "finishedAt": ago(5)}, "failed"),
        ({"retryCount": 12, "finishedAt": ago(5)}, "failed"),
        ({"retryCount": 4}, "syncing"),
    ],
)
def test_sync_that_waits_for_its_fifth_attempt_has_failed(retry, stage, pushed):
    operation = ended("Running", pushed.new) | retry | {"message": "spec.selector: field is immutable"}
    item = application("wiki", pushed.new, "OutOfSync", synced=pushed.old, operationState=operation)
    findings = health.list_confirmed_findings(health.snapshot_from_objects([item]))
    assert pushed.stage(item) == (stage, True)
    assert any("field is immutable" in finding.message for finding in findings) == (stage == "failed")


def test_retries_of_an_earlier_revision_are_awaited(pushed):
    operation = ended("Running", pushed.old) | {"retryCount": 4, "finishedAt": ago(5)}
    item = application("wiki", pushed.new, "OutOfSync", synced=pushed.old, operationState=operation)
    assert pushed.stage(item) == ("syncing", True)


def test_a_failed_operation_is_ignored_once_another_revision_is_synced(pushed):
    def found(revision):
        item = application("wiki", pushed.new, operationState=ended("Failed", revision))
        return [
            finding.reason for finding in health.list_confirmed_findings(health.snapshot_from_objects([item]))
        ]

    assert (found(pushed.old), found(pushed.new)) == ([], ["Failed"])


def test_an_error_counts_as_a_failure_only_if_it_began_after_the_commit(pushed):
    stages = [pushed.deliveries(failing(pushed.old, ago(seconds)))["wiki"].stage for seconds in (0, 86400)]
    assert stages == ["failed", "under way"]
    assert pushed.stage(failing(pushed.old, ago(86400))) == ("behind", True)


def test_unpruned_object_blocks_only_the_commit_that_removed_it(pushed):
    removed = application("gone", pushed.new, "OutOfSync", synced=pushed.old, resources=left("old", "older"))
    found = pushed.deliveries(removed, application("wiki", pushed.new, "OutOfSync", resources=left("older")))
    assert (found["gone"].stage, found["gone"].why) == (
        "held",
        "it does not prune, so it has left ConfigMap old",
    )
    assert found["wiki"].stage == "applied"


def test_a_hook_is_applied_only_by_a_sync(pushed):
    stages = [pushed.stage(application("hook", pushed.new, synced=last)) for last in (pushed.old, pushed.new)]
    assert stages == [("held", True), ("applied", True)]


@pytest.mark.parametrize(
    ("paths", "stage"), [(".", "held"), (".;../base", "applied"), ("/base/*", "applied")]
)
def test_manifests_count_as_regenerated_only_for_the_annotated_paths(paths, stage, pushed):
    item = application("overlay", pushed.new, synced=pushed.old)
    item["metadata"]["annotations"] = {"argocd.argoproj.io/manifest-generate-paths": paths}
    assert pushed.stage(item) == (stage, True)


@pytest.mark.parametrize(("folders", "stage"), [(["one"], "behind"), (["one", "two"], "applied")])
def test_application_set_is_applied_once_a_new_folder_has_its_application(folders, stage, pushed):
    git = {"repoURL": URL, "revision": "main", "directories": [{"path": "apps/*"}]}
    metadata = {"name": "apps", "namespace": "argocd"}
    made = [application(name, pushed.new, source={"path": f"apps/{name}"}) for name in folders]
    for item in made:
        item["metadata"]["ownerReferences"] = [{"kind": "ApplicationSet", "name": "apps"}]
    generating = {
        **made[0],
        "kind": "ApplicationSet",
        "metadata": metadata,
        "spec": {"generators": [{"git": git}]},
        "status": {},
    }
    found = pushed.deliveries(generating, *made)["apps"]
    assert (found.stage, found.files) == (stage, {"apps/two/settings.yaml"})
