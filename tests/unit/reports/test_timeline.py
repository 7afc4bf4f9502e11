"""The geometry of a build timeline."""

from clusterspec.reports.pages.timeline import lay_out_builds
from clusterspec.reports.record.model import Phase
from tests.unit.reports.made import UNITS, at, earlier, phases, run


def test_the_time_that_a_lab_waits_for_artifacts_is_labelled_and_not_counted():
    built = (Phase("01", "etcd", at(0), 10.0, "ready"), Phase("02", "dns", at(90), 10.0, "ready"))
    (lab,), (real,) = (lay_out_builds(built, is_lab=is_lab) for is_lab in (True, False))
    assert (lab.seconds, lab.paused, lab.pauses) == (20.0, 80.0, ((10.0, 80.0),))
    assert (real.seconds, real.pauses) == (100.0, ())
    assert earlier(run(phases=built, provider="lab")).measured["build"] == 20.0


def test_builds_are_laid_out_separately_and_layers_keep_their_order() -> None:
    first, second = lay_out_builds((*phases("build", 0), *phases("rebuild", 100, pace=2)))
    assert (first.name, second.name) == ("build", "rebuild")
    assert [band.layer for band in first.bands] == ["00-persistent-auth", "01-infrastructure", "02-services"]
    assert first.units == len(UNITS)
    assert (round(first.seconds, 3), round(second.seconds, 3)) == (37.6, 75.2)
    assert first.slowest.unit == "metrics-server"


def test_parallel_units_get_parallel_lanes_within_the_chart() -> None:
    (build,) = lay_out_builds(phases("build", 500))
    bars = [bar for band in build.bands for lane in band.lanes for bar in lane.bars]
    assert all(0 <= bar.left <= bar.left + bar.width <= 100.0001 for bar in bars)
    lanes = {lane.unit: lane.bars[0] for band in build.bands for lane in band.lanes}
    assert lanes["network"].left == lanes["images"].left
    assert lanes["metrics-server"].left + lanes["metrics-server"].width == 100
    assert build.work > build.seconds


def test_a_unit_with_several_phases_has_one_lane() -> None:
    (build,) = lay_out_builds(
        (Phase("01", "etcd", at(0), 2, "failed", "no leader"), Phase("01", "etcd", at(3), 2, "ready"))
    )
    (lane,) = build.bands[0].lanes
    assert [bar.kind for bar in lane.bars] == ["failed", "ready"]
    assert lane.bars[0].label == "2.0 s, failed"
    assert [phase.detail for phase in build.failed] == ["no leader"]


def test_labels_stay_inside_the_chart() -> None:
    (build,) = lay_out_builds(
        (Phase("01", "early", at(0), 1), Phase("01", "all", at(0), 10), Phase("01", "late", at(9), 1))
    )
    bars = {lane.unit: lane.bars[0] for lane in build.bands[0].lanes}
    assert (bars["early"].label_end, bars["early"].label_at) == (False, 10)
    assert (bars["late"].label_end, bars["late"].label_at, bars["late"].inside) == (True, 90, False)
    assert (bars["all"].label_end, bars["all"].label_at, bars["all"].inside) == (True, 100, True)


def test_axis_ticks_are_few_and_at_round_times() -> None:
    for total, ticks in (
        (37.6, ["0 s", "10 s", "20 s", "30 s"]),
        (0.9, ["0 s", "0.2 s", "0.4 s", "0.6 s", "0.8 s"]),
    ):
        (build,) = lay_out_builds((Phase("01", "x", at(0), total),))
        assert [tick.label for tick in build.ticks] == ticks
    (build,) = lay_out_builds((Phase("01", "x", at(0), 1500),))
    assert [tick.label for tick in build.ticks] == ["0 s", "5 min", "10 min", "15 min", "20 min", "25 min"]
    (build,) = lay_out_builds((Phase("01", "x", at(0), 150),))
    assert [tick.label for tick in build.ticks] == ["0 s", "30 s", "1 min", "90 s", "2 min", "150 s"]
    (build,) = lay_out_builds((Phase("01", "x", at(0), 100_000),))
    assert len(build.ticks) <= 7


def test_phases_with_missing_or_invalid_fields_are_still_laid_out() -> None:
    (build,) = lay_out_builds((Phase("", "", "yesterday", 0), Phase("", "x", "", 5)))
    assert build.seconds == 5
    (empty,) = lay_out_builds((Phase("01", "x", at(0), 0),))
    assert empty.seconds == 0
    assert lay_out_builds(()) == ()
