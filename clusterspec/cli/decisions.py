"""``clusterspec decisions``: check a GitOps repository against the architecture decisions."""

from __future__ import annotations

import argparse
from pathlib import Path

from clusterspec import extras
from clusterspec.cli import parsing
from clusterspec.cli.answer import Answer


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands,
        "decisions",
        "check a GitOps repository against the architecture decisions; needs no cluster",
        _decisions,
        "--run-dir",
    )
    parser.add_argument(
        "repository", nargs="?", type=parsing.path, default=Path(), metavar="FOLDER", help="the checkout (.)"
    )
    parser.add_argument("--waivers", type=parsing.path, metavar="FILE", help="known violations")
    parser.add_argument(
        "--sarif", type=parsing.path, metavar="FILE", help="write the findings as SARIF 2.1.0"
    )
    parser.add_argument("--annotations", choices=("github",), help="print the findings as annotations")


def _decisions(given: argparse.Namespace) -> Answer:
    extras.require("repository")
    from clusterspec.cli import session

    names = ("repository", "waivers", "sarif", "annotations")
    options = [f"--{name}={value}" for name in names if (value := getattr(given, name))]
    return session.run(["-q", "--no-header", "-m", "decision", *options, *session.options_of(given)]).answer
