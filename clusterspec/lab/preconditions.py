"""Check whether the lab can be built on this machine, and report everything that is missing at once."""

import os
import shutil
from pathlib import Path

from clusterspec.lab import host_check
from clusterspec.lab.host_check import Obstacle
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache

TOOLS = {
    "bash": "bash",
    "git": "git",
    **dict.fromkeys(("mount", "umount"), "mount"),
    **dict.fromkeys(("chrt", "nsenter", "pivot_root", "setpriv", "setsid", "unshare"), "util-linux"),
}
"""The host programs that the lab needs, with their Debian packages. All others come from the lab's Debian system."""
PATH = f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"


def check(state: Path, *, minimal: bool = False) -> None:
    """Raise one UserError that lists every obstacle, if there is any.

    `state` is the lab's folder, which need not exist yet. The `minimal` lab needs less memory and disk space.
    """
    obstacles = [
        *host_check.find_obstacles(host_check.HostSystem(), state, cache.default_root(), minimal=minimal),
        *_check_tools(),
    ]
    if obstacles:
        message = "; ".join(message for message, _ in obstacles)
        unique_advice = dict.fromkeys(advice for _, advice in obstacles)
        raise UserError(f"the lab cannot be built here: {message}", "; ".join(unique_advice))


def _check_tools() -> list[Obstacle]:
    missing = sorted({package for tool, package in TOOLS.items() if shutil.which(tool, path=PATH) is None})
    message = f"these required packages are missing: {' '.join(missing)}"
    return [Obstacle(message, "install them, or run `make setup-lab`")] if missing else []
