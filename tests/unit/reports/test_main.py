"""``clusterspec report`` judges and renders a saved run again."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.reports import publish
from clusterspec.reports.record import archive, store
from clusterspec.reports.record.model import Observation, Verdict
from tests.unit.reports.made import pins, run, save, scenario, step

NEWER = run(scenario("a"), scenario("b", Verdict.FAIL), id="20251210T210411Z-0002")
OLDER = replace(run(scenario("a"), pins=pins(scenario("a"))), id="20251209T210411Z-0001")


@pytest.fixture
def out(tmp_path: Path) -> Path:
    save(tmp_path, OLDER)
    save(tmp_path, NEWER)
    return tmp_path


def test_main_reports_the_newest_run_in_the_output_folder(
    out: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["report", str(out)]) == 1
    said = capsys.readouterr().out
    assert f"test-cluster, {NEWER.id}: 1 of 2 scenarios passes; 1 fails." in said
    assert "red: 1 scenario fails." in said
    assert json.loads((out / "results.json").read_text())["run_id"] == NEWER.id


def test_require_finished_fails_if_the_newest_run_did_not_finish(out: Path) -> None:
    assert main(["report", str(out), "--require-finished"]) == 1
    save(out, replace(OLDER, id="20251210T210411Z-0003"))
    assert main(["report", str(out), "--require-finished"]) == 0
    assert not (out / "index.html").exists(), "it only answers"
    save(out, replace(OLDER, id="20251210T210411Z-0004", finished=""))
    assert main(["report", str(out), "--require-finished"]) == 2
    save(out, replace(OLDER, id="20251210T210411Z-0005"))
    (out / "runs/20251210T210411Z-0006/turns").mkdir(parents=True)
    assert main(["report", str(out), "--require-finished"]) == 2


@pytest.mark.parametrize("named", ["runs/{}", "runs/{}/run.json", "{}"])
def test_a_run_is_found_by_folder_file_or_id(out: Path, named: str) -> None:
    assert main(["report", str(out / named.format(OLDER.id))]) == 0
    assert (out / "runs" / OLDER.id / "index.html").exists()
    assert not (out / "index.html").exists(), "the page of the folder belongs to the newest run"


def test_a_moved_run_is_rendered_in_its_new_folder(out: Path, tmp_path: Path) -> None:
    moved = tmp_path / "mail"
    (out / "runs" / OLDER.id).rename(moved)
    assert main(["report", str(moved)]) == 0
    assert (moved / "index.html").exists()


def test_forget_pins_ignores_the_expected_results(out: Path) -> None:
    save(out, replace(OLDER, pins=pins(scenario("a"), scenario("b"))))
    assert main(["report", str(out / OLDER.id)]) == 1
    assert main(["report", str(out / OLDER.id), "--forget-pins"]) == 0


def test_a_path_without_a_run_gives_a_clear_error(out: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["report", str(out / "nothing")]) == 4
    assert (
        f"is neither a run's folder nor a folder with runs (saved runs: {NEWER.id}, {OLDER.id})"
        in capsys.readouterr().err
    )


@pytest.mark.parametrize("content", [b"", b"{", b"[]", b"\xff\xfe", b'{"schema": 2}', b"[" * 100_000])
def test_a_broken_record_is_one_clear_error(
    out: Path, capsys: pytest.CaptureFixture[str], content: bytes
) -> None:
    (out / "runs" / NEWER.id / store.RUN_FILE).write_bytes(content)
    assert main(["report", str(out)]) == 4
    assert "cannot be read" in capsys.readouterr().err


def test_a_broken_record_of_an_earlier_run_does_not_hinder_a_later_one(out: Path) -> None:
    (out / "runs" / OLDER.id / store.RUN_FILE).write_text("{")
    assert main(["report", str(out / NEWER.id)]) == 1


def test_without_identities_the_history_has_only_runs_of_the_same_inventory(out: Path) -> None:
    save(out, replace(OLDER, id="20251208T210411Z-0003", target="live"))
    assert [each.id for each in publish.evaluate_with_history(out, NEWER).before.runs] == [OLDER.id]


def test_partial_runs_and_other_files_are_ignored(out: Path) -> None:
    (out / "runs" / "20251211T210411Z-0009").mkdir()
    (out / "runs" / "notes").mkdir()
    (out / "runs" / ".hidden").write_text("")
    assert [each.name for each in store.list_run_folders(out)] == [NEWER.id, OLDER.id]
    archive.prune_runs(out, evidence=0)
    assert (out / "runs" / "notes").exists()


def test_causes_are_reanalyzed_from_a_saved_run(out: Path) -> None:
    def storage_class(name: str) -> dict[str, object]:
        fields = {"name": name, "provisioner": "x", "default": True}
        return {"type": "StorageClass", "fields": fields}

    seen = Observation("the storage classes", "whatever", fact=[storage_class("a"), storage_class("b")])
    red = scenario(
        "two defaults",
        Verdict.FAIL,
        id="storage-class-default",
        feature_file="features/storage/volumes.feature",
        steps=(step("Then it holds", Verdict.FAIL, error="it does not", observations=(seen,)),),
    )
    save(out, replace(run(red), id="20251211T210411Z-0004"))
    assert store.load(store.find(out)).scenarios[0].causes == ()
    assert main(["report", str(out)]) == 1
    assert "More than one StorageClass is marked as the default." in (out / "index.html").read_text()
    (recorded,) = json.loads((out / "results.json").read_text())["scenarios"]
    assert recorded["causes"] == ["second-default-class"]
