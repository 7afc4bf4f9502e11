"""Determines when a backup started, so that a restore test knows which data the backup must contain.

Backup storage records only the time of the upload (`RestoredBackup.taken`), which follows the dump or volume snapshot.
The start is therefore looked up in the backup's runs, such as its Jobs.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime

from clusterspec.check.health.backups.objects import time_at
from clusterspec.core.kube.status import CLOCK_SKEW_SECONDS
from clusterspec.core.text import parse_utc_time
from clusterspec.journeys.restores.model import CannotDrill, RestoredBackup

_ASSUMED_HOURS = 6
"""Assumed time between a backup's start and its upload if no object records the start."""


@dataclass(frozen=True, slots=True)
class BackupStart:
    """A backup's start time.

    Attributes:
        seconds: The time as a Unix timestamp. All older data must be in the backup.
        words: The time as text for messages; it completes the phrase "the backup began".

    """

    seconds: float
    words: str

    def earlier(self, seconds: float) -> BackupStart:
        """Return the start time on a clock that is behind by this many seconds."""
        return BackupStart(self.seconds - max(seconds, 0), self.words)


def _parse_timestamp(stamp: str | None) -> float:
    parsed_time = parse_utc_time(stamp or "")
    return parsed_time.timestamp() if parsed_time else 0


def _format_timestamp(seconds: float) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%SZ}"


def from_timestamp(seconds: float, note: str = "") -> BackupStart:
    """Return a known start time, less the allowed clock skew."""
    return BackupStart(seconds - CLOCK_SKEW_SECONDS, f"at {_format_timestamp(seconds)}{note}")


def estimate_start(written: float) -> BackupStart:
    """Estimate a backup's start from the time it was written."""
    words = f"before {_format_timestamp(written)} (no start time is recorded, so {_ASSUMED_HOURS} hours are assumed)"
    return BackupStart(written - _ASSUMED_HOURS * 3600, words)


def _list_successful_runs(copy: RestoredBackup) -> Iterator[tuple[float, float]]:
    """Yield the start and the end of each run that is known to have succeeded."""
    origin, backup = copy.origin, copy.origin.backup
    for data_backup in backup.copied:
        if data_backup.data == origin.data.ref and data_backup.run != backup.plan:
            yield _parse_timestamp(data_backup.started), _parse_timestamp(data_backup.ended)
    yield from ((_parse_timestamp(run.started), _parse_timestamp(run.ended)) for run in backup.succeeded)
    # Also use the CronJob's status, because the Job may have been deleted.
    scheduled = _parse_timestamp(time_at(origin.snapshot.get(backup.plan), "status.lastScheduleTime"))
    if backup.tool == "CronJob" and 0 < scheduled <= _parse_timestamp(backup.last_success):
        yield scheduled, _parse_timestamp(backup.last_success)


def find_backup_start(copy: RestoredBackup) -> BackupStart:
    """Return the start of the backup run from which `copy` was restored. Raises CannotDrill if it is unknown.

    The sources, best first, are the backup's own record, the runs that were active at the upload time, and an
    estimate. If the upload time is unknown, the last successful run is used.
    """
    if copy.began:
        return from_timestamp(_parse_timestamp(copy.began))
    backup, stored_at = copy.origin.backup, _parse_timestamp(copy.taken)
    runs = [(started, ended) for started, ended in _list_successful_runs(copy) if started]
    last_run_start = max((started for started, _ in runs), default=0)
    if not stored_at:
        if last_run_start:
            return from_timestamp(last_run_start)
        if backup.last_success:
            return estimate_start(_parse_timestamp(backup.last_success))
        raise CannotDrill(f"no run of {backup.plan} records when the backup started")
    # If a Job succeeded without storing anything, expect all the data that it should have stored.
    if backup.tool == "CronJob" and not copy.origin.path and last_run_start > stored_at + CLOCK_SKEW_SECONDS:
        return from_timestamp(
            last_run_start, f" and succeeded, but the newest stored backup is from {copy.taken}"
        )
    runs += ((_parse_timestamp(run.started), stored_at) for run in backup.under_way)
    overlapping_run_starts = [
        started
        for started, ended in runs
        if 0 < started <= stored_at + CLOCK_SKEW_SECONDS and stored_at <= ended + CLOCK_SKEW_SECONDS
    ]
    if overlapping_run_starts:
        return from_timestamp(min(*overlapping_run_starts, stored_at))
    return estimate_start(stored_at)
