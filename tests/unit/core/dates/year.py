"""Seeded moments of a whole year, with those at which arithmetic on dates goes wrong.

A moment is a Unix time, so that a test judges by whole numbers and the C library, and not by `datetime` again.
"""

import calendar
import random
import time
from datetime import UTC, datetime, timedelta, timezone

MINUTE, HOUR, DAY = 60, 3600, 86400


def unix(stamp):
    return calendar.timegm(time.strptime(stamp, "%Y-%m-%dT%H:%M"))


FIRST, LAST = unix("2027-07-01T00:00"), unix("2028-07-01T00:00")
CHANGES = {
    "Europe/Berlin": ("2027-10-31T01:00", "2028-03-26T01:00"),
    "America/New_York": ("2027-11-07T06:00", "2028-03-12T07:00"),
    "Australia/Sydney": ("2027-10-02T16:00", "2028-04-01T16:00"),
    "America/Santiago": ("2027-09-05T04:00", "2028-04-02T03:00"),  # at midnight
}
"""When summer time ends and begins, in UTC."""
_CALENDAR = (
    "2028-01-01T00:00",
    "2028-02-29T00:00",
    "2028-03-01T00:00",
    "2029-01-01T00:00",
    "2029-03-01T00:00",
)
_BESIDE = (-DAY, -12 * HOUR, -HOUR, -1, 0, 1, HOUR, 12 * HOUR, DAY)


def moments(count=366, zone="Europe/Berlin"):
    """So many, spread over the year, and those around New Year, 29 February and the changes of a zone's clocks."""
    chance, step = random.Random(count), (LAST - FIRST) // count
    spread = (FIRST + number * step + chance.randrange(step) for number in range(count))
    return sorted({*spread, *around(*_CALENDAR, *CHANGES.get(zone, ()))})


def around(*edges):
    return [unix(edge) + beside for edge in edges for beside in _BESIDE]


def at(moment, hours=0):
    """hours: the offset from UTC in which it is written."""
    return datetime.fromtimestamp(moment, timezone(timedelta(hours=hours)) if hours else UTC)


def written(moment, form="%Y-%m-%dT%H:%M:%SZ"):
    return time.strftime(form, time.gmtime(moment))
