"""``clusterspec lab run``: build the lab from scratch, test it, and write the report."""

import argparse
import os
import subprocess
import sys
from pathlib import Path

from clusterspec.cli import parsing
from clusterspec.cli.commands import run
from clusterspec.cli.output import CommandResult, Status
from clusterspec.core import extras, paths
lazy from clusterspec.cli import session
lazy from clusterspec.cli.attempt import record_attempt
lazy from clusterspec.lab import fixed_settings, variants
lazy from clusterspec.lab.artifacts import build
lazy from clusterspec.lab.variants import composition
lazy from clusterspec.target.inventory import load
lazy from clusterspec.target.inventory.problem import UserError

DEFAULT_MARKERS = "not disruptive and not destroys and not thorough"
"""The default marker expression: scenarios that test a single build within minutes."""
_WORKERS = "auto"
_HELP_DETAILS = """\
By default, runs the conformance scenarios and the bootstrap scenarios that do not destroy the lab.
`--profile all` adds destroying and rebuilding the lab, the testssl.sh scan and the disruptive scenarios."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    help_text = "install missing dependencies, build the lab from scratch, test it, and write the report"
    parser = parsing.add_command(commands, "run", help_text, _run_lab, "--run-dir", more=_HELP_DETAILS)
    add_inventory(parser)
    run.add_selection(parser, "all")
    parser.set_defaults(workers=_WORKERS)
    parser.add_argument("--keep", action="store_true", help="keep the lab after the run")


def add_inventory(parser: argparse.ArgumentParser) -> None:
    """Add the options that select the lab."""
    parsing.add_shared_option(
        parser, "--inventory", default=paths.LAB_INVENTORY, help="use a different lab inventory"
    )
    help_text = "a variant of the lab, such as `owner`; may be repeated"
    parser.add_argument("--variant", action="append", default=[], metavar="NAME", help=help_text)


def resolve_inventory(args: argparse.Namespace) -> Path:
    """Return the inventory file that ``--inventory`` and ``--variant`` select."""
    if not getattr(args, "variant", None):
        return args.inventory
    return composition.compose_inventory(args.variant, args.inventory)


def build_selection_options(args: argparse.Namespace) -> list[str]:
    """Return the pytest options that select the scenarios."""
    is_default = not (args.profile or args.marks or args.scenarios)
    return [
        *(["-m", DEFAULT_MARKERS] if is_default else []),
        *run.build_selection_options(args),
        *(["--keep"] if args.keep else []),
    ]


def _run_lab(args: argparse.Namespace) -> CommandResult | Status:
    if args.no_report:
        return _build_and_test(args)
    with record_attempt(args, args.inventory.stem) as attempt:
        result = _build_and_test(args)
        if result is Status.USAGE:
            attempt.fail("this machine cannot be set up for the lab")
        return result


def _build_and_test(args: argparse.Namespace) -> CommandResult | Status:
    extras.require("lab")
    args.inventory = resolve_inventory(args)
    inventory = load(args.inventory)
    if inventory.cluster.provider != "lab":
        raise UserError(f"{args.inventory} does not describe a lab", "run it with `clusterspec run`")
    fixed_settings.check(inventory)
    # setup.sh checks this machine before installing anything, and prints its own errors.
    level = "minimal" if variants.find_subset(inventory.cluster.variants) else "lab"
    setup = ["bash", str(paths.ROOT / "setup.sh"), sys.executable, "-", level]
    if subprocess.run(setup, stdout=sys.stderr.fileno(), check=False).returncode:
        return Status.USAGE
    # Put the lab's cached programs on PATH, because scenarios need kubectl and this machine may not have it. The
    # bootstrap builds any program that is not cached yet.
    programs = build.programs(inventory.cluster.kubernetes_version, inventory.cluster.variants)
    os.environ["PATH"] += f"{os.pathsep}{programs}"
    session_result = session.run(
        ["--no-header", *session.build_pytest_options(args), *build_selection_options(args)]
    )
    return session_result.short_answer if args.short else session_result.answer
