"""Power a lab machine on and off, and find running machines.

A machine is a set of namespaces (network, pid, mount, uts, ipc, cgroup) whose PID 1 is the supervisor `s6-svscan`. A
power cut is one SIGKILL to that PID 1: the kernel then kills every process of the machine, containers included, and
removes its mounts. So a machine that was not shut down leaves nothing behind.
"""

import contextlib
import os
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

from clusterspec.lab import network
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts, eventually
lazy from clusterspec.lab.topology import Host

SCRIPTS = Path(__file__).parent / "scripts"
CGROUPS = Path("/sys/fs/cgroup")
_CPU_SHARES_V1 = 8 * 1024
"""The combined cgroup v1 CPU weight of all lab machines: 8 times that of any other process.

At the default weight, all machines together get as much CPU as one browser, and their leases expire when three
browsers run. At 16 times, a browser needs 45 s to load the Vault UI while the lab is busy.
"""
_CPU_WEIGHT_V2 = 130
"""The equivalent cgroup v2 weight. There, the test run and its browsers (about 6 processes) share weight 100."""
_DELEGATED_CONTROLLERS = ("cpu", "cpuset", "hugetlb", "io", "memory", "pids")
# The environment variables that mark a process as belonging to a lab, and to one of its hosts.
LAB_ENV_VAR = "CLUSTERSPEC_LAB"
HOST_ENV_VAR = "CLUSTERSPEC_HOST"
_EXIT_TIMEOUTS = Timeouts(within=30.0, every=0.02)


@dataclass(frozen=True, slots=True)
class RunningMachine:
    """A running lab machine; `pid` is the host PID of the machine's init process."""

    host: str
    pid: int


def list_cgroup_hierarchies() -> tuple[Path, ...]:
    """Return the host's cgroup hierarchies: one with cgroup v2, or one per controller with v1.

    A v1 host often also has a v2 hierarchy without controllers. A lab machine needs a cgroup there too; otherwise a
    BPF program attached to the machine's root cgroup would see every socket of the host.
    """
    if (CGROUPS / "cgroup.controllers").exists():
        return (CGROUPS,)
    return tuple(
        entry
        for entry in sorted(CGROUPS.iterdir())
        if entry.is_dir() and not entry.is_symlink() and (entry / "cgroup.procs").exists()
    )


def cgroups(lab: str, host: str = "") -> tuple[Path, ...]:
    """Return the cgroup folders of a lab, or of one of its hosts, in every hierarchy (existing or not)."""
    return tuple(hierarchy / "clusterspec" / lab / host for hierarchy in list_cgroup_hierarchies())


def socket_cgroup(lab: str, host: str) -> Path | None:
    """Return the v2 cgroup in which a machine's supervisor runs; None without a v2 hierarchy."""
    if (CGROUPS / "cgroup.controllers").exists():
        return cgroups(lab, host)[0] / "init"
    unified = (
        hierarchy for hierarchy in list_cgroup_hierarchies() if (hierarchy / "cgroup.controllers").exists()
    )
    return next((hierarchy / "clusterspec" / lab / host for hierarchy in unified), None)


def _make_cgroup(folder: Path) -> None:
    if (CGROUPS / "cgroup.controllers").exists():
        _make_v2_cgroup(folder)
    else:
        _make_v1_cgroup(folder)


def _make_v2_cgroup(folder: Path) -> None:
    """Create a v2 cgroup, and enable the controllers in all its ancestors, since systemd enables only a few.

    systemd cannot disable a controller in the root cgroup while a descendant uses it.
    """
    available = (CGROUPS / "cgroup.controllers").read_text().split()
    controllers = " ".join(f"+{name}" for name in _DELEGATED_CONTROLLERS if name in available)
    folder.mkdir(parents=True, exist_ok=True)
    for group in (CGROUPS, folder.parent.parent, folder.parent):
        (group / "cgroup.subtree_control").write_text(controllers)
    (folder.parent.parent / "cpu.weight").write_text(str(_CPU_WEIGHT_V2))


def _make_v1_cgroup(folder: Path) -> None:
    for parent in (folder.parent.parent, folder.parent, folder):
        parent.mkdir(exist_ok=True)
        # A cpuset accepts no process until its CPUs and memory nodes are set.
        for name in ("cpuset.cpus", "cpuset.mems"):
            file = parent / name
            if file.exists() and not file.read_text().strip():
                file.write_text((parent.parent / name).read_text())
    if (file := folder.parent.parent / "cpu.shares").exists():
        file.write_text(str(_CPU_SHARES_V1))


def limit_memory(lab: str, size: int) -> None:
    """Limit the lab's machines to ``size`` bytes in total, so that the kernel reclaims their page cache."""
    for group in cgroups(lab):
        for file in (group / "memory.high", group / "memory.limit_in_bytes"):
            if file.exists():
                file.write_text(str(size))


def remove_cgroups(lab: str, host: str = "") -> None:
    """Remove the cgroups of a lab or of one host once they are empty. Raises NeverHappened after 30 s."""
    for cgroup in cgroups(lab, host):
        if not cgroup.is_dir():
            continue
        # A killed process leaves its cgroup a moment after it has vanished from /proc.
        eventually(
            lambda cgroup=cgroup: _remove_cgroup_tree(cgroup),
            lambda busy: not busy,
            expected=f"the cgroups below {cgroup} are removed",
            timeouts=_EXIT_TIMEOUTS,
        )
        if not host:
            # Also remove the parent that labs share; this fails while another lab has a group in it.
            with contextlib.suppress(OSError):
                cgroup.parent.rmdir()


def _remove_cgroup_tree(cgroup: Path) -> str:
    """Remove all empty groups; return the first error."""
    first_error = ""
    for folder, _, _ in os.walk(cgroup, topdown=False):
        try:
            Path(folder).rmdir()
        except FileNotFoundError:
            continue
        except OSError as error:
            first_error = first_error or str(error)
    return first_error


def read_process_markers(pid: int) -> tuple[str, str] | None:
    """Return (lab, host) from a process's environment, or None for a process of no lab."""
    try:
        environment = Path(f"/proc/{pid}/environ").read_bytes()
    except OSError:
        return None
    pairs = (entry.partition(b"=") for entry in environment.split(b"\0"))
    variables = {name: value for name, _, value in pairs}
    lab = variables.get(LAB_ENV_VAR.encode())
    return (lab.decode(), variables.get(HOST_ENV_VAR.encode(), b"").decode()) if lab else None


def _pids() -> list[int]:
    return [int(entry.name) for entry in Path("/proc").iterdir() if entry.name.isdigit()]


def _is_init(pid: int) -> bool:
    try:
        status = Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return False
    namespace_pids = [line.split()[1:] for line in status.splitlines() if line.startswith("NSpid:")]
    return any(len(pids) > 1 and pids[-1] == "1" for pids in namespace_pids)


def list_lab_pids(lab: str) -> tuple[int, ...]:
    """Return the PIDs of processes that have the lab's name in their environment; those in containers do not."""
    return tuple(
        pid for pid in _pids() if (markers := read_process_markers(pid)) is not None and markers[0] == lab
    )


def list_running(lab: str) -> tuple[RunningMachine, ...]:
    """Return the running machines of `lab`, identified by the environment of their PID 1."""
    machines: list[RunningMachine] = []
    for pid in _pids():
        markers = read_process_markers(pid)
        if markers is not None and markers[0] == lab and _is_init(pid) and markers[1]:
            machines.append(RunningMachine(markers[1], pid))
    return tuple(sorted(machines, key=lambda machine: machine.host))


def power_on(
    lab: str,
    host: str,
    root: Path,
    programs: Path,
    git: Path | None = None,
    disks: Path | None = None,
    *,
    system: Path = Path("/"),
) -> None:
    """Boot a machine whose network namespace exists; return when its supervisor answers.

    `root` is the folder of its root file system, which is created if missing and survives a power cut. `programs` is
    mounted as /opt/clusterspec/bin, `git` as /srv/git, and `disks` as /var/lib/disks. `system` is the Debian system
    that supplies /usr and the initial /etc.

    Raises:
        OSError: the machine did not boot; the text ends with its console output.

    """
    root.mkdir(parents=True, exist_ok=True)
    groups = cgroups(lab, host)
    for group in groups:
        _make_cgroup(group)
    # s6-svscan creates its control FIFO when it accepts commands. Remove one from an earlier boot.
    control = root / "run/service/.s6-svscan/control"
    control.unlink(missing_ok=True)
    console = root.with_name("console.log")
    with console.open("ab") as out:
        # setsid --fork: the machine belongs to no session, so neither Ctrl-C nor the end of this process
        # reaches it, and no zombie remains here when it is powered off.
        subprocess.run(
            [
                "setsid",
                "--fork",
                "/bin/sh",
                str(SCRIPTS / "power_on.sh"),
                str(network.NETNS / network.netns_name(lab, host)),
                str(SCRIPTS / "boot.sh"),
                str(root),
                *map(str, groups),
            ],
            check=True,
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=out,
            env={
                "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin",
                "LAB": lab,
                "HOST": host,
                "SYSTEM": str(system),
                "BIN": str(programs),
                "GIT_STORAGE": str(git or ""),
                "DISKS": str(disks or ""),
                LAB_ENV_VAR: lab,
                HOST_ENV_VAR: host,
            },
        )
    try:
        eventually(
            control.exists,
            bool,
            expected=f"the supervisor of {host} responds",
            timeouts=Timeouts(within=20.0, every=0.02),
        )
    except AssertionError as timeout:
        msg = f"{host} did not boot: {console.read_text(errors='replace')[-2000:].strip() or timeout}"
        raise OSError(msg) from timeout


def power_off(lab: str, host: Host) -> None:
    """Cut the power of one machine: all its processes have ended when this returns; its disk remains."""
    for machine in list_running(lab):
        if machine.host == host.name:
            kill([machine.pid])
    # Remove the cgroups before the next boot: the kubelet spends 3 s on each one left by a dead container.
    remove_cgroups(lab, host.name)
    network.disconnect_host(lab, host)


def kill(pids: list[int]) -> None:
    """Send SIGKILL to these processes and wait for them to exit. Raises CannotObserve with the PIDs after 30 s."""
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    try:
        eventually(
            lambda: [pid for pid in pids if _is_alive(pid)],
            lambda remaining: not remaining,
            expected="the processes have ended",
            timeouts=_EXIT_TIMEOUTS,
        )
    except AssertionError as timeout:
        raise CannotObserve("the exit of the killed processes", "this machine", str(timeout)) from timeout


def _is_alive(pid: int) -> bool:
    try:
        return ") Z" not in Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return False


def peak_memory(lab: str) -> int | None:
    """Return the peak memory use of all the lab's machines together, in bytes; None if it is unknown."""
    for name in ("memory.max_usage_in_bytes", "memory.peak"):
        for group in cgroups(lab):
            file = group / name
            if file.exists():
                return int(file.read_text())
    return None
