"""``clusterspec lab run``: build the lab, run the specification on it, and write the report."""

from __future__ import annotations

import argparse

from clusterspec import extras, paths
from clusterspec.cli import parsing, run
from clusterspec.cli.answer import Answer


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands, "run", "build the lab, run the specification on it, and write the report", _run, "--run-dir"
    )
    parsing.add(parser, "--inventory", default=paths.LAB_INVENTORY, help="another inventory of the lab")
    run.add_selection(parser, "all")
    parser.add_argument("--keep", action="store_true", help="keep the lab after the run")


def _run(given: argparse.Namespace) -> Answer:
    extras.require("lab")
    from clusterspec.cli import session

    keep = ["--keep"] if given.keep else []
    return session.run([*session.options_of(given), *keep, *run.selection(given)]).answer
