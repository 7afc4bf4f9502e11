"""``clusterspec rebuild``: destroy a cluster of yours and build it again, by your own layers and procedure."""

from __future__ import annotations

import argparse
import shlex
import sys
from typing import TYPE_CHECKING

from clusterspec.cli import parsing
from clusterspec.cli.answer import Answer, Failure, Status

if TYPE_CHECKING:
    from clusterspec.provisioning.rebuild.agreement import Agreement

INTERRUPTED = "if something was destroyed, repeat the command with --resume"
_TYPED = 8


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    add_arguments(
        parsing.command(
            commands,
            "rebuild",
            "destroy a cluster of yours and build it again, by your own layers and procedure",
            rebuild,
            more="The first run only plans. It prints what would be deleted, and by which options you agree to it.",
        )
    )


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the options. What is destroyed is always named: no inventory is taken from the working folder."""
    parser.set_defaults(interrupted=INTERRUPTED)
    parsing.add(parser, "--inventory", required=True, help="the description of the cluster")
    parsing.add(parser, "--confirm-target", help="the name of the cluster, as consent to destroy it")
    parser.add_argument("--confirm-plan", metavar="SHA256", help="the hash that the first run printed")
    parser.add_argument("--resume", action="store_true", help="continue a rebuild that was cut")
    parser.add_argument("--destroy-only", action="store_true", help="stop before the procedure")


def rebuild(given: argparse.Namespace) -> Answer:
    """Plan, or with consent destroy and build."""
    from clusterspec.inventory import load
    from clusterspec.inventory.problem import Problem
    from clusterspec.provisioning.consent import Consent
    from clusterspec.provisioning.events import Console
    from clusterspec.provisioning.rebuild import start

    inventory = load(given.inventory, destroyed=given.resume)
    consent = Consent(given.confirm_target, given.confirm_plan, resume=given.resume)
    with start.rebuild(inventory, consent, Console(), _agrees) as run:
        try:
            run.go((*run.destruction, *(() if given.destroy_only else run.construction)))
        except Problem as problem:
            raise Failure(str(problem), Status.RED) from problem
    name = inventory.cluster.name
    data = {"cluster": name, "destroyed": True, "rebuilt": not given.destroy_only}
    if given.destroy_only:
        return Answer(f"{name} was destroyed. To build it, replace --destroy-only by --resume.", data)
    judge = shlex.join(["clusterspec", "run", f"--inventory={given.inventory}"])
    return Answer(f"{name} was rebuilt. Now update cluster.identity, and judge it:\n  {judge}", data)


def _agrees(agreement: Agreement) -> bool:
    """Ask on a terminal."""
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        return False
    print(agreement)
    typed = input(f"The plan is {agreement.digest}.\nType its first {_TYPED} characters to agree: ")
    return typed.strip() == agreement.digest[:_TYPED]
