"""Legacy entry point for ``clusterspec faults``. Exits with 0 on success and 1 on error."""

import argparse
import sys

from clusterspec import paths
from clusterspec.cli import faults, parsing
from clusterspec.compat.entries import formerly

DEFAULT_INVENTORY = paths.LAB_INVENTORY


def main(arguments: list[str] | None = None) -> int:
    """Run one command; return 0 on success."""
    parser = argparse.ArgumentParser(prog="python -m faults", description=__doc__)
    parsing.add_shared_option(
        parser,
        "--inventory",
        default=DEFAULT_INVENTORY,
        help="inventory file (default: inventories/lab.toml)",
    )
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    commands.add_parser("list", help="list the faults and the scenarios that fail with each").set_defaults(
        handler=faults.list_faults
    )
    commands.add_parser(
        "mend", aliases=["revert"], help="revert the faults left behind by a killed run"
    ).set_defaults(handler=faults.revert, done="mended")
    args = parser.parse_args(arguments)
    return formerly(args.handler, args)


if __name__ == "__main__":
    sys.exit(main())
