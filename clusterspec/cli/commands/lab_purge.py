"""``clusterspec lab purge``: remove everything that labs have created on this machine.

Unlike `lab down`, this command also removes the state that normally survives a rebuild ("layer 00") and the cache of
binaries and images.
"""

import argparse
import os
import sys

from clusterspec.cli import parsing
from clusterspec.cli.output import CommandResult, Failure, Status
lazy from clusterspec.core.text import join_with_and, sanitize_text
lazy from clusterspec.lab import purge, sweep


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    help_text = "remove every lab on this machine, including persistent state (layer 00) and the cache"
    parser = parsing.add_command(commands, "purge", help_text, _run_purge)
    parser.add_argument(
        "--yes", action="store_true", help="confirm the removal; by default, only list what would be removed"
    )


def _run_purge(args: argparse.Namespace) -> CommandResult:
    if sys.platform != "linux" or os.geteuid() != 0:
        raise Failure("removing labs requires root on Linux\n  to do: run the command as root")
    labs, folders, preserved_paths = sweep.list_labs(), purge.paths_to_remove(), purge.paths_to_keep()
    names = sanitize_text(join_with_and([entry.name for entry in preserved_paths]))
    kept_note = (
        f"\nkept in {preserved_paths[0].parent}, which is not only a cache: {names}"
        if preserved_paths
        else ""
    )
    lines = "".join(f"\n  {name}" for name in (*(f"the lab {lab}" for lab in labs), *folders))
    data = {"labs": labs, "folders": folders, "kept": preserved_paths}
    if not lines:
        return CommandResult(f"this machine has no lab and no cache{kept_note}", data)
    if not args.yes:
        return CommandResult(
            f"this would remove:{lines}{kept_note}\nto do: run it again with --yes", data, Status.REFUSED
        )
    purge.purge()
    return CommandResult(f"removed:{lines}{kept_note}", data)
