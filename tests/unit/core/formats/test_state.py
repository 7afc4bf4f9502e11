"""What every stored file has in common."""

import json

import pytest

from clusterspec.core.state import locks
from clusterspec.core.state.formats import Format, Newer, Unreadable
from clusterspec.lab.faults import journal
from clusterspec.target.inventory.problem import UserError

NOTES = Format(
    "note",
    3,
    migrations={1: lambda old: {"words": old["text"]}, 2: lambda old: {"words": old["words"].split()}},
)


def words(document):
    return document["words"]


@pytest.mark.parametrize(
    "stored", [{"text": "a b"}, {"schema": 2, "words": "a b"}, {"schema": 3, "words": ["a", "b"]}]
)
def test_every_schema_version_is_migrated_to_the_newest(tmp_path, stored):
    (tmp_path / "note").write_text(json.dumps(stored))
    assert NOTES.read(tmp_path / "note", words) == ["a", "b"]


@pytest.mark.parametrize(
    "stored", ['{"text": "a', "[]", "{}", '{"schema": "3"}', '{"schema": 0}', "[" * 10**5], ids=range(6)
)
def test_damaged_file_fails_read_and_is_treated_as_missing_by_recall(tmp_path, stored):
    (tmp_path / "note").write_text(stored)
    with pytest.raises(Unreadable, match="note cannot be read: it"):
        NOTES.read(tmp_path / "note", words)
    assert NOTES.recall(tmp_path / "note", words) is None


def test_file_with_a_newer_schema_is_never_treated_as_missing(tmp_path):
    (tmp_path / "note").write_text('{"schema": 4}')
    with pytest.raises(Newer, match="has schema 4; this version reads up to 3"):
        NOTES.recall(tmp_path / "note", words)


def test_private_write_replaces_a_public_file_and_leaves_no_temporary_file(tmp_path):
    file = tmp_path / "new" / "note"
    NOTES.write(file, {"words": []})
    file.chmod(0o644)
    written = Format("note").write(file, {"text": "ä"})
    assert (file.read_bytes(), file.stat().st_mode & 0o777) == (written, 0o600)
    assert ([*file.parent.iterdir()], json.loads(written)) == ([file], {"schema": 1, "text": "ä"})


def test_a_lock_has_one_holder_at_a_time(tmp_path):
    lock, busy = tmp_path / "new" / "lock", UserError("it is held", "")
    with (
        locks.lock_exclusively(lock),
        pytest.raises(UserError, match="it is held"),
        locks.lock_exclusively(lock, busy=busy),
    ):
        pass
    with locks.lock_exclusively(lock, busy=busy):
        assert lock.exists()


def test_damaged_fault_journal_entry_is_reported_by_file_name(tmp_path):
    (tmp_path / "cut.json").write_text('{"fault": "cut"}')
    with (
        pytest.raises(UserError, match=r"cut\.json cannot be read"),
        journal.lock_abandoned_entries(tmp_path),
    ):
        pass
