"""List faults, or mend leftover ones: `python -m faults list | mend`. To inject one, run pytest with `--fault=NAME`."""

from __future__ import annotations

import argparse
import os
import sys
from pathlib import Path

from clusterspec import paths
from clusterspec.faults.fault import discover
from clusterspec.faults.injection import CannotInject, journal_of, mend_leftovers
from clusterspec.inventory import InventoryErrors, load
from clusterspec.inventory.problem import Problem
from clusterspec.probes.describe import describe
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.provisioning.provider import Options, provider_for

DEFAULT = paths.LAB_INVENTORY


def main(arguments: list[str] | None = None) -> int:
    """Run one command; return 0 on success."""
    parser = argparse.ArgumentParser(prog="python -m faults", description=__doc__)
    parser.add_argument(
        "--inventory", type=Path, default=DEFAULT, help="the cluster (default: inventories/lab.toml)"
    )
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    commands.add_parser("list", help="list the faults and the scenarios that fail with each").set_defaults(
        command=_list
    )
    commands.add_parser("mend", help="mend the faults that a killed run left").set_defaults(command=_mend)
    given = parser.parse_args(arguments)
    try:
        return int(given.command(given))
    except (Problem, InventoryErrors, CannotInject, CannotObserve, AssertionError) as wrong:
        print(f"error: {wrong}", file=sys.stderr)
        return 1
    except BrokenPipeError:
        # The reader of our pipe has ended. The interpreter must not fail when it flushes the rest.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0


def _list(_given: argparse.Namespace) -> int:
    for fault in discover().values():
        print(f"{fault.slug}: {fault.says}")
        for scenario in fault.turns_red:
            print(f"    {scenario}")
    return 0


def _mend(given: argparse.Namespace) -> int:
    target = provider_for(load(given.inventory), Options()).attach()
    mended = mend_leftovers(target, journal_of(target), progress=_tell)
    print(f"mended: {', '.join(mended)}" if mended else "no fault was left")
    return 0


def _tell(expected: str, observed: object, elapsed: float, within: float) -> None:
    print(
        f"  … {elapsed:.0f} s of {within:.0f} s: {expected}; now: {describe(observed, 120)}", file=sys.stderr
    )


if __name__ == "__main__":
    sys.exit(main())
