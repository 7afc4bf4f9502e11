"""Tests that start programs; the related unit tests are in tests/unit/target/resources/test_living.py."""

import os
import signal
import subprocess
import sys
from pathlib import Path

from clusterspec.target.resources import process_locks
from tests.architecture.code import ROOT
from tests.unit.target.resources.test_living import _elsewhere

__all__ = ["_elsewhere"]


OWNER = """
import subprocess, sys
from clusterspec.target.resources import process_locks as living
with living.create_locked_folder("trial", "abc123") as mine:
    child = subprocess.Popen(["sleep", "600"], env={"HOME": str(mine), "PATH": "/usr/bin:/bin"}, start_new_session=True)
    while not open(f"/proc/{child.pid}/cmdline").read():
        pass  # it is there, and not yet its final command line
    print(mine, child.pid, flush=True)
    sys.stdin.read()
"""


def test_folder_and_child_processes_of_a_killed_owner_are_found_and_removed() -> None:
    owner = subprocess.Popen(
        [sys.executable, "-c", OWNER], cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )
    with owner:
        assert owner.stdout is not None
        folder, child = owner.stdout.readline().rsplit(maxsplit=1)
        assert process_locks.find_orphaned_folders("trial") == ()
        owner.send_signal(signal.SIGKILL)
    (left,) = process_locks.find_orphaned_folders("trial")
    assert left == Path(folder)
    assert Path(f"/proc/{child}/cmdline").read_bytes()
    process_locks.remove(left)
    assert not left.exists()
    status = Path(f"/proc/{child}/status")
    assert not status.exists() or "zombie" in status.read_text()


def test_without_proc_the_processes_of_a_dead_folder_are_found_by_ps(tmp_path, monkeypatch):
    monkeypatch.setattr(process_locks, "_PROC", tmp_path / "no-proc")
    left = tmp_path / "my files/abc123-1"
    left.mkdir(parents=True)
    with subprocess.Popen(["sleep", "600"], env={**os.environ, "HOME": str(left)}) as process:
        process_locks.remove(left)
        status = process.poll()
        process.kill()
    assert status == -9
