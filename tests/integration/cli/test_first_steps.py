"""Tests that start programs; the related unit tests are in tests/unit/cli/test_first_steps.py."""

import shutil
import subprocess
import sys

import pytest

from clusterspec.core import paths


@pytest.mark.parametrize("needed", ["nobody-has-this", "pytest<1"])
def test_pytest_in_a_clone_that_is_not_set_up_says_what_to_run(needed, tmp_path):
    shutil.copy(paths.ROOT / "conftest.py", tmp_path)
    (tmp_path / "pyproject.toml").write_text(f'[project]\ndependencies = ["pyyaml", "{needed}"]\n')
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    error, remedy = (done.stdout + done.stderr).splitlines()
    assert (done.returncode, needed in error, "make setup" in remedy) == (4, True, True)
