"""Evaluate schedules as Go's robfig/cron does: five or six cron fields, macros and intervals."""

import re
from collections.abc import Iterable
from contextlib import suppress
from datetime import UTC, datetime, timedelta, timezone, tzinfo
from functools import cache
from itertools import islice, pairwise
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from cronsim import CronSim, CronSimError

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import durations
from clusterspec.core.kube.status import parse_timestamp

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
_FIELDS_WITHOUT_SECONDS = 5
_STARTS_COMPARED = 170
"""The number of upcoming starts to compare: enough to cover a week of hourly starts."""
_OFFSET_HOURS = (*range(-12, 15), -9.5, -3.5, -2.5, 3.5, 4.5, 5.5, 5.75, 6.5, 8.75, 9.5, 10.5, 12.75, 13.75)
_ALL_ZONES = tuple(timezone(timedelta(hours=hours)) for hours in sorted(_OFFSET_HOURS, key=abs))
"""Every UTC offset in use, starting with UTC."""
_DST_ZONE_NAMES = (
    *("Africa/Cairo", "Africa/Casablanca", "Asia/Beirut", "Asia/Gaza", "Asia/Jerusalem", "Atlantic/Azores"),
    *("America/Adak", "America/Anchorage", "America/Chicago", "America/Denver", "America/Halifax"),
    *("America/Havana", "America/Los_Angeles", "America/Miquelon", "America/New_York", "America/Nuuk"),
    *(
        "America/Santiago",
        "America/St_Johns",
        "Australia/Adelaide",
        "Australia/Lord_Howe",
        "Australia/Sydney",
    ),
    *("Europe/Athens", "Europe/Berlin", "Europe/Chisinau", "Europe/London"),
    *("Pacific/Auckland", "Pacific/Chatham", "Pacific/Easter", "Pacific/Norfolk"),
)
"""One representative time zone for each daylight saving rule."""


def find_missed_start(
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

    `schedule` is "0 3 * * *", "0 0 3 * * *" (seconds first), "0 3 ? * MON", "@daily" or "@every 6h". `last` is the
    RFC 3339 time of the last run. The schedule is overdue if, at the time of the snapshot, it has missed `starts`
    starts, the last of them at least `late_seconds` ago.

    If `zone` is empty, the controller uses its host's time zone, which is unknown, so the schedule must be overdue
    in every zone. `last_was_due` means that `last` is exactly a scheduled time, as ``lastScheduleTime`` is. Only
    the zones in which the schedule fires at that time are then considered.
    """
    since, expression = parse_timestamp(last), str(schedule or "").strip()
    if since is None:
        return None
    if prefixed := _ZONE_PREFIX.fullmatch(expression):
        zone, expression = prefixed.groups()
    deadline = snapshot.taken - timedelta(seconds=late_seconds)
    try:
        if zone:
            due = _list_missed_starts(expression, since, [ZoneInfo(zone)], starts, deadline)
        else:
            due = _list_starts_missed_in_all_zones(
                expression, since, starts, deadline, last_was_due=last_was_due
            )
    except CronSimError, KeyError, OSError, OverflowError, ValueError:
        return None
    return due[0] if due else None


def is_overdue(
    snapshot: Snapshot,
    schedule: object,
    last: object,
    zone: str = "",
    starts: int = 1,
    late_seconds: float = 0,
) -> bool:
    """Whether a schedule should have started again since `last`; see `find_missed_start`."""
    return (
        find_missed_start(snapshot, schedule, last, zone, starts=starts, late_seconds=late_seconds)
        is not None
    )


def longest_gap_seconds(snapshot: Snapshot, schedule: str) -> float:
    """Return the longest gap between upcoming starts, ignoring DST; 0 if the schedule is invalid."""
    prefixed = _ZONE_PREFIX.fullmatch(schedule.strip())
    try:
        starts = _starts_after(
            prefixed[2] if prefixed else schedule.strip(), snapshot.taken, UTC, _STARTS_COMPARED
        )
    except CronSimError, KeyError, OverflowError, ValueError:
        return 0
    return max(((later - earlier).total_seconds() for earlier, later in pairwise(starts)), default=0)


def _list_missed_starts(
    expression: str, since: datetime, zones: Iterable[tzinfo], starts: int, deadline: datetime
) -> list[datetime]:
    """Return the next starts in each zone; none unless all of them are before the deadline."""
    missed_starts: list[datetime] = []
    for zone in zones:
        due = _starts_after(expression, since, zone, starts)
        if len(due) < starts or due[-1] >= deadline:
            return []
        missed_starts += due
    return missed_starts


def _list_starts_missed_in_all_zones(
    expression: str, since: datetime, starts: int, deadline: datetime, *, last_was_due: bool
) -> list[datetime]:
    def fires_at_last_start(zone: tzinfo) -> bool:
        return _starts_after(expression, since - timedelta(seconds=1), zone, 1) == [since]

    # No zone matches if the schedule has changed since the last start.
    matching_zones = [*filter(fires_at_last_start, _ALL_ZONES)] if last_was_due else []
    due = _list_missed_starts(expression, since, matching_zones or _ALL_ZONES, starts, deadline)
    if not due:
        return []
    # A daylight saving change in this period can delay a start by an hour, or skip it.
    until = max(due) + timedelta(days=1)
    zones_with_dst_change = [
        dst_zone
        for dst_zone in _load_dst_zones()
        if since.astimezone(dst_zone).utcoffset() != until.astimezone(dst_zone).utcoffset()
        and (not matching_zones or fires_at_last_start(dst_zone))
    ]
    if not zones_with_dst_change:
        return due
    return due if _list_missed_starts(expression, since, zones_with_dst_change, starts, deadline) else []


@cache
def _load_dst_zones() -> list[ZoneInfo]:
    zones: list[ZoneInfo] = []
    for name in _DST_ZONE_NAMES:
        with suppress(ZoneInfoNotFoundError):
            zones.append(ZoneInfo(name))
    return zones


def _starts_after(expression: str, since: datetime, zone: tzinfo, count: int) -> list[datetime]:
    """Return the next `count` starts in UTC, because Python does wall-clock arithmetic on local times."""
    if interval := _INTERVAL.fullmatch(expression):
        seconds = max(1, durations.extract_seconds(interval[1]))
        return [since.astimezone(UTC) + timedelta(seconds=seconds * (number + 1)) for number in range(count)]
    cron = _replace_hash_fields(_MACROS.get(expression.removesuffix("-random"), expression).replace("?", "*"))
    # Without a seconds field, CronSim catches up on a start skipped by DST. Debian's cron does so; Go's does not.
    with_seconds = f"0 {cron}" if len(cron.split()) == _FIELDS_WITHOUT_SECONDS else cron
    existing = filter(_is_valid_local_time, CronSim(with_seconds, since.astimezone(zone)))
    return [start.astimezone(UTC) for start in islice(existing, count)]


def _is_valid_local_time(local: datetime) -> bool:
    return local.astimezone(UTC).astimezone(local.tzinfo).time() == local.time()


def _replace_hash_fields(cron: str) -> str:
    """Replace each H field with 1. The controller picks the real value, but the period is the same."""
    return " ".join("1" if field == "H" else field for field in cron.split())
