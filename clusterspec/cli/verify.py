"""``clusterspec verify``: the verdict on one commit, or on what one command has changed."""

from __future__ import annotations

import argparse
import shutil

from clusterspec.cli import check, parsing, run
from clusterspec.cli.output import Answer, Failure

_MORE = """\
It waits until Flux or Argo CD has applied the revision and the rollouts have ended, and then checks the cluster.
It is red only for what is new since the last saved run, and unknown if the cluster has not settled.

examples:
  git push && clusterspec verify --revision HEAD
  clusterspec verify --network -- helm upgrade wiki ./wiki"""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands,
        "verify",
        "say whether a commit or a command has broken anything; needs no inventory",
        _verify,
        *("--inventory", "--kubeconfig", "--context", "--run-dir"),
        more=_MORE,
    )
    parser.passes = True
    parser.passed_for = "the command to verify follows after --"
    parser.usage = "%(prog)s [options] [-- COMMAND ...]"
    parser.add_argument(
        "--revision",
        metavar="COMMIT",
        help="wait for this one: its id, or in a checkout any name (what the checkout has pushed)",
    )
    parsing.add_checkout(parser)
    parser.add_argument(
        "--timeout",
        type=parsing.seconds,
        default="10m",
        metavar="TIME",
        help="for the cluster to settle (10m)",
    )
    check.add_network(parser, "the read-only scenarios that the change touches")
    parser.add_argument(
        "--profile",
        choices=("none", "smoke", "readonly", "conformance"),
        help="with an inventory: the kind of scenarios, of which those run that the change touches (conformance)",
    )
    parser.add_argument(
        "--all-scenarios",
        action="store_true",
        help="of those that the change touches, run the slow ones too, and go on after a new problem",
    )
    run.add_suite(parser)
    parser.add_argument(
        "--commit-status",
        nargs="?",
        const="",
        metavar="URL",
        help="set the status of the commit in this repository on Gitea, Forgejo or GitHub (that of the workflow); "
        "the token is $CLUSTERSPEC_FORGE_TOKEN",
    )
    parser.add_argument("--notify", action="store_true", help="use the inventory's notifications and issues")
    check.add_scope(parser, secrets="names")
    check.add_expectations(parser)
    check.add_levels(parser)
    check.add_forms(parser)


def _verify(given: argparse.Namespace) -> Answer:
    named, given.inventory = given.inventory, parsing.inventory_file(given)
    given.inventory_is_implied = given.inventory is not None and named is None
    if given.passed and not shutil.which(given.passed[0]):
        raise Failure(f"there is no program {given.passed[0]}")
    if given.commit_status is not None and not given.revision:
        raise Failure("--commit-status needs the commit: name it by --revision")
    if given.ca_file and not given.network:
        raise Failure("--ca-file is for the websites that --network asks")
    needing = [name for name in ("notify", "suite") if getattr(given, name)]
    needing += ["profile"] if given.profile not in {None, "none"} else []
    if needing and given.inventory is None:
        raise Failure(f"--{needing[0]} needs an inventory: name one by --inventory")
    if given.all_scenarios and given.inventory is None and given.network != check.ALL:
        raise Failure("--all-scenarios needs --network, or an inventory")
    from clusterspec.cli import verifying
    from clusterspec.inventory.load import describes_cluster

    # A file that only tunes the checks is read for that purpose, and must not start a run of scenarios.
    needs_inventory = named or needing or (given.all_scenarios and given.network != check.ALL)
    if given.inventory and not (needs_inventory or describes_cluster(given.inventory)):
        given.inventory, given.inventory_is_implied = None, False
    return verifying.answer(given)
