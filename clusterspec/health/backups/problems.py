"""What is wrong with backups, beyond what their objects say themselves."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import DESCRIBE, Rule
from clusterspec.health.backups import data, inline_volumes, k8up, plans
from clusterspec.health.backups.data import Data
from clusterspec.health.backups.model import CLAIM, Backup, LeftOut, Run
from clusterspec.health.backups.objects import Users
from clusterspec.health.backups.tools import DECLARATION
from clusterspec.health.fields import Pods, created, labels, template
from clusterspec.health.operators import overdue, reconciliation
from clusterspec.health.operators.overdue import OVERDUE
from clusterspec.health.references.index import References
from clusterspec.health.scheduling.node_fit import claims_of
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.storage.claims import CLAIM_LOST
from clusterspec.health.workloads.schedules import longest_gap_seconds
from clusterspec.jsonobjects import table
from clusterspec.text import duration, listed, sentence

BACKUP_HANGS = Rule(
    "BackupHangs",
    summary="A run of a backup takes ten times as long as those before it, or a day if they do not say.",
    remediation=f"Find out what it waits for: {DESCRIBE}",
    failing="A nightly Backup of Velero, which takes five minutes, is in progress after twenty hours.",
    harmless="It is in progress after two hours.",
    check="backups",
    grace=6 * 3600,
)
BACKUP_SOURCE_MISSING = Rule(
    "BackupSourceMissing",
    summary="The claim or the database that a backup names does not exist.",
    remediation="Name the claim or the database that has the data now, or delete the backup.",
    failing="The `sourcePVC` of a ReplicationSource was renamed.",
    harmless="That ReplicationSource is paused.",
    check="backups",
    grace=600,
    needs=("PersistentVolumeClaim",),
)
BACKUP_SOURCE_REPLACED = Rule(
    "BackupSourceReplaced",
    summary="A backup copies a claim that nothing mounts, while its application has a newer one without a backup.",
    remediation="Back up the claim that the application mounts.",
    failing="`photos` was moved to the claim `photos-v2`, and its backup still names `photos`.",
    harmless="`photos` is scaled to 0, and has its claim as before.",
    check="backups",
    needs=("PersistentVolumeClaim", "Pod"),
)
BACKUP_DESTINATION_MISSING = Rule(
    "BackupDestinationMissing",
    summary="The destination of a backup, or its credential, does not exist.",
    remediation="Set up the destination.",
    failing="The Secret in `restic.repository` of a ReplicationSource was deleted.",
    harmless="The user may not list Secrets.",
    check="backups",
    grace=600,
)
CLAIM_LEFT_OUT = Rule(
    "ClaimLeftOut",
    summary="The last completed run of a backup should have copied a claim, and has not.",
    remediation="Remove the obstacle, or exclude the claim from the backup.",
    failing="Velero is to copy the files of an application that is scaled to 0.",
    harmless="The pod got its annotation after that run.",
    check="backups",
    needs=("PersistentVolumeClaim", "Pod"),
)
BACKUP_EXPIRES = Rule(
    "BackupExpires",
    summary="The copies of a schedule are deleted before it makes the next.",
    remediation="Raise `spec.template.ttl` to several times the interval.",
    failing="A daily Schedule of Velero has a ttl of twelve hours.",
    harmless="It has one of three days.",
    check="backups",
    grace=600,
)
BACKUP_REMOVED = Rule(
    "BackupRemoved",
    summary="A claim or a database had a backup when it was last seen from this folder, and has none now.",
    remediation="Restore its backup.",
    failing="A commit has pruned the ReplicationSource of a claim.",
    harmless="The claim has moved from VolSync to K8up.",
    check="backups",
    needs=("PersistentVolumeClaim",),
    permanent=True,
)
BACKUP_PROMISE_BROKEN = Rule(
    "BackupPromiseBroken",
    summary="A claim or a database has no backup of the age that `cluster.promised_backups` promises.",
    remediation="Set up a backup of it.",
    failing="`shop/*` is promised a backup of the last 26 hours, and a claim there has none.",
    harmless="The claim without a backup is in another namespace.",
    check="backups",
    needs=("PersistentVolumeClaim",),
)

_HANGS_FACTOR = 10
"""A run hangs if it takes so many times as long as the longest one before it."""
_UNCOMPARED_SECONDS = 86400
"""And after so long, if nothing tells how long a run takes."""
_APPLICATION_LABELS = ("app.kubernetes.io/instance", "app.kubernetes.io/name", "app")


def analyze_further(snapshot: Snapshot, others: Sequence[Finding]) -> Iterator[Finding]:
    """Yield the findings of backups, and of data that should have one. others: those of the general rules."""
    reported = {finding.object for finding in others if finding.level == "problem" and not finding.young}
    reported |= {finding.object for finding in others if finding.rule is OVERDUE}
    for backup in plans.backups(snapshot):
        # The general rules judge the Jobs and the references of a CronJob.
        if not (backup.is_suspended or backup.is_one_run or backup.plan.kind == "CronJob"):
            lacking = [*_absent_source(snapshot, backup), *_absent_destination(snapshot, backup, reported)]
            yield from lacking or _of_runs(snapshot, backup, reported)
            yield from () if lacking else _expiring(snapshot, backup)
        elif backup.plan.kind == "CronJob" and not backup.guess:
            yield from _misdeclared(snapshot, backup)
    left_out = defaultdict[Ref, list[tuple[Backup, LeftOut]]](list)
    for backup in plans.backups(snapshot):
        for each in backup.left_out if backup.schedules and not backup.is_suspended else ():
            left_out[each.data].append((backup, each))
    for stored in data.every(snapshot):
        yield from (_left_out(stored, *pair) for pair in left_out.get(stored.ref, ()))
        yield from _left_behind(snapshot, stored)
        yield from [*_no_longer_backed_up(snapshot, stored)] or _against_promise(snapshot, stored)
    yield from _promises_without_data(snapshot)
    yield from k8up.incomplete(snapshot, plans.backups(snapshot))


def concerns_a_backup(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding of any rule is about an object of a backup, one that this needs, or lost data."""
    if finding.rule is CLAIM_LOST:
        return True
    involved = snapshot.derived(_involved)
    return finding.check != "other" and not involved.isdisjoint((finding.object, *finding.needed_by))


def _involved(snapshot: Snapshot) -> set[Ref]:
    return {ref for backup in plans.backups(snapshot) if not backup.is_one_run for ref in backup.objects}


def _is_new(snapshot: Snapshot, backup: Backup, seconds: float) -> bool:
    """What a new plan needs may still be on its way, unless it has worked already."""
    return not backup.last_success and snapshot.age(created(snapshot.get(backup.plan))) < seconds


def _absent_source(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    # Longhorn keeps a volume whose claim is gone, and goes on copying it.
    if backup.subject or not backup.is_named:
        return
    if absent := [ref for ref in backup.data if snapshot.lacks(ref)]:
        others = [ref.name for ref in snapshot.of(absent[0].kind, absent[0].namespace)]
        yield Finding.of(
            BACKUP_SOURCE_MISSING,
            backup.plan,
            f"it backs up {absent[0]}, which does not exist"
            + (f"; there is {listed(others)}" if others else ""),
            related=absent,
            latent=True,
            young=_is_new(snapshot, backup, BACKUP_SOURCE_MISSING.grace),
        )


def _misdeclared(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    """The claim that was meant has no backup by it, so nothing is green in error."""
    mounted = claims_of(backup.plan.namespace, table(template(snapshot.get(backup.plan)), "spec"))
    if absent := [
        data.place(ref)
        for ref in backup.data
        if inline_volumes.is_absent(snapshot, ref) and ref not in mounted
    ]:
        yield Finding.of(
            BACKUP_SOURCE_MISSING,
            backup.plan,
            f"its annotation {DECLARATION} names {listed(absent)}, and no claim or database has such a name",
            level="warning",
            latent=True,
            young=_is_new(snapshot, backup, BACKUP_SOURCE_MISSING.grace),
        )


def _expiring(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    kept = backup.retention_seconds
    gap = max((longest_gap_seconds(snapshot, each) for each in backup.schedules), default=0) if kept else 0
    if kept < gap:
        message = f"it keeps a copy for {duration(kept)}, but up to {duration(gap)} pass between two runs"
        yield Finding.of(BACKUP_EXPIRES, backup.plan, message, latent=True, permanent=True)
    elif backup.last_start and not backup.runs and backup.last_success is not None:
        yield Finding.of(
            BACKUP_EXPIRES,
            backup.plan,
            f"it last ran at {backup.last_start}, and none of its Backups is left",
            remediation="Start a run now, and find out whether they have expired or were deleted.",
            latent=True,
            young=snapshot.age(backup.last_start) < BACKUP_EXPIRES.grace,
        )


def _left_out(stored: Data, backup: Backup, left_out: LeftOut) -> Finding:
    has_another = any(
        other.plan != backup.plan and other.schedules and not other.is_suspended
        for other, _ in stored.whole_copies
    )
    return Finding.of(
        CLAIM_LEFT_OUT,
        stored.ref,
        f"{left_out.run} has completed without its files: {left_out.why}",
        remediation=left_out.remediation,
        level="warning" if has_another else "problem",
        latent=True,
    )


def _absent_destination(snapshot: Snapshot, backup: Backup, reported: set[Ref]) -> Iterator[Finding]:
    rule = BACKUP_DESTINATION_MISSING
    young = _is_new(snapshot, backup, rule.grace)
    if backup.no_destination:
        message = f"it has nowhere to store a copy: {backup.no_destination}"
        yield Finding.of(rule, backup.plan, message, latent=True, young=young)
    for need in backup.needs:
        if need.is_absent and need.target not in reported:
            yield Finding.of(
                rule,
                need.by,
                f"the {need.what} of its backups, {need.target}, does not exist",
                remediation=f"Create {need.target}, or correct its name in {need.by}.",
                related=(need.target, backup.plan),
                because=snapshot.derived(References).makers.get(need.target, ()),
                latent=True,
                young=young,
            )


def _of_runs(snapshot: Snapshot, backup: Backup, reported: set[Ref]) -> Iterator[Finding]:
    """Yield at most one finding. The general rules report a run that has failed, and that is why it is overdue."""
    last_run = [run.object for run in backup.runs if run.state != "running"][-1:]
    if reported.isdisjoint((*last_run, backup.plan)):
        yield from [*_overdue(snapshot, backup), *_hanging(snapshot, backup)][:1]


def _overdue(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    if backup.last_success is None or backup.is_idle:
        return
    plans_and_schedules = filter(None, map(snapshot.get, (backup.plan, *backup.helpers)))
    timetable = overdue.Timetable(
        [*backup.schedules],
        backup.last_success,
        of_success=True,
        not_before=max(max(created(item), reconciliation.last_edit(item)) for item in plans_and_schedules),
        late_seconds=2 * backup.usual_seconds + backup.jitter_seconds,
    )
    if found := overdue.of_timetable(snapshot, backup.subject or backup.plan, timetable):
        needed = (need.target for need in backup.needs)
        found = replace(found, because=(*found.because, *backup.helpers, *needed))
        if backup.subject:
            message = f"the backup of {backup.data[0]} by {backup.plan}: {found.message}"
            found = replace(found, message=message, related=backup.data, check="backups")
        yield found


def hangs(snapshot: Snapshot, backup: Backup, run: Run) -> bool:
    """Whether a run that is under way takes far too long."""
    usual = backup.usual_seconds
    limit_seconds = max(BACKUP_HANGS.grace, _HANGS_FACTOR * usual) if usual else _UNCOMPARED_SECONDS
    return snapshot.age(run.started) > limit_seconds


def _hanging(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    usual = backup.usual_seconds
    for run in backup.under_way:
        if hangs(snapshot, backup, run):
            comparison = f"; earlier ones took {duration(usual)}" if usual else ""
            yield Finding.of(
                BACKUP_HANGS,
                run.object,
                f"a run of {backup.plan} has not ended since {run.started}{comparison}",
                # A first copy may take days.
                level="problem" if backup.last_success else "warning",
                because=snapshot.derived(Pods).owned.get(run.object, ()),
                latent=True,
                since=run.started,
            )


def _left_behind(snapshot: Snapshot, stored: Data) -> Iterator[Finding]:
    """Yield that a backup still copies a claim which its application has exchanged for one without a backup."""
    users = snapshot.derived(Users).workloads
    own_plans = [backup.plan for backup in stored.plans if not backup.is_suspended]
    if stored.ref.kind != CLAIM or not own_plans or users.get(stored.ref, {}).keys() - own_plans:
        return
    for successor in data.every(snapshot):
        if successor.ref.namespace != stored.ref.namespace or successor.plans or successor.doubt:
            continue
        for workload in users.get(successor.ref, ()):
            if _has_exchanged(snapshot, workload, stored.ref, successor.ref, own_plans[0]):
                yield Finding.of(
                    BACKUP_SOURCE_REPLACED,
                    own_plans[0],
                    f"it backs up {stored.ref}, which nothing mounts; "
                    f"{workload} now has {successor.ref}, which has no backup",
                    remediation=f"Back up {successor.ref} instead.",
                    related=(stored.ref, successor.ref, workload),
                    latent=True,
                    since=created(snapshot.get(successor.ref)),
                )


def _has_exchanged(snapshot: Snapshot, workload: Ref, old: Ref, new: Ref, plan: Ref) -> bool:
    """Whether an earlier revision had the old claim instead, or it is named for this workload and the new is newer."""
    if workload.kind not in {"Deployment", "StatefulSet"}:
        return False
    revisions = map(snapshot.get, snapshot.derived(Pods).owned.get(workload, ()))
    earlier = [claims_of(workload.namespace, table(template(revision), "spec")) for revision in revisions]
    if with_old := [claims for claims in earlier if old in claims]:
        return not any(new in claims for claims in with_old)
    own, of_claim = labels(snapshot.get(workload)), labels(snapshot.get(old))
    is_its_own = workload.name in {old.name, plan.name} or any(
        key in own and own[key] == of_claim.get(key) for key in _APPLICATION_LABELS
    )
    return is_its_own and created(snapshot.get(new)) > created(snapshot.get(old))


def _no_longer_backed_up(snapshot: Snapshot, stored: Data) -> Iterator[Finding]:
    former = snapshot.expectations.former_backups.get(str(stored.ref))
    if former and not stored.plans and not stored.doubt:
        yield Finding.of(
            BACKUP_REMOVED,
            stored.ref,
            f"{former} was set to back it up on a schedule, and now nothing is",
            remediation="Restore its backup. If it needs none: "
            f"`clusterspec backups --forget {data.place(stored.ref)}`",
            latent=True,
        )


def _against_promise(snapshot: Snapshot, stored: Data) -> Iterator[Finding]:
    promises = snapshot.expectations.promised_backups
    ages = [seconds for pattern, seconds in promises.items() if fnmatchcase(data.place(stored.ref), pattern)]
    if not ages or (stored.destination_of and not stored.backups):
        return
    limit_seconds = min(ages)
    newest = max((copied.ended for _, copied in stored.whole_copies), default="")
    if snapshot.age(newest) <= limit_seconds:
        return
    if _may_be_kept(snapshot, stored, limit_seconds):
        # What is wrong with the copy of a CronJob is a warning already.
        if any(copied.doubt and plan.kind != "CronJob" for plan, copied in stored.copies.items()):
            message = f"a backup is promised, and may not bring it back: {stored.doubt}"
            yield Finding.of(
                BACKUP_PROMISE_BROKEN, stored.ref, message, remediation="", level="warning", latent=True
            )
        return
    parts = [copied.part for copied in stored.copies.values() if copied.part]
    if newest:
        state = f"its last backup is of {newest}"
    elif stored.guess:
        state = "nothing shows that it has a backup"
    else:
        state = f"its backup has only {parts[0]}" if parts else "it has no backup"
    if stored.guess and not newest:
        remediation = sentence(stored.guess)
    elif stored.plans:
        remediation = f"Find out why it has no such copy: `{stored.plans[0].plan.kubectl('describe')}`"
    else:
        remediation = None
    yield Finding.of(
        BACKUP_PROMISE_BROKEN,
        stored.ref,
        f"{state}; you have promised one that is at most {limit_seconds / 3600:g} h old",
        remediation=remediation,
        because=(ref for backup in stored.plans for ref in backup.objects),
        latent=True,
        young=bool(stored.plans) and snapshot.age(created(snapshot.get(stored.ref))) < limit_seconds,
    )


def _may_be_kept(snapshot: Snapshot, stored: Data, limit_seconds: float) -> bool:
    """Whether what the snapshot does not show could keep a promise. A guess cannot, nor a run that is too old."""
    unsure = [copied for copied in stored.copies.values() if stored.doubt and copied.doubt == stored.doubt]
    if unsure:
        return any(snapshot.age(copied.ended) <= limit_seconds for copied in unsure)
    return bool(stored.doubt)


def _promises_without_data(snapshot: Snapshot) -> Iterator[Finding]:
    """A misspelt pattern would otherwise be a promise that always holds."""
    places = [data.place(stored.ref) for stored in data.every(snapshot)]
    for pattern in snapshot.expectations.promised_backups if not snapshot.namespace else ():
        namespace, _, name = pattern.partition("/") if ":" in pattern else pattern.rpartition("/")
        if snapshot.knows(CLAIM, namespace) and not any(fnmatchcase(place, pattern) for place in places):
            yield Finding.of(
                BACKUP_PROMISE_BROKEN,
                Ref(CLAIM, namespace, name),
                "a backup of it is promised, but no claim or database has such a name",
                remediation="Correct the pattern in `cluster.promised_backups`.",
                latent=True,
            )
