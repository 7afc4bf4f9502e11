"""Collects the backups of all tools. Simple tools are read here; the others have their own modules."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace

from clusterspec.check.health.backups import cron_jobs, k8up, longhorn, postgres, velero
from clusterspec.check.health.backups.model import PVC_KIND, Backup, Copied, Needed
from clusterspec.check.health.backups.objects import (
    build_backup,
    expand_dependency,
    get_by_kind,
    infer_from_status,
    is_made_by_a_tool,
    is_redacted,
    resolve_ref,
    text_at,
    texts_at,
)
from clusterspec.check.health.logs.lines import OMITTED_DATA_PATTERN
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.durations import extract_timedelta
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.selectors import selector_matches

CONTINUOUS_SCHEDULE = "continuously"
"""The schedule of a backup that starts again as soon as it finishes."""
_KOPIUR = "kopiur.home-operations.com"


def backups(snapshot: Snapshot) -> Sequence[Backup]:
    """Return the backups of all tools."""
    return snapshot.derived(_collect_backups)


def _collect_backups(snapshot: Snapshot) -> list[Backup]:
    readers = (
        _read_volsync,
        _read_kopiur,
        velero.backups,
        k8up.backups,
        postgres.backups,
        longhorn.backups,
        _read_volume_snapshots,
        cron_jobs.backups,
    )
    return [backup for reader in readers for backup in reader(snapshot)]


def is_backup_plan(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether an object is the plan of a backup."""
    return ref in snapshot.derived(_collect_plans)


def _collect_plans(snapshot: Snapshot) -> set[Ref]:
    return {backup.plan for backup in backups(snapshot)}


def _read_volsync(snapshot: Snapshot) -> Iterator[Backup]:
    for ref, item in get_by_kind(snapshot, ("volsync.backube", "ReplicationSource")).items():
        # Syncthing is not a backup: it propagates deletions immediately and never completes.
        if "syncthing" in mapping_or_empty(item, "spec"):
            continue
        name = text_at(item, "spec.sourcePVC")
        data = [Ref(PVC_KIND, ref.namespace, name)] if name and not is_redacted(name) else []
        backup = replace(build_backup(snapshot, ref, data, runs=[ref]), is_named=True)
        # Without a trigger, VolSync starts each sync as soon as the previous one finishes.
        schedules = backup.schedules if texts_at(item, "spec.trigger.*") else (CONTINUOUS_SCHEDULE,)
        evidence = tuple(_read_status_evidence(snapshot, backup, "spec.sourcePVC"))
        if OMITTED_DATA_PATTERN.search(text_at(item, "status.latestMoverStatus.logs")):
            doubt = f"the status of {ref} reports that the last run skipped data"
            evidence = tuple(replace(record, doubt=doubt) for record in evidence)
        yield replace(
            backup,
            schedules=schedules,
            is_unreadable=is_redacted(name),
            copied=evidence,
        )


def _read_status_evidence(snapshot: Snapshot, backup: Backup, field: str) -> Iterator[Copied]:
    """Yield evidence from a plan's status. It is certain only if the plan names exactly one PVC."""
    for pvc in backup.data if backup.last_success else ():
        evidence = infer_from_status(snapshot, backup.plan, pvc, backup.last_success or "", field)
        if len(backup.data) > 1 or not backup.is_named:
            doubt = f"{backup.plan} does not report which PVCs its last run included; use a separate plan for this PVC"
            evidence = replace(evidence, doubt=doubt)
        yield evidence


def _read_kopiur(snapshot: Snapshot) -> Iterator[Backup]:
    runs = defaultdict[tuple[str, str], list[Ref]](list)
    for ref, item in get_by_kind(snapshot, (_KOPIUR, "Snapshot")).items():
        runs[_get_policy_key(ref, item)].append(ref)
    schedules = get_by_kind(snapshot, (_KOPIUR, "SnapshotSchedule"))
    for ref, policy in get_by_kind(snapshot, (_KOPIUR, "SnapshotPolicy")).items():
        sources = filter_mappings(mapping_or_empty(policy, "spec").get("sources"))
        data = [pvc for source in sources for pvc in _select_kopiur_pvcs(snapshot, ref, source)]
        backup = build_backup(snapshot, ref, data, (_KOPIUR, "Snapshot"), runs[ref.namespace, ref.name])
        backup = replace(backup, is_named=not any("pvcSelector" in source for source in sources))
        policy_schedules = {
            other: item for other, item in schedules.items() if _triggers_policy(other, item, ref, policy)
        }
        active = [
            item
            for item in policy_schedules.values()
            if not mapping_or_empty(item, "spec", "schedule").get("suspend")
        ]
        timing = [mapping_or_empty(item, "spec", "schedule") for item in active or policy_schedules.values()]
        yield replace(
            backup,
            copied=tuple(_read_status_evidence(snapshot, backup, "spec.sources")),
            schedules=tuple(cron for schedule in timing for cron in texts_at(schedule, "cron")),
            is_suspended=backup.is_suspended or bool(policy_schedules and not active),
            jitter_seconds=max(
                (extract_timedelta(schedule.get("jitter")).total_seconds() for schedule in timing), default=0
            ),
            needs=_list_kopiur_dependencies(snapshot, ref, policy),
            helpers=tuple(policy_schedules),
        )


def _list_kopiur_dependencies(snapshot: Snapshot, ref: Ref, policy: JsonObject) -> tuple[Needed, ...]:
    name = text_at(policy, "spec.repository.name")
    if not name:
        return ()
    kind = text_at(policy, "spec.repository.kind") or "Repository"
    namespace = text_at(policy, "spec.repository.namespace") or ref.namespace
    repository = resolve_ref(
        snapshot, (_KOPIUR, kind), "" if kind == "ClusterRepository" else namespace, name
    )
    return tuple(expand_dependency(snapshot, ref, repository))


def _get_policy_key(ref: Ref, item: JsonObject) -> tuple[str, str]:
    return text_at(item, "spec.policyRef.namespace") or ref.namespace, text_at(item, "spec.policyRef.name")


def _triggers_policy(schedule: Ref, item: JsonObject, policy: Ref, policy_item: JsonObject) -> bool:
    if isinstance(mapping_or_empty(item, "spec").get("policySelector"), dict):
        selector = mapping_or_empty(item, "spec", "policySelector")
        return schedule.namespace == policy.namespace and selector_matches(selector, labels_of(policy_item))
    return _get_policy_key(schedule, item) == (policy.namespace, policy.name)


def _select_kopiur_pvcs(snapshot: Snapshot, policy: Ref, source: JsonObject) -> list[Ref]:
    if name := text_at(source, "pvc.name"):
        return [Ref(PVC_KIND, policy.namespace, name)]
    namespaces = texts_at(source, "pvcSelector.namespaceSelector.matchNames") or [policy.namespace]
    return [
        ref
        for namespace in (namespaces if "pvcSelector" in source else ())
        for ref, pvc in snapshot.of(PVC_KIND, namespace).items()
        if selector_matches(mapping_or_empty(source, "pvcSelector", "labelSelector"), labels_of(pvc))
    ]


def _read_volume_snapshots(snapshot: Snapshot) -> Iterator[Backup]:
    for ref, item in get_by_kind(snapshot, ("snapshot.storage.k8s.io", "VolumeSnapshot")).items():
        name = text_at(item, "spec.source.persistentVolumeClaimName")
        is_tool_snapshot = is_made_by_a_tool(snapshot, ref) or "velero.io/backup-name" in labels_of(item)
        if name and not is_tool_snapshot:
            pvc = Ref(PVC_KIND, ref.namespace, name)
            backup = build_backup(snapshot, ref, [pvc], runs=[ref])
            yield replace(
                backup, is_snapshot=True, copied=tuple(run.copy_of(pvc) for run in backup.succeeded)
            )
