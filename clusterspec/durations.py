"""Reads durations like "1h30m", as Go, Kubernetes, Prometheus and our users write them. `text.duration` shows one."""

from __future__ import annotations

import re
from collections.abc import Collection
from datetime import timedelta
from decimal import Decimal

UNITS = {
    "ms": Decimal("0.001"),
    "s": 1,
    "m": 60,
    "h": 3600,
    "d": 86400,
    "w": 604800,
    "M": 2678400,
    "y": 31536000,
}
"""In seconds. The month is that of VictoriaMetrics, the year that of Prometheus."""
_OF_GO = ("ms", "s", "m", "h")
_OF_USERS = (*_OF_GO, "d", "w")
"""Whoever writes "1M" may mean a minute."""
# In "15d or 512MiB", the M is no month.
_PART = re.compile(rf"([0-9]{{1,64}}(?:\.[0-9]{{1,64}})?|\.[0-9]{{1,64}})(?!Mi?B)({'|'.join(UNITS)})")
_WHOLE = re.compile(rf"(?:{_PART.pattern}){{1,{len(_OF_USERS)}}}")


def parse(duration: object, units: Collection[str] = _OF_USERS) -> float | None:
    """Return the seconds of what a user wrote; None unless all of it is a duration in these units."""
    if not isinstance(duration, str) or not _WHOLE.fullmatch(duration):
        return None
    return seconds(duration) if all(unit in units for _, unit in _PART.findall(duration)) else None


def parse_go(duration: object) -> float | None:
    """Like `parse`, for a field of a program in Go, which refuses days."""
    return parse(duration, _OF_GO)


def seconds(text: object) -> float:
    """Return the seconds of the duration within a product's text or field; 0 without one."""
    return float(sum(Decimal(number) * UNITS[unit] for number, unit in _PART.findall(str(text or ""))))


def duration(text: object) -> timedelta:
    """Like `seconds`."""
    return timedelta(seconds=seconds(text))
