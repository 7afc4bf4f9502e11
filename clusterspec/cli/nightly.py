"""``clusterspec nightly``: run the specification without a person, and report the outcome."""

from __future__ import annotations

import argparse

from clusterspec import extras
from clusterspec.cli import parsing, run


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands,
        "nightly",
        "run the specification without a person, and report the outcome",
        _night,
        *("--run-dir", "--confirm-target"),
    )
    parsing.add(parser, "--inventory", action="append")
    parser.add_argument(
        "--profile", "--tier", choices=("smoke", "conformance", "all"), help="the scenarios (conformance)"
    )
    parser.add_argument("--gate", choices=("before", "after"), help="run before and after an upgrade")
    parser.add_argument("--shard", metavar="I/N@NIGHT", help="run one of N parts of the scenarios")
    parser.add_argument(
        "--test-channels", action="store_true", help="only send a test message by each channel"
    )


def _night(given: argparse.Namespace) -> int:
    extras.require("nightly")
    from clusterspec.nightly.__main__ import main

    if given.inventory is None:
        given.suite = None
        run.locate(given)
        given.inventory = [given.inventory]
    valued = {
        "--tier": given.profile,
        "--run-dir": given.run_dir,
        "--confirm-target": given.confirm_target,
        "--gate": given.gate,
        "--shard": given.shard,
    }
    return main(
        [
            *(f"--inventory={each}" for each in given.inventory),
            *(f"{option}={value}" for option, value in valued.items() if value),
            *(["--test-channels"] if given.test_channels else []),
        ]
    )
