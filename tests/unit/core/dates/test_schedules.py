"""Schedules against a controller that looks at its wall clock, as Go's robfig/cron does for Kubernetes.

It skips a time that the change to summer time leaves out, and starts twice at one that the change back repeats.
"""

from datetime import datetime
from itertools import count, islice
from zoneinfo import ZoneInfo

import pytest

from clusterspec.check.health import Snapshot
from clusterspec.check.health.workloads.schedules import find_missed_start
from tests.unit.core.dates.year import CHANGES, HOUR, MINUTE, around, at, moments, unix, written

STEP = 15 * MINUTE
SCHEDULES = {
    "@hourly": lambda clock: clock.minute == 0,
    "@daily": lambda clock: (clock.hour, clock.minute) == (0, 0),
    "30 1 * * *": lambda clock: (clock.hour, clock.minute) == (1, 30),
    "30 2 * * *": lambda clock: (clock.hour, clock.minute) == (2, 30),
    "0 30 2 * * ?": lambda clock: (clock.hour, clock.minute) == (2, 30),
    "*/15 9-16 * * *": lambda clock: 9 <= clock.hour <= 16,
    "0 0 * * SUN,WED": lambda clock: (clock.hour, clock.minute) == (0, 0) and clock.weekday() in {2, 6},
}


def starts(schedule, zone, moment, step=STEP):
    """Those after a moment; with a negative step, those before it."""
    place, is_due = ZoneInfo(zone), SCHEDULES[schedule]
    times = count(moment - moment % STEP + max(step, 0), step)
    return (time for time in times if is_due(datetime.fromtimestamp(time, place)))


def first_missed(schedule, zone, last, now, **options):
    found = find_missed_start(Snapshot([], at(now), {}), schedule, written(last), zone, **options)
    return found and found.timestamp()


@pytest.mark.parametrize("zone", [*CHANGES, "Asia/Kathmandu"])
@pytest.mark.parametrize("schedule", SCHEDULES)
def test_schedule_is_overdue_one_second_after_a_missed_start(schedule, zone):
    for last in moments(12, zone):
        due = [*islice(starts(schedule, zone, last), 2)]
        for number, start in enumerate(due, 1):
            assert first_missed(schedule, zone, last, start, starts=number) is None, written(last)
            assert first_missed(schedule, zone, last, start + 1, starts=number) == due[0], written(last)


@pytest.mark.parametrize("zone", CHANGES)
@pytest.mark.parametrize("schedule", SCHEDULES)
def test_punctual_schedule_in_an_unknown_time_zone_is_not_overdue(schedule, zone):
    for last in {next(starts(schedule, zone, moment, -STEP)) for moment in around(*CHANGES[zone])}:
        for number, start in enumerate(islice(starts(schedule, zone, last), 2), 1):
            found = first_missed(schedule, "", last, start, starts=number, last_was_due=True)
            assert found is None, written(last)


@pytest.mark.parametrize("schedule", ["30 2 * * *", "*/15 9-16 * * *"])
def test_stopped_schedule_in_an_unknown_time_zone_is_overdue_within_two_days(schedule):
    for last in {next(starts(schedule, "Europe/Berlin", moment, -STEP)) for moment in moments(12)}:
        assert first_missed(schedule, "", last, last + 48 * HOUR + 1, last_was_due=True), written(last)


@pytest.mark.parametrize("zone", ["", *CHANGES])
def test_interval_schedule_ignores_daylight_saving_changes(zone):
    for last in moments(12, zone):
        assert first_missed("@every 24h", zone, last, last + 24 * HOUR) is None, written(last)
        assert first_missed("@every 24h", zone, last, last + 24 * HOUR + 1) == last + 24 * HOUR


@pytest.mark.parametrize(
    ("schedule", "last", "due"),
    [
        ("0 0 29 2 *", "2028-02-29T00:00", "2032-02-29T00:00"),
        ("0 0 29 * *", "2028-01-29T00:00", "2028-02-29T00:00"),
        ("0 0 29 * *", "2029-01-29T00:00", "2029-03-29T00:00"),
        ("0 0 31 * *", "2028-01-31T00:00", "2028-03-31T00:00"),
        ("@monthly", "2027-12-01T00:00", "2028-01-01T00:00"),
        ("@yearly", "2028-01-01T00:00", "2029-01-01T00:00"),
    ],
)
def test_day_that_does_not_exist_in_a_month_is_not_a_missed_run(schedule, last, due):
    assert first_missed(schedule, "UTC", unix(last), unix(due)) is None
    assert first_missed(schedule, "UTC", unix(last), unix(due) + 1) == unix(due)
