"""``clusterspec lab cache``: build the programs and images of the lab, or list them."""

from __future__ import annotations

import argparse

from clusterspec.cli import parsing


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands, "cache", "build the programs and images of the lab, or list them", _cache
    )
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--list", action="store_true", help="list the artifacts without building them")
    choice.add_argument("--only", metavar="NAME", help="build one Go artifact of pins.toml")
    choice.add_argument(
        "--source", metavar="NAME", help="create the folder in which one Go artifact is built"
    )


def _cache(given: argparse.Namespace) -> int:
    from clusterspec.provisioning.lab.artifacts.__main__ import main

    valued = [f"--{name}={value}" for name in ("only", "source") if (value := getattr(given, name))]
    return main(["--list"] if given.list else valued)
