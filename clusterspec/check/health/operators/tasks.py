"""Decides when the failure of a one-time task, such as a Backup, is no longer relevant."""

import re
from collections import defaultdict
from collections.abc import Hashable

from clusterspec.check.health.fields import get_creation_time, get_owner
from clusterspec.check.health.operators import overdue
from clusterspec.check.health.operators.polarity import has_failed_reason
from clusterspec.check.health.operators.status_parts import CurrentStatus, Part
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition, list_conditions
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.flux import get_flux_owner
from clusterspec.core.kube.status import is_condition_true

# Kinds: Backup, PipelineRun, CertificateRequest, VirtualMachineInstanceMigration, DataUpload
_TASK_KIND = re.compile(
    r"(?:Run|Backup|Restore|Request|Order|Workflow|Snapshot|Job|Migration|Upload|Download)$"
)
_BACKUP_KIND = re.compile(r"(?:Backup|Restore|Upload|Download)$")
# daily-20260310010000, web-1-2817364521
_NUMBERED_NAME = re.compile(r"(.*-)(?:\d{8,}|\d+-\d{6,})")
# Labels: velero.io/schedule-name, cnpg.io/scheduled-backup, RecurringJob, workflows.argoproj.io/cron-workflow
_SCHEDULE_LABEL = re.compile(r"(?i)(?:^|/)(?:schedule|recurring|cron)(?!r)[\w-]*$")
_REPLACED_SECONDS = 86400
"""How long a failed one-off task is reported if a later task of the same kind succeeded."""
_EXPIRY_SECONDS = 14 * 86400
"""How long a failed one-off task is reported if no later task succeeded."""


def _plain_kind(ref: Ref) -> str:
    return ref.kind.partition(".")[0]


def is_backup_or_restore(ref: Ref) -> bool:
    """Whether an object is a backup or a restore, which may legitimately take hours."""
    return bool(_BACKUP_KIND.search(_plain_kind(ref)))


def _is_task(ref: Ref, item: JsonObject) -> bool:
    looks_like_task = (
        _TASK_KIND.search(_plain_kind(ref)) or Part((), mapping_or_empty(item, "status")).read_end_time()
    )
    return (
        bool(item and looks_like_task)
        and ref.kind not in {"Job", "CronJob"}
        and not overdue.schedules_of(item)
    )


def is_history(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether a failed task is obsolete and should no longer be reported.

    The latest run of a schedule is always reported. Earlier runs are obsolete, as are old one-off tasks and the child
    objects of a task that has succeeded or is itself obsolete.
    """
    item, parent = snapshot.get(ref), get_owner(snapshot, ref)
    parent_item = snapshot.get(parent) if parent else {}
    # A Certificate's failed request is obsolete once the Certificate is Ready and no issuance is under way.
    if parent_item.get("kind") == "Certificate" and not get_condition(parent_item, "Issuing"):
        return is_condition_true(parent_item, "Ready")
    if (
        parent
        and _is_task(parent, parent_item)
        and (_has_succeeded(snapshot, parent_item) or _is_obsolete(snapshot, parent))
    ):
        return True
    return _is_task(ref, item) and _is_obsolete(snapshot, ref)


def _is_obsolete(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether a later run of the same series exists, or a one-off task ended long enough ago."""
    item = snapshot.get(ref)
    series = _get_series_key(snapshot, ref)
    if series and snapshot.derived(_index_latest_starts)[series] > _read_start_time(item):
        return True
    is_managed = _get_schedule_label(item) or _NUMBERED_NAME.fullmatch(ref.name) or get_owner(snapshot, ref)
    # Only finished one-off tasks expire. The last run of a schedule or an owner, and a task in Git, are still wanted.
    if is_managed or get_flux_owner(item) or not _read_end_time(item):
        return False
    replaced = snapshot.derived(_index_latest_successes).get(
        (ref.kind, ref.namespace), ""
    ) > _read_start_time(item)
    return snapshot.age(_read_end_time(item)) > (_REPLACED_SECONDS if replaced else _EXPIRY_SECONDS)


def _read_start_time(item: JsonObject) -> str:
    """Return a task's start time, which can precede its creation: Velero recreates Backups from storage."""
    started = Part((), mapping_or_empty(item, "status")).read_start_time()
    is_earlier = "1971" < started < get_creation_time(item)  # Go writes the year 1 for no time
    return started if is_earlier else get_creation_time(item)


def _read_end_time(item: JsonObject) -> str:
    """Return when a task finished; "" if its controller is still retrying.

    KEDA's ScaledJob, for example, is named like a task but is reconciled continuously.
    """
    status = Part((), mapping_or_empty(item, "status"))
    summary = status.summary()
    if summary and summary.get("status") != "True":
        return status.read_end_time()
    changes = (
        str(task_condition.get("lastTransitionTime") or "") for task_condition in list_conditions(item)
    )
    return status.read_end_time() or max((*changes, get_creation_time(item)))


def _has_succeeded(snapshot: Snapshot, item: JsonObject) -> bool:
    completion_conditions = [get_condition(item, name) for name in ("Succeeded", "Complete", "Completed")]
    return CurrentStatus(snapshot, item).has_succeeded or any(
        task_condition.get("status") == "True" and not has_failed_reason(task_condition)
        for task_condition in completion_conditions
    )


def _get_schedule_label(item: JsonObject) -> str:
    return next((value for key, value in labels_of(item).items() if _SCHEDULE_LABEL.search(key)), "")


def _get_series_key(snapshot: Snapshot, ref: Ref) -> Hashable:
    """Return the key shared by all runs of a task (name prefix or schedule); None for a one-off task."""
    item = snapshot.get(ref)
    numbered = _NUMBERED_NAME.fullmatch(ref.name)
    if ref.kind.endswith("Request"):
        numbered = numbered or re.fullmatch(r"(.*-)\w+", ref.name)
    stem = item["metadata"].get("generateName") or (numbered[1] if numbered else "")
    series_name = re.sub(r"\d+-$", "", stem) or _get_schedule_label(item) or get_owner(snapshot, ref)
    # One schedule may back up several volumes. Each volume has its own series of runs.
    source = str(
        mapping_or_empty(item, "spec", "source").get("persistentVolumeClaimName")
        or labels_of(item).get("backup-volume")
    )
    return (ref.kind, ref.namespace, series_name, source) if series_name else None


def _collect_tasks(snapshot: Snapshot) -> dict[Ref, JsonObject]:
    return {ref: item for ref, item in snapshot.objects.items() if _is_task(ref, item)}


def _index_latest_starts(snapshot: Snapshot) -> dict[Hashable, str]:
    newest = defaultdict[Hashable, str](str)
    for ref, item in snapshot.derived(_collect_tasks).items():
        series = _get_series_key(snapshot, ref)
        newest[series] = max(newest[series], _read_start_time(item))
    return newest


def _index_latest_successes(snapshot: Snapshot) -> dict[tuple[str, str], str]:
    newest = defaultdict[tuple[str, str], str](str)
    for ref, item in snapshot.derived(_collect_tasks).items():
        if _has_succeeded(snapshot, item):
            newest[ref.kind, ref.namespace] = max(newest[ref.kind, ref.namespace], _read_start_time(item))
    return newest
