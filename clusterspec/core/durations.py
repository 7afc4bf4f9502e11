"""Parses durations like "1h30m" from Go, Kubernetes, Prometheus and users. `text.format_duration` formats them."""

import re
from collections.abc import Collection
from datetime import timedelta
from decimal import Decimal

SECONDS_PER_UNIT = {
    "ms": Decimal("0.001"),
    "s": 1,
    "m": 60,
    "h": 3600,
    "d": 86400,
    "w": 604800,
    "M": 2678400,
    "y": 31536000,
}
"""Seconds per unit. The month follows VictoriaMetrics, and the year follows Prometheus."""
_GO_UNITS = ("ms", "s", "m", "h")
_USER_UNITS = (*_GO_UNITS, "d", "w")
"""The units that users may write. "M" is excluded because a user may mean minutes by it."""
# In "15d or 512MiB", the M does not mean months.
_NUMBER_WITH_UNIT = re.compile(
    rf"([0-9]{{1,64}}(?:\.[0-9]{{1,64}})?|\.[0-9]{{1,64}})(?!Mi?B)({'|'.join(SECONDS_PER_UNIT)})"
)
_FULL_DURATION = re.compile(rf"(?:{_NUMBER_WITH_UNIT.pattern}){{1,{len(_USER_UNITS)}}}")


def parse(duration: object, units: Collection[str] = _USER_UNITS) -> float | None:
    """Parse a duration into seconds. Return None unless the whole value is a duration in these units."""
    if not isinstance(duration, str) or not _FULL_DURATION.fullmatch(duration):
        return None
    return (
        extract_seconds(duration)
        if all(unit in units for _, unit in _NUMBER_WITH_UNIT.findall(duration))
        else None
    )


def parse_go(duration: object) -> float | None:
    """Parse a Go duration, which has no unit larger than hours."""
    return parse(duration, _GO_UNITS)


def extract_seconds(text: object) -> float:
    """Return the duration found anywhere in a text, in seconds, or 0 if there is none."""
    return float(
        sum(
            Decimal(number) * SECONDS_PER_UNIT[unit]
            for number, unit in _NUMBER_WITH_UNIT.findall(str(text or ""))
        )
    )


def extract_timedelta(text: object) -> timedelta:
    """Return the duration found anywhere in a text as a timedelta."""
    return timedelta(seconds=extract_seconds(text))
