"""The staged copy of a repository does not outlive the next run."""

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.runner import options
from clusterspec.runner.fixtures import repository
from clusterspec.target.resources import process_locks


def test_staged_copies_of_killed_processes_are_removed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(process_locks.tempfile, "tempdir", str(tmp_path))
    left = process_locks.get_parent_directory(repository.STAGED) / "dead01-1"
    (left / "clusterspec-staged-x").mkdir(parents=True)
    staged: list[Path] = []
    monkeypatch.setattr(
        "clusterspec.bootstrap.repository.read.read", lambda _root, folder: staged.append(folder)
    )
    stash = pytest.Stash()
    stash[options.SETTINGS] = SimpleNamespace(run_id="20251210T210411Z-abc123")  # pyright: ignore[reportArgumentType]
    config: Any = SimpleNamespace(stash=stash)
    repository._read(config, tmp_path)
    assert staged[0].parent == process_locks.get_parent_directory(repository.STAGED)
    assert list(process_locks.get_parent_directory(repository.STAGED).iterdir()) == []
