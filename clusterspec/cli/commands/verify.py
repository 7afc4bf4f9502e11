"""``clusterspec verify``: check whether a commit or a command broke anything.

This module defines and validates the options; `verifying` implements the workflow.
"""

import argparse
import re
import shutil

from clusterspec.cli import parsing
from clusterspec.cli.commands import check, run
from clusterspec.cli.output import CommandResult, Failure
lazy from clusterspec.cli import attempt
lazy from clusterspec.cli.workflows import verifying
lazy from clusterspec.target.inventory.load import describes_cluster

_HELP_DETAILS = """\
Waits until Flux or Argo CD has applied the revision and the rollouts have finished, then checks the cluster.
The result is red for new problems and lost data until they are fixed. It is unknown if the cluster has not settled,
or if nothing has used a changed object.

examples:
  git push && clusterspec verify --revision HEAD
  clusterspec verify --network -- helm upgrade wiki ./wiki"""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "verify",
        "check whether a commit or a command has broken anything; needs only a kubeconfig",
        _run_verify,
        *("--inventory", "--kubeconfig", "--context", "--run-dir"),
        more=_HELP_DETAILS,
    )
    parser.passes = True
    parser.passed_for = "put the command to verify after --"
    parser.usage = "%(prog)s [options] [-- COMMAND ...]"
    parser.add_argument(
        "--revision",
        metavar="COMMIT",
        help="the commit to wait for: a SHA, or any ref in a checkout (default: the checkout's pushed commit)",
    )
    parsing.add_checkout(parser)
    parser.add_argument(
        "--timeout",
        type=parsing.parse_seconds,
        default="10m",
        metavar="TIME",
        help="how long to wait for the cluster to settle (default: 10m)",
    )
    check.add_network(parser, "the read-only scenarios that the change affects")
    parser.add_argument(
        "--profile",
        choices=("none", "smoke", "readonly", "conformance"),
        help="with an inventory: run the scenarios of this profile that the change affects (default: conformance)",
    )
    parser.add_argument(
        "--all-scenarios",
        action="store_true",
        help="also run slow scenarios that the change affects, and continue after a new problem",
    )
    parser.add_argument(
        "--run-cronjobs",
        action="store_true",
        help="run each changed CronJob once, with all of its real effects",
    )
    parser.add_argument(
        "--require-coverage",
        nargs="?",
        const="exercised",
        choices=("exercised", "answered", "ready"),
        help="report unknown unless every changed object has at least this evidence (without a value: "
        "exercised; without the option: ready, for the objects of this change)",
    )
    parser.add_argument(
        "--allow-data-loss",
        action="append",
        default=[],
        type=_parse_pvc,
        metavar="NAMESPACE/NAME",
        help="this PVC was deleted or recreated on purpose (repeatable)",
    )
    parser.add_argument(
        "--accept-changes",
        action="store_true",
        help="accept the changed objects that were not tested, and stop tracking them and their warnings",
    )
    run.add_suite(parser)
    parser.add_argument(
        "--commit-status",
        nargs="?",
        const="",
        metavar="URL",
        help="set the commit status in this repository on Gitea, Forgejo or GitHub (default: the workflow's); "
        "the token is $CLUSTERSPEC_FORGE_TOKEN",
    )
    parser.add_argument(
        "--notify",
        action="store_true",
        help="report the result to the notification channels and issue tracker set in the inventory",
    )
    check.add_scope(parser)
    check.add_expectations(parser)
    check.add_levels(parser)
    check.add_verbosity(parser)


def _parse_pvc(value: str) -> str:
    if not re.fullmatch(r"[a-z0-9-]+/[a-z0-9.-]+", value):
        raise argparse.ArgumentTypeError(f"{value!r} is not a PVC in the form NAMESPACE/NAME")
    return value


def _run_verify(args: argparse.Namespace) -> CommandResult:
    with attempt.record_attempt(args, attempt.name_check_target(args)):
        return _validate_and_verify(args)


def _validate_and_verify(args: argparse.Namespace) -> CommandResult:
    explicit_inventory, args.inventory = args.inventory, parsing.find_inventory_file(args)
    args.inventory_is_implied = args.inventory is not None and explicit_inventory is None
    if args.passed and not shutil.which(args.passed[0]):
        raise Failure(f"there is no program {args.passed[0]}")
    if args.commit_status is not None and not args.revision:
        raise Failure("--commit-status needs the commit: pass it with --revision")
    if args.ca_file and not args.network:
        raise Failure("--ca-file requires --network")
    inventory_options = [name for name in ("notify", "suite") if getattr(args, name)]
    inventory_options += ["profile"] if args.profile not in {None, "none"} else []
    if inventory_options and args.inventory is None:
        raise Failure(f"--{inventory_options[0]} needs an inventory: pass one with --inventory")
    if args.all_scenarios and args.inventory is None and args.network != check.ALL:
        raise Failure("--all-scenarios needs --network, or an inventory")
    # An inventory file may contain only check settings, such as accepted findings. Such a file still configures the
    # health check, but must not cause scenarios to run.
    needs_inventory = (
        explicit_inventory or inventory_options or (args.all_scenarios and args.network != check.ALL)
    )
    if args.inventory and not (needs_inventory or describes_cluster(args.inventory)):
        args.inventory, args.inventory_is_implied = None, False
    return verifying.run_verification(args)
