"""When a schedule is due: cron with five or six fields, its macros, and intervals, as Go's robfig/cron reads them."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta, timezone, tzinfo
from itertools import islice
from zoneinfo import ZoneInfo

from cronsim import CronSim, CronSimError

from clusterspec.health.snapshot import Snapshot, moment

_MACROS = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}
# CRON_TZ=Europe/Berlin 0 3 * * *
_ZONE_PREFIX = re.compile(r"(?:CRON_)?TZ=(\S+)\s+(.*)")
# @every 1h30m
_INTERVAL = re.compile(r"@every\s+((?:\d{1,9}(?:\.\d{1,9})?[hms]){1,3})")
_UNIT_SECONDS = {"h": 3600, "m": 60, "s": 1}
_OFFSET_HOURS = (*range(-12, 15), -9.5, -3.5, -2.5, 3.5, 4.5, 5.5, 5.75, 6.5, 8.75, 9.5, 10.5, 12.75, 13.75)
_ALL_ZONES = tuple(timezone(timedelta(hours=hours)) for hours in sorted(_OFFSET_HOURS, key=abs))
"""Every offset from UTC that a place has, UTC first."""


def missed(
    snapshot: Snapshot,
    schedule: object,
    last: object,
    zone: str = "",
    *,
    starts: int = 1,
    late_seconds: float = 0,
    last_was_due: bool = False,
) -> datetime | None:
    """Return the first start after `last` if the schedule is overdue; None if it is not, or cannot be read.

    Args:
        snapshot: gives the present time.
        schedule: "0 3 * * *", "0 0 3 * * *" (seconds first), "0 3 ? * MON", "@daily" or "@every 6h".
        last: when it last ran, as Kubernetes writes a time.
        zone: "Europe/Berlin". Without one a controller uses that of its host, which no object tells, so the schedule
            must be overdue in every zone.
        starts: so many starts must have passed.
        late_seconds: and the last of them so long ago.
        last_was_due: `last` is exactly a time of the schedule, as ``lastScheduleTime`` is. That rules out most zones.

    """
    since, expression = moment(last), str(schedule or "").strip()
    if since is None:
        return None
    if prefixed := _ZONE_PREFIX.fullmatch(expression):
        zone, expression = prefixed.groups()
    deadline = snapshot.taken - timedelta(seconds=late_seconds)
    first_starts: list[datetime] = []
    try:
        zones = [ZoneInfo(zone)] if zone else _possible_zones(expression, since, last_was_due=last_was_due)
        for candidate in zones:
            due = _starts_after(expression, since.astimezone(candidate), starts)
            if len(due) < starts or due[-1] >= deadline:
                return None
            first_starts.append(due[0])
    except (CronSimError, KeyError, OSError, OverflowError, ValueError):
        return None
    return first_starts[0].astimezone(UTC)


def is_overdue(
    snapshot: Snapshot,
    schedule: object,
    last: object,
    zone: str = "",
    starts: int = 1,
    late_seconds: float = 0,
) -> bool:
    """Whether a schedule should have started again since `last`; see `missed`."""
    return missed(snapshot, schedule, last, zone, starts=starts, late_seconds=late_seconds) is not None


def _possible_zones(expression: str, last: datetime, *, last_was_due: bool) -> list[tzinfo]:
    just_before = last - timedelta(seconds=1)
    fitting: list[tzinfo] = [
        zone
        for zone in _ALL_ZONES
        if last_was_due and _starts_after(expression, just_before.astimezone(zone), 1) == [last]
    ]
    # None fits if the schedule has been changed since.
    return fitting or [*_ALL_ZONES]


def _starts_after(expression: str, since: datetime, count: int) -> list[datetime]:
    if interval := _INTERVAL.fullmatch(expression):
        amounts = re.findall(r"([\d.]+)([hms])", interval[1])
        seconds = max(1, sum(float(amount) * _UNIT_SECONDS[unit] for amount, unit in amounts))
        return [since + timedelta(seconds=seconds * (number + 1)) for number in range(count)]
    cron = _MACROS.get(expression.removesuffix("-random"), expression).replace("?", "*")
    return [*islice(CronSim(_without_hashes(cron), since), count)]


def _without_hashes(cron: str) -> str:
    """An H, like K8up's "@daily-random", is a value of the controller's choice. Any value has the same period."""
    return " ".join("1" if field == "H" else field for field in cron.split())
