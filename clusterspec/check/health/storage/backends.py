"""Links failed mounts and pending PVCs to the unavailable storage system behind them."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from clusterspec.check.health.backups import longhorn
from clusterspec.check.health.operators.status_fields import STATUS_FAILED
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage import csi
from clusterspec.check.health.storage.claims import CLAIM_PENDING
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import mapping_or_empty

# Rook prefixes the drivers with its operator's namespace. A driver without a prefix may use an external Ceph.
_ROOK_DRIVER = re.compile(r"(?P<namespace>.+)\.(?P<type>rbd|cephfs|nfs)\.csi\.ceph\.com")
# Rook writes the key "error" when it cannot reach the monitors.
_BLOCKING_CHECK = re.compile(
    r"PG_AVAILABILITY|(?:OSD|POOL)_FULL|OBJECT_UNFOUND|MDS_(?:ALL_DOWN|DAMAGE)|error"
)
_FILE_SYSTEM_CHECKS = ("MDS_", "FS_")


def analyze_further(snapshot: Snapshot, known: Sequence[Finding]) -> Iterator[Finding]:
    """Yield a copy of each volume failure with its failing storage system as a cause. Copies are merged later."""
    problems = {
        finding.object: finding
        for finding in known
        if not (finding.warning or finding.young or finding.latent)
    }
    for finding in known:
        backends = [
            backend
            for pvc in _list_failing_pvcs(snapshot, finding)
            for backend in (
                *_find_ceph_outage(snapshot, pvc, problems),
                *_find_unusable_volume(snapshot, pvc),
            )
            if backend in problems
        ]
        if backends:
            yield replace(finding, because=(*finding.because, *backends))


def _list_failing_pvcs(snapshot: Snapshot, finding: Finding) -> Iterator[Ref]:
    if finding.rule is CLAIM_PENDING:
        yield finding.object
    elif "Multi-Attach" not in finding.message:
        yield from (pvc for _, _, pvc in csi.list_failing_volumes(snapshot, finding))


def _find_unusable_volume(snapshot: Snapshot, pvc: Ref) -> Iterator[Ref]:
    """Yield a PVC's Longhorn Volume, unless it has a working replica."""
    volume = longhorn.map_pvcs_to_volumes(snapshot).get(pvc)
    if volume and mapping_or_empty(snapshot.get(volume), "status").get("robustness") not in (
        "healthy",
        "degraded",
    ):
        yield volume


def _find_ceph_outage(snapshot: Snapshot, pvc: Ref, problems: dict[Ref, Finding]) -> Iterator[Ref]:
    """Yield a PVC's CephCluster if its problem can block this type of volume."""
    driver = _ROOK_DRIVER.fullmatch(csi.read_driver(snapshot, pvc))
    if driver is None:
        return
    clusters = snapshot.of("CephCluster")
    for ref, cluster in clusters.items():
        if ref not in problems or (len(clusters) > 1 and ref.namespace != driver["namespace"]):
            continue
        checks = mapping_or_empty(cluster, "status", "ceph", "details")
        relevant_checks = [
            name for name in checks if driver["type"] != "rbd" or not name.startswith(_FILE_SYSTEM_CHECKS)
        ]
        # HEALTH_ERR alone is not an outage: a crashed manager module causes it too.
        if problems[ref].rule is STATUS_FAILED:
            relevant_checks = [*filter(_BLOCKING_CHECK.fullmatch, relevant_checks)]
        if relevant_checks or not checks:
            yield ref
