"""Finds backup problems that the backup objects do not report in their own status."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase

from clusterspec.check.health.backups import data, first_backup, inline_volumes, k8up, plans
from clusterspec.check.health.backups.data import Data
from clusterspec.check.health.backups.model import PVC_KIND, Backup, LeftOut, Run
from clusterspec.check.health.backups.objects import PvcUsers
from clusterspec.check.health.backups.tools import BACKS_UP_ANNOTATION
from clusterspec.check.health.fields import PodIndex, get_creation_time, get_pod_template
from clusterspec.check.health.operators import overdue
from clusterspec.check.health.operators.overdue import OVERDUE
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.scheduling.node_fit import list_pvcs
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage.claims import CLAIM_LOST
from clusterspec.check.health.workloads.schedules import longest_gap_seconds
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import KUBECTL_DESCRIBE, Rule
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.text import ensure_full_stop, format_duration, join_with_and

BACKUP_HANGS = Rule(
    "BackupHangs",
    summary="A backup has been running ten times longer than earlier runs, or for a day if their duration is unknown.",
    remediation=f"Find out what the backup is waiting for: {KUBECTL_DESCRIBE}",
    failing="A nightly Velero Backup that normally takes five minutes is still in progress after twenty hours.",
    harmless="A nightly Velero Backup is still in progress after two hours.",
    check="backups",
    grace=6 * 3600,
)
BACKUP_SOURCE_MISSING = Rule(
    "BackupSourceMissing",
    summary="A backup refers to a PVC or database that does not exist.",
    remediation="Point the backup at the PVC or database that now holds the data, or delete the backup.",
    failing="The `sourcePVC` of a ReplicationSource was renamed.",
    harmless="That ReplicationSource is paused.",
    check="backups",
    grace=600,
    needs=("PersistentVolumeClaim",),
)
BACKUP_SOURCE_REPLACED = Rule(
    "BackupSourceReplaced",
    summary="A backup covers an unused PVC, while the application uses a newer PVC that has no backup.",
    remediation="Back up the PVC that the application mounts.",
    failing="`photos` was moved to the PVC `photos-v2`, and its backup still names `photos`.",
    harmless="`photos` is scaled to 0 and still refers to the PVC that is backed up.",
    check="backups",
    needs=("PersistentVolumeClaim", "Pod"),
)
BACKUP_DESTINATION_MISSING = Rule(
    "BackupDestinationMissing",
    summary="The destination of a backup, or its credential, does not exist.",
    remediation="Set up the destination.",
    failing="The Secret in `restic.repository` of a ReplicationSource was deleted.",
    harmless="The user has no permission to list Secrets.",
    check="backups",
    grace=600,
)
CLAIM_LEFT_OUT = Rule(
    "ClaimLeftOut",
    summary="The last completed backup run skipped a PVC that it should have included.",
    remediation="Fix the reason why the PVC is skipped, or exclude the PVC from the backup.",
    failing="Velero's file system backup is enabled for an application that is scaled to 0.",
    harmless="The pod's backup annotation was added after the last backup run.",
    check="backups",
    needs=("PersistentVolumeClaim", "Pod"),
)
BACKUP_EXPIRES = Rule(
    "BackupExpires",
    summary="A schedule's backups expire before its next run.",
    remediation="Raise `spec.template.ttl` to several times the interval.",
    failing="A daily Velero Schedule has a TTL of twelve hours.",
    harmless="A daily Velero Schedule has a TTL of three days.",
    check="backups",
    grace=600,
)
BACKUP_REMOVED = Rule(
    "BackupRemoved",
    summary="A PVC or database had a scheduled backup in an earlier saved run and no longer has one.",
    remediation="Recreate the backup schedule.",
    failing="A commit has pruned the ReplicationSource of a PVC.",
    harmless="The PVC has moved from VolSync to K8up.",
    check="backups",
    needs=("PersistentVolumeClaim",),
    permanent=True,
)
BACKUP_PROMISE_BROKEN = Rule(
    "BackupPromiseBroken",
    summary="A PVC or database has no backup as recent as `cluster.promised_backups` requires.",
    remediation="Set up a backup for this data.",
    failing="`shop/*` requires a backup from the last 26 hours, and a PVC in that namespace has none.",
    harmless="The PVC without a backup is in another namespace.",
    check="backups",
    needs=("PersistentVolumeClaim",),
)

_STUCK_FACTOR = 10
"""A run is stuck if it takes this many times longer than the longest earlier run."""
_DEFAULT_LIMIT_SECONDS = 86400
"""The time limit for a run when no earlier duration is known."""
_APPLICATION_LABELS = ("app.kubernetes.io/instance", "app.kubernetes.io/name", "app")


def analyze_further(snapshot: Snapshot, others: Sequence[Finding]) -> Iterator[Finding]:
    """Yield findings about broken and missing backups. `others` are the general rules' findings."""
    reported = {finding.object for finding in others if finding.level == "problem" and not finding.young}
    reported |= {finding.object for finding in others if finding.rule is OVERDUE}
    for backup in plans.backups(snapshot):
        yield from _check_plan(snapshot, backup, reported)
    left_out = defaultdict[Ref, list[tuple[Backup, LeftOut]]](list)
    for backup in plans.backups(snapshot):
        for omission in backup.left_out if backup.schedules and not backup.is_suspended else ():
            left_out[omission.data].append((backup, omission))
    for dataset in data.list_data(snapshot):
        yield from (_report_skipped_pvc(dataset, *pair) for pair in left_out.get(dataset.ref, ()))
        yield from _check_replaced_source(snapshot, dataset)
        yield from [*_check_removed_backup(snapshot, dataset)] or _check_required_age(snapshot, dataset)
    yield from _check_unmatched_patterns(snapshot)
    yield from k8up.find_incomplete_backups(snapshot, plans.backups(snapshot))


def _check_plan(snapshot: Snapshot, backup: Backup, reported: set[Ref]) -> Iterator[Finding]:
    """Check one backup plan. `reported` holds the objects that the general rules already report."""
    if backup.plan.kind == "CronJob":  # the general rules check its Jobs and references
        if not backup.guess:
            yield from _check_annotation(snapshot, backup)
            if backup.plan not in reported:
                yield from first_backup.check_deadline(snapshot, backup)
        return
    if backup.is_suspended or backup.is_one_run:
        return
    # A missing source or destination is reported instead of the missed runs and expired backups that it causes.
    if missing := [*_check_source(snapshot, backup), *_check_destination(snapshot, backup, reported)]:
        yield from missing
    else:
        yield from _check_runs(snapshot, backup, reported)
        yield from _check_retention(snapshot, backup)


def concerns_a_backup(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding concerns a backup object, one of its dependencies, or lost data."""
    if finding.rule is CLAIM_LOST:
        return True
    involved = snapshot.derived(_collect_backup_objects)
    return finding.check != "other" and not involved.isdisjoint((finding.object, *finding.needed_by))


def _collect_backup_objects(snapshot: Snapshot) -> set[Ref]:
    return {ref for backup in plans.backups(snapshot) if not backup.is_one_run for ref in backup.objects}


def _is_new(snapshot: Snapshot, backup: Backup, seconds: float) -> bool:
    """Whether a plan is recent and has never succeeded, so its dependencies may still be deploying."""
    return not backup.last_success and snapshot.age(get_creation_time(snapshot.get(backup.plan))) < seconds


def _check_source(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    # Longhorn keeps backing up a volume after its PVC is deleted.
    if backup.subject or not backup.is_named:
        return
    if absent := [ref for ref in backup.data if snapshot.lacks(ref)]:
        existing_names = [ref.name for ref in snapshot.of(absent[0].kind, absent[0].namespace)]
        yield Finding.of(
            BACKUP_SOURCE_MISSING,
            backup.plan,
            f"it backs up {absent[0]}, which does not exist"
            + (f"; the namespace has {join_with_and(existing_names)}" if existing_names else ""),
            related=absent,
            latent=True,
            young=_is_new(snapshot, backup, BACKUP_SOURCE_MISSING.grace),
        )


def _check_annotation(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    """Report unknown names in a CronJob's annotation. This is a warning: no data is wrongly marked safe."""
    mounted = list_pvcs(
        backup.plan.namespace, mapping_or_empty(get_pod_template(snapshot.get(backup.plan)), "spec")
    )
    if absent := [
        data.format_name(ref)
        for ref in backup.data
        if inline_volumes.is_absent(snapshot, ref) and ref not in mounted
    ]:
        yield Finding.of(
            BACKUP_SOURCE_MISSING,
            backup.plan,
            f"its annotation {BACKS_UP_ANNOTATION} names {join_with_and(absent)}, but no PVC or database has that name",
            level="warning",
            latent=True,
            young=_is_new(snapshot, backup, BACKUP_SOURCE_MISSING.grace),
        )


def _check_retention(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    retention = backup.retention_seconds
    schedules = backup.schedules if retention else ()
    gap = max((longest_gap_seconds(snapshot, schedule) for schedule in schedules), default=0)
    if retention < gap:
        message = f"backups expire after {format_duration(retention)}, but runs are up to {format_duration(gap)} apart"
        yield Finding.of(BACKUP_EXPIRES, backup.plan, message, latent=True, permanent=True)
    elif backup.last_start and not backup.runs and backup.last_success is not None:
        yield Finding.of(
            BACKUP_EXPIRES,
            backup.plan,
            f"the schedule last ran at {backup.last_start}, but none of its Backups exists any more",
            remediation="Start a backup now, and find out whether the earlier Backups expired or were deleted.",
            latent=True,
            young=snapshot.age(backup.last_start) < BACKUP_EXPIRES.grace,
        )


def _report_skipped_pvc(dataset: Data, backup: Backup, left_out: LeftOut) -> Finding:
    has_other_backup = any(
        other.plan != backup.plan and other.schedules and not other.is_suspended
        for other, _ in dataset.whole_copies
    )
    return Finding.of(
        CLAIM_LEFT_OUT,
        dataset.ref,
        f"{left_out.run} completed without backing up this PVC's files: {left_out.why}",
        remediation=left_out.remediation,
        level="warning" if has_other_backup else "problem",
        latent=True,
    )


def _check_destination(snapshot: Snapshot, backup: Backup, reported: set[Ref]) -> Iterator[Finding]:
    rule = BACKUP_DESTINATION_MISSING
    young = _is_new(snapshot, backup, rule.grace)
    if backup.no_destination:
        message = f"no backup destination is configured: {backup.no_destination}"
        yield Finding.of(rule, backup.plan, message, latent=True, young=young)
    for need in backup.needs:
        if need.is_absent and need.target not in reported:
            yield Finding.of(
                rule,
                need.by,
                f"the {need.what} of its backups, {need.target}, does not exist",
                remediation=f"Create {need.target}, or correct its name in {need.by}.",
                related=(need.target, backup.plan),
                because=snapshot.derived(ReferenceIndex).makers.get(need.target, ()),
                latent=True,
                young=young,
            )


def _check_runs(snapshot: Snapshot, backup: Backup, reported: set[Ref]) -> Iterator[Finding]:
    """Report an overdue or stuck backup, unless the general rules already report its failed run."""
    last_run = [run.object for run in backup.runs if run.state != "running"][-1:]
    # Expired Backups may have succeeded. The retention check reports their absence.
    has_lost_history = backup.last_start and not backup.runs
    if reported.isdisjoint((*last_run, backup.plan)) and not has_lost_history:
        yield from [
            *_check_overdue(snapshot, backup),
            *_check_stuck_runs(snapshot, backup),
            *first_backup.check_deadline(snapshot, backup),
        ][:1]


def _check_overdue(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    if backup.last_success is None or backup.is_idle:
        return
    timetable = overdue.Timetable(
        [*backup.schedules],
        backup.last_success,
        of_success=True,
        not_before=first_backup.read_setup_time(snapshot, backup),
        has_active_run=any(first_backup.may_still_finish(snapshot, backup, run) for run in backup.under_way),
        late_seconds=2 * backup.usual_seconds + backup.jitter_seconds,
    )
    if finding := overdue.check_timetable(snapshot, backup.subject or backup.plan, timetable):
        needed = (need.target for need in backup.needs)
        finding = replace(finding, because=(*finding.because, *backup.helpers, *needed))
        if backup.subject:
            message = f"the backup of {backup.data[0]} by {backup.plan}: {finding.message}"
            finding = replace(finding, message=message, related=backup.data, check="backups")
        yield finding


def is_run_stuck(snapshot: Snapshot, backup: Backup, run: Run) -> bool:
    """Whether a run that is under way takes far too long."""
    usual_seconds = backup.usual_seconds
    limit_seconds = (
        max(BACKUP_HANGS.grace, _STUCK_FACTOR * usual_seconds) if usual_seconds else _DEFAULT_LIMIT_SECONDS
    )
    return snapshot.age(run.started) > limit_seconds


def _check_stuck_runs(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    usual_seconds = backup.usual_seconds
    for run in backup.under_way:
        if is_run_stuck(snapshot, backup, run):
            comparison = f"; earlier ones took {format_duration(usual_seconds)}" if usual_seconds else ""
            yield Finding.of(
                BACKUP_HANGS,
                run.object,
                f"a run of {backup.plan} has been in progress since {run.started}{comparison}",
                level="warning" if first_backup.may_still_finish(snapshot, backup, run) else "problem",
                because=snapshot.derived(PodIndex).owned.get(run.object, ()),
                latent=True,
                since=run.started,
            )


def _check_replaced_source(snapshot: Snapshot, dataset: Data) -> Iterator[Finding]:
    """Report a backup of an old PVC whose application has moved to a PVC without a backup."""
    users = snapshot.derived(PvcUsers).workloads
    active_plans = [backup.plan for backup in dataset.plans if not backup.is_suspended]
    if dataset.ref.kind != PVC_KIND or not active_plans or users.get(dataset.ref, {}).keys() - active_plans:
        return
    for successor in data.list_data(snapshot):
        if successor.ref.namespace != dataset.ref.namespace or successor.plans or successor.doubt:
            continue
        for workload in users.get(successor.ref, ()):
            if _has_replaced_pvc(snapshot, workload, dataset.ref, successor.ref, active_plans[0]):
                yield Finding.of(
                    BACKUP_SOURCE_REPLACED,
                    active_plans[0],
                    f"it backs up {dataset.ref}, which no pod mounts; "
                    f"{workload} now uses {successor.ref}, which has no backup",
                    remediation=f"Back up {successor.ref} instead.",
                    related=(dataset.ref, successor.ref, workload),
                    latent=True,
                    since=get_creation_time(snapshot.get(successor.ref)),
                )


def _has_replaced_pvc(snapshot: Snapshot, workload: Ref, old: Ref, new: Ref, plan: Ref) -> bool:
    """Whether a workload replaced the old PVC, going by its revisions or else by names, labels and ages."""
    if workload.kind not in {"Deployment", "StatefulSet"}:
        return False
    revisions = map(snapshot.get, snapshot.derived(PodIndex).owned.get(workload, ()))
    pvcs_by_revision = [
        list_pvcs(workload.namespace, mapping_or_empty(get_pod_template(revision), "spec"))
        for revision in revisions
    ]
    if revisions_with_old := [pvcs for pvcs in pvcs_by_revision if old in pvcs]:
        return not any(new in pvcs for pvcs in revisions_with_old)
    workload_labels, pvc_labels = labels_of(snapshot.get(workload)), labels_of(snapshot.get(old))
    belongs_to_workload = workload.name in {old.name, plan.name} or any(
        key in workload_labels and workload_labels[key] == pvc_labels.get(key) for key in _APPLICATION_LABELS
    )
    return belongs_to_workload and get_creation_time(snapshot.get(new)) > get_creation_time(snapshot.get(old))


def _check_removed_backup(snapshot: Snapshot, dataset: Data) -> Iterator[Finding]:
    former_plan = snapshot.expectations.former_backups.get(str(dataset.ref))
    if former_plan and not dataset.plans and not dataset.doubt:
        yield Finding.of(
            BACKUP_REMOVED,
            dataset.ref,
            f"its scheduled backup by {former_plan} was removed, and no other schedule covers it",
            remediation="Recreate the backup schedule. If no backup is needed, run "
            f"`clusterspec backups --forget {data.format_name(dataset.ref)}`",
            latent=True,
        )


def _check_required_age(snapshot: Snapshot, dataset: Data) -> Iterator[Finding]:
    """Report data whose newest complete backup is older than the strictest matching `promised_backups` limit.

    A volume that only stores backups is exempt. If an unconfirmed backup may meet the limit, at most warn.
    """
    max_age_by_pattern = snapshot.expectations.promised_backups
    max_ages = [
        seconds
        for pattern, seconds in max_age_by_pattern.items()
        if fnmatchcase(data.format_name(dataset.ref), pattern)
    ]
    if not max_ages or (dataset.destination_of and not dataset.backups):
        return
    limit_seconds = min(max_ages)
    newest = max((evidence.ended for _, evidence in dataset.whole_copies), default="")
    if snapshot.age(newest) <= limit_seconds:
        return
    if _may_meet_age_limit(snapshot, dataset, limit_seconds):
        # An uncertain CronJob backup already has its own warning.
        if any(evidence.doubt and plan.kind != "CronJob" for plan, evidence in dataset.copies.items()):
            message = f"the required backup may not be restorable: {dataset.doubt}"
            yield Finding.of(
                BACKUP_PROMISE_BROKEN, dataset.ref, message, remediation="", level="warning", latent=True
            )
        return
    parts = [evidence.part for evidence in dataset.copies.values() if evidence.part]
    if newest:
        state = f"its last backup is from {newest}"
    elif dataset.guess:
        state = "no evidence of a backup was found"
    else:
        state = f"its backup contains only {parts[0]}" if parts else "it has no backup"
    if dataset.guess and not newest:
        remediation = ensure_full_stop(dataset.guess)
    elif dataset.plans:
        remediation = (
            f"Find out why the backup is missing or outdated: `{dataset.plans[0].plan.kubectl('describe')}`"
        )
    else:
        remediation = None
    yield Finding.of(
        BACKUP_PROMISE_BROKEN,
        dataset.ref,
        f"{state}; `cluster.promised_backups` requires one that is at most {limit_seconds / 3600:g} h old",
        remediation=remediation,
        because=(ref for backup in dataset.plans for ref in backup.objects),
        latent=True,
        young=bool(dataset.plans)
        and snapshot.age(get_creation_time(snapshot.get(dataset.ref))) < limit_seconds,
    )


def list_unconfirmed_requirements(snapshot: Snapshot) -> Iterator[str]:
    """Describe the data whose required backup may exist, but is not confirmed."""
    for pattern, seconds in snapshot.expectations.promised_backups.items():
        for dataset in data.list_data(snapshot):
            name = data.format_name(dataset.ref)
            newest = max((evidence.ended for _, evidence in dataset.whole_copies), default="")
            # A doubt without any backup only reflects the scope of the snapshot.
            is_unconfirmed = dataset.backups and snapshot.age(newest) > seconds
            if (
                fnmatchcase(name, pattern)
                and is_unconfirmed
                and _may_meet_age_limit(snapshot, dataset, seconds)
            ):
                yield f"the required backup of {name} is not confirmed: {dataset.doubt}"


def _may_meet_age_limit(snapshot: Snapshot, dataset: Data, limit_seconds: float) -> bool:
    """Whether an unconfirmed backup could meet the age limit. Guessed and outdated backups cannot."""
    uncertain_evidence = [
        evidence for evidence in dataset.copies.values() if dataset.doubt and evidence.doubt == dataset.doubt
    ]
    if uncertain_evidence:
        return any(snapshot.age(evidence.ended) <= limit_seconds for evidence in uncertain_evidence)
    return bool(dataset.doubt)


def _check_unmatched_patterns(snapshot: Snapshot) -> Iterator[Finding]:
    """Report `promised_backups` patterns that match nothing, since a typo would otherwise always pass."""
    data_names = [data.format_name(dataset.ref) for dataset in data.list_data(snapshot)]
    for pattern in snapshot.expectations.promised_backups if not snapshot.namespace else ():
        namespace, _, name = pattern.partition("/") if ":" in pattern else pattern.rpartition("/")
        if snapshot.knows(PVC_KIND, namespace) and not any(
            fnmatchcase(data_name, pattern) for data_name in data_names
        ):
            yield Finding.of(
                BACKUP_PROMISE_BROKEN,
                Ref(PVC_KIND, namespace, name),
                "the inventory requires a backup, but no PVC or database has that name",
                remediation="Correct the pattern in `cluster.promised_backups`.",
                latent=True,
            )
