"""Run the specification unattended, as `clusterspec nightly` does: python -m nightly --inventory=FILE.

Exit status: 0 green, 1 red, 2 unknown, 3 refused. docs/nightly.md explains it.
"""

import argparse
import contextlib
import sys
from collections.abc import Callable
from pathlib import Path

from clusterspec import paths
from clusterspec.inventory import Inventory, load
from clusterspec.inventory.problem import UserError
from clusterspec.nightly import _schedules, command, own_pins
from clusterspec.nightly.configuration import NightlyConfig, with_fixed_context
from clusterspec.nightly.install import intervals
from clusterspec.nightly.outcome import Outcome
from clusterspec.nightly.profiles import PROFILES
from clusterspec.provisioning.credentials import refuse_outside_its_lab
from clusterspec.provisioning.private_ca import trust_ca
from clusterspec.provisioning.provider import Provider, ProviderOptions, provider_for
from clusterspec.reports import gitignore
from clusterspec.verify import gate

ROOT = paths.ROOT
INTERRUPTED = command.EXIT_INTERRUPTED


def main(
    arguments: list[str] | None = None,
    root: Path = ROOT,
    provide: Callable[[Inventory, ProviderOptions], Provider] = provider_for,
) -> int:
    """Run the nightly command and return its exit status.

    `root` is the checkout that contains the scenarios. `provide` creates the provider, which builds or connects to
    the inventory's cluster.
    """
    args = _parse_arguments(root, arguments)
    command.prepare_process()
    stack = contextlib.ExitStack()
    try:
        with command.record_startup_error(args, args.inventory, args.shard, args.run_dir):
            original_inventory = load(args.inventory)
            inventory = with_fixed_context(original_inventory)
            refuse_outside_its_lab(inventory)
            config = NightlyConfig(
                inventory=inventory,
                file=args.inventory.absolute(),
                tier=args.tier,
                out=args.run_dir.absolute(),
                root=root,
                provider=provide(inventory, ProviderOptions()),
                confirmed=args.confirm_target,
                shard=args.shard,
                implicit_context=not original_inventory.names_cluster,
            )
            config = _schedules.configure(config, args.scenario, args.name, args.every)
            stack.enter_context(trust_ca(inventory.cluster.ca_file))
    except UserError as problem:
        print(f"error: {problem}", file=sys.stderr)
        return Outcome.UNKNOWN
    if not args.test_channels:
        gitignore.create_ignored_folder(args.run_dir.absolute())
    with stack:
        if args.gate:
            return gate.run(own_pins.configure_pins(config, making=False), args.gate).status
        return command.run(config, test=args.test_channels, first=args.first_heartbeat).status


def _parse_arguments(root: Path, arguments: list[str] | None) -> argparse.Namespace:
    """Parse the command line, and use the `--shard` index to select the inventory, shard and run folder."""
    parser = _build_parser(root)
    args = parser.parse_args(arguments)
    try:
        args.inventory, args.shard, args.run_dir = command.select_inventory(
            args.inventory, args.shard, args.run_dir
        )
    except ValueError as error:
        parser.error(str(error))
    if args.gate and args.scenario:
        parser.error("--scenario cannot be combined with --gate")
    return args


def _build_parser(root: Path) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m nightly", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--inventory",
        type=Path,
        action="append",
        required=True,
        metavar="FILE",
        help="the cluster's inventory; with --shard, you can pass several, and each uses N + 1 shard indexes",
    )
    parser.add_argument(
        "--profile",
        "--tier",
        dest="tier",
        choices=PROFILES,
        default="conformance",
        help="the scenarios to run (default: conformance)",
    )
    parser.add_argument(
        "--scenario",
        action="append",
        default=[],
        metavar="NAME",
        help="run only this id, feature or category, with a history of its own (repeatable)",
    )
    parser.add_argument("--name", help="with --scenario: the name of the schedule (default: journeys)")
    parser.add_argument(
        "--every",
        type=intervals.parse,
        metavar="INTERVAL",
        help="the interval at which a timer starts this run",
    )
    parser.add_argument(
        "--run-dir",
        type=Path,
        default=root / "reports/out",
        metavar="FOLDER",
        help="the folder of saved runs (default: reports/out)",
    )
    parser.add_argument(
        "--confirm-target",
        metavar="NAME",
        help="name of a cluster, other than the lab, that may be disrupted",
    )
    parser.add_argument(
        "--gate", choices=gate.STEPS, help="run before and after an upgrade, and compare the results"
    )
    parser.add_argument(
        "--shard",
        type=command.parse_shard,
        metavar="I/N@NIGHT",
        help="run shard I of N; shard 0 waits for the others, merges their results and reports them. "
        "NIGHT is any name that is unique to this nightly run",
    )
    parser.add_argument(
        "--test-channels", action="store_true", help="only send a test message to each notification channel"
    )
    parser.add_argument(
        "--first-heartbeat",
        action="store_true",
        help="only test access to the cluster and each channel, and send a heartbeat",
    )
    return parser


if __name__ == "__main__":
    sys.exit(main())
