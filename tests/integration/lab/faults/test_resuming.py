"""`make proof-all RESUME=1` repeats exactly what has not passed."""

import os
import subprocess
import sys
from pathlib import Path

from tests.proof.resuming import RESUME

ROOT = Path(__file__).parents[4]
MATRIX = """
import os, pathlib, pytest

@pytest.fixture(autouse=True)
def healthy(request):
    with open("ran", "a") as file:
        print(request.node.callspec.id, file=file)
    yield
    assert request.node.callspec.id != "leaves" or os.path.exists("mended")

@pytest.mark.parametrize("run", ["passes", "mismatch", "leaves", "killed", "late"])
def test_run(run):
    if not os.path.exists("mended"):
        assert run != "mismatch"
        if run == "killed":
            os._exit(9)
"""


def test_resumed_run_repeats_only_failed_killed_and_unstarted_tests(tmp_path):
    said = []

    def run(resume):
        (tmp_path / "ran").write_text("")
        alone = {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", RESUME: resume}
        command = [sys.executable, "-m", "pytest", "-p", "tests.proof.resuming"]
        done = subprocess.run(command, cwd=tmp_path, env=os.environ | alone, capture_output=True, check=False)
        said.append(done.stdout.decode())
        return done.returncode, (tmp_path / "ran").read_text().split()

    (tmp_path / "pytest.ini").touch()
    (tmp_path / "test_matrix.py").write_text(MATRIX)
    assert run("") == (9, ["passes", "mismatch", "leaves", "killed"])
    # It was killed before pytest's own summary.
    assert "assert 'mismatch' != 'mismatch'" in said[0]
    assert "assert ('leaves' != 'leaves'" in said[0]
    (tmp_path / "mended").touch()
    assert run("1") == (0, ["mismatch", "leaves", "killed", "late"])
    assert run("1") == (0, [])
    assert run("") == (0, ["passes", "mismatch", "leaves", "killed", "late"])
