"""When a backup began. A store has only the time of its upload, and a dump or a snapshot of the volume comes first."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime

from clusterspec.drills.model import CannotDrill, Copy
from clusterspec.health.backups.objects import time_at
from clusterspec.text import moment

MARGIN_SECONDS = 5
"""By which the clocks of a cluster may differ."""
_ASSUMED_HOURS = 6
"""How long before its upload a run may have begun, if no object tells."""


@dataclass(frozen=True, slots=True)
class Start:
    """seconds: since 1970; what is older must be in the copy. words: complete "the backup began"."""

    seconds: float
    words: str

    def earlier(self, seconds: float) -> Start:
        """Return it for a clock that is so much behind."""
        return Start(self.seconds - max(seconds, 0), self.words)


def _seconds(stamp: str | None) -> float:
    read = moment(stamp or "")
    return read.timestamp() if read else 0


def _shown(seconds: float) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%SZ}"


def at(seconds: float, note: str = "") -> Start:
    """Return a start that is known."""
    return Start(seconds - MARGIN_SECONDS, f"at {_shown(seconds)}{note}")


def assumed(written: float) -> Start:
    """Return the start of a backup of which only a later time is known."""
    words = f"before {_shown(written)}, and since no run tells when, {_ASSUMED_HOURS} hours are assumed"
    return Start(written - _ASSUMED_HOURS * 3600, words)


def _runs(copy: Copy) -> Iterator[tuple[float, float]]:
    """Yield the start and the end of each run that is known to have succeeded."""
    origin, backup = copy.origin, copy.origin.backup
    for copied in backup.copied:
        if copied.data == origin.data.ref and copied.run != backup.plan:
            yield _seconds(copied.started), _seconds(copied.ended)
    yield from ((_seconds(run.started), _seconds(run.ended)) for run in backup.succeeded)
    # Its Job may have been deleted.
    scheduled = _seconds(time_at(origin.snapshot.get(backup.plan), "status.lastScheduleTime"))
    if backup.tool == "CronJob" and 0 < scheduled <= _seconds(backup.last_success):
        yield scheduled, _seconds(backup.last_success)


def of(copy: Copy) -> Start:
    """Return the start of the run that has made a copy. Raises CannotDrill."""
    if copy.began:
        return at(_seconds(copy.began))
    backup, taken = copy.origin.backup, _seconds(copy.taken)
    runs = sorted(run for run in _runs(copy) if run[0])
    last = runs[-1][0] if runs else 0
    if not taken:
        if not (last or backup.last_success):
            raise CannotDrill(f"no run of {backup.plan} tells when its backup began")
        return at(last) if last else assumed(_seconds(backup.last_success))
    # A Job that succeeds and stores nothing answers for all that it should have stored.
    if backup.tool == "CronJob" and not copy.origin.path and last > taken + MARGIN_SECONDS:
        return at(last, f", and has succeeded, but the newest copy in its store is of {copy.taken}")
    runs += ((_seconds(run.started), taken) for run in backup.under_way)
    spanning = [
        started
        for started, ended in runs
        if 0 < started <= taken + MARGIN_SECONDS and taken <= ended + MARGIN_SECONDS
    ]
    return at(min(*spanning, taken)) if spanning else assumed(taken)
