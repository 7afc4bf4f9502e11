"""The index of the saved runs holds what their results.json say, and can always be made anew."""

import contextlib
import json
import sqlite3
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.publish import write_reports
from clusterspec.reports.record import history, store
from clusterspec.reports.record.history import History, list_runs
from clusterspec.reports.record.model import Observation, Phase, Run, Verdict
from clusterspec.reports.record.past import PastRun
from tests.unit.reports.made import at, earlier, phases, run, save, scenario, step


def a_run(day: int, verdict: Verdict = Verdict.PASS, **more: object) -> Run:
    return run(scenario("a", verdict), scenario("b"), id=f"202512{day:02d}T030000Z-0000", **more)


def published(out: Path, made: Run) -> Path:
    folder = save(out, made)
    write_reports(out, folder, made, Redactor())
    return folder


def indexed(out: Path) -> list[PastRun]:
    return list_runs(out)


def test_the_index_matches_the_saved_results(tmp_path: Path) -> None:
    waited = Observation("the record", "10.0.3.2", waited=12.5, within=60.0)
    login = Observation("the login to Gitea", "signed in", waited=2.1)
    whole = run(
        scenario("a", steps=(step("Then it is there", observations=(waited, login)),), seconds=13.0),
        scenario("b", Verdict.FAIL, causes=("mtu",)),
        phases=phases("first build", 0),
        versions={"etcd": "3.5"},
        settings={"vips.api": "10.0.3.1"},
        faults=("api_down",),
        selection="-m conformance",
    )
    published(tmp_path, whole)
    (found,) = indexed(tmp_path)
    assert found == earlier(whole)
    assert found.causes == {"steps/made.py::b": "mtu"}
    assert found.measured["steps/made.py::a: it is there"] == 12.5
    assert found.measured["steps/made.py::a: the login to Gitea"] == 2.1
    assert found.measured["first build: etcd"] == 3.1
    assert found.measured["first build"] == 37.6


def test_the_index_tracks_changed_and_deleted_runs(tmp_path: Path) -> None:
    first, second = (published(tmp_path, a_run(day)) for day in (1, 2))
    assert [each.green for each in indexed(tmp_path)] == [True, True]
    published(tmp_path, a_run(2, Verdict.FAIL))
    (first / store.RESULTS_FILE).unlink()
    (first / store.RUN_FILE).unlink()
    assert [(each.id, each.green) for each in indexed(tmp_path)] == [(second.name, False)]


def test_a_killed_run_is_evaluated_from_its_newer_record(tmp_path: Path) -> None:
    published(tmp_path, a_run(1, finished=""))
    save(tmp_path, a_run(1, Verdict.FAIL, finished=""))
    (found,) = indexed(tmp_path)
    assert found.verdict is Verdict.FAIL
    assert not found.finished


@pytest.mark.parametrize("content", [b"", b"no database", b"SQLite format 3\0" + b"\1" * 5000])
def test_a_corrupt_index_is_rebuilt(tmp_path: Path, content: bytes) -> None:
    published(tmp_path, a_run(1))
    (tmp_path / history.FILE).write_bytes(content)
    assert len(indexed(tmp_path)) == 1
    assert len(indexed(tmp_path)) == 1
    with sqlite3.connect(tmp_path / history.FILE) as rows:
        assert rows.execute("select count(*) from runs").fetchone() == (1,)
    rows.close()


def test_an_index_with_missing_text_rows_is_rebuilt(tmp_path: Path) -> None:
    published(tmp_path, a_run(1))
    indexed(tmp_path)
    with contextlib.closing(sqlite3.connect(tmp_path / history.FILE)) as rows, rows:
        rows.execute("delete from texts")
    assert len(indexed(tmp_path)) == 1


def test_an_index_of_another_version_is_rebuilt(tmp_path: Path) -> None:
    published(tmp_path, a_run(1))
    indexed(tmp_path)
    rows = sqlite3.connect(tmp_path / history.FILE)
    with rows:
        rows.execute("alter table runs rename column facts to other")
        rows.execute("pragma user_version = 99")
    rows.close()
    assert len(indexed(tmp_path)) == 1


def test_a_locked_index_is_built_in_memory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(history, "_BUSY_TIMEOUT_SECONDS", 0.05)
    published(tmp_path, a_run(1))
    other = sqlite3.connect(tmp_path / history.FILE)
    other.execute("begin exclusive")
    assert len(indexed(tmp_path)) == 1
    other.close()


def test_invalid_results_files_are_skipped(tmp_path: Path) -> None:
    good, *bad = (published(tmp_path, a_run(day)) for day in range(1, 6))
    for folder, content in zip(bad, ("{", "[]", '{"run_id": 1}', '{"schema": 1}'), strict=True):
        (folder / store.RESULTS_FILE).write_text(content)
    assert [each.id for each in indexed(tmp_path)] == [good.name]


def test_results_of_an_earlier_version_are_read(tmp_path: Path) -> None:
    folder = published(tmp_path, a_run(1))
    old = json.loads((folder / store.RESULTS_FILE).read_text())
    for name in ("settings", "faults", "roots"):
        del old[name]
    for each in old["scenarios"]:
        del each["measures"]
    (folder / store.RESULTS_FILE).write_text(json.dumps(old))
    assert len(indexed(tmp_path)) == 1


def test_a_folder_without_runs_gets_no_index(tmp_path: Path) -> None:
    assert indexed(tmp_path) == []
    assert list(tmp_path.iterdir()) == []


def test_texts_that_runs_have_in_common_are_stored_once(tmp_path: Path) -> None:
    index = History(tmp_path, ":memory:")
    for day in range(1, 29):
        index.add(earlier(a_run(day, settings={"long": "x" * 1000}, started=at(day))))
    (texts,) = index._database.execute("select sum(length(content)) from texts").fetchone()
    assert texts < 1500
    index.close()


def test_text_with_control_characters_and_sql_is_indexed_safely(tmp_path: Path) -> None:
    text = "\udc80 \x00 \u202e'; drop table runs; --"
    published(tmp_path, run(scenario(text), cluster=text, phases=(Phase(text, text),), versions={text: text}))
    assert len(list_runs(tmp_path)) == 1


def test_the_index_returns_400_runs_of_300_scenarios(tmp_path: Path) -> None:
    many = earlier(run(*(scenario(f"scenario {number}") for number in range(300))))
    index = History(tmp_path, ":memory:")
    for number in range(400):
        index.add(replace(many, id=f"2025{number:04d}T030000Z-0000"))
    assert len(index.runs()) == 400
    index.close()
