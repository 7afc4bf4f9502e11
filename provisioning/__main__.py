"""A legacy alias of ``clusterspec lab``. Exit status: 0, or 1 after an error."""

import argparse
import sys

from clusterspec import paths
from clusterspec.cli import lab, parsing
from clusterspec.compat.entries import formerly

DEFAULT = paths.LAB_INVENTORY


def main(arguments: list[str] | None = None) -> int:
    """Run one command; return 0 on success, 1 after an error that the user can correct."""
    parser = argparse.ArgumentParser(prog="python -m provisioning", description=__doc__)
    parser.set_defaults(interrupted=lab.INTERRUPT_HINT)
    parsing.add_shared_option(
        parser, "--inventory", default=DEFAULT, help="inventory of the lab (default: inventories/lab.toml)"
    )
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    for handler in (
        lab.down,
        lab.kubeconfig,
        lab.list_labs,
        lab.layers,
        lab.plan,
        lab.rehearse,
        lab.shell,
        lab.status,
        lab.up,
    ):
        commands.add_parser(handler.__name__, help=handler.__doc__).set_defaults(handler=handler)
    lab.add_layers(commands.choices["layers"])
    lab.add_shell(commands.choices["shell"])
    args = parser.parse_args(arguments)
    return formerly(args.handler, args)


if __name__ == "__main__":
    sys.exit(main())
