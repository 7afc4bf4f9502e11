"""``clusterspec faults``: list or revert the faults that fault-injection tests use.

Injected faults are recorded in a journal, so that they can be reverted even if the run is killed.
"""

import argparse
import sys

from clusterspec.cli import parsing
from clusterspec.cli.output import CommandResult, Failure, Status
from clusterspec.core import paths, suites
lazy from clusterspec.cli import cluster
lazy from clusterspec.lab.faults.catalogue import discover
lazy from clusterspec.lab.faults.injection import CannotInject, get_journal_dir, revert_leftovers
lazy from clusterspec.probes.describe import describe_current
lazy from clusterspec.target.private_ca import trust_ca
lazy from clusterspec.target.provider import ProviderOptions, provider_for


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser, subcommands = parsing.add_command_group(
        commands, "faults", "list the injectable faults, or revert faults left behind by a killed run"
    )
    parser.epilog = "To inject one: clusterspec lab run --fault NAME"
    parsing.add_command(
        subcommands, "list", "list the faults, and the scenarios that fail with each", list_faults
    )
    revert_parser = parsing.add_command(
        subcommands,
        "revert",
        "revert the faults left behind by a killed run",
        revert,
        *("--kubeconfig", "--context"),
        aliases=["mend"],
    )
    parsing.add_shared_option(
        revert_parser,
        "--inventory",
        help=f"the cluster's inventory (default: {suites.INVENTORY}, or else the lab)",
    )


def list_faults(_args: argparse.Namespace) -> CommandResult:
    """List all faults and the scenarios that must detect them."""
    faults = discover().values()
    lines = [
        line
        for fault in faults
        for line in (f"{fault.slug}: {fault.says}", *(f"    {scenario}" for scenario in fault.must_fail))
    ]
    data = [
        {"name": fault.slug, "effect": fault.says, "cause": fault.cause, "must_fail": fault.must_fail}
        for fault in faults
    ]
    return CommandResult("\n".join(lines), {"faults": data})


def revert(args: argparse.Namespace) -> CommandResult:
    """Revert the faults recorded in the cluster's fault journal."""
    inventory = cluster.load_inventory(args, parsing.find_inventory_file(args) or paths.LAB_INVENTORY)
    target = provider_for(inventory, ProviderOptions()).attach()
    try:
        with trust_ca(inventory.cluster.ca_file):
            reverted = revert_leftovers(target, get_journal_dir(target), progress=_print_progress)
    except CannotInject as problem:
        raise Failure(str(problem), Status.RED) from problem
    verb = getattr(args, "done", "reverted")
    return CommandResult(
        f"{verb}: {', '.join(reverted)}" if reverted else "no fault was left", {"reverted": reverted}
    )


def _print_progress(expected: str, observed: object, elapsed: float, within: float) -> None:
    """Print the awaited state and the observed state. `elapsed` and the timeout `within` are in seconds."""
    print(
        f"  … {elapsed:.0f} s of {within:.0f} s: {expected}{describe_current(observed, 120)}", file=sys.stderr
    )
