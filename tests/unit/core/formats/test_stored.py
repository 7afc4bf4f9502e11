"""What earlier versions have stored opens whole, and what a later one stores is refused.

Each archive was written by the commit of its name, against a real API server with two nodes: a green run, and a red one
with evidence. Archives keep the times of their files, by which a run counts as judged. The pages are left out.
"""

import json
import re
import sqlite3
import tarfile
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import jsonschema
import pytest

from clusterspec.cli import main
from clusterspec.core import paths
from clusterspec.lab.faults import journal as fault_journal
from clusterspec.lab.faults import old_journals as former_faults
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.exports import results
from clusterspec.reports.record import attachments, codec, history, node_ids, store
from clusterspec.reports.record.model import Verdict
from clusterspec.runner.collection import pins
from clusterspec.runner.fixtures import faults
from clusterspec.target import events
from clusterspec.target.inventory import InventoryErrors, load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.rebuild_journal import Journal

OLDER, OLD = "5e76fb8", "06524b8e"
RED, GREEN = "nodes-have-addresses", "nodes-have-version"


def unpacked(release, folder):
    with tarfile.open(Path(__file__).with_name(f"{release}.tar.xz")) as archive:
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(folder / release)
    (folder / release / "platform").mkdir()
    return folder / release


@pytest.fixture(params=[OLDER, OLD])
def stored(request, tmp_path):
    return unpacked(request.param, tmp_path)


def within(part, whole):
    """Whether every value of a JSON document is in another."""
    if isinstance(part, dict):
        return all(key in whole and within(each, whole[key]) for key, each in part.items())
    if isinstance(part, list):
        return len(part) == len(whole) and all(map(within, part, whole, strict=False))
    return part == whole


@pytest.mark.parametrize("name", ["home", "lab", "example-live"])
def test_inventories_of_earlier_releases_load_with_a_note_if_they_have_expected_counts(stored, name):
    notes = []
    inventory = load(stored / f"inventories/{name}.toml", note=notes.append)
    assert inventory.timeouts["node_ready"].hold > 0
    assert ["[expected] is ignored" in each for each in notes] == [True] * (stored.name == OLDER)


def test_pins_file_of_an_earlier_release_round_trips(tmp_path):
    text = (unpacked(OLD, tmp_path) / "inventories/home.pins").read_text()
    found = pins.parse(text)
    assert len(found) == 408
    assert pins.format_pins(found).splitlines()[1:] == ["schema = 1", *text.splitlines()[1:]]


def test_run_of_an_earlier_release_loads_with_all_values_and_attachments(stored):
    red, green = store.list_run_folders(stored / "out")
    for folder in (red, green):
        recorded = node_ids.upgrade_results(json.loads((folder / "run.json").read_text()))
        read = codec.to_json(store.load(folder))
        for each in (*recorded["scenarios"], *read["scenarios"]):
            each.pop("node", None)
        assert within(recorded, read)
    kept = [
        each for one in store.load(red).scenarios for each in attachments.list_attachments(one) if each.path
    ]
    assert kept != []
    assert all(attachments.read_content(red, each) for each in kept)


def test_results_satisfy_the_schema_of_their_version(stored):
    found = json.loads((stored / "out/results.json").read_text())
    assert found["schema"] == results.VERSION
    jsonschema.validate(found, json.loads(results.SCHEMA_FILE.read_text()))


def test_reevaluated_run_of_an_earlier_release_keeps_its_verdicts_and_causes(stored):
    before = json.loads((stored / "out/results.json").read_text())
    green = store.list_run_folders(stored / "out")[1] / "results.json"
    green.write_text(
        json.dumps(json.loads(green.read_text()) | {"selection": ""})
    )  # only full runs are compared with
    assert main(["report", str(stored / "out")]) == 1
    found = json.loads((stored / "out/results.json").read_text())
    assert {each["id"]: each["verdict"] for each in found["scenarios"]} == {RED: "fail", GREEN: "pass"}
    assert (found["changes"]["broke"], found["changes"]["appeared"], found["changes"]["vanished"]) == (
        [RED],
        [],
        [],
    )
    causes = [scenario["causes"] for scenario in before["scenarios"]]
    if stored.name == OLD:
        # It has the facts to be named again: its API server answered, so a closed port of etcd was no lost quorum.
        causes[0].remove("etcd-quorum-lost")
    assert [scenario["causes"] for scenario in found["scenarios"]] == causes
    assert not (stored / "out/cucumber.json").exists()


def test_runs_of_two_earlier_releases_share_one_history(tmp_path):
    out = unpacked(OLD, tmp_path) / "out"
    assert main(["report", "import", str(unpacked(OLDER, tmp_path) / "out"), f"--run-dir={out}"]) == 0
    runs = history.list_runs(out)
    assert [each.verdicts[RED] for each in runs] == [Verdict.FAIL, Verdict.PASS] * 2
    assert [each.causes for each in runs] == [{RED: "etcd-quorum-lost"}, {}, {RED: "static-ip-lost"}, {}]


def test_every_former_id_maps_to_an_existing_scenario():
    written = {
        name
        for file in paths.FEATURES.rglob("*.feature")
        for name in re.findall(r"@id:(\S+)", file.read_text())
    }
    assert len(set(node_ids.load_id_mapping().values())) == 350
    assert {each.partition("[")[0] for each in node_ids.load_id_mapping().values()} <= written


def test_expected_scenario_counts_of_an_old_run_are_still_enforced(tmp_path):
    run = store.load(store.list_run_folders(unpacked(OLDER, tmp_path) / "out")[1])
    run = codec.from_json(type(run), codec.to_json(run) | {"expected": {"conformance": 3}, "selection": ""})
    assert evaluate_run(run).why_red == ("Only 2 of the 3 pinned conformance scenarios were recorded.",)
    assert results.build_document(run, evaluate_run(run))["expected"] == {"conformance": 3}
    assert not evaluate_run(replace(run, expected={"conformance": 2})).red


def test_old_phase_log_is_readable_after_new_events_are_appended(stored):
    file = stored / "phases.jsonl"
    ready, failed = events.read(file)
    assert (ready.unit, ready.seconds, failed.outcome, failed.detail) == ("etcd", 4.25, "failed", "sealed")
    events.PhaseLog(file).finished(ready)
    assert events.read(file) == (ready, failed, ready)


def test_interrupted_rebuild_journal_of_an_earlier_release_can_be_completed(tmp_path):
    folder = unpacked(OLD, tmp_path)
    with (folder / "journal.jsonl").open("a") as file:
        file.write('{"what": "beg')
    (cut,) = Journal.below(folder)
    assert (cut.incomplete, cut.seconds) == (True, {"destroy 01-infrastructure": 41.5})
    cut.write("complete")
    assert not Journal.below(folder)[0].incomplete


def test_leftover_fault_entries_of_earlier_releases_are_recognized(stored):
    with fault_journal.lock_abandoned_entries(stored / "faults") as entries:
        assert "second_default_class" in {each.fault for each in entries}
        assert {former_faults.is_former(each.memo) for each in entries} == {stored.name == OLDER}
    assert faults.get_fault("soa_of_nobody").slug == "soa_mname_unknown"


def test_saved_state_of_an_overwritten_secret_is_not_migrated_as_an_added_object():
    assert former_faults.migrate_saved_state({"parts": [{"path": "/api/v1/namespaces/a/secrets/b"}]}) is None


def _abandoned(folder):
    with fault_journal.lock_abandoned_entries(folder / "faults"):
        pass


@pytest.mark.parametrize(
    ("name", "read"),
    [
        ("out/runs/*/run.json", lambda folder: store.load(store.find(folder / "out"))),
        ("out/runs/*/results.json", lambda folder: history.load_results(store.find(folder / "out"))),
        ("phases.jsonl", lambda folder: events.read(folder / "phases.jsonl")),
        ("journal.jsonl", Journal.below),
        ("faults/*.json", _abandoned),
    ],
    ids=["run", "results", "events", "rebuild", "faults"],
)
def test_file_with_a_newer_schema_is_rejected_whatever_its_content(tmp_path, name, read):
    folder = unpacked(OLD, tmp_path)
    for file in folder.glob(name):
        file.write_text('{"schema": 2, "all": "different"}\n')
    with pytest.raises(
        (UserError, store.UnreadableRun), match="has schema 2; this version reads up to 1: upgrade"
    ):
        read(folder)


def test_newer_inventories_and_pins_are_refused(tmp_path):
    (tmp_path / "new.toml").write_text('schema = 2\nall = "different"')
    with pytest.raises(InventoryErrors, match=r"has 1 error:\n.*found 2; .* needs a newer clusterspec"):
        load(tmp_path / "new.toml")
    with pytest.raises(pins.Malformed, match="has schema 2; this version reads up to 1"):
        pins.parse("schema = 2\nall different")


def test_history_index_with_a_newer_version_is_not_modified(tmp_path):
    out = unpacked(OLD, tmp_path) / "out"
    with closing(sqlite3.connect(out / history.FILE)) as index:
        index.execute("pragma user_version = 99")
    before = (out / history.FILE).read_bytes()
    assert len(history.list_runs(out)) == 2
    assert (out / history.FILE).read_bytes() == before
