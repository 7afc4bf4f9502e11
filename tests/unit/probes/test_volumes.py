"""Mounts and thin pools, from what a kernel says of them."""

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.volumes import mounts, pools

ROOT = "900 800 0:77 / / rw,relatime - overlay overlay rw,lowerdir=/a"
BARE = "/lib/kubelet/pods/1a2b/volumes/kubernetes.io~csi/pvc-1/mount"


def reasons(line, statfs="ok", *, path="/data", writable=True):
    mount = mounts.Mount("PersistentVolumeClaim shop/data", "Pod shop/web", "app", "abc", path, writable)
    found = mounts.parse_mountinfo(mount, f"{ROOT}\n{line}\nstatfs {statfs}\n")
    return found and [finding.reason for finding in mounts.check_mounts([found])]


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("901 900 252:0 / /data rw,relatime shared:5 - ext4 /dev/rbd0 rw,errors=remount-ro", []),
        ("901 900 8:1 /var/lib/volumes/pvc-1 /data rw - xfs /dev/sda1 rw", []),
        (f"901 900 8:1 {BARE} /data rw - xfs /dev/sda1 rw", ["VolumeNotMounted"]),
        (f"901 900 8:1 {BARE}/files /data rw - xfs /dev/sda1 rw", ["VolumeNotMounted"]),
        ("901 900 8:1 /var/lib/volumes/pvc-1//deleted /data rw - xfs /dev/sda1 rw", ["VolumeFolderDeleted"]),
        ("901 900 252:0 / /data rw,relatime - ext4 /dev/dm-4 ro", ["VolumeReadOnly"]),
        ("901 900 252:0 / /data rw,relatime - ext4 /dev/dm-4 rw,emergency_ro", ["VolumeReadOnly"]),
        ("901 900 252:0 / /elsewhere rw - ext4 /dev/dm-4 ro", None),
    ],
)
def test_unmounted_and_read_only_volumes_are_detected_from_mountinfo(line, expected):
    assert reasons(line) == expected


def test_an_intentionally_read_only_mount_with_a_space_in_its_path_is_not_reported():
    line = r"901 900 252:0 / /my\040films ro - ext4 /dev/dm-4 rw"
    assert reasons(line, path="/my films", writable=False) == []


@pytest.mark.parametrize(
    ("statfs", "expected"),
    [
        ("Stale file handle", ["VolumeStale"]),
        ("no answer", ["VolumeStale"]),
        ("Not a directory", []),
        ("Permission denied", []),
    ],
)
def test_only_a_stale_or_unresponsive_file_system_is_reported_as_stale(statfs, expected):
    assert reasons("901 900 0:9 / /data rw - nfs4 nas:/data rw", statfs) == expected


def test_thin_pool_data_and_metadata_usage_are_measured_separately():
    status = "vg-pool-tpool: 0 209715200 thin-pool 5 1200/24000 1556480/1638400 - rw discard_passdown"
    data, metadata = pools.parse_dmsetup_status("a", status)
    assert (data.state, data.is_nearly_full) == ("thin pool vg-pool-tpool: 95.0 GiB of 100.0 GiB (95%)", True)
    assert not metadata.is_nearly_full


def test_a_failed_thin_pool_raises_cannot_observe():
    with pytest.raises(CannotObserve):
        list(pools.parse_dmsetup_status("a", "vg-pool-tpool: 0 209715200 thin-pool Fail"))


def test_a_nearly_full_longhorn_disk_is_detected():
    disks = {"ssd": {"storageMaximum": 1000, "storageAvailable": 50}, "absent": {"storageMaximum": 0}}
    (level,) = pools.measure_longhorn_disks({"metadata": {"name": "a"}, "status": {"diskStatus": disks}})
    assert (level.object, level.used, level.is_nearly_full) == ("Node a", 950, True)
