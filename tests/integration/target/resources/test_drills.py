"""Tests that start programs; the related unit tests are in tests/unit/target/resources/test_drills.py."""

import subprocess
from pathlib import Path

import pytest

from clusterspec.target.resources import drills


@pytest.mark.parametrize(("program", "variable"), [("bao", "BAO_TOKEN"), ("vault", "VAULT_TOKEN")])
def test_vault_snapshot_is_restored_with_bao_or_vault_whichever_is_installed(
    tmp_path: Path, program: str, variable: str
) -> None:
    (tmp_path / program).write_text(f'#!/bin/sh\necho "${variable} $*"\n')
    (tmp_path / program).chmod(0o755)
    done = subprocess.run(
        ["/bin/sh", "-c", drills._VAULT_RESTORE_SCRIPT, "drill", "/snapshots/one"],
        input="s.1\n",
        env={"PATH": str(tmp_path)},
        capture_output=True,
        text=True,
        check=True,
    )
    assert done.stdout == "s.1 operator raft snapshot restore -force /snapshots/one\n"
