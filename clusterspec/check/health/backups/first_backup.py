"""Limits how long a backup plan may go without its first success."""

from collections.abc import Iterator

from clusterspec.check.health.backups.model import Backup, Run
from clusterspec.check.health.backups.objects import get_last_write_time
from clusterspec.check.health.fields import get_creation_time
from clusterspec.check.health.operators import overdue, reconciliation
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads.schedules import longest_gap_seconds
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import KUBECTL_DESCRIBE

_DEADLINE_SECONDS = 30 * 86400


def read_setup_time(snapshot: Snapshot, backup: Backup) -> str:
    """Return the time since which a plan has had its current settings."""
    items = filter(None, map(snapshot.get, (backup.plan, *backup.helpers)))
    times = [
        time for item in items for time in (get_creation_time(item), reconciliation.get_spec_write_time(item))
    ]
    if backup.subject and not backup.last_success:
        # A label adds an existing Longhorn volume to an existing job.
        volume = snapshot.get(backup.subject)
        times += (get_creation_time(volume), get_last_write_time(volume, "metadata.labels"))
    return max(times, default="")


def may_still_finish(snapshot: Snapshot, backup: Backup, run: Run) -> bool:
    """Whether a long run is a first, full backup that is still active and within its time limit."""
    # VolSync reports a sync in progress even if it could not start a mover.
    is_active = run.object != backup.plan or overdue.may_have_worker(snapshot, run.object)
    return not backup.last_success and is_active and snapshot.age(run.started) < overdue.FIRST_RUN_SECONDS


def check_deadline(snapshot: Snapshot, backup: Backup) -> Iterator[Finding]:
    """Report a plan without any success after 30 days, even if no run was missed.

    This covers invalid and continuous schedules, Jobs that replace each other, and data that the tool skips.
    """
    if backup.last_success != "" or not backup.schedules or backup.is_suspended or backup.copied:
        return
    since = read_setup_time(snapshot, backup)
    if not since or snapshot.age(since) < _DEADLINE_SECONDS:
        return
    interval_seconds = min(longest_gap_seconds(snapshot, schedule) for schedule in backup.schedules)
    if snapshot.age(since) > interval_seconds + overdue.FIRST_RUN_SECONDS:
        yield Finding.of(
            overdue.OVERDUE,
            backup.subject or backup.plan,
            f"its backup has never succeeded since it was set up at {since}"
            + (f"; {backup.tool} skips data that is not in use" if backup.is_idle else ""),
            remediation="Start a backup manually."
            if backup.is_idle
            else f"Check the schedule and Events: {KUBECTL_DESCRIBE}",
            check="backups",
            level="warning" if backup.is_idle else "problem",
            related=backup.data,
            latent=True,
            since=since,
        )
