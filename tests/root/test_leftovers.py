import os
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from clusterspec.probes.leftovers import Leftovers, find_leftovers

LAB = f"cs-probes-left-{os.getpid()}"
CGROUPS = Path("/sys/fs/cgroup")


def ip(words: str) -> None:
    subprocess.run(["ip", *words.split()], check=True)


@pytest.fixture
def state(tmp_path: Path) -> Path:
    return tmp_path / "a state" / LAB


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    with ExitStack() as undo:
        yield undo


def test_a_lab_that_never_existed_has_no_leftovers(state: Path) -> None:
    found = find_leftovers("cs-probes-never", state)
    assert found == Leftovers("cs-probes-never")
    assert found.nothing
    assert str(found) == "nothing is left of cs-probes-never"


def test_leftover_processes_are_found_by_their_environment(state: Path, stack: ExitStack) -> None:
    for lab in (LAB, f"{LAB}0", "x"):
        process = stack.enter_context(subprocess.Popen(["sleep", "60"], env={"CLUSTERSPEC_LAB": lab}))
        stack.callback(process.kill)
        if lab == LAB:
            pid = process.pid
    found = find_leftovers(LAB, state)
    assert [str(process) for process in found.processes] == [f"{pid} sleep 60 (by its environment)"]
    assert not found.nothing


def test_leftover_cgroups_and_their_processes_are_found(state: Path, stack: ExitStack) -> None:
    hierarchy = next(one for one in (CGROUPS / "pids", CGROUPS) if (one / "cgroup.procs").exists())
    group = hierarchy / "clusterspec" / LAB / "worker0"
    mine = [folder for folder in (group.parent.parent, group.parent, group) if not folder.exists()]
    for folder in mine:
        folder.mkdir()
        stack.callback(folder.rmdir)
    process = stack.enter_context(subprocess.Popen(["sleep", "60"]))
    stack.callback(process.kill)
    (group / "cgroup.procs").write_text(str(process.pid))
    stack.callback((hierarchy / "cgroup.procs").write_text, str(process.pid))
    found = find_leftovers(LAB, state)
    assert found.cgroups == (str(group.parent), str(group))
    assert [(one.pid, one.known_by) for one in found.processes] == [(process.pid, "cgroup")]


def test_leftover_namespaces_links_and_mounts_are_found(state: Path, stack: ExitStack) -> None:
    ip(f"netns add {LAB}-worker0")
    stack.callback(ip, f"netns delete {LAB}-worker0")
    link = f"left{os.getpid()}"[:15]
    ip(f"link add {link} type bridge")
    stack.callback(ip, f"link delete {link}")
    ip(f"link set {link} alias of-{LAB}")
    (state / "a").mkdir(parents=True)
    (state / "b").mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "none", state / "a"], check=True)
    stack.callback(subprocess.run, ["umount", state / "a"], check=True)
    elsewhere = state.parent / "elsewhere"
    elsewhere.mkdir()
    subprocess.run(["mount", "--bind", state / "b", elsewhere], check=True)
    stack.callback(subprocess.run, ["umount", elsewhere], check=True)
    found = find_leftovers(LAB, state)
    assert found.namespaces == (f"{LAB}-worker0",)
    assert found.links == (link,)
    assert set(found.mounts) == {str(state / "a"), str(elsewhere)}
    assert f"links (1): {link}" in str(found)


def test_at_most_one_hundred_leftover_files_are_listed(state: Path) -> None:
    state.mkdir(parents=True)
    assert find_leftovers(LAB, state).files == (str(state),)  # an empty folder is left, too
    for number in range(150):
        (state / f"{number:03}").touch()
    found = find_leftovers(LAB, state)
    assert (len(found.files), found.more_files) == (100, True)
    assert "files (100 and more)" in str(found)


def test_unreadable_process_data_is_reported_and_does_not_count_as_clean(tmp_path: Path, state: Path) -> None:
    process = tmp_path / "proc" / "77"
    (process / "environ").mkdir(parents=True)  # reading a folder fails even for root
    (tmp_path / "proc" / "self").mkdir()
    (tmp_path / "proc" / "self" / "mountinfo").touch()
    found = find_leftovers(LAB, state, proc=tmp_path / "proc")
    assert found.unreadable == (f"{process / 'environ'}: Is a directory",)
    assert not found.nothing
    assert "unreadable (1)" in str(found)
