"""Windows, turns and the history keep their order and their lengths, on any day."""

import random
from dataclasses import replace
from itertools import pairwise

import pytest

from clusterspec.check.health.backups.restores import Drilled
from clusterspec.core import text
from clusterspec.journeys.restores import turns
from clusterspec.probes.observability.intervals import Week
from clusterspec.reports.record import history, store
from clusterspec.target.inventory.nightly import Window
from tests.unit.core.dates.year import CHANGES, DAY, FIRST, HOUR, MINUTE, at, moments, unix, written
from tests.unit.reports.made import earlier, run, scenario

OFFSETS = (-11, -3.5, 0, 1, 2, 14)


def test_maintenance_window_overlap_is_correct_with_different_utc_offsets():
    chance = random.Random(1)
    for start in moments():
        end = start + chance.randrange(1, 14 * DAY)
        window = Window(
            start=at(start, chance.choice(OFFSETS)), end=at(end, chance.choice(OFFSETS)), reason="disks"
        )
        nights = [(start - HOUR, start - 1), (start - HOUR, start), (end - 1, end + HOUR), (end, end + HOUR)]
        assert [window.touches(*night) for night in nights] == [False, True, True, False], window


def test_restore_tests_rotate_in_order_for_a_whole_year():
    names, chance = ["a", "b", "c", "d", "e"], random.Random(1)
    known, order = {}, []
    for day in range(367):
        (name,) = turns.select_tests(names, known.values(), 1)
        known[name] = Drilled(name, tried=written(FIRST + day * DAY + chance.randrange(DAY)), verdict="pass")
        order.append(name)
    assert order == (names * 74)[:367]


def test_timestamps_round_trip_and_sort_chronologically():
    chance = random.Random(1)
    stamps = [text.format_timestamp(at(moment, chance.choice(OFFSETS))) for moment in moments()]
    assert [text.parse_utc_time(stamp).timestamp() for stamp in stamps] == moments()
    assert all(one < later for one, later in pairwise(stamps))


def test_history_lists_the_newest_run_first_regardless_of_time_zone(tmp_path):
    chance, first = random.Random(1), earlier(run(scenario("a")))
    index = history.History(tmp_path, ":memory:")
    for moment in chance.sample(moments(), len(moments())):
        name = store.new_run_id(at(moment, chance.choice(OFFSETS)))
        index.add(replace(first, id=name, started=written(moment)))
    found = index.runs()
    index.close()
    assert [each.started for each in found] == [written(moment) for moment in reversed(moments())]


def muted(start, **period):
    return Week(start).named({"time_intervals": [{"name": "quiet", "time_intervals": [period]}]})["quiet"]


@pytest.mark.parametrize(("change", "hours"), [*zip(CHANGES["Europe/Berlin"], (25, 23), strict=True)])
def test_muted_sunday_follows_daylight_saving_changes(change, hours):
    assert len(muted(unix(change) - 3 * DAY, weekdays=["sunday"], location="Europe/Berlin")) == hours * 60


@pytest.mark.parametrize("month", ["2028-01", "2028-03", "2028-05", "2029-03"])
def test_day_minus_one_mutes_the_last_day_of_the_month(month):
    start = unix(f"{month}-01T00:00") - 3 * DAY
    assert muted(start, days_of_month=["-1"]) == set(range(2 * DAY // MINUTE, 3 * DAY // MINUTE))
