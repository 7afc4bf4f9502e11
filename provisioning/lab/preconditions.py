"""Check whether the lab can be built on this machine, and report everything that is missing at once."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from clusterspec.inventory.problem import Problem
from clusterspec.provisioning.lab import host_check
from clusterspec.provisioning.lab.artifacts import cache
from clusterspec.provisioning.lab.host_check import ROOM, Obstacle

__all__ = ["PATH", "ROOM", "TOOLS", "check"]

TOOLS = {
    "containerd": "containerd",
    "curl": "curl",
    "ip": "iproute2",
    "iptables": "iptables",
    "keepalived": "keepalived",
    "nginx": "nginx libnginx-mod-stream",
    "nsenter": "util-linux",
    "chrt": "util-linux",
    "pdns_recursor": "pdns-recursor",
    "pdns_server": "pdns-server pdns-backend-bind pdns-backend-sqlite3",
    "pebble": "pebble",
    "runc": "runc",
    "s6-svscan": "s6",
    "ssh-keygen": "openssh-client",
    "sshd": "openssh-server",
    "sysctl": "procps",
}
PATH = f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"


def check(state: Path) -> None:
    """Raise one Problem that lists everything to change, or return.

    Args:
        state: the folder of the lab, which need not exist; its file system is checked.

    """
    found = [*host_check.obstacles(host_check.System(), state, cache.default_root()), *_tools()]
    if found:
        says = "; ".join(says for says, _ in found)
        changes = dict.fromkeys(change for _, change in found)
        raise Problem(f"the lab cannot be built here: {says}", "; ".join(changes))


def _tools() -> list[Obstacle]:
    missing = sorted({package for tool, package in TOOLS.items() if shutil.which(tool, path=PATH) is None})
    says = f"programs of these Debian packages are missing: {' '.join(missing)}"
    return [Obstacle(says, "run `make setup-lab`")] if missing else []
