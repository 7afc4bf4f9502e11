"""The table of backups against real restores, by bench/restores. RECORD=1 renews what the quick tests read."""

import os
import subprocess
import sys

import pytest

from tests import shared_lab as labs
from tests.products.backups.backups_lab import LAB

pytestmark = pytest.mark.usefixtures("backups_lab")


def test_reported_backup_coverage_agrees_with_real_restores():
    options = [f"--out={LAB.reports / 'restores'}", *["--record"] * bool(os.environ.get("RECORD"))]
    done = subprocess.run(
        [sys.executable, "-m", "bench.restores", *options],
        cwd=labs.ROOT,
        env={**os.environ, "CLUSTERSPEC_LAB_NAME": LAB.name},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert "backed up, and the marker does not return: 0\n" in done.stdout
