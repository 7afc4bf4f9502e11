"""The remains of a killed process are found and removed."""

import os
from pathlib import Path
from typing import IO

import pytest

from clusterspec.target.resources import process_locks


@pytest.fixture(autouse=True)
def _elsewhere(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    monkeypatch.setattr(process_locks.tempfile, "tempdir", str(tmp_path))


def test_locked_folder_is_private_and_removed_on_exit() -> None:
    with process_locks.create_locked_folder("trial", "abc123") as mine:
        assert mine == process_locks.get_parent_directory("trial") / f"abc123-{os.getpid()}"
        assert mine.stat().st_mode & 0o777 == 0o700
        assert process_locks.find_orphaned_folders("trial") == ()
    assert not mine.exists()


def test_folder_is_not_seen_as_orphaned_before_it_is_locked(monkeypatch: pytest.MonkeyPatch) -> None:
    seen: list[tuple[Path, ...]] = []
    lock = process_locks.fcntl.flock

    def look_first(file: IO[str], how: int) -> None:
        if how == process_locks.fcntl.LOCK_EX:
            seen.append(process_locks.find_orphaned_folders("trial"))
        lock(file, how)

    monkeypatch.setattr(process_locks.fcntl, "flock", look_first)
    with process_locks.create_locked_folder("trial", "abc123") as mine:
        assert (mine / process_locks.LOCK_FILE_NAME).exists()
    assert seen == [()]
    assert list(process_locks.get_parent_directory("trial").iterdir()) == []


def test_folder_without_a_lock_file_is_found_as_orphaned_and_removed() -> None:
    left = process_locks.get_parent_directory("trial") / "abc123-1"
    left.mkdir(parents=True)
    assert process_locks.find_orphaned_folders("trial") == (left,)
    process_locks.remove(left)
    assert process_locks.find_orphaned_folders("trial") == ()
