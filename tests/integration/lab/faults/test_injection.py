"""Tests that start programs; the related unit tests are in tests/unit/lab/faults/test_injection.py."""

import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from clusterspec.lab.faults import injection
from clusterspec.lab.faults.injection import CannotInject, revert_leftovers
from tests.unit.lab.faults.made import Recording, fault, target
from tests.unit.lab.faults.test_injection import ROOT, _impatient

__all__ = ["_impatient"]


KILLED = """
import os, signal, sys
from pathlib import Path
from clusterspec.lab.faults import journal

with (
    journal.write_entry(Path(sys.argv[1], "known"), "something_broken", {"was": 7}, ""),
    journal.write_entry(Path(sys.argv[1], "rebuilt"), "something_broken", {"was": 7}, "of the one before"),
    journal.write_entry(Path(sys.argv[1], "unknown"), "of_another_checkout", {"was": 7}, ""),
):
    os.kill(os.getpid(), signal.SIGKILL)
"""


@pytest.fixture(scope="module")
def left(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The journals of a process that has died without reverting."""
    folder = tmp_path_factory.mktemp("left")
    done = subprocess.run([sys.executable, "-c", KILLED, folder], cwd=ROOT, check=False)
    assert done.returncode == -signal.SIGKILL
    return folder


def test_fault_left_by_a_killed_run_is_reverted_by_the_next_run(
    tmp_path: Path, left: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    shutil.copytree(left / "known", tmp_path, dirs_exist_ok=True)
    kind = Recording(broken=True)
    monkeypatch.setattr(injection, "discover", lambda: {"something_broken": fault(kind)})
    assert revert_leftovers(target(), tmp_path) == ("something_broken",)
    assert kind.done == ["mend 7"]
    assert revert_leftovers(target(), tmp_path) == ()


@pytest.mark.parametrize("lasting", [False, True])
def test_after_a_rebuild_only_faults_that_outlive_it_are_reverted(
    tmp_path: Path, left: Path, monkeypatch: pytest.MonkeyPatch, *, lasting: bool
) -> None:
    shutil.copytree(left / "rebuilt", tmp_path, dirs_exist_ok=True)
    kind = Recording(broken=True, outlives_rebuild=lasting)
    monkeypatch.setattr(injection, "discover", lambda: {"something_broken": fault(kind)})
    assert revert_leftovers(target(), tmp_path) == (("something_broken",) if lasting else ())
    assert kind.done == (["mend 7"] if lasting else [])
    assert list(tmp_path.glob("*.json")) == []


def test_leftover_fault_that_cannot_be_reverted_is_reported_and_kept(
    tmp_path: Path, left: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    shutil.copytree(left / "known", tmp_path, dirs_exist_ok=True)
    kind = Recording(broken=True, mend_fails=1000)
    monkeypatch.setattr(injection, "discover", lambda: {"something_broken": fault(kind)})
    with pytest.raises(CannotInject, match=r"could not be reverted[\s\S]*clusterspec lab down"):
        revert_leftovers(target(), tmp_path)
    assert (tmp_path / "something_broken.json").exists()


def test_unknown_leftover_fault_is_reported_and_kept(tmp_path: Path, left: Path) -> None:
    shutil.copytree(left / "unknown", tmp_path, dirs_exist_ok=True)
    with pytest.raises(CannotInject, match=r"of_another_checkout\.json"):
        revert_leftovers(target(), tmp_path)
    assert (tmp_path / "of_another_checkout.json").exists()
