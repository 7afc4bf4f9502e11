"""Detects a recreated PVC that lacks the data of its previous volume.

The evidence is a size measured by a backup, or the absence of any restore. Kubelet statistics do not help: they omit
hostPath volumes, and report the whole file system for a directory.

Throughout this module, `claim` is the recreated PVC and `former` is the PersistentVolume that it used before.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from clusterspec.check.health.backups.objects import get_by_kind, text_at, time_at, uid_of
from clusterspec.check.health.backups.velero import uploaded_bytes
from clusterspec.check.health.fields import get_creation_time, get_pod_template, is_alive
from clusterspec.check.health.scheduling.node_fit import get_bound_pv, list_pvcs
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.pods import list_pvc_mounts
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.core.text import format_size

_SHRUNK_FACTOR = 100
"""How much smaller a volume must be to count as empty.

Applications write some files at startup. A database restored from a dump also shrinks, but by less.
"""
_SAME_DEPLOYMENT_SECONDS = 60
"""A pod created this soon after its volume was deployed with it, leaving no time for a restore."""
_LOCATION_FIELDS = ("spec.hostPath.path", "spec.local.path", "spec.nfs.path", "spec.csi.volumeHandle")


class _Measurement(NamedTuple):
    """A volume size that the backup object `by` measured at time `at`; None if the tool does not report sizes."""

    at: str
    by: Ref
    total_bytes: int | None


def describe_data_loss(snapshot: Snapshot, claim: Ref, former: JsonObject) -> str:
    """Describe the evidence that the new volume lacks the data; "" if there is none.

    A size of zero, or a sharp drop from the previous volume's measured size, is direct evidence. A size that is
    unknown, outdated, or small only relative to the capacity needs evidence that no restore can have happened.
    """
    velero_sizes = _read_velero_sizes(snapshot, uid_of(snapshot.get(claim)))
    last = _find_latest((*velero_sizes, *_read_volsync_sizes(snapshot, claim)))
    if last is None or last.total_bytes is None:
        return _explain_never_restored(snapshot, claim, former)
    previous = _find_latest(_read_velero_sizes(snapshot, text_at(former, "spec.claimRef.uid")))
    previous_bytes = previous.total_bytes if previous else None
    capacity_bytes = parse_quantity(text_at(former, "spec.capacity.storage") or "0")
    expected_bytes = capacity_bytes if previous_bytes is None else previous_bytes
    is_small = last.total_bytes * _SHRUNK_FACTOR < expected_bytes
    # A measurement is conclusive only if no pod was created afterwards, because that pod may have restored data.
    if not any(get_creation_time(pod) > last.at for pod in _list_writers(snapshot, claim, "Pod")):
        if previous_bytes is None and not last.total_bytes:
            return f"{last.by} found the volume empty at {last.at}"
        if previous_bytes and is_small:
            return (
                f"{last.by} found {format_size(last.total_bytes)} on the volume at {last.at}, down from "
                f"{format_size(previous_bytes)}"
            )
    return _explain_never_restored(snapshot, claim, former) if is_small else ""


def _find_latest(measurements: Iterable[_Measurement]) -> _Measurement | None:
    return max(measurements, key=lambda measurement: measurement.at, default=None)


def is_same_place(volume: JsonObject, former: JsonObject) -> bool:
    """Whether two PVs use the same directory, as when a provisioner names it after the PVC."""
    locations = [(text_at(pv, *_LOCATION_FIELDS), text_at(pv, "spec.nfs.server")) for pv in (volume, former)]
    nodes = [mapping_or_empty(pv, "spec").get("nodeAffinity") for pv in (volume, former)]
    return bool(locations[0][0]) and locations[0] == locations[1] and nodes[0] == nodes[1]


def was_restored_empty(snapshot: Snapshot, claim: Ref) -> bool:
    """Whether VolSync populated a PVC from an empty repository, which succeeds (mover-restic/entry.sh)."""
    source = mapping_or_empty(snapshot.get(claim), "spec", "dataSourceRef")
    item = snapshot.get(Ref(str(source.get("kind")), claim.namespace, str(source.get("name"))))
    return "No eligible snapshots found" in text_at(item, "status.latestMoverStatus.logs")


def has_a_source(item: JsonObject) -> bool:
    """Whether a PVC was created from a snapshot, by a volume populator, or by a Velero restore."""
    spec = mapping_or_empty(item, "spec")
    return bool(spec.get("dataSource") or spec.get("dataSourceRef")) or "velero.io/restore-name" in labels_of(
        item
    )


def _explain_never_restored(snapshot: Snapshot, claim: Ref, former: JsonObject) -> str:
    """Describe why no restore can have happened, or return "".

    A restore leaves a trace: a pod newer than the volume, a Job, an init container mount or a ReplicationDestination.
    """
    if not _was_provisioned_empty(snapshot, claim, former) or has_a_source(snapshot.get(claim)):
        return ""
    since = get_creation_time(snapshot.get(get_bound_pv(snapshot, claim)))
    pods = _list_writers(snapshot, claim, "Pod")
    are_original_pods = all(
        is_alive(pod)
        and snapshot.age(since) - snapshot.age(get_creation_time(pod)) <= _SAME_DEPLOYMENT_SECONDS
        and not list_pvc_mounts(pod, claim.name, "initContainers")
        for pod in pods
    )
    jobs = [
        job
        for job in _list_writers(snapshot, claim, "Job")
        if get_creation_time(job) >= get_creation_time(snapshot.get(claim))
    ]
    replication_destinations = get_by_kind(snapshot, ("volsync.backube", "ReplicationDestination"))
    has_volsync_restore = any(ref.namespace == claim.namespace for ref in replication_destinations)
    if not pods or not are_original_pods or jobs or has_volsync_restore:
        return ""
    return "the new volume was provisioned empty, and only its application has mounted it since"


def _was_provisioned_empty(snapshot: Snapshot, claim: Ref, former: JsonObject) -> bool:
    """Whether an identical volume was newly provisioned. A new class or size suggests a migration."""
    ref = get_bound_pv(snapshot, claim)
    volume = snapshot.get(ref)
    annotations = mapping_or_empty(volume, "metadata", "annotations")
    is_provisioned = "pv.kubernetes.io/provisioned-by" in annotations or ref.name.startswith("pvc-")
    # A driver that names the directory after the PVC reuses the previous directory.
    may_be_reused = claim.name in text_at(volume, "spec.csi.volumeHandle").replace(ref.name, "")
    has_same_class_and_size = all(
        text_at(volume, path) == text_at(former, path)
        for path in ("spec.storageClassName", "spec.capacity.storage")
    )
    return is_provisioned and has_same_class_and_size and not may_be_reused


def _list_writers(snapshot: Snapshot, claim: Ref, kind: str) -> list[JsonObject]:
    """Return the pods or Jobs that use a PVC, except read-only users such as backups."""
    writers: list[JsonObject] = []
    for item in snapshot.of(kind, claim.namespace).values():
        pod = get_pod_template(item)
        if claim in list_pvcs(claim.namespace, mapping_or_empty(pod, "spec")):
            mounts = list_pvc_mounts(pod, claim.name, "initContainers", "containers")
            if not mounts or not all(mount.get("readOnly") for mount in mounts):
                writers.append(item)
    return writers


def _read_velero_sizes(snapshot: Snapshot, uid: str) -> Iterator[_Measurement]:
    for kind in ("PodVolumeBackup", "DataUpload") if uid else ():
        for ref, item in get_by_kind(snapshot, ("velero.io", kind)).items():
            if (
                labels_of(item).get("velero.io/pvc-uid") == uid
                and text_at(item, "status.phase") == "Completed"
            ):
                yield _Measurement(
                    time_at(item, "status.startTimestamp") or get_creation_time(item),
                    ref,
                    uploaded_bytes(item),
                )


def _read_volsync_sizes(snapshot: Snapshot, claim: Ref) -> Iterator[_Measurement]:
    for ref, item in get_by_kind(snapshot, ("volsync.backube", "ReplicationSource")).items():
        sync_time = time_at(item, "status.lastSyncTime")
        backs_up_pvc = (ref.namespace, text_at(item, "spec.sourcePVC")) == (claim.namespace, claim.name)
        if backs_up_pvc and sync_time > get_creation_time(snapshot.get(claim)):
            is_empty = "Directory is empty" in text_at(item, "status.latestMoverStatus.logs")
            yield _Measurement(sync_time, ref, 0 if is_empty else None)
