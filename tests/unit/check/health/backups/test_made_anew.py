"""A claim that was made anew is red if a backup has looked into its volume, or nothing can have filled it."""

import pytest

from clusterspec.check import health
from clusterspec.check.health.storage.lost_data import CLAIM_MADE_ANEW
from tests.apiserver.site import Site, ago
from tests.unit.check.health.backups import objects
from tests.unit.check.health.backups.objects import DAY, HOUR, taken
from tests.unit.check.health.backups.test_tools import problems, row
from tests.unit.check.health.examples.storage import lost_data

GIB = 2**30


@pytest.fixture
def site():
    site = Site("shop")
    lost_data.made_anew(site)
    return site


def found(site):
    return [
        finding for finding in health.list_confirmed_findings(taken(site)) if finding.rule is CLAIM_MADE_ANEW
    ]


def levels(site):
    return [finding.level for finding in found(site)]


def upload(site, claim, age, total):
    status = (
        {"progress": {"totalBytes": total}}
        if total
        else {"message": "volume was empty so no snapshot was taken"}
    )
    objects.velero_upload(site, f"run-{age}", claim, startTimestamp=ago(age), **status)


def test_a_recreated_pvc_without_evidence_of_its_content_is_a_warning(site):
    (finding,) = found(site)
    assert (finding.level, row(site).state, problems(site)) == ("warning", "no backup", [])
    assert "empty" not in finding.message
    assert "PersistentVolume former" in finding.message


@pytest.mark.parametrize(
    ("former", "later", "level"),
    [
        (None, [0], "problem"),
        (GIB, [0], "problem"),
        (GIB, [4096], "problem"),
        (GIB, [GIB // 10], "warning"),
        (GIB, [0, GIB], "warning"),
        (None, [4096], "warning"),
        (0, [0], "warning"),
    ],
)
def test_a_recreated_pvc_is_lost_if_its_last_upload_is_empty_or_far_smaller(site, former, later, level):
    if former is not None:
        upload(site, "former", DAY, former)
    for number, total in enumerate(later):
        upload(site, "data", 600 - number * 60, total)
    assert (levels(site), row(site).state == "lost") == ([level], level == "problem")


def test_an_empty_recreated_pvc_is_a_warning_if_a_later_pod_may_have_restored_it(site):
    upload(site, "data", 600, 0)
    spec = {"containers": [{"name": "restore"}], "volumes": [objects.mounting("data")[0]]}
    site.add("Pod", "restore", {"phase": "Succeeded"}, {"creationTimestamp": ago(300)}, spec=spec)
    assert levels(site) == ["warning"]


@pytest.mark.parametrize(("last", "level"), [(600, "problem"), (2 * HOUR, "warning")])
def test_a_recreated_pvc_that_volsync_found_empty_is_a_problem(site, last, level):
    said = {"result": "Successful", "logs": "== Directory is empty skipping backup ==="}
    objects.volsync(site, last=last, status={"latestMoverStatus": said})
    assert levels(site) == [level]


def test_a_pvc_restored_by_velero_is_a_problem_if_its_next_upload_is_empty(site):
    site.item("PersistentVolumeClaim")["metadata"]["labels"] = {"velero.io/restore-name": "all"}
    assert levels(site) == []
    upload(site, "data", 600, 0)
    assert levels(site) == ["problem"]


@pytest.mark.parametrize(
    ("log", "expected"), [("restoring <Snapshot 0a1b2c3d>", []), ("No eligible snapshots found", ["warning"])]
)
def test_a_volsync_restore_that_found_no_snapshot_is_a_warning(site, log, expected):
    status = {"latestMoverStatus": {"result": "Successful", "logs": log}}
    site.add("ReplicationDestination", "web", status, apiVersion=objects.VERSIONS["volsync"], spec={})
    source = {"apiGroup": "volsync.backube", "kind": "ReplicationDestination", "name": "web"}
    site.item("PersistentVolumeClaim")["spec"]["dataSourceRef"] = source
    assert levels(site) == expected


@pytest.fixture
def pruned():
    site = Site("shop")
    lost_data.pruned_and_applied_again(site)
    lost_data.volume(site, "former")["spec"]["capacity"] = {"storage": "5Gi"}
    lost_data.volume(site, "pv-data")["spec"]["capacity"] = {"storage": "5Gi"}
    return site


def restarted(site):
    site.item("Pod")["metadata"]["creationTimestamp"] = ago(600)


def with_an_init_container(site):
    site.item("Pod")["spec"]["initContainers"] = [
        {"name": "fetch", "volumeMounts": [objects.mounting("data")[1]]}
    ]


def by_a_job(site, **mount):
    volume, mount = objects.mounting("data", **mount)
    objects.job(site, "copy", 600, {"spec": {"containers": [{"volumeMounts": [mount]}], "volumes": [volume]}})


def enlarged(site):
    lost_data.volume(site, "pv-data")["spec"]["capacity"] = {"storage": "50Gi"}


def in_a_folder_of_its_name(site):
    lost_data.volume(site, "pv-data")["spec"]["csi"]["volumeHandle"] = "nas#share#shop/data#pv-data#"


def in_the_former_folder(site):
    for name in ("former", "pv-data"):
        lost_data.volume(site, name)["spec"]["nfs"] = {"server": "nas", "path": "/shop/data"}


@pytest.mark.parametrize(
    ("since", "expected"),
    [
        (lambda _: None, ["problem"]),
        (lambda site: by_a_job(site, readOnly=True), ["problem"]),
        (lambda site: upload(site, "data", 600, 4096), ["problem"]),
        (lambda site: upload(site, "data", 600, GIB), ["warning"]),
        (restarted, ["warning"]),
        (with_an_init_container, ["warning"]),
        (by_a_job, ["warning"]),
        (enlarged, ["warning"]),
        (in_a_folder_of_its_name, ["warning"]),
        (in_the_former_folder, []),
    ],
)
def test_a_newly_provisioned_volume_is_a_problem_unless_something_may_have_filled_it(pruned, since, expected):
    since(pruned)
    assert levels(pruned) == expected
