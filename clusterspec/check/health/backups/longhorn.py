"""Determines which PVCs Longhorn's RecurringJobs back up, and where their replicas are.

A RecurringJob selects volumes by label (app/recurringjob/volume.go in Longhorn).
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from clusterspec.check.health.backups.model import PVC_KIND, Backup, Copied
from clusterspec.check.health.backups.objects import (
    build_backup,
    expand_dependency,
    get_by_kind,
    get_last_success_time,
    group_by_plan,
    is_redacted,
    list_runs,
    resolve_ref,
    text_at,
    texts_at,
    time_at,
    uid_of,
)
from clusterspec.check.health.operators import overdue
from clusterspec.check.health.scheduling.node_fit import get_bound_pv
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.fields import labels_of

_GROUP = "longhorn.io"
_BACKUP, _TARGET = (_GROUP, "Backup"), (_GROUP, "BackupTarget")
_BACKUP_TASKS = ("backup", "backup-force-create")
_SNAPSHOT_TASKS = ("snapshot", "snapshot-force-create")


def map_pvcs_to_volumes(snapshot: Snapshot) -> Mapping[Ref, Ref]:
    """Map each Longhorn-backed PVC to its Longhorn Volume."""
    return snapshot.derived(_index_volumes)


def _index_volumes(snapshot: Snapshot) -> dict[Ref, Ref]:
    volume_by_pvc: dict[Ref, Ref] = {}
    for ref, item in get_by_kind(snapshot, (_GROUP, "Volume")).items():
        status = mapping_or_empty(item, "status", "kubernetesStatus")
        pvc = Ref(PVC_KIND, text_at(status, "namespace"), text_at(status, "pvcName"))
        # A released volume keeps the name of its former PVC.
        if pvc.name and get_bound_pv(snapshot, pvc).name in {"", text_at(status, "pvName") or ref.name}:
            volume_by_pvc[pvc] = ref
    return volume_by_pvc


def nodes_with_replicas(snapshot: Snapshot, claim: Ref) -> list[Ref]:
    """Return the nodes with a replica of a PVC that is neither failed nor rebuilding."""
    volume = map_pvcs_to_volumes(snapshot).get(claim)
    return snapshot.derived(_index_replica_nodes).get(volume.name, []) if volume else []


def _index_replica_nodes(snapshot: Snapshot) -> dict[str, list[Ref]]:
    nodes_by_volume = defaultdict[str, list[Ref]](list)
    for replica in get_by_kind(snapshot, (_GROUP, "Replica")).values():
        is_being_built = mapping_or_empty(replica, "spec").get("healthyAt") == ""
        if (node := text_at(replica, "spec.nodeID")) and not (
            is_being_built or text_at(replica, "spec.failedAt")
        ):
            nodes_by_volume[text_at(replica, "spec.volumeName")].append(Ref("Node", "", node))
    return nodes_by_volume


def backups(snapshot: Snapshot) -> Iterator[Backup]:
    """Yield a backup for each volume of each job: one volume can fail while the job succeeds."""
    runs = group_by_plan(snapshot, _BACKUP)
    snapshots = defaultdict[str, list[Ref]](list)
    for ref, item in get_by_kind(snapshot, (_GROUP, "Snapshot")).items():
        snapshots[text_at(item, "spec.volume")].append(ref)
    jobs = get_by_kind(snapshot, (_GROUP, "RecurringJob"))
    for ref, job in jobs.items():
        if is_redacted(text_at(job, "spec.task")):
            yield Backup("Longhorn", ref, (), is_unreadable=True)
    for pvc, volume in map_pvcs_to_volumes(snapshot).items():
        item = snapshot.get(volume)
        tasks = {ref: text_at(job, "spec.task") for ref, job in jobs.items() if _selects(ref, job, item)}
        volume_backup = build_backup(
            snapshot, volume, [pvc], _BACKUP, runs.get((volume.namespace, volume.name), ())
        )
        for job, task in tasks.items():
            if task in _BACKUP_TASKS:
                yield _assign_to_job(snapshot, job, _add_backup_target(snapshot, job, volume_backup))
            elif task in _SNAPSHOT_TASKS:
                yield _assign_to_job(
                    snapshot, job, _build_snapshot_backup(snapshot, volume_backup, snapshots[volume.name])
                )
        if volume_backup.last_success and not any(task in _BACKUP_TASKS for task in tasks.values()):
            yield replace(
                volume_backup,
                is_one_run=True,
                is_named=True,
                copied=_collect_evidence(snapshot, volume_backup),
            )


def _selects(job: Ref, job_item: JsonObject, volume: JsonObject) -> bool:
    """Whether a RecurringJob selects a volume. Longhorn itself adds the "default" group label."""
    groups = (f"recurring-job-group.longhorn.io/{group}" for group in texts_at(job_item, "spec.groups"))
    return any(
        labels_of(volume).get(key) == "enabled" for key in (f"recurring-job.longhorn.io/{job.name}", *groups)
    )


def _assign_to_job(snapshot: Snapshot, job: Ref, volume_backup: Backup) -> Backup:
    """Make the RecurringJob the backup's `plan`, and the Longhorn Volume its `subject`."""
    return replace(
        volume_backup,
        plan=job,
        subject=volume_backup.plan,
        is_named=True,
        schedules=tuple(overdue.schedules_of(snapshot.get(job))),
        is_idle=_is_unused_since(snapshot.get(volume_backup.plan), volume_backup.last_success or ""),
        helpers=(Ref("CronJob", job.namespace, job.name),),
        copied=_collect_evidence(snapshot, volume_backup),
    )


def _collect_evidence(snapshot: Snapshot, volume_backup: Backup) -> tuple[Copied, ...]:
    """Return evidence for the currently bound PVC, since Longhorn tracks backups per volume."""
    (pvc,), last = volume_backup.data, volume_backup.last_success
    return (Copied(pvc, volume_backup.plan, last, last, uid_of(snapshot.get(pvc))),) if last else ()


def _is_unused_since(volume: JsonObject, last_backup_time: str) -> bool:
    """Whether a volume is detached and unused since its last backup.

    Jobs skip detached volumes, even ones that are used daily (app/recurringjob/util.go).
    """
    last_use = time_at(volume, "status.kubernetesStatus.lastPodRefAt")
    return text_at(volume, "status.state") == "detached" and last_use <= last_backup_time


def _add_backup_target(snapshot: Snapshot, job: Ref, backup: Backup) -> Backup:
    name = text_at(snapshot.get(backup.plan), "spec.backupTargetName") or "default"
    target = resolve_ref(snapshot, _TARGET, job.namespace, name)
    is_empty = target in snapshot.objects and not text_at(snapshot.get(target), "spec.backupTargetURL")
    return replace(
        backup,
        needs=tuple(expand_dependency(snapshot, job, target)),
        no_destination=f"{target} has no URL" if is_empty else "",
    )


def _build_snapshot_backup(snapshot: Snapshot, backup: Backup, refs: Sequence[Ref]) -> Backup:
    is_known = snapshot.knows("Snapshot", backup.plan.namespace)
    last_success = get_last_success_time(list_runs(snapshot, refs)) if is_known else None
    return replace(backup, runs=(), last_success=last_success, is_snapshot=True)
