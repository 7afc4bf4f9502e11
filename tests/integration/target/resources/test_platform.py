"""Tests that start programs; the related unit tests are in tests/unit/target/resources/test_platform.py."""

import subprocess
from contextlib import ExitStack
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.target import credential_files
from clusterspec.target import credentials as provisioned
from clusterspec.target.secret import Secret
from tests.unit.target.resources.notes import Notes
from tests.unit.target.resources.test_platform import _quick

__all__ = ["_quick"]


def test_a_credential_without_a_file_is_provided_as_a_temporary_in_memory_file(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    there = SimpleNamespace(file=tmp_path / "of-the-owner")
    inventory: Any = SimpleNamespace(credentials={"a": there, "b": SimpleNamespace(file=None)})
    api: Any = Notes()
    monkeypatch.setattr(
        provisioned, "load_secret_value", lambda _inventory, name, _read: Secret(name, "value")
    )
    with ExitStack() as stack:
        assert credential_files.provide_file(inventory, api, "a", stack) == there.file
        made = credential_files.provide_file(inventory, api, "b", stack)
        assert (made.read_text(), made.stat().st_mode & 0o777) == ("value", 0o600)
        assert subprocess.check_output(["cat", made]) == b"value", "other programs read it"
        assert str(made.readlink()).startswith("/memfd:")
    assert not made.exists()
