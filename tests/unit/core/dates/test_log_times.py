"""A line's time is read as it was written, on any day."""

import random

import pytest

from clusterspec.check.health.logs.timestamps import parse_timestamp
from tests.unit.core.dates.year import DAY, HOUR, at, moments, written

WITHOUT_YEAR = ("E%m%d %H:%M:%S.000000 1 x", "%b %e %H:%M:%S web x", "%b %d %H:%M:%S x")
WITH_YEAR = ("%Y/%m/%d %H:%M:%S x", "[%a %b %d %H:%M:%S %Y] x", "1:M %d %b %Y %H:%M:%S.000 * x")
WITH_OFFSET = ("%Y-%m-%dT%H:%M:%S{} x", "[%d/%b/%Y:%H:%M:%S {}] x", '{{"time":"%Y-%m-%dT%H:%M:%S{}"}}')


@pytest.mark.parametrize("form", [*WITHOUT_YEAR, *WITH_YEAR])
def test_year_of_a_recent_or_near_future_log_timestamp_is_resolved_correctly(form):
    chance = random.Random(form)
    for moment in moments():
        for age in (0, HOUR, DAY, 330 * DAY, -14 * HOUR, -30 * DAY, chance.randrange(330 * DAY)):
            assert parse_timestamp(written(moment, form), at(moment + age)) == (at(moment), False), age


@pytest.mark.parametrize("form", WITH_OFFSET)
@pytest.mark.parametrize(
    ("offset", "hours"), [("+01:00", 1), ("+0200", 2), ("-0330", -3.5), ("+05:45", 5.75), ("+14:00", 14)]
)
def test_timestamp_with_an_offset_is_converted_to_utc(form, offset, hours):
    for moment in moments():
        line = written(moment + hours * HOUR, form.format(offset))
        assert parse_timestamp(line, at(0)) == (at(moment), True)


@pytest.mark.parametrize("line", ["E0230 10:00:00.0 1 x", "E1301 10:00:00.0 1 x", "2029/02/29 10:00:00 x"])
def test_nonexistent_date_is_not_parsed_as_a_timestamp(line):
    assert {parse_timestamp(line, at(moment)) for moment in moments(12)} == {None}
