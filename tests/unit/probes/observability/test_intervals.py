"""Expands Alertmanager's time intervals."""

from datetime import UTC, datetime

import pytest

from clusterspec.probes.observability.intervals import Week


@pytest.mark.parametrize(
    ("period", "hours", "first"),
    [
        ({"times": [{"start_time": "22:00", "end_time": "24:00"}], "location": "Europe/Berlin"}, 14, 21),
        ({"weekdays": ["sunday", "friday:saturday"]}, 72, 96),
        ({"days_of_month": ["-1"]}, 24, 144),
        ({}, 168, 0),
    ],
)
def test_a_mute_time_interval_expands_to_its_minutes_of_the_week(period, hours, first):
    monday = Week(datetime(2027, 1, 25, tzinfo=UTC).timestamp())
    minutes = monday.named({"mute_time_intervals": [{"name": "it", "time_intervals": [period]}]})["it"]
    assert (len(minutes) / 60, min(minutes) / 60) == (hours, first)
