from datetime import datetime

import pytest

from clusterspec.check.health import Snapshot
from clusterspec.check.health.workloads.schedules import find_missed_start, is_overdue

OFFICE_HOURS = "*/10 9-16 * * *"


def at(time):
    return Snapshot([], datetime.fromisoformat(f"2026-01-{time}:00Z"), {})


@pytest.mark.parametrize(
    ("schedule", "zone", "last", "now", "first"),
    [
        ("0 3 * * *", "", "05T03:00", "06T02:59", None),
        ("0 3 * * *", "", "05T03:00", "06T03:01", "06T03:00"),
        ("0 3 * * *", "", "05T02:00", "06T02:01", "06T02:00"),
        ("0 3 ? * *", "", "05T03:00", "25T00:00", "06T03:00"),
        ("0 0 3 * * *", "", "05T03:00", "25T00:00", "06T03:00"),
        ("@daily", "", "05T00:00", "25T00:00", "06T00:00"),
        ("@every 24h", "", "05T03:17", "25T00:00", "06T03:17"),
        ("@every 1h30m", "", "05T03:00", "05T04:29", None),
        ("@every 1h30m", "", "05T03:00", "05T04:31", "05T04:30"),
        (OFFICE_HOURS, "", "05T15:50", "05T18:15", None),
        (OFFICE_HOURS, "UTC", "05T15:50", "05T18:15", "05T16:00"),
        (OFFICE_HOURS, "Europe/Berlin", "05T15:50", "05T18:15", None),
        (f"CRON_TZ=UTC {OFFICE_HOURS}", "", "05T15:50", "05T18:15", "05T16:00"),
        (OFFICE_HOURS, "", "05T15:50", "06T18:15", "05T16:00"),
        ("0 3 * * 1-5", "", "09T03:00", "11T23:00", None),
    ],
)
def test_the_first_missed_start_of_a_schedule_is_found(schedule, zone, last, now, first):
    found = find_missed_start(at(now), schedule, f"2026-01-{last}:00Z", zone, last_was_due=True)
    assert found == (first and at(first).taken)


def test_without_a_time_zone_a_daily_run_is_overdue_only_after_a_full_day():
    assert not is_overdue(at("06T02:50"), "0 12 * * *", "2026-01-05T03:20:00Z")
    assert is_overdue(at("06T03:20"), "0 12 * * *", "2026-01-05T03:20:00Z")


def test_the_overdue_check_allows_for_missed_starts_and_lateness():
    last = "2026-01-05T00:00:00Z"
    assert not is_overdue(at("05T02:20"), "@hourly", last, "UTC", starts=2, late_seconds=1800)
    assert is_overdue(at("05T02:40"), "@hourly", last, "UTC", starts=2, late_seconds=1800)


@pytest.mark.parametrize(
    ("schedule", "zone"),
    [
        (None, ""),
        ("soon", ""),
        ("0 0 31 2 *", ""),
        ("@every 999999999h", ""),
        ("@daily", "Mars"),
        ("@daily", "Europe"),
    ],
)
def test_an_invalid_schedule_or_time_zone_is_never_overdue(schedule, zone):
    assert not is_overdue(at("25T00:00"), schedule, "2026-01-05T00:00:00Z", zone)
