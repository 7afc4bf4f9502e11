"""The function through which every query of a local checkout runs Git."""

import os
from pathlib import Path

import pytest

from clusterspec.core import git


def read(folder: Path, *arguments: str) -> str:
    return git.read(folder, *arguments, timeout=60)


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    read(tmp_path, "init")
    (tmp_path / "file").touch()
    read(tmp_path, "add", "file")
    return tmp_path


def test_fsmonitor_is_disabled_although_the_checkout_enables_it(checkout: Path) -> None:
    read(checkout, "config", "core.fsmonitor", "true")
    assert read(checkout, "config", "--local", "core.fsmonitor") == "true\n"
    assert read(checkout, "config", "core.fsmonitor") == "false\n"


def test_the_variables_of_a_hook_are_ignored(checkout: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GIT_INDEX_FILE", str(checkout / "other-index"))
    assert read(checkout, "ls-files") == "file\n"
    assert git.run(checkout, "ls-files", env=os.environ, timeout=60).stdout == b""


def test_the_output_is_empty_if_git_fails_or_is_missing(
    checkout: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert read(checkout, "rev-parse", "no-such-revision") == ""
    assert read(checkout / "missing", "ls-files") == ""
    monkeypatch.setenv("PATH", str(checkout))
    assert read(checkout, "ls-files") == ""
