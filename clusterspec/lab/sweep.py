"""Remove everything that a lab left on this machine, even after a crash.

Every process, namespace, cgroup and file of a lab carries the lab's name, so no record of them is needed. The
cleanup (sweep) can be interrupted and repeated.
"""

import os
import shutil
import subprocess
from pathlib import Path

from clusterspec.lab import machine, network
from clusterspec.lab.lab import LABS_DIR, WORKSPACE


def remove_lab(lab: str) -> None:
    """Remove the lab's processes, networks and files, except the keys that survive a rebuild.

    Raises:
        OSError: something could not be removed; the error has the path.
        CannotObserve: a killed process did not end.

    """
    # From now on the lab does not count as running, even if the sweep is interrupted.
    (LABS_DIR / lab / "generation").unlink(missing_ok=True)
    # PID 1 of each machine first: the kernel then kills the rest of the machine.
    machine.kill([running_machine.pid for running_machine in machine.list_running(lab)])
    # Then kill the lab's processes outside the machines; a machine's launcher exits by itself. Skip this process and
    # its ancestors, in case the user exported the marker variable. Repeat, because the script of a killed build may
    # start another process meanwhile.
    while remaining := [pid for pid in machine.list_lab_pids(lab) if pid not in _ancestors()]:
        machine.kill(remaining)
    for netns in network.list_netns(lab):
        network.remove(netns)
    machine.remove_cgroups(lab)
    # Each node has 12,000 files, and parallel `rm` processes are four times faster. rmtree reports any leftovers.
    commands = [["rm", "-rf", "--one-file-system", disk] for disk in (LABS_DIR / lab).glob("hosts/*")]
    for removal in [subprocess.Popen(command, stderr=subprocess.DEVNULL) for command in commands]:
        removal.wait()
    for folder in (LABS_DIR / "persistent" / lab / WORKSPACE, LABS_DIR / lab):
        shutil.rmtree(folder, onexc=_ignore_missing)


def _ignore_missing(_function: object, _path: str, error: BaseException) -> None:
    if not isinstance(error, FileNotFoundError):
        raise error


def _ancestors() -> set[int]:
    pids: set[int] = set()
    pid = os.getpid()
    while pid > 0:
        pids.add(pid)
        stat = Path(f"/proc/{pid}/stat").read_text()
        pid = int(stat.rpartition(")")[2].split()[1])
    return pids


def list_labs() -> tuple[str, ...]:
    """Return the names of the labs that exist on this machine, complete or not."""
    names: set[str] = set()
    if LABS_DIR.is_dir():
        names = {entry.name for entry in LABS_DIR.iterdir() if entry.is_dir()}
    names -= {"persistent"}
    names |= {folder.parent.name for folder in LABS_DIR.glob(f"persistent/*/{WORKSPACE}")}
    for top in machine.list_cgroup_hierarchies():
        group = top / "clusterspec"
        if group.is_dir():
            names |= {entry.name for entry in group.iterdir() if entry.is_dir()}
    return tuple(sorted(names))
