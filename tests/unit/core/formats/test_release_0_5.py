"""Every kind of file that release 0.5.0 stores opens whole.

The release wrote the archive on the minimal lab: a green run, two runs with an injected fault, a nightly run, two
verifications, a canary, and the journals of a killed fault, clean-up and throwaway run. The rebuild is that of
tests/rebuild. The pages are left out, and the paths of the machine are replaced.
"""

import json
from dataclasses import asdict

import pytest

from clusterspec.bootstrap.rebuild import agreement
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.check.diagnosis import causes
from clusterspec.cli import main
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab.faults import journal as fault_journal
from clusterspec.nightly import memory
from clusterspec.reports.record import attachments, codec, history, store
from clusterspec.runner.fixtures import faults
from clusterspec.runner.fixtures.cleanup_journal import PendingCleanup
from clusterspec.target import canaries, events
from clusterspec.target.rebuild_journal import Journal
from clusterspec.verify import changes
from clusterspec.verify.memory import state_file
from tests.unit.core.formats.test_stored import unpacked, within

WRONG_GROUP, NO_NAME_SERVER = "20270109T153117Z-9e78d4", "20270109T153157Z-578ebc"


@pytest.fixture
def stored(tmp_path):
    return unpacked("4a37bad8", tmp_path)


def read_content(file):
    return {key: value for key, value in json.loads(file.read_text()).items() if key != "schema"}


def list_causes(folder):
    return [
        (scenario.id, cause.object, cause.reason, cause.message)
        for scenario in store.load(folder).scenarios
        for cause in scenario.diagnosis
    ]


def read_reported_causes(folder):
    return {each["id"]: each["causes"] for each in read_content(folder / "results.json")["scenarios"]}


def test_runs_load_with_all_values_attachments_and_fingerprints(stored):
    folders = list(stored.glob("*/runs/*"))
    assert len(folders) == 8
    for folder in folders:
        run = store.load(folder)
        assert within(json.loads((folder / "run.json").read_text()), codec.to_json(run))
        files = [each for one in run.scenarios for each in attachments.list_attachments(one) if each.path]
        assert all(attachments.read_content(folder, each) for each in files)
        assert bool(changes.load_run_fingerprint(folder)) == (folder / changes.FILE).exists()


@pytest.mark.parametrize("run", [WRONG_GROUP, NO_NAME_SERVER])
def test_facts_of_a_red_run_are_decoded_and_give_the_same_causes(stored, run):
    folder = stored / "out/runs" / run
    before = read_reported_causes(folder)
    (failed,) = (scenario for scenario in store.load(folder).scenarios if scenario.verdict.red)

    def read(attachment):
        return attachments.read_content(folder, attachment).decode()

    assert len(causes.read_snapshots(failed, read)) == 13
    assert not causes.has_outdated_facts(failed, read)
    assert main(["report", str(folder)]) == 1
    assert read_reported_causes(folder) == before
    assert list_causes(folder)[0][1] in (folder / "index.html").read_text()


def test_run_whose_types_were_renamed_keeps_its_stored_causes(stored):
    folder = stored / "out/runs" / WRONG_GROUP
    before = read_reported_causes(folder)
    for file in folder.rglob("*.json"):
        file.write_text(
            file.read_text()
            .replace('", "fields"', 'Renamed", "fields"')
            .replace('","fields"', 'Renamed","fields"')
        )
    assert main(["report", str(folder)]) == 1
    assert read_reported_causes(folder) == before
    assert any(before.values())


def test_history_lists_its_runs(stored):
    listed = history.list_runs(stored / "out")
    assert WRONG_GROUP in {run.id for run in listed}


def test_nightly_state_is_written_back_with_all_values(stored):
    file = stored / "out/nights/inventory-next-node.json"
    before = read_content(file)
    memory.write(file, memory.read(file))
    assert len(before["scenarios"]) == 10
    assert within(before, read_content(file))


def test_verify_state_has_its_open_problems_and_changes(stored):
    (file,) = state_file.list_state_files(stored / "verified")
    before, state = read_content(file), state_file.load_state(file)
    assert [problem.cause.reason for problem in state.problems] == ["ImagePullBackOff", "ScaledToZero"]
    state_file.save_state(file, state, Redactor())
    assert within(before, read_content(file))


def test_canary_has_its_values(stored):
    (file,) = stored.glob("canaries/*/*.json")
    assert asdict(canaries.FORMAT.read(file, canaries.decode_record)) == read_content(file)


def test_fault_and_clean_up_of_killed_runs_are_found(stored):
    with fault_journal.lock_abandoned_entries(stored / "faults") as (entry,):
        assert faults.get_fault(entry.fault).slug == "admin_group_forgotten"
        assert entry.memo == read_content(entry.file)["memo"]
    with fault_journal.lock_abandoned_entries(stored / "cleanups") as (entry,):
        (cleanup,) = entry.memo["cleanups"]
        assert PendingCleanup(**cleanup).values == {"unique": "u2d57d5bc3b"}


def test_rebuild_has_its_confirmed_plan_and_phases(stored):
    (journal,) = Journal.below(stored / "rebuild")
    assert agreement.load_agreement(journal).digest == journal.last("consent")["plan"]
    assert "destroy 02-services" in journal.seconds
    assert len(events.read(journal.phases)) == len(journal.phases.read_text().splitlines())


def test_throwaway_cluster_can_still_be_deleted(stored):
    journal = Workspace(stored / "throwaway/clusterspec-9dc76a").read_journal()
    assert journal.delete == ["k3d", "cluster", "delete", "clusterspec-9dc76a"]
