"""Storage is rated by its impact, and explains the mounts that it blocks."""

import pytest

from tests.apiserver.objects import container, not_ready
from tests.apiserver.site import Site, ago
from tests.unit.check.health.backups import objects
from tests.unit.check.health.operators.test_custom_resources import CEPH, make, verdicts
from tests.unit.check.health.verdicts import causes

RBD = "rook-ceph.rbd.csi.ceph.com"


def build_ceph(check, message="12 pgs inactive", health="HEALTH_WARN", seconds=3600):
    return make(
        CEPH,
        "Ready True",
        ceph={"health": health, "lastChanged": ago(seconds), "details": {check: {"message": message}}},
    )


@pytest.mark.parametrize(
    ("check", "message", "seconds", "expected"),
    [
        ("PG_AVAILABILITY", "12 pgs inactive", 3600, "problem KnownState"),
        ("PG_AVAILABILITY", "12 pgs inactive", 10, "warning HealthWarn"),
        ("PG_AVAILABILITY", "2 pgs peering", 3600, "warning HealthWarn"),
        ("POOL_FULL", "1 pool(s) full", 3600, "problem KnownState"),
        ("OSDMAP_FLAGS", "pauserd,pausewr flag(s) set", 3600, "problem KnownState"),
        ("OSDMAP_FLAGS", "noout flag(s) set", 3600, "warning HealthWarn"),
        ("TOO_FEW_OSDS", "OSD count 0 < osd_pool_default_size 3", 3600, "problem KnownState"),
        ("TOO_FEW_OSDS", "OSD count 2 < osd_pool_default_size 3", 3600, "warning HealthWarn"),
    ],
)
def test_the_severity_of_a_ceph_health_check_depends_on_its_impact(check, message, seconds, expected):
    assert verdicts(build_ceph(check, message, seconds=seconds)) == [expected]


def build_failed_mount(driver, volume_name="pv-data", reason="FailedMount"):
    site = Site("shop")
    objects.claim(site, volume={"csi": {"driver": driver}})
    volume, mount = objects.mounting("data")
    status = {**not_ready(container({"waiting": {"reason": "ContainerCreating"}})), "phase": "Pending"}
    site.workload("web", status, volumes=[volume], app={"volumeMounts": [mount]})
    site.warn(reason, f'failed for volume "{volume_name}" : context deadline exceeded')
    return site


@pytest.mark.parametrize(
    ("driver", "volume_name", "check", "health", "is_explained"),
    [
        (RBD, "pv-data", "PG_AVAILABILITY", "HEALTH_WARN", True),
        (RBD, "pv-data", "OSD_FULL", "HEALTH_ERR", True),
        (RBD, "pv-data", "MGR_MODULE_ERROR", "HEALTH_ERR", False),
        (RBD, "pv-data", "MDS_ALL_DOWN", "HEALTH_ERR", False),
        (RBD, "settings", "PG_AVAILABILITY", "HEALTH_WARN", False),
        ("nfs.csi.k8s.io", "pv-data", "PG_AVAILABILITY", "HEALTH_WARN", False),
    ],
)
def test_ceph_is_the_root_cause_only_of_the_mounts_that_it_blocks(
    driver, volume_name, check, health, is_explained
):
    site = build_failed_mount(driver, volume_name)
    site.items.append(build_ceph(check, health=health))
    expected = {"CephCluster"} if is_explained else {"CephCluster", "Deployment"}
    assert {cause.object.kind for cause in causes(site)} == expected


def test_a_faulted_longhorn_volume_is_the_root_cause_of_its_failed_attachment():
    site = build_failed_mount("driver.longhorn.io", reason="FailedAttachVolume")
    objects.longhorn(site)
    site.item("Volume")["status"]["robustness"] = "faulted"
    assert [cause.reason for cause in causes(site)] == ["Faulted"]
