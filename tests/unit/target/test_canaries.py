"""Either copy of a canary's record is enough to keep the canary from being created again."""

import shutil
from dataclasses import replace

import pytest

from clusterspec.core.state.formats import Newer, Unreadable
from clusterspec.probes.settings.recorded import exclude_scenario_objects
from clusterspec.target.canaries import CanaryRecord, CanaryStore, copy_records, format_data_name
from tests.collection.fake_notes import ConfigMapApi

FIRST = CanaryRecord("note[a/b]", "old", "2027-01-01T00:00:00Z", {"unique": "u1", "id": 7})
SECOND = replace(FIRST, values={"unique": "u2"})


@pytest.fixture
def open_store(tmp_path):
    def open_store(machine="laptop", cluster="old"):
        return CanaryStore(ConfigMapApi(tmp_path / cluster), tmp_path / machine, cluster, FIRST.scenario)

    open_store().save(FIRST)
    return open_store


def test_canary_record_survives_the_loss_of_either_its_file_or_its_configmap(open_store):
    assert open_store("ci").load() == FIRST
    assert open_store("ci", "rebuilt").load() == FIRST
    assert open_store("pod", "rebuilt").load() == FIRST


def test_first_saved_canary_record_wins_over_a_later_machine(open_store):
    assert open_store("ci").save(SECOND) == open_store("ci").load() == FIRST


def test_a_canary_from_another_machine_replaces_the_local_one_only_after_a_reset(open_store):
    open_store("pod", "rebuilt").save(SECOND)
    assert open_store("laptop", "rebuilt").load() == FIRST
    reset = open_store("pod", "rebuilt").save(replace(SECOND, is_reset=True))
    assert open_store("laptop", "rebuilt").load() == reset
    assert open_store("laptop", "old").load() == FIRST


def test_rows_with_similar_names_have_separate_records(open_store):
    assert replace(open_store(), scenario="note[a b]").load() is None


@pytest.mark.parametrize("content", ["", "[]", "{}", '{"scenario": 1}'])
def test_a_damaged_file_is_repaired_or_reported(open_store, tmp_path, content):
    (file,) = (tmp_path / "laptop").rglob("*.json")
    file.write_text(content)
    with pytest.raises(Unreadable):
        open_store(cluster="rebuilt").load()
    assert open_store().load() == open_store(cluster="rebuilt").load() == FIRST


def test_a_damaged_config_map_is_repaired_or_reported(open_store, tmp_path):
    (file,) = (tmp_path / "old").iterdir()
    file.write_text(file.read_text().replace("record.json", "other"))
    with pytest.raises(Unreadable, match="ConfigMap default/clusterspec-canary-note-a-b-"):
        open_store("ci").load()
    assert open_store().load() == open_store("ci").load() == FIRST


def test_a_newer_file_is_left_unchanged(open_store, tmp_path):
    (file,) = (tmp_path / "laptop").rglob("*.json")
    file.write_text('{"schema": 2}')
    with pytest.raises(Newer):
        open_store().load()
    assert file.read_text() == '{"schema": 2}'


def test_a_rebuild_keeps_the_records_that_other_machines_created(open_store, tmp_path):
    shutil.rmtree(tmp_path / "laptop")
    copy_records(open_store().api, tmp_path / "laptop", "old")
    assert open_store(cluster="rebuilt").load() == FIRST


def test_user_created_by_a_canary_is_excluded_from_drift():
    users = {f"Keycloak user platform/{name}": {} for name in ("canary", format_data_name("u1"))}
    assert list(exclude_scenario_objects(users)) == ["Keycloak user platform/canary"]
