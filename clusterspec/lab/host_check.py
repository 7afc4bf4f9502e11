"""Find every reason why this machine cannot run the lab, with advice for each. These checks change nothing.

`setup.sh` runs this file before installing anything, so it imports only the standard library and must also work with
the older Python of an unsupported system.
"""

from __future__ import annotations

import os
import platform
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

GIB = 2**30
HOME = Path("/var/lib/clusterspec")
REQUIRED_MEMORY = 6 * GIB
"""The minimum memory. With less, the kernel's OOM killer would stop lab processes."""
DISK_TO_RUN = 3 * GIB
"""Disk space that a running lab may need (logs, etcd, container layers)."""
DISK_TO_BUILD = 10 * GIB
"""Disk space for the Debian system, Go's caches and the artifacts, until these are built."""
MINIMAL_MEMORY, MINIMAL_DISK_TO_BUILD = 3.5 * GIB, 5 * GIB
"""`REQUIRED_MEMORY` and `DISK_TO_BUILD` for the minimal lab."""
CGROUP_CONTROLLERS = ("cpu", "cpuset", "memory", "pids")
"""The cgroup controllers that the kubelet and runc need."""
SYSCTL_MINIMUMS = {
    # A lab needs 70 instances, and the usual limit of 128 is shared by all of root's processes.
    "fs/inotify/max_user_instances": 1024,
    "fs/inotify/max_user_watches": 32768,
    # One table of neighbours serves all network namespaces; usually it is pruned at 512 entries and full at 1024.
    "net/ipv4/neigh/default/gc_thresh2": 4096,
    "net/ipv4/neigh/default/gc_thresh3": 8192,
}
"""Limits below /proc/sys that all machines of a lab share, and the values to which the lab raises them."""
BRIDGE_FILTER = "proc/sys/net/bridge/bridge-nf-call-iptables"
_AUTOLOADED = (
    *("bridge", "veth", "overlay", "nf_conntrack", "nf_tables", "nft_compat", "ipt_REJECT", "xt_MASQUERADE"),
    *("xt_addrtype", "xt_comment", "xt_conntrack", "xt_mark", "xt_multiport", "xt_nat", "xt_statistic"),
)
_CAPABILITIES = {"CAP_SYS_ADMIN": 21, "CAP_NET_ADMIN": 12}
# The file systems that cannot be the upper layer of an overlay.
_UNSUPPORTED_FILE_SYSTEMS = re.compile(
    r"overlay|9p|drvfs|virtiofs|nfs4?|cifs|smb3|vfat|exfat|ntfs3?|ecryptfs|fuse(blk|\..*)?"
)
_USE_VM_ADVICE = "run the lab in a virtual machine with Debian or Ubuntu for x86-64"
_PRIVILEGED_ADVICE = "start the container in privileged mode, or use a virtual machine"
# .devcontainer/lab.sh prints the same text on a machine without Python.
_ALTERNATIVES = """\
Alternatives:
  - Run `make quickstart` in this repository's devcontainer on a hosted x86-64 machine:
    docs/bootstrap/lab.md#in-a-container
  - Diagnose a recorded cluster: `clusterspec check --snapshot example`
  - Test a web application, without a cluster: `clusterspec init URL`"""


class Obstacle(NamedTuple):
    """A reason why the lab cannot run (`says`), and the advice that fixes it (`change`)."""

    says: str
    change: str


class _Mount(NamedTuple):
    point: Path
    options: list[str]
    kind: str


def _unshare() -> str:
    """Try to create the namespaces that a lab machine needs. Return the error text, or "" on success."""
    kinds = ("--cgroup", "--ipc", "--mount", "--net", "--pid", "--uts")
    try:
        process = subprocess.run(
            ["unshare", *kinds, "--fork", "--mount-proc", "true"], capture_output=True, text=True, check=False
        )
    except OSError as error:
        return str(error)
    if not process.returncode:
        return ""
    return process.stderr.strip() or f"unshare exited with status {process.returncode}"


@dataclass(frozen=True)
class HostSystem:
    """The machine to examine. Tests can replace each attribute.

    Files such as /proc are read below `root`. `free` returns the free bytes of a path's file system. `unshare` tries
    to create namespaces, and returns the error text or "".
    """

    root: Path = Path("/")
    kernel: str = field(default_factory=platform.system)
    architecture: str = field(default_factory=platform.machine)
    free: Callable[[Path], int] = lambda place: shutil.disk_usage(place).free
    unshare: Callable[[], str] = _unshare

    def has(self, path: str) -> bool:
        """Whether a file exists."""
        return os.path.exists(self.root / path)  # noqa: PTH110 - Path.exists raises where a user may not look

    def read(self, path: str) -> str:
        """The text of a file; empty if it cannot be read."""
        try:
            return (self.root / path).read_text(errors="replace").strip()
        except OSError:
            return ""

    def value(self, path: str, key: str) -> str:
        """The value in a file of lines like `key: value` or `key="value"`; empty if it has none."""
        match = re.search(rf"^{key}[:=][ \t]*(.*)$", self.read(path), re.MULTILINE)
        return match[1].strip().strip("\"'") if match else ""

    def mount(self, place: Path) -> _Mount:
        """The mount that contains a path."""
        best = _Mount(Path("/"), [], "")
        for line in self.read("proc/self/mountinfo").splitlines():
            words = line.split()
            mount_point = Path(re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), words[4]))
            if mount_point in (place, *place.parents) and len(mount_point.parts) >= len(best.point.parts):
                best = _Mount(mount_point, words[5].split(","), words[words.index("-", 6) + 1])
        return best


def default_cache() -> Path:
    """The folder of the artifacts' cache."""
    base = os.environ.get("CLUSTERSPEC_CACHE") or os.environ.get("XDG_CACHE_HOME") or "~/.cache"
    return Path(base).expanduser().absolute() / "clusterspec"


def find_obstacles(system: HostSystem, state: Path, cache: Path, *, minimal: bool = False) -> list[Obstacle]:
    """Return every obstacle to running a lab with these folders, except missing tools."""
    if system.kernel != "Linux":
        return [Obstacle(f"the lab needs Linux, and this is {system.kernel}", _USE_VM_ADVICE)]
    if system.read("proc/sys/kernel/osrelease").endswith("-Microsoft"):
        return [Obstacle("WSL 1 has no Linux kernel", _USE_VM_ADVICE)]
    return [
        *_check_distribution(system, cache),
        *_check_privileges(system),
        *_check_kernel_modules(system),
        *_check_cgroups(system),
        *_check_kernel_settings(system),
        *_check_memory(system, minimal=minimal),
        *_check_disks(system, state, cache, minimal=minimal),
    ]


def _check_distribution(system: HostSystem, cache: Path) -> Iterator[Obstacle]:
    if system.architecture != "x86_64":
        yield Obstacle(
            f"the lab's programs are for x86-64, and this is {system.architecture}", _USE_VM_ADVICE
        )
    if not any(system.has(f"{folder}/apt-get") for folder in ("usr/bin", "usr/local/bin")):
        name = system.value("etc/os-release", "PRETTY_NAME") or "this system"
        yield Obstacle(
            f"the lab's Debian system is built by apt and mmdebstrap, and {name} has no apt",
            "install apt, dpkg, mmdebstrap and Debian's archive keyring (docs/bootstrap/lab.md#the-host)",
        )
    if hidden_parents := {Path("/usr"), Path("/etc")} & set(Path(os.path.realpath(cache)).parents):
        yield Obstacle(
            f"the cache is below {hidden_parents.pop()}, which is not visible inside the lab's Debian system",
            "set CLUSTERSPEC_CACHE to another folder",
        )


def _check_privileges(system: HostSystem) -> Iterator[Obstacle]:
    def status(key: str) -> str:
        return system.value("proc/self/status", key)

    if int(status("Umask") or "0", 8) & 0o055:
        yield Obstacle(
            f"the umask is {status('Umask')}, so non-root users in containers could not read their files",
            "run `umask 022` first",
        )
    if status("Uid").split()[1:2] != ["0"]:
        yield Obstacle(
            "this user is not root",
            "run the command as root, or use `make quickstart`, which can run the lab in a container",
        )
    elif system.read("proc/self/uid_map").split() not in ([], ["0", "0", "4294967295"]):
        yield Obstacle("this process is root only in a user namespace, not on the host", _PRIVILEGED_ADVICE)
    elif missing := [name for name, bit in _CAPABILITIES.items() if not int(status("CapEff"), 16) >> bit & 1]:
        yield Obstacle(f"root lacks {', '.join(missing)}", _PRIVILEGED_ADVICE)
    elif error := system.unshare():
        profile = system.read("proc/self/attr/apparmor/current")
        if profile.endswith("(enforce)"):
            yield Obstacle(
                f"namespaces cannot be created under AppArmor's profile {profile} ({error})",
                f"run the command unconfined: {_PRIVILEGED_ADVICE}",
            )
        else:
            yield Obstacle(
                f"namespaces cannot be created ({error})",
                "allow namespaces in the service's or container's settings, and check `sysctl user.max_*_namespaces`",
            )


def _check_kernel_modules(system: HostSystem) -> Iterator[Obstacle]:
    folder = f"lib/modules/{system.read('proc/sys/kernel/osrelease')}"
    index = system.read(f"{folder}/modules.dep")
    loadable = "" if system.read("proc/sys/kernel/modules_disabled") == "1" else index
    available_modules = set(re.findall(r"(\w+)\.ko\b", loadable + system.read(f"{folder}/modules.builtin")))
    missing = [] if system.has(BRIDGE_FILTER) or "br_netfilter" in available_modules else ["br_netfilter"]
    # Without an index, as in a container, nothing tells which modules the kernel would load by itself.
    if index:
        missing += [
            name
            for name in _AUTOLOADED
            if name not in available_modules and not system.has(f"sys/module/{name}")
        ]
    if missing:
        yield Obstacle(
            f"these kernel modules are not loaded, and cannot be loaded from here: {' '.join(missing)}",
            f"run `modprobe -a {' '.join(missing)}`, outside any container, or boot the distribution's current kernel",
        )


def _check_cgroups(system: HostSystem) -> Iterator[Obstacle]:
    cgroup_root = "sys/fs/cgroup"
    unified = system.has(f"{cgroup_root}/cgroup.controllers")
    available_controllers = system.read(f"{cgroup_root}/cgroup.controllers").split()
    if missing := [
        name
        for name in CGROUP_CONTROLLERS
        if name not in available_controllers and not system.has(f"{cgroup_root}/{name}/tasks")
    ]:
        yield Obstacle(
            f"/{cgroup_root} lacks the controllers {', '.join(missing)}",
            (
                "mount cgroup2 there, and boot without cgroup_disable; for a container, also delegate "
                "these controllers to it"
            ),
        )
    elif "ro" in system.mount(Path("/", cgroup_root, "" if unified else "memory")).options:
        yield Obstacle(f"/{cgroup_root} is read-only", _PRIVILEGED_ADVICE)
    # Only the host's root cgroup lacks cgroup.type, and only that cgroup may both hold processes and delegate
    # controllers.
    elif system.has(f"{cgroup_root}/cgroup.type") and system.read(f"{cgroup_root}/cgroup.procs"):
        yield Obstacle(
            "the root cgroup of this container has processes, so it cannot delegate controllers",
            (
                f"move the processes to a child cgroup: `cd /{cgroup_root}; mkdir init; for p in $(cat "
                "cgroup.procs); do echo $p "
                ">init/cgroup.procs; done`"
            ),
        )


def find_low_limits(system: HostSystem) -> dict[str, int]:
    """Return the entries of `SYSCTL_MINIMUMS` that are currently too low.

    Some limits are not visible in a container.
    """
    return {
        name: minimum
        for name, minimum in SYSCTL_MINIMUMS.items()
        if int(system.read(f"proc/sys/{name}") or minimum) < minimum
    }


def _check_kernel_settings(system: HostSystem) -> Iterator[Obstacle]:
    if "ro" in system.mount(Path("/proc/sys/net")).options:
        yield Obstacle("/proc/sys/net is read-only", _PRIVILEGED_ADVICE)
    low = find_low_limits(system)
    if read_only_limits := [name for name in low if "ro" in system.mount(Path("/proc/sys", name)).options]:
        settings = " ".join(f"{name.replace('/', '.')}={low[name]}" for name in read_only_limits)
        yield Obstacle(
            "kernel limits are too low and cannot be raised from here", f"run `sysctl {settings}` on the host"
        )
    if not system.has("dev/kmsg"):
        yield Obstacle("/dev/kmsg is missing, and the kubelet cannot start without it", _PRIVILEGED_ADVICE)


def _check_memory(system: HostSystem, *, minimal: bool) -> Iterator[Obstacle]:
    sizes = [int(system.value("proc/meminfo", "MemTotal").split()[0]) * 1024]
    limits = (system.read(f"sys/fs/cgroup/{name}") for name in ("memory.max", "memory/memory.limit_in_bytes"))
    sizes += [int(limit) for limit in limits if limit.isdigit()]
    if min(sizes) < (MINIMAL_MEMORY if minimal else REQUIRED_MEMORY):
        yield Obstacle(
            f"this machine has {min(sizes) / GIB:.1f} GiB of memory",
            f"increase the memory to {4 if minimal else 8} GiB",
        )


def _check_disks(system: HostSystem, state: Path, cache: Path, *, minimal: bool) -> Iterator[Obstacle]:
    artifacts = system.root / cache.relative_to("/") / "artifacts"
    # Both labs have images, but only the full lab has compiled programs such as flannel.
    built = any(artifacts.glob("image-seed-*")) and (minimal or any(artifacts.glob("flannel-*")))
    build_bytes = MINIMAL_DISK_TO_BUILD if minimal else DISK_TO_BUILD
    required_by_mount: dict[Path, int] = {}
    for folder, required_bytes, advice in (
        (state, DISK_TO_RUN, f"mount a volume with ext4, XFS or Btrfs at {HOME}"),
        (cache, 0 if built else build_bytes, "set CLUSTERSPEC_CACHE to a folder on ext4, XFS or Btrfs"),
    ):
        mount = system.mount(Path(os.path.realpath(folder)))
        required_by_mount[mount.point] = required_by_mount.get(mount.point, 0) + required_bytes
        if _UNSUPPORTED_FILE_SYSTEMS.fullmatch(mount.kind):
            yield Obstacle(f"{folder} is on {mount.kind}, which cannot hold container image layers", advice)
        elif "noexec" in mount.options:
            yield Obstacle(f"{folder} is on a file system that is mounted noexec", advice)
    for mount_point, required_bytes in required_by_mount.items():
        if (free := system.free(mount_point)) < required_bytes:
            yield Obstacle(
                f"{mount_point} has {free // 2**20} MiB free",
                f"free some space: {required_bytes // 2**20} MiB are needed",
            )


def report(host_obstacles: list[Obstacle]) -> str:
    """Format the obstacles as an error message, grouping the ones that share the same advice."""
    lines = ["error: the lab cannot run on this machine"]
    for advice in dict.fromkeys(obstacle.change for obstacle in host_obstacles):
        lines += [f"* {obstacle.says}" for obstacle in host_obstacles if obstacle.change == advice]
        lines.append(f"  to do: {advice}")
    lines.append(_ALTERNATIVES)
    lines.append("Testing your own cluster needs none of this: docs/your-cluster.md")
    return "\n".join(lines)


if __name__ == "__main__":
    _obstacles = find_obstacles(HostSystem(), HOME, default_cache(), minimal="--minimal" in sys.argv)
    sys.exit(report(_obstacles) if _obstacles else 0)
