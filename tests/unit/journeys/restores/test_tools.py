"""What a drill makes of the objects that Velero, K8up and the plugin barman-cloud have written."""

import base64
import copy
import json
from datetime import datetime, timedelta

import pytest

from clusterspec.check import health
from clusterspec.core.findings.finding import Found
from clusterspec.journeys.restores import isolation
from clusterspec.journeys.restores.comparison import selection
from clusterspec.journeys.restores.drill import RestoreTest
from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed
from clusterspec.probes.waiting import Timeouts
from tests.apiserver.site import Site
from tests.unit.journeys.restores import recorded
from tests.unit.journeys.restores.paper import Paper, secret
from tests.unit.journeys.restores.test_cloudnative_pg import Operated
from tests.unit.journeys.restores.test_drill import restic

KINDS = {"Pod", "PersistentVolumeClaim", "Backup", "Cluster", "Snapshot", "PodVolumeBackup", "DataUpload"}


class Recording:
    """The objects of a namespace and of its tool, a few minutes after the last was made."""

    def __init__(self, name):
        self.site = Site(name)
        default = {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
        self.site.add("StorageClass", "local-disk", metadata=default, provisioner="example.org")
        self.items = self.site.items
        written = recorded.load(name)
        self.items += written
        self.taken = datetime.fromisoformat(max(one["metadata"]["creationTimestamp"] for one in written))

    def one(self, kind, name=""):
        fitting = (
            one for one in self.items if one["kind"] == kind and one["metadata"]["name"].startswith(name)
        )
        return max(fitting, key=lambda one: one["metadata"]["creationTimestamp"])

    def drill(self, paper):
        complete = dict.fromkeys(KINDS | {one["kind"] for one in self.items}, "*")
        taken = self.taken + timedelta(minutes=5)
        return RestoreTest(
            paper.site, lambda: health.snapshot_from_objects(self.items, taken=taken, complete=complete)
        )


class NodeAgent(Paper):
    """It ends each PodVolumeRestore at once, with this status."""

    def __init__(self, recording, **status):
        super().__init__(recording, restic())
        self.drill, self.status, self.elsewhere = recording.drill(self), status, []

    def create_in(self, namespace, document):
        self.elsewhere.append((namespace, document))
        self.created.append(document)

    def get(self, what, path, **options):
        if path == "/apis/velero.io":
            return {"versions": [{"groupVersion": "velero.io/v2alpha1"}]}
        return (
            {"status": self.status} if "/podvolumerestores/" in path else super().get(what, path, **options)
        )

    def restore(self):
        return self.drill.restore("drill-velero/web")


@pytest.fixture
def uploads():
    return Recording("drill-velero")


def test_velero_restore_creates_one_request_for_the_test_pod_and_deletes_it(uploads):
    paper = NodeAgent(uploads, phase="Completed")
    restored = paper.restore()
    ((namespace, request),), (pod,) = paper.elsewhere, paper.made("Pod")
    assert (namespace, request["kind"]) == ("velero", "PodVolumeRestore")
    assert request["metadata"]["name"].startswith("deleted-clusterspec-")
    assert request["spec"]["snapshotID"] == uploads.one("PodVolumeBackup")["status"]["snapshotID"]
    assert (request["spec"]["pod"]["namespace"], request["spec"]["pod"]["name"]) == (
        paper.namespace,
        pod["metadata"]["name"],
    )
    assert (
        [one["name"] for one in pod["spec"]["initContainers"]]
        == [restored.files.reader.container]
        == ["restore-wait"]
    )
    assert sorted(one["kind"] for one in paper.created) == [
        "PersistentVolumeClaim",
        "Pod",
        "PodVolumeRestore",
    ]
    assert restored.began == uploads.one("Backup")["status"]["startTimestamp"]


def without(kind):
    def change(recording):
        recording.items[:] = [one for one in recording.items if one["kind"] != kind]

    return change


def later_run_without_upload(recording):
    run = copy.deepcopy(recording.one("Backup"))
    later = f"{recording.taken + timedelta(minutes=4):%Y-%m-%dT%H:%M:%SZ}"
    run["metadata"] |= {"name": "later", "uid": "later", "creationTimestamp": later}
    run["status"] |= {"startTimestamp": later, "completionTimestamp": later}
    recording.items.append(run)


def found_empty(recording):
    status = recording.one("PodVolumeBackup")["status"]
    del status["snapshotID"]
    status["message"] = "volume was empty so no snapshot was taken"


def by_snapshot(recording):
    """No CSI driver has run here: this is a change of the recording."""
    without("PodVolumeBackup")(recording)
    volume = recording.one("PersistentVolume")["spec"]
    del volume["local"]
    volume["csi"] = {"driver": "example.org"}
    for pod in (recording.one("Pod"), recording.one("Deployment")["spec"]["template"]):
        pod["metadata"]["annotations"] = {}
    recording.one("Backup")["status"]["csiVolumeSnapshotsCompleted"] = 1


@pytest.mark.parametrize(
    ("change", "error", "says"),
    [
        (later_run_without_upload, Found, "BackupMissing.*later, lacks"),
        (found_empty, Found, "BackupEmpty"),
        (without("Backup"), Found, "no completed run"),
        (without("BackupRepository"), CannotDrill, "may write to the store"),
        (
            lambda recording: recording.one("PodVolumeBackup")["spec"].update(uploaderType="restic"),
            CannotDrill,
            "restic",
        ),
        (
            lambda recording: recording.one("Backup")["spec"].update(excludedResources=["persistentvolumes"]),
            CannotDrill,
            "excludes the PersistentVolume",
        ),
        (by_snapshot, CannotDrill, "snapshotMoveData"),
    ],
)
def test_unrestorable_velero_backup_raises_before_anything_is_created(uploads, change, error, says):
    change(uploads)
    paper = NodeAgent(uploads, phase="Completed")
    with pytest.raises(error, match=says):
        paper.restore()
    assert paper.created == []


def test_velero_data_mover_snapshot_is_restored_from_its_data_upload(uploads):
    upload = uploads.one("PodVolumeBackup")
    by_snapshot(uploads)
    spec = {"backupStorageLocation": "drill-velero", "sourceNamespace": "drill-velero", "sourcePVC": "web"}
    uploads.items.append(upload | {"apiVersion": "velero.io/v2alpha1", "kind": "DataUpload", "spec": spec})
    paper = NodeAgent(uploads, phase="Completed")
    paper.restore()
    assert paper.elsewhere[0][1]["spec"]["snapshotID"] == upload["status"]["snapshotID"]


@pytest.mark.parametrize(
    ("status", "says"),
    [
        ({}, "no Velero node agent"),
        ({"phase": "InProgress"}, "InProgress"),
        ({"phase": "Canceled"}, "Canceled"),
        ({"phase": "Failed", "message": "error to expose PVR: error to get pod volume path"}, "expose"),
    ],
)
def test_velero_node_agent_failure_is_unknown_and_not_blamed_on_the_backup(uploads, status, says):
    paper = NodeAgent(uploads, **status)
    with pytest.raises(CannotObserve, match=says):
        paper.restore()
    assert paper.elsewhere[0][1]["metadata"]["name"].startswith("deleted-")


def test_velero_error_about_an_empty_bucket_is_reported_as_missing_repository(uploads):
    said = (
        "error to initialize data path: error to boost backup repository connection drill-velero-drill-velero-kopia: "
        "error to connect backup repo: error to connect repo with storage: error to connect to repository: "
        "repository not initialized in the provided storage"
    )
    with pytest.raises(Found, match="Schedule velero/drill-velero: RepositoryMissing"):
        NodeAgent(uploads, phase="Failed", message=said).restore()


@pytest.fixture
def repositories():
    recording = Recording("drill-k8up")
    secret(recording.site, "object-store", id="pantry", key="battery $staple")
    secret(recording.site, "restic", password="correct horse")
    return recording


def reader(recording, data="web", path="/data/web"):
    """Return the drill, which has restored, and its first container."""
    paper = Paper(recording, restic(host="drill-k8up", path=path))
    paper.drill = recording.drill(paper)
    paper.drill.restore(f"drill-k8up/{data}")
    return paper, paper.made("Pod")[0]["spec"]["containers"][0]


def variables(paper, container):
    stored = {one["metadata"]["name"]: one["data"] for one in paper.made("Secret")}
    return {
        env["name"]: env.get("value") or base64.b64decode(stored[key["name"]][key["key"]]).decode()
        for env in container["env"]
        for key in [env.get("valueFrom", {}).get("secretKeyRef")]
    }


def test_k8up_global_settings_are_used_without_secret_values_in_the_pod_spec(repositories):
    paper, container = reader(repositories)
    (of_job,) = repositories.one("Job")["spec"]["template"]["spec"]["containers"]
    assert container["image"] == of_job["image"]
    assert variables(paper, container) == {
        "RESTIC_REPOSITORY": next(
            env["value"] for env in of_job["env"] if env["name"] == "RESTIC_REPOSITORY"
        ),
        "RESTIC_PASSWORD": "correct horse",
        "AWS_ACCESS_KEY_ID": "pantry",
        "AWS_SECRET_ACCESS_KEY": "battery $staple",
    }
    assert "horse" not in json.dumps(paper.made("Pod"))
    assert paper.site.without_secrets("it is correct horse") == "it is [redacted]"


def test_k8up_backend_in_the_backup_section_takes_precedence(repositories):
    secret(repositories.site, "own", password="mine")
    own = {"repoPasswordSecretRef": {"name": "own", "key": "password"}, "s3": {"endpoint": "http://nas/"}}
    repositories.one("Schedule")["spec"]["backup"]["backend"] = own
    found = variables(*reader(repositories))
    assert (found["RESTIC_REPOSITORY"], found["RESTIC_PASSWORD"]) == ("s3:http://nas/drill-k8up", "mine")


def test_k8up_pod_config_supplies_user_variables_and_exclusions(repositories):
    env = [{"name": "AWS_DEFAULT_REGION", "value": "eu"}, {"name": "RESTIC_IEXCLUDE", "value": "a"}]
    pod = {"securityContext": {"runAsUser": 1000}, "containers": [{"name": "any", "env": env}]}
    repositories.site.add("PodConfig", "own", apiVersion="k8up.io/v1", spec={"template": {"spec": pod}})
    repositories.one("Schedule")["spec"]["podConfigRef"] = {"name": "own"}
    words = ["--exclude", "/data/web/albums", "-exclude=*.tmp"]
    repositories.one("PersistentVolumeClaim", "web")["metadata"]["annotations"][
        "k8up.io/backup-restic-args"
    ] = json.dumps(words)
    paper, container = reader(repositories)
    assert (variables(paper, container)["AWS_DEFAULT_REGION"], paper.drill.copy.files.owner) == ("eu", 1000)
    assert {"/albums", "*.tmp", "[aA]"} <= {*selection.read_exclusions(paper.site, paper.drill.copy).files}


def test_pvc_that_k8up_skips_is_restored_from_the_dump_of_its_pod(repositories):
    paths = {path for one in repositories.items if one["kind"] == "Snapshot" for path in one["spec"]["paths"]}
    (dump,) = paths - {"/data/web"}
    with pytest.raises(Found, match="none of the 1 snapshots"):
        reader(repositories, "database", "/drill-k8up-other.sql")
    # The stand-in restores no file.
    with pytest.raises(Found, match="no file where it stores its dumps"):
        reader(repositories, "database", dump)


def test_wrong_restic_password_is_recognized_from_the_error_text(repositories):
    paper = Paper(repositories)
    paper.run = lambda argv, **_options: Completed(argv, 1, "", "Fatal: wrong password or no key found")
    with pytest.raises(Found, match="RepositoryPasswordWrong"):
        repositories.drill(paper).restore("drill-k8up/web")


def test_k8up_dumps_with_the_same_name_are_refused(repositories):
    twin = copy.deepcopy(repositories.one("Pod", "database"))
    twin["metadata"] |= {"name": "twin", "uid": "twin", "ownerReferences": []}
    twin["spec"]["volumes"] = []
    repositories.items.append(twin)
    with pytest.raises(CannotDrill, match=r"several pods as /drill-k8up-database\.sql"):
        reader(repositories, "database")


@pytest.fixture
def archive(monkeypatch):
    monkeypatch.setattr(isolation, "_BASELINE_TIMEOUTS", Timeouts(0.0))
    monkeypatch.setattr(isolation, "_ENFORCEMENT_TIMEOUTS", Timeouts(0.05, every=0.01, hold=0.01))
    recording = Recording("drill-barman")
    secret(recording.site, "store", id="pantry", key="battery staple")
    return recording


def recovered(recording, **options):
    paper = Operated(recording, **options)
    paper.drill = recording.drill(paper)
    paper.drill.restore("drill-barman/orders")
    return paper


def test_barman_plugin_restore_uses_its_own_object_store_without_archiving_or_retention(archive):
    paper, backup = recovered(archive), archive.one("Backup")["status"]
    (cluster,), (store,) = paper.made("Cluster"), paper.made("ObjectStore")
    assert cluster["spec"].keys().isdisjoint({"plugins", "backup"})
    assert "retentionPolicy" in archive.one("ObjectStore")["spec"].keys() - store["spec"].keys()
    (external,) = cluster["spec"]["externalClusters"]
    assert external.keys() == {"name", "plugin"}
    assert external["plugin"]["parameters"] == {
        "barmanObjectName": store["metadata"]["name"],
        "serverName": "orders-v2",
    }
    assert store["metadata"]["ownerReferences"] == cluster["metadata"]["ownerReferences"]
    named = {key["name"] for key in store["spec"]["configuration"]["s3Credentials"].values()}
    assert named == {one["metadata"]["name"] for one in paper.made("Secret")}
    assert cluster["spec"]["bootstrap"]["recovery"]["recoveryTarget"] == {"backupID": backup["backupId"]}
    assert paper.drill.copy.began == backup["startedAt"]


def test_exit_of_the_barman_plugin_container_is_not_a_recovery_failure(archive):
    ended = {"name": "plugin-barman-cloud", "state": {"terminated": {"exitCode": 1}}}
    with pytest.raises(CannotObserve, match="expired"):
        recovered(archive, pod=("full-recovery", {"initContainerStatuses": [ended]}))


def test_missing_object_store_is_reported(archive):
    without("ObjectStore")(archive)
    with pytest.raises(Found, match="ObjectStore drill-barman/store"):
        recovered(archive)
