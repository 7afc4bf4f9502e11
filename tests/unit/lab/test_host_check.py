"""What prevents a lab, on made-up machines."""

import ast
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from clusterspec.lab import host_check
from clusterspec.lab.host_check import GIB, HostSystem
from clusterspec.target.programs import cache

STATE, CACHE = Path("/made-up/lib/clusterspec/a"), Path("/made-up/my cache/clusterspec")
MOUNTS = "1 0 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw\n"
STATUS = "Umask:\t0022\nUid:\t0\t0\t0\t0\nCapEff:\t000001ffffffffff\n"
MODULES = "".join(f"kernel/net/{name}.ko.xz:\n" for name in (*host_check._AUTOLOADED, "br_netfilter"))
INDEX = "lib/modules/6.1.0-1-amd64/modules.dep"
DEBIAN_12 = {
    "dev/kmsg": "",
    "usr/bin/apt-get": "",
    "etc/debian_version": "12.11\n",
    "etc/os-release": 'PRETTY_NAME="Debian GNU/Linux 12 (bookworm)"\n',
    INDEX: MODULES,
    "proc/meminfo": "MemTotal:        8000000 kB\n",
    "proc/self/mountinfo": MOUNTS,
    "proc/self/status": STATUS,
    "proc/self/uid_map": "         0          0 4294967295\n",
    "proc/sys/fs/inotify/max_user_instances": "128\n",
    "proc/sys/kernel/osrelease": "6.1.0-1-amd64\n",
    "sys/fs/cgroup/cgroup.controllers": "cpuset cpu io memory hugetlb pids\n",
    "sys/fs/cgroup/cgroup.procs": "2\n3\n",
}
UBUNTU = {"etc/debian_version": "trixie/sid\n", "etc/os-release": 'PRETTY_NAME="Ubuntu 24.04.1 LTS"\n'}
USER = {"proc/self/status": "Umask:\t0002\nUid:\t1000\t1000\t1000\t1000\nCapEff:\t0000000000000000\n"}


def mounted(point: str, options: str, kind: str) -> dict[str, str]:
    return {"proc/self/mountinfo": f"{MOUNTS}2 1 0:1 / {point} {options} - {kind} none rw\n"}


def found(root: Path, files: Mapping[str, str | None], **facts: Any) -> list[host_check.Obstacle]:
    for name, text in {**DEBIAN_12, **files}.items():
        if text is not None:
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
    usual = {"kernel": "Linux", "architecture": "x86_64", "free": lambda _: 50 * GIB, "unshare": lambda: ""}
    return host_check.find_obstacles(HostSystem(root, **{**usual, **facts}), STATE, CACHE)


FIT = {
    "stock": {},
    "cgroup v1": {
        "sys/fs/cgroup/cgroup.controllers": None,
        **{f"sys/fs/cgroup/{name}/tasks": "" for name in host_check.CGROUP_CONTROLLERS},
        "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
        "proc/self/mountinfo": f"{MOUNTS}2 1 0:1 / /sys/fs/cgroup ro - tmpfs a rw\n"
        "3 2 0:2 / /sys/fs/cgroup/memory rw - cgroup a rw",
    },
    "a kernel without modules": {INDEX: None, host_check.BRIDGE_FILTER: "1"},
    "a derivative": {"etc/os-release": 'PRETTY_NAME="LMDE 6 (faye)"\n'},
    "a prepared container": {
        "sys/fs/cgroup/cgroup.type": "domain",
        "sys/fs/cgroup/cgroup.procs": "",
        "sys/fs/cgroup/memory.max": "max",
    },
    "Docker's own packages": {
        "var/lib/dpkg/status": "Package: containerd.io\nStatus: install ok installed\n"
    },
    "Ubuntu": UBUNTU,
    "Debian 13": {"etc/debian_version": "13.1"},
    "WSL 2": {"proc/sys/kernel/osrelease": "6.6.87.2-microsoft-standard-WSL2", host_check.BRIDGE_FILTER: "1"},
}


@pytest.mark.parametrize("name", FIT)
def test_suitable_host_passes(tmp_path: Path, name: str) -> None:
    assert found(tmp_path, FIT[name]) == []


@pytest.mark.parametrize(
    ("files", "facts", "says", "change"),
    [
        ({}, {"kernel": "Darwin"}, "this is Darwin", "virtual machine"),
        ({}, {"architecture": "aarch64"}, "this is aarch64", "x86-64"),
        ({"proc/sys/kernel/osrelease": "4.4.0-19041-Microsoft"}, {}, "WSL 1", "virtual machine"),
        (
            {"usr/bin/apt-get": None, "etc/os-release": "PRETTY_NAME='Fedora'"},
            {},
            "Fedora has no apt",
            "mmdebstrap",
        ),
        (USER, {}, "not root", "as root"),
        ({"proc/self/uid_map": "0 100000 65536"}, {}, "user namespace", "privileged"),
        (
            {"proc/self/status": STATUS.replace("000001ffffffffff", "a80425fb")},
            {},
            "CAP_SYS_ADMIN, CAP_NET_ADMIN",
            "privileged",
        ),
        ({"proc/self/status": STATUS.replace("0022", "0027")}, {}, "umask is 0027", "umask 022"),
        (
            {"proc/self/attr/apparmor/current": "docker-default (enforce)"},
            {"unshare": lambda: "denied"},
            "docker-default",
            "unconfined",
        ),
        ({}, {"unshare": lambda: "No space left on device"}, "No space left", "user.max_"),
        ({INDEX: None}, {}, ": br_netfilter", "modprobe -a br_netfilter"),
        ({INDEX: MODULES.replace("veth", "x")}, {}, ": veth", "modprobe -a veth"),
        (
            {"proc/sys/kernel/modules_disabled": "1", "sys/module/bridge/x": ""},
            {},
            "br_netfilter veth",
            "modprobe",
        ),
        ({"sys/fs/cgroup/cgroup.controllers": "cpu pids"}, {}, "cpuset, memory", "cgroup_disable"),
        (mounted("/sys/fs/cgroup", "ro", "cgroup2"), {}, "cgroup is read-only", "privileged"),
        ({"sys/fs/cgroup/cgroup.type": "domain"}, {}, "has processes", "init/cgroup.procs"),
        (mounted("/proc/sys/net", "ro", "proc"), {}, "net is read-only", "privileged"),
        (mounted("/proc/sys/fs", "ro", "proc"), {}, "too low", "sysctl fs.inotify.max_user_instances=1024"),
        ({"dev/kmsg": None}, {}, "/dev/kmsg", "privileged"),
        ({"proc/meminfo": "MemTotal: 4000000 kB"}, {}, "3.8 GiB", "8 GiB"),
        ({"sys/fs/cgroup/memory.max": str(2 * GIB)}, {}, "2.0 GiB", "8 GiB"),
        (mounted("/made-up/lib", "rw", "overlay"), {}, "is on overlay", "mount a volume"),
        (mounted("/made-up/lib", "rw,noexec", "ext4"), {}, "noexec", "mount a volume"),
        (mounted(r"/made-up/my\040cache", "rw", "nfs4"), {}, "is on nfs4", "CLUSTERSPEC_CACHE"),
        (
            {},
            {"free": lambda _: 5 * GIB},
            "5120 MiB free",
            f"{(host_check.DISK_TO_RUN + host_check.DISK_TO_BUILD) >> 20} MiB",
        ),
    ],
)
def test_unmet_host_requirement_is_reported_with_its_fix(
    tmp_path: Path, files: dict[str, str], facts: dict[str, Any], says: str, change: str
) -> None:
    (one,) = found(tmp_path, files, **facts)
    assert says in one.says
    assert change in one.change


def test_cached_artifacts_reduce_the_required_disk_space(tmp_path: Path) -> None:
    built = {f"{CACHE.relative_to('/')}/artifacts/{name}-0123/root": "" for name in ("image-seed", "flannel")}
    assert found(tmp_path, built, free=lambda _: 5 * GIB) == []


def test_all_obstacles_are_reported_together_and_each_fix_once(tmp_path: Path) -> None:
    text = host_check.report(
        found(tmp_path, {"dev/kmsg": None, "proc/self/uid_map": "0 1 1"}, architecture="aarch64")
    )
    assert [line[:7] for line in text.partition("Alternatives:")[0].splitlines()[1:]] == [
        "* the l",
        "  to do",
        "* this ",
        "* /dev/",
        "  to do",
    ]


def test_cache_directory_under_usr_is_rejected(tmp_path: Path) -> None:
    found(tmp_path, {})
    system = HostSystem(tmp_path, "Linux", "x86_64", lambda _: 50 * GIB, lambda: "")
    (obstacle,) = host_check.find_obstacles(system, STATE, Path("/usr/local/cache"))
    assert "below /usr" in obstacle.says


def test_host_check_imports_only_the_standard_library() -> None:
    tree = ast.parse(Path(host_check.__file__).read_text(), feature_version=(3, 8))
    imported = {node.module for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)}
    imported |= {each.name for node in ast.walk(tree) if isinstance(node, ast.Import) for each in node.names}
    assert {str(name).split(".")[0] for name in imported} <= sys.stdlib_module_names


@pytest.mark.parametrize("variable", ["CLUSTERSPEC_CACHE", "XDG_CACHE_HOME", "HOME"])
def test_host_check_uses_the_same_cache_directory_as_the_lab(
    monkeypatch: pytest.MonkeyPatch, variable: str
) -> None:
    monkeypatch.setenv(variable, "/elsewhere")
    assert host_check.default_cache() == cache.default_root()
