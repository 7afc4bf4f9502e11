"""Tests that start programs; the related unit tests are in tests/unit/lab/artifacts/test_system_path.py."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from clusterspec.lab.artifacts.system_path import SystemPath


@pytest.mark.parametrize(
    "opens",
    [
        open,
        Path,
        os.stat,
        lambda path: Path("/") / path,
        lambda path: shutil.copy(path, os.devnull),
        lambda path: subprocess.run([path], check=False),
    ],
    ids=["open", "Path", "stat", "join", "copy", "run"],
)
def test_system_path_cannot_be_used_as_a_host_path(opens) -> None:
    with pytest.raises(TypeError):
        opens(SystemPath("/bin/true"))
