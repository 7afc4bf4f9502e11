"""Converts a run interval in minutes to systemd and cron schedules."""

from clusterspec.core import durations

_MINUTES_PER_HOUR = 60
ALLOWED_INTERVALS = {
    **{f"{minutes}m": minutes for minutes in (5, 6, 10, 12, 15, 20, 30)},
    **{f"{hours}h": hours * _MINUTES_PER_HOUR for hours in (1, 2, 3, 4, 6, 8, 12)},
}
"""The intervals that divide an hour or a day evenly. Both schedulers restart counting each hour and day."""


def parse(written: str) -> int:
    """Parse an interval such as "15m" into minutes. Raises ValueError unless it is allowed."""
    minutes = (durations.parse(written) or 0.0) / 60
    if minutes not in ALLOWED_INTERVALS.values():
        raise ValueError(f"{written} is not one of {', '.join(ALLOWED_INTERVALS)}")
    return int(minutes)


def format_on_calendar(minutes: int) -> str:
    """Format an interval as the time part of systemd's ``OnCalendar``."""
    return f"*:00/{minutes}:00" if minutes < _MINUTES_PER_HOUR else f"00/{minutes // _MINUTES_PER_HOUR}:00:00"


def format_cron(minutes: int) -> str:
    """Format an interval as a CronJob schedule."""
    return (
        f"*/{minutes} * * * *" if minutes < _MINUTES_PER_HOUR else f"0 */{minutes // _MINUTES_PER_HOUR} * * *"
    )
