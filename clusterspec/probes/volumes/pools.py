"""Usage of LVM thin pools and Longhorn disks. A volume can report free space even when its pool is full."""

import re
from collections.abc import Iterator

from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.probes.capacity.levels import BYTES_UNIT, Level
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage

STORAGE_POOL_NEARLY_FULL = Rule(
    "StoragePoolNearlyFull",
    summary="An LVM thin pool or a Longhorn disk is 90% full, or will be full soon.",
    remediation="Extend the pool, or delete snapshots.",
    failing="The volumes are half empty, and their pool is at 95 %.",
    harmless="The volumes together are larger than their pool, which is half empty.",
    former_reasons=("PoolNearlyFull",),
)


_SCRIPT = """
grep -qs '_tdata$' /proc/1/root/sys/block/dm-*/dm/name || exit 0
chroot /proc/1/root dmsetup status --noflush --target thin-pool
"""
# NAME: START SECTORS thin-pool TRANSACTION USED/ALL (metadata) USED/ALL (data) …: thin-provisioning.rst
_STATUS = re.compile(r"^(\S+): \d+ (\d+) thin-pool (?:\d+ (\d+)/(\d+) (\d+)/(\d+)|Fail|Error)", re.MULTILINE)
_SECTOR_BYTES = 512


def measure_thin_pools(node: Vantage, name: str) -> list[Level]:
    """Return the data and metadata usage of the LVM thin pools on the node called `name`.

    `node` runs commands on that node. Raises CannotObserve if `dmsetup` fails or takes more than 30 seconds.
    """
    process = node.run(("/bin/sh", "-c", _SCRIPT), timeout=30.0)
    if process.returncode:
        raise CannotObserve(
            "the thin pools", node.name, process.stderr.strip() or f"status {process.returncode}"
        )
    for line in process.stdout.splitlines():
        if line.strip() and not _STATUS.match(line):
            raise CannotObserve(
                "the thin pools", node.name, f"dmsetup printed {line[:80]!r}, which is not a pool status"
            )
    return list(parse_dmsetup_status(name, process.stdout))


def parse_dmsetup_status(node: str, status: str) -> Iterator[Level]:
    """Yield the levels in the output of ``dmsetup status``. Raises CannotObserve for a pool that has failed."""
    for pool, sectors, metadata_used, metadata, used, blocks in _STATUS.findall(status):
        if not blocks:
            raise CannotObserve(f"the thin pool {pool}", node, "the kernel reports that the pool has failed")
        size, advice = int(sectors) * _SECTOR_BYTES, "Extend the pool with `lvextend`."
        yield Level(
            Ref("Node", "", node),
            f"thin pool {pool}",
            size * int(used) / int(blocks),
            size,
            STORAGE_POOL_NEARLY_FULL,
            advice,
            BYTES_UNIT,
        )
        advice = "Extend the pool's metadata with `lvextend --poolmetadatasize`."
        yield Level(
            Ref("Node", "", node),
            f"metadata of {pool}",
            int(metadata_used),
            int(metadata),
            STORAGE_POOL_NEARLY_FULL,
            advice,
        )


def measure_longhorn_disks(node: JsonObject) -> Iterator[Level]:
    """Yield the usage of each disk of a Longhorn Node resource. Replicas are sparse files that grow on them."""
    for name, disk in mapping_or_empty(node, "status", "diskStatus").items():
        if size := mapping_or_empty(disk).get("storageMaximum"):
            used, advice = size - disk.get("storageAvailable", 0), "Add a disk, or delete snapshots."
            yield Level(
                Ref("Node", "", node["metadata"]["name"]),
                f"Longhorn's disk {name}",
                used,
                size,
                STORAGE_POOL_NEARLY_FULL,
                advice,
                BYTES_UNIT,
            )
