"""Expand Alertmanager's time intervals into minutes of the coming week."""

import calendar
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, tzinfo
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from clusterspec.core.jsonobjects import JsonObject, get_list
from clusterspec.probes.outcomes import CannotObserve

WEEK_MINUTES = frozenset(range(7 * 24 * 60))
"""All minutes of the coming week, as offsets from now."""
_WEEKDAYS = ("sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday")


@dataclass(frozen=True, slots=True)
class Week:
    """The seven days from a Unix time."""

    start: float

    def between(self, first: float, last: float) -> frozenset[int]:
        """Return the minutes from one Unix time until another."""
        return frozenset(minute for minute in WEEK_MINUTES if first <= self.start + 60 * minute < last)

    def named(self, configuration: JsonObject) -> Mapping[str, frozenset[int]]:
        """Return the minutes of each interval of a configuration, by its name. Raises CannotObserve."""
        declared = (
            *get_list(configuration, "time_intervals"),
            *get_list(configuration, "mute_time_intervals"),
        )
        return {
            interval["name"]: frozenset(
                minute
                for period in get_list(interval, "time_intervals")
                for minute in self._list_minutes(period)
            )
            for interval in declared
        }

    def text(self, minutes: frozenset[int]) -> str:
        """Describe a set of minutes of the coming week for a message."""
        if minutes == WEEK_MINUTES:
            return "at every hour of the week"
        first = "now" if 0 in minutes else f"from {self._time(min(minutes), UTC):%A %H:%M} UTC"
        length = f"{len(minutes) / 60:.3g} hours" if len(minutes) > 60 else f"{len(minutes)} minutes"  # noqa: PLR2004
        return f"for {length} of the next week, first {first}"

    def _list_minutes(self, period: JsonObject) -> list[int]:
        zone = _load_time_zone(period.get("location"))
        return [minute for minute in WEEK_MINUTES if _contains(period, self._time(minute, zone))]

    def _time(self, minute: int, zone: tzinfo) -> datetime:
        return datetime.fromtimestamp(self.start + 60 * minute, zone)


def _load_time_zone(location: str | None) -> tzinfo:
    """`Local` is the zone of Alertmanager's container, which is UTC unless somebody has set it."""
    try:
        return UTC if location in {None, "Local"} else ZoneInfo(str(location))
    except ZoneInfoNotFoundError, ValueError:
        raise CannotObserve(f"the time in {location}", "this machine", "the time zone is unknown") from None


def _contains(period: JsonObject, time: datetime) -> bool:
    clock = f"{time.hour:02}:{time.minute:02}"
    if (times := get_list(period, "times")) and not any(
        hours["start_time"] <= clock < hours["end_time"] for hours in times
    ):
        return False
    last_day = calendar.monthrange(time.year, time.month)[1]
    values = {"weekdays": time.isoweekday() % 7, "days_of_month": time.day}
    values |= {"months": time.month, "years": time.year}
    return all(
        _is_in_ranges(value, period[key], last_day) for key, value in values.items() if period.get(key)
    )


def _is_in_ranges(value: int, ranges: Iterable[object], last_day: int) -> bool:
    """Return whether a value is in a range such as "monday:friday", "3" or "-3:-1" (a month's last days)."""

    def number(text: str) -> int:
        index = _WEEKDAYS.index(text) if text in _WEEKDAYS else int(text)
        return index if index >= 0 else last_day + index + 1

    bounds = (str(text).split(":") for text in ranges)
    return any(number(pair[0]) <= value <= number(pair[-1]) for pair in bounds)
