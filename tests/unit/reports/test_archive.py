"""Verdicts are kept for 400 runs, evidence for the last 20 and wherever a scenario turned red."""

import contextlib
import shutil
import sqlite3
from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.reports.record import archive, store
from clusterspec.reports.record.model import Run, Verdict
from tests.unit.reports.made import earlier, run, save, scenario
from tests.unit.reports.test_history import indexed

PASS, FAIL, UNKNOWN, NOT_RUN = Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN, Verdict.NOT_RUN


def named(number: int) -> str:
    return f"20251201T0000{number:02d}Z-0000"


def runs(*verdicts: Verdict, **more: object) -> list[Run]:
    return [run(scenario("a", each), id=named(number), **more) for number, each in enumerate(verdicts)]


@pytest.mark.parametrize(
    ("verdicts", "kept"),
    [
        ((PASS, PASS, PASS), ()),
        ((PASS, PASS, FAIL, FAIL, PASS), (1, 2)),
        ((FAIL, FAIL, PASS), (0,)),
        ((PASS, FAIL, PASS, PASS, UNKNOWN, FAIL), (0, 1, 3, 4)),
        ((PASS, NOT_RUN, PASS, NOT_RUN, FAIL), (2, 4)),
    ],
)
def test_regression_boundaries_are_the_last_green_and_the_first_red_run(
    verdicts: tuple[Verdict, ...], kept: tuple[int, ...]
) -> None:
    assert archive.find_regression_boundaries(map(earlier, runs(*verdicts))) == set(map(named, kept))


def test_a_run_with_a_fault_or_an_interruption_is_not_a_regression_boundary() -> None:
    assert archive.find_regression_boundaries(map(earlier, runs(PASS, FAIL, faults=("api_down",)))) == set()
    assert archive.find_regression_boundaries(map(earlier, runs(PASS, FAIL, interrupted="Ctrl-C"))) == set()


def test_pruning_removes_evidence_first_and_verdicts_later(tmp_path: Path) -> None:
    for each in runs(*(PASS,) * 6):
        (save(tmp_path, each) / "evidence").mkdir()
    archive.prune_runs(tmp_path, verdicts=4, evidence=2)
    assert [each.name for each in store.list_saved_runs(tmp_path)] == list(map(named, (5, 4, 3, 2)))
    assert [each.name for each in store.list_run_folders(tmp_path)] == list(map(named, (5, 4)))
    assert {each.name for each in (tmp_path / "runs" / named(2)).iterdir()} == {
        store.RESULTS_FILE,
        "index.html",
    }
    assert [each.green for each in indexed(tmp_path)] == [True] * 4


def test_pruning_frequent_runs_keeps_one_per_day_and_bounds_the_index(tmp_path: Path) -> None:
    for day in (1, 2, 3, 4):
        for minute in (1, 2, 3):
            name = f"2025120{day}T000{minute}00Z-0000"
            save(tmp_path, run(scenario(f"of-{day}-{minute}"), id=name))
            archive.prune_runs(tmp_path, verdicts=3, evidence=1)
    kept = [each.name[7:13] for each in store.list_saved_runs(tmp_path)]
    assert kept == ["4T0003", "4T0002", "4T0001", "3T0003", "2T0003"]
    assert len(indexed(tmp_path)) == len(kept)
    with contextlib.closing(sqlite3.connect(tmp_path / "history.sqlite")) as index:
        assert index.execute("select count(*) from texts where content like '%\"of-%'").fetchone() == (5,)


def test_only_the_latest_regressions_are_kept_when_their_number_is_limited(tmp_path: Path) -> None:
    for each in runs(*(PASS, FAIL) * 3, PASS, PASS):
        save(tmp_path, each)
    archive.prune_runs(tmp_path, evidence=1, regressions=2)
    assert [each.name for each in store.list_run_folders(tmp_path)] == list(map(named, (7, 5, 4)))


def test_each_target_keeps_its_own_runs(tmp_path: Path) -> None:
    save(tmp_path, run(scenario("a"), id=named(0), target="live"))
    for each in runs(PASS, PASS, PASS)[1:]:
        save(tmp_path, each)
    archive.prune_runs(tmp_path, evidence=1)
    assert [each.name for each in store.list_run_folders(tmp_path)] == [named(2), named(0)]


def test_opening_a_pruned_run_gives_a_clear_error(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    save(tmp_path, runs(PASS)[0])
    archive.prune_runs(tmp_path, evidence=0)
    assert main(["report", str(tmp_path / "runs" / named(0))]) == 4
    assert f"run {named(0)} was pruned; only the verdicts are left, in " in capsys.readouterr().err


def test_runs_from_elsewhere_are_imported_once(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    elsewhere, here, alone = (tmp_path / name for name in ("elsewhere", "here", "download"))
    for each in runs(PASS, FAIL):
        (save(elsewhere, each) / "evidence").mkdir()
    assert main(["report", str(elsewhere)]) == 1
    command = ["import", "--run-dir", str(here), str(elsewhere)]
    assert main(["report", *command]) == 0
    assert f"2 runs imported into {here}." in capsys.readouterr().out
    assert [each.name for each in store.list_run_folders(here)] == [named(1), named(0)]
    assert (here / "runs" / named(1) / "evidence").is_dir()
    # A CI server may keep only the results.
    alone.mkdir()
    shutil.copy(elsewhere / store.RESULTS_FILE, alone)
    assert main(["report", *command[:3], str(alone / store.RESULTS_FILE)]) == 0
    assert "0 runs imported" in capsys.readouterr().out
    shutil.rmtree(here)
    assert main(["report", *command[:3], str(alone)]) == 0
    assert [each.id for each in indexed(here)] == [named(1)]


@pytest.mark.parametrize("content", [None, "{", '{"run_id": "../../etc"}', "[]"])
def test_importing_an_invalid_run_gives_one_error(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], content: str | None
) -> None:
    place = tmp_path / "place"
    place.mkdir()
    if content is not None:
        (place / store.RESULTS_FILE).write_text(content)
    assert main(["report", "import", "--run-dir", str(tmp_path), str(place)]) == 4
    assert len(capsys.readouterr().err.splitlines()) == 1
