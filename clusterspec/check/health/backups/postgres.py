"""Reads CloudNativePG clusters and their backups."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.check.health.backups.model import PVC_KIND, Backup, Copied
from clusterspec.check.health.backups.objects import (
    build_backup,
    get_by_kind,
    get_last_success_time,
    get_tool_entry,
    is_redacted,
    list_dependencies,
    resolve_ref,
    text_at,
    texts_at,
    time_at,
)
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads import idle
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import labels_of

_GROUP = "postgresql.cnpg.io"
CLUSTER_KIND = (_GROUP, "Cluster")
_BACKUP = (_GROUP, "Backup")
_DEFAULT_METHOD = "barmanObjectStore"
_STORE = ("barmancloud.cnpg.io", "ObjectStore")
_SKIP_WAL_KEY = "cnpg.io/skipWalArchiving"


def list_pvcs(snapshot: Snapshot, cluster: Ref) -> list[Ref]:
    """Return the PVCs of a database's instances."""
    in_namespace = snapshot.of(PVC_KIND, cluster.namespace)
    return [ref for ref, pvc in in_namespace.items() if labels_of(pvc).get("cnpg.io/cluster") == cluster.name]


def backups(snapshot: Snapshot) -> Iterator[Backup]:
    """Yield each ScheduledBackup, then each Backup that has no schedule.

    A ScheduledBackup is credited with all Backups that have the same database and backup method.
    """
    runs = defaultdict[tuple[Ref, str], list[Ref]](list)
    for ref, item in get_by_kind(snapshot, _BACKUP).items():
        runs[_get_cluster_and_method(snapshot, ref, item)].append(ref)
    scheduled = set[tuple[Ref, str]]()
    for ref, item in get_by_kind(snapshot, (_GROUP, "ScheduledBackup")).items():
        cluster, method = _get_cluster_and_method(snapshot, ref, item)
        scheduled.add((cluster, method))
        backup = build_backup(
            snapshot, ref, [cluster] if cluster.name else [], _BACKUP, runs[cluster, method]
        )
        reported_success = _read_reported_success(snapshot, cluster, method)
        yield replace(
            backup,
            is_named=True,
            last_success=max(backup.last_success or "", reported_success) or backup.last_success,
            method=method,
            copied=tuple(_collect_evidence(snapshot, backup, cluster, method, reported_success)),
            needs=() if method == "volumeSnapshot" else tuple(list_dependencies(snapshot, cluster)),
            no_destination=_explain_missing_destination(snapshot, cluster, method),
            is_snapshot=method == "volumeSnapshot",
            is_idle=idle.is_intentionally_idle(snapshot, cluster),
            helpers=(cluster,) if _is_archiving_broken(snapshot, cluster) else (),
        )
    for (cluster, method), refs in runs.items():
        for ref in refs if (cluster, method) not in scheduled else ():
            backup = build_backup(snapshot, ref, [cluster], runs=[ref])
            evidence = tuple(_collect_evidence(snapshot, backup, cluster, method))
            yield replace(backup, method=method, is_snapshot=method == "volumeSnapshot", copied=evidence)


def explain_unlisted_schedules(snapshot: Snapshot, cluster: Ref) -> str:
    """Explain that a database is set up for backups whose schedules were not listed; otherwise return ""."""
    item = get_by_kind(snapshot, CLUSTER_KIND).get(cluster)
    if item is None or snapshot.knows("ScheduledBackup", cluster.namespace):
        return ""
    if last_success := max(
        time_at(item, get_tool_entry(item).last_success), _get_newest_in_store(snapshot, cluster) or ""
    ):
        return (
            f"the database's status reports a backup at {last_success}, but ScheduledBackups were not listed"
        )
    is_set_up = mapping_or_empty(item, "spec", "backup") or mapping_or_empty(item, "spec").get("plugins")
    return "ScheduledBackups were not listed" if is_set_up else ""


def _collect_evidence(
    snapshot: Snapshot, backup: Backup, cluster: Ref, method: str, reported_success: str = ""
) -> Iterator[Copied]:
    """Yield a record for each successful backup of a database.

    `reported_success` is the last success time in the status of the Cluster or its ObjectStore. That time remains
    after the Backup objects are deleted.
    """
    records = [*_read_run_evidence(snapshot, backup, cluster, method)]
    # Prefer Backup objects. A store's timestamp may belong to an earlier database with the same name.
    if reported_success > get_last_success_time(backup.runs):
        records.append(Copied(cluster, cluster, reported_success, reported_success))
    for record in records:
        yield (
            record
            if method == "volumeSnapshot"
            else replace(record, doubt=_explain_missing_wal(snapshot, cluster, record))
        )


def _read_run_evidence(snapshot: Snapshot, backup: Backup, cluster: Ref, method: str) -> Iterator[Copied]:
    """Yield evidence from Backups whose data still exists.

    A Backup stays completed after its snapshots are deleted, and for a while after its store is emptied.
    """
    newest = _get_newest_in_store(snapshot, cluster) if method == "plugin" else None
    for run in backup.succeeded:
        item = snapshot.get(run.object)
        names = texts_at(item, "status.snapshotBackupStatus.elements.name")
        if any(snapshot.lacks(Ref("VolumeSnapshot", cluster.namespace, name)) for name in names):
            continue
        if newest is None or newest >= run.started:
            uid = text_at(item, "status.pluginMetadata.clusterUID")
            yield replace(
                run.copy_of(cluster),
                uid="" if is_redacted(uid) else uid,
                store=run.object if text_at(item, "status.destinationPath") else None,
            )


def _explain_missing_wal(snapshot: Snapshot, cluster: Ref, record: Copied) -> str:
    """Explain why a base backup may be missing the WAL written while it ran; "" if it is not."""
    item = snapshot.get(cluster)
    if mapping_or_empty(item, "metadata", "annotations").get(_SKIP_WAL_KEY) == "enabled":
        return f"{cluster} has the annotation {_SKIP_WAL_KEY}, and a base backup cannot be restored without its WAL"
    since = time_at(get_condition(item, "ContinuousArchiving"), "lastTransitionTime")
    if _is_archiving_broken(snapshot, cluster) and since and since < record.ended:
        return f"{cluster} has archived no WAL since {since}, and a later base backup cannot be restored without it"
    return ""


def _get_newest_in_store(snapshot: Snapshot, cluster: Ref) -> str | None:
    """Return the time of the newest backup in the database's ObjectStore; None if it is not reported.

    The Barman Cloud plugin lists the store after each backup and at intervals
    (internal/cnpgi/instance/recovery_window.go).
    """
    item = snapshot.get(cluster)
    store = resolve_ref(
        snapshot, _STORE, cluster.namespace, text_at(item, "spec.plugins.parameters.barmanObjectName")
    )
    windows = mapping_or_empty(snapshot.get(store), "status", "serverRecoveryWindow")
    server = text_at(item, "spec.plugins.parameters.serverName") or cluster.name
    # Cluster snapshots saved by earlier clusterspec releases do not contain `serverName`.
    return (
        time_at(mapping_or_empty(windows, server), "lastSuccessfulBackupTime") if server in windows else None
    )


def _get_cluster_and_method(snapshot: Snapshot, ref: Ref, item: JsonObject) -> tuple[Ref, str]:
    cluster = resolve_ref(snapshot, CLUSTER_KIND, ref.namespace, text_at(item, "spec.cluster.name"))
    return cluster, text_at(item, "spec.method") or _DEFAULT_METHOD


def _is_archiving_broken(snapshot: Snapshot, cluster: Ref) -> bool:
    """Whether WAL archiving fails, which leaves recent writes without a backup."""
    return get_condition(snapshot.get(cluster), "ContinuousArchiving").get("status") == "False"


def _read_reported_success(snapshot: Snapshot, cluster: Ref, method: str) -> str:
    """Return the last successful backup time that the database or its ObjectStore reports."""
    item = get_by_kind(snapshot, CLUSTER_KIND).get(cluster)
    if item is None:
        return ""
    if method == "plugin":
        return _get_newest_in_store(snapshot, cluster) or ""
    by_method = mapping_or_empty(item, "status", "lastSuccessfulBackupByMethod")
    if by_method and not is_redacted(method):
        return time_at(by_method, method)
    return time_at(item, get_tool_entry(item).last_success)


def _explain_missing_destination(snapshot: Snapshot, cluster: Ref, method: str) -> str:
    """Name the missing backup setting, or return "". A reported success implies that the setting exists."""
    spec = mapping_or_empty(get_by_kind(snapshot, CLUSTER_KIND).get(cluster), "spec")
    if not spec or is_redacted(method):
        return ""
    if method == "plugin":
        return "" if filter_mappings(spec.get("plugins")) else f"{cluster} has no spec.plugins"
    is_set_up = method in mapping_or_empty(spec, "backup") or _read_reported_success(
        snapshot, cluster, method
    )
    return "" if is_set_up else f"{cluster} has no spec.backup.{method}"
