"""Find Bound PVCs that no longer have their data."""

from collections.abc import Iterator

from clusterspec.check.health.backups import emptiness
from clusterspec.check.health.backups.objects import PvcUsers, is_made_by_a_tool, uid_of
from clusterspec.check.health.backups.tools import group_kind
from clusterspec.check.health.fields import get_creation_time, get_desired_replicas, get_owner, is_scratch
from clusterspec.check.health.scheduling.node_fit import get_bound_pv
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage.binding import get_bound_pvc
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.fields import labels_of

VOLUME_DATA_GONE = Rule(
    "VolumeDataGone",
    summary="A PVC is Bound, but its volume no longer exists in the CSI driver.",
    remediation="Do not modify the disks. Search them and your backups for the data.",
    failing="The Longhorn Volume of a Bound PVC does not exist.",
    harmless="The snapshot does not include Longhorn's Volume objects.",
    check="backups",
    grace=60,
    needs=("PersistentVolume", "PersistentVolumeClaim"),
    permanent=True,
)
CLAIM_MADE_ANEW = Rule(
    "ClaimMadeAnew",
    summary="A PVC was recreated, and its previous volume is Released. This is a warning unless the data is "
    "known not to have been restored.",
    remediation="Check whether the PVC has its data. If not, bind a PVC to the previous volume.",
    failing="A PVC was pruned and applied again, and its application has started on a new volume.",
    harmless="The new PVC was restored from a snapshot.",
    check="backups",
    level="warning",
    needs=("PersistentVolume", "PersistentVolumeClaim"),
    permanent=True,
)

_VOLUME_KIND_BY_DRIVER = {
    "driver.longhorn.io": ("longhorn.io", "Volume"),
    "zfs.csi.openebs.io": ("zfs.openebs.io", "ZFSVolume"),
}
"""CSI drivers that keep one custom resource per volume, named after the volume handle."""


def analyze_further(snapshot: Snapshot, _known: object) -> Iterator[Finding]:
    """Yield the PVCs whose data is gone."""
    for ref, volume in snapshot.of("PersistentVolume").items():
        pvc = get_bound_pvc(volume)
        pvc_item = snapshot.get(pvc)
        if mapping_or_empty(pvc_item, "status").get("phase") != "Bound" or is_scratch(snapshot, pvc):
            continue
        if get_bound_pv(snapshot, pvc) == ref:
            yield from _check_driver_volume(snapshot, pvc, ref)
        elif mapping_or_empty(volume, "status").get("phase") == "Released":
            yield from _check_recreated_pvc(snapshot, pvc, ref)


def _index_driver_volumes(snapshot: Snapshot) -> dict[tuple[str, str], list[Ref]]:
    refs_by_kind: dict[tuple[str, str], list[Ref]] = {kind: [] for kind in _VOLUME_KIND_BY_DRIVER.values()}
    for ref, manifest in snapshot.objects.items():
        if (kind := group_kind(manifest)) in refs_by_kind:
            refs_by_kind[kind].append(ref)
    return refs_by_kind


def _check_driver_volume(snapshot: Snapshot, pvc: Ref, ref: Ref) -> Iterator[Finding]:
    csi = mapping_or_empty(snapshot.get(ref), "spec", "csi")
    kind, handle = _VOLUME_KIND_BY_DRIVER.get(str(csi.get("driver"))), csi.get("volumeHandle")
    if kind is None or not handle:
        return
    driver_volumes = snapshot.derived(_index_driver_volumes)[kind]
    # A driver keeps all its volume objects in its own namespace.
    are_listed = (
        snapshot.knows(kind[1], driver_volumes[0].namespace) if driver_volumes else snapshot.knows(kind[1])
    )
    if are_listed and all(other.name != handle for other in driver_volumes):
        yield Finding.of(
            VOLUME_DATA_GONE,
            pvc,
            f"it is bound to {ref}, but {csi['driver']} has no {kind[1]} {handle}",
            related=(ref,),
            young=snapshot.age(get_creation_time(snapshot.get(ref))) < VOLUME_DATA_GONE.grace,
        )


def _check_recreated_pvc(snapshot: Snapshot, pvc: Ref, former_pv: Ref) -> Iterator[Finding]:
    pvc_item = snapshot.get(pvc)
    old_volume = snapshot.get(former_pv)
    new_volume = snapshot.get(get_bound_pv(snapshot, pvc))
    is_retained = mapping_or_empty(old_volume, "spec").get("persistentVolumeReclaimPolicy") == "Retain"
    former_uid = str(mapping_or_empty(old_volume, "spec", "claimRef").get("uid") or "")
    is_different_pvc = not former_uid or former_uid != uid_of(pvc_item)
    # A volume that is older than its PVC was deliberately chosen for its data.
    created = get_creation_time(pvc_item)
    is_new = bool(new_volume) and get_creation_time(old_volume) < created <= get_creation_time(new_volume)
    if not (is_retained and is_different_pvc and is_new) or _is_temporary(snapshot, pvc):
        return
    evidence = emptiness.describe_data_loss(snapshot, pvc, old_volume)
    was_populated = emptiness.has_a_source(pvc_item) and not emptiness.was_restored_empty(snapshot, pvc)
    if emptiness.is_same_place(new_volume, old_volume) or (was_populated and not evidence):
        return
    state = evidence or "it is unknown whether its data was restored"
    yield Finding.of(
        CLAIM_MADE_ANEW,
        pvc,
        f"it was recreated at {created}, and its former volume, {former_pv}, is Released; {state}",
        # A replica gets its data from its peers.
        level="problem" if evidence and not _has_peers(snapshot, pvc) else "warning",
        related=(former_pv,),
        since=created,
    )


def _is_temporary(snapshot: Snapshot, pvc: Ref) -> bool:
    owner_ref = get_owner(snapshot, pvc)
    is_deleted = "deletionTimestamp" in snapshot.get(pvc)["metadata"]
    return is_deleted or is_made_by_a_tool(snapshot, pvc) or bool(owner_ref and owner_ref.kind == "Pod")


def _has_peers(snapshot: Snapshot, pvc: Ref) -> bool:
    workloads = snapshot.derived(PvcUsers).workloads.get(pvc, ())
    return "cnpg.io/cluster" in labels_of(snapshot.get(pvc)) or any(
        workload.kind == "StatefulSet" and get_desired_replicas(workload, snapshot.get(workload)) > 1
        for workload in workloads
    )
