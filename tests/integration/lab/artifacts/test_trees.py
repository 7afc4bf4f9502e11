"""Tests that start programs; the related unit tests are in tests/unit/lab/artifacts/test_trees.py."""

from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.lab.artifacts import maven
from clusterspec.lab.artifacts.pins import MavenTree
from clusterspec.target.inventory.problem import UserError
from tests.unit.lab.artifacts.test_trees import TASK, archive

__all__ = ["archive"]


def test_an_archive_is_unpacked_prepared_and_trimmed(archive: MavenTree, tmp_path: Path) -> None:
    into = tmp_path / "into"
    into.mkdir()
    maven.build(archive, into, tmp_path / "log", TASK)
    files = {path.relative_to(into).as_posix() for path in into.rglob("*") if path.is_file()}
    assert files == {"bin/run.sh", "made"}
    assert (into / "made").read_text() == "prepared\n"
    assert (into / "bin/run.sh").stat().st_mode & 0o777 == 0o755


def test_an_archive_with_the_wrong_checksum_is_refused(archive: MavenTree, tmp_path: Path) -> None:
    with pytest.raises(UserError, match=rf"1\.2 has sha256 {archive.sha256}, but 0000 is pinned"):
        maven.build(replace(archive, sha256="0000"), tmp_path, tmp_path / "log", TASK)
