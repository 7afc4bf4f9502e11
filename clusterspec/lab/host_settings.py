"""Adjust the host's kernel settings for the lab. The changes last until a reboot."""

import subprocess
from pathlib import Path

from clusterspec.lab import host_check
from clusterspec.target.inventory.problem import UserError


def prepare() -> None:
    """Raise the sysctl limits that are too low, and load br_netfilter, which the kernel does not load on demand."""
    system = host_check.HostSystem()
    for name, minimum in host_check.find_low_limits(system).items():
        Path("/proc/sys", name).write_text(str(minimum))
    if not system.has(host_check.BRIDGE_FILTER):
        _load_bridge_filter()


def _load_bridge_filter() -> None:
    # Use a shell, so that a missing modprobe is also reported on stderr.
    process = subprocess.run(
        ["sh", "-c", "PATH=$PATH:/usr/sbin:/sbin modprobe br_netfilter"],
        capture_output=True,
        text=True,
        check=False,
    )
    if not (setting := Path("/", host_check.BRIDGE_FILTER)).exists():
        raise UserError(
            f"the kernel module br_netfilter cannot be loaded: {process.stderr.strip() or 'it is disabled'}",
            "install kmod, allow it in /etc/modprobe.d, or load it outside the container",
        )
    # The module would send the frames of this machine's own bridges through its firewall, which may drop them.
    for sysctl_file in setting.parent.glob("bridge-nf-call-*"):
        sysctl_file.write_text("0")
