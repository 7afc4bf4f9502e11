"""``clusterspec nightly``: run the specification unattended, and report the outcome.

`nightly run` runs the scenarios once, and `nightly install` schedules such runs with systemd or a CronJob.
"""

import argparse
import contextlib
import datetime as dt
import os
import re
from collections.abc import Iterator
from pathlib import Path
lazy from dataclasses import replace

from clusterspec.cli import parsing
from clusterspec.cli.commands import run
from clusterspec.cli.output import CommandResult, Failure, Status
from clusterspec.core import suites
from clusterspec.core.state import atomic
from clusterspec.nightly.profiles import PROFILES
lazy from clusterspec.core import extras, paths
lazy from clusterspec.nightly import command, gate, own_pins, schedules
lazy from clusterspec.nightly.configuration import NightlyConfig, with_fixed_context
lazy from clusterspec.nightly.install import cronjob, intervals, kubernetes, systemd
lazy from clusterspec.nightly.install.cronjob import CronJob
lazy from clusterspec.nightly.install.plan import InstallPlan, NoHeartbeat
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.reports.record import gitignore
lazy from clusterspec.target import provider as providers
lazy from clusterspec.target.credentials import refuse_outside_its_lab
lazy from clusterspec.target.inventory import load
lazy from clusterspec.target.private_ca import trust_ca

_INSTALL_HELP = """\
Writes a systemd service and timer, or applies a CronJob to the cluster. Nightly runs are scheduled only after the
service or a pod has reached the cluster and every notification channel, and has sent a first heartbeat."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    help_text = "run the specification unattended, and report the outcome"
    parser, subcommands = parsing.add_command_group(commands, "nightly", help_text)
    parser.implied = lambda words: "run" if not words or re.match("--(?!help$)", words[0]) else None
    run_parser = parsing.add_command(
        subcommands,
        "run",
        "start a nightly run now (the default)",
        _run_nightly,
        "--context",
        "--request-timeout",
        "--run-dir",
        "--confirm-target",
    )
    _add_run_options(run_parser)
    parser.default_command = run_parser
    shared = ("--inventory", "--context", "--confirm-target")
    _add_install_options(
        parsing.add_command(
            subcommands,
            "install",
            "schedule nightly runs, and wait for a first heartbeat",
            _install_schedule,
            *shared,
            more=_INSTALL_HELP,
        )
    )


def _add_scenario_options(parser: parsing.Parser) -> None:
    run.add_suite(parser)
    parser.add_argument(
        "--profile",
        choices=PROFILES,
        default="conformance",
        help="the scenarios to run (default: conformance)",
    )
    parser.add_argument(
        "--scenario",
        action="append",
        default=[],
        metavar="NAME",
        help="run only this id, feature or category, as a schedule beside the nightly run (repeatable)",
    )


def _add_run_options(parser: parsing.Parser) -> None:
    parsing.add_shared_option(parser, "--inventory", action="append")
    _add_scenario_options(parser)
    mode_group = parser.add_mutually_exclusive_group()
    mode_group.add_argument(
        "--gate",
        choices=("before", "after"),
        help="check an upgrade for regressions: run with `before`, upgrade, then run with `after`",
    )
    mode_group.add_argument(
        "--test-channels", action="store_true", help="only send a test message to each notification channel"
    )
    mode_group.add_argument(
        "--first-heartbeat",
        action="store_true",
        help="only test access to the cluster and each channel, and send a heartbeat",
    )
    parser.add_argument(
        "--shard", metavar="I/N@NIGHT", help="run shard I of N; shard 0 merges the results and reports them"
    )
    parser.add_argument("--name", help="with --scenario: the name of the schedule (default: journeys)")
    parser.add_argument(
        "--pages",
        type=parsing.parse_path,
        metavar="FOLDER",
        help="publish the reports here instead of in nightly.pages",
    )
    parser.add_argument(
        "--every",
        type=_parse_interval,
        metavar="INTERVAL",
        help="the interval at which a timer starts this run",
    )


def _add_install_options(parser: parsing.Parser) -> None:
    _add_scenario_options(parser)
    parser.add_argument(
        "--scheduler",
        choices=("systemd", "kubernetes"),
        default="systemd",
        help="the scheduler to use (default: systemd)",
    )
    schedule_group = parser.add_mutually_exclusive_group()
    schedule_group.add_argument(
        "--at", type=_parse_time, default="01:00", metavar="HH:MM", help="the start time (default: 01:00)"
    )
    schedule_group.add_argument(
        "--every",
        type=_parse_interval,
        metavar="INTERVAL",
        help="run at this interval (5m to 12h) instead of once a night",
    )
    parser.add_argument(
        "--time-zone",
        metavar="ZONE",
        help="the time zone of --at (default: the machine's, or UTC for a CronJob)",
    )
    parser.add_argument(
        "--wait",
        type=_parse_seconds,
        default=600,
        metavar="SECONDS",
        help="how long to wait for the heartbeat (default: 600)",
    )
    parser.add_argument(
        "--write-to",
        type=parsing.parse_path,
        metavar="FOLDER",
        help="only write the units or manifests to this folder",
    )
    parser.add_argument(
        "--name",
        help="with --scenario: the name of the schedule (default: journeys); otherwise that of the systemd units "
        "(default: the cluster name)",
    )
    parser.add_argument("--image", help="kubernetes: the clusterspec container image")
    parser.add_argument(
        "--shards",
        type=int,
        metavar="N",
        help="kubernetes: split each run across N additional pods (default: 0)",
    )
    parser.add_argument(
        "--wide-rights",
        action="store_true",
        help="kubernetes: let the pods read every Secret, and exec into every pod",
    )
    parser.add_argument(
        "--serve-pages",
        action="store_true",
        help="kubernetes: serve the reports through the Service clusterspec-pages",
    )


def _parse_time(text: str) -> dt.time:
    if match := re.fullmatch(r"([01]?\d|2[0-3]):([0-5]\d)", text):
        return dt.time(int(match[1]), int(match[2]))
    raise argparse.ArgumentTypeError(f"{text} is not a time from 00:00 to 23:59")


def _parse_interval(text: str) -> int:
    try:
        return intervals.parse(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def _parse_seconds(text: str) -> int:
    if re.fullmatch(r"[1-9]\d{0,4}", text):
        return int(text)
    raise argparse.ArgumentTypeError(f"{text} is not a number from 1 to 99999")


def _default_inventory() -> Path:
    if not Path(suites.INVENTORY).is_file():
        raise Failure(
            f"there is no {suites.INVENTORY} in this folder\n"
            "  to do: pass one with --inventory, or create one with `clusterspec init`"
        )
    return Path(suites.INVENTORY)


def _find_suite(args: argparse.Namespace, file: Path) -> Path | None:
    """Find the user's own suite, in the same way as `clusterspec run`."""
    if args.suite and not suites.is_own(args.suite):
        raise Failure(f"--suite: {args.suite} has no conftest.py that loads the plugin {suites.PLUGIN}")
    return next((suite.root for suite in suites.find_suites(args.suite, file) if suite.own), None)


def _run_nightly(args: argparse.Namespace) -> CommandResult:
    extras.require("nightly")
    if args.gate and args.scenario:
        raise Failure("--scenario cannot be combined with --gate")
    try:
        index = command.parse_shard(args.shard) if args.shard else None
        file, shard, runs_dir = command.select_inventory(
            args.inventory or [Path(suites.INVENTORY)],
            index,
            args.run_dir or paths.default_runs_dir(Path.cwd()),
        )
    except ValueError as error:
        raise Failure(str(error)) from None
    command.prepare_process()
    stack = contextlib.ExitStack()
    with command.record_startup_error(args, file, shard, runs_dir):
        if not args.inventory:
            _default_inventory()
        original_inventory = load(file)
        inventory = with_fixed_context(original_inventory, args.context)
        if args.pages:
            inventory = replace(inventory, nightly=replace(inventory.nightly, pages=args.pages.absolute()))
        refuse_outside_its_lab(inventory)
        provider = providers.provider_for(inventory, providers.ProviderOptions())
        config = NightlyConfig(
            inventory=inventory,
            file=file.absolute(),
            profile=args.profile,
            out=runs_dir.absolute(),
            root=paths.ROOT,
            provider=provider,
            confirmed=args.confirm_target,
            shard=shard,
            implicit_context=not (args.context or original_inventory.names_cluster),
            suite=_find_suite(args, file),
        )
        config = schedules.configure(config, args.scenario, args.name, args.every)
        stack.enter_context(trust_ca(inventory.cluster.ca_file))
    with stack:
        if not args.test_channels:
            gitignore.create_ignored_folder(runs_dir.absolute())
        if args.gate:
            result = gate.run(own_pins.configure_pins(config, making=False), args.gate)
        else:
            result = command.run(config, test=args.test_channels, first=args.first_heartbeat)
    return CommandResult(data=result.data, status=result.status)


def _install_schedule(args: argparse.Namespace) -> CommandResult:
    extras.require("nightly")
    in_cluster = args.scheduler == "kubernetes"
    kubernetes_options = {
        "--image": args.image,
        "--shards": args.shards,
        "--wide-rights": args.wide_rights,
        "--serve-pages": args.serve_pages,
    }
    systemd_options = {"--name": args.name and not args.scenario}
    if invalid_options := [
        option for option, value in (systemd_options if in_cluster else kubernetes_options).items() if value
    ]:
        raise Failure(f"{invalid_options[0]} needs --scheduler={'systemd' if in_cluster else 'kubernetes'}")
    plan = _build_plan(args)
    if in_cluster:
        schedule = cronjob.CronJob(
            plan, args.image or "", args.shards or 0, args.wide_rights, args.serve_pages
        )
        schedule.check()
        steps = _apply_cronjob(schedule, args.context)
    else:
        schedule = systemd.Service(plan)
        steps = systemd.install(schedule)
    if args.write_to:
        written = _write_files(schedule.files(), args.write_to)
        lines = [*(f"wrote {file}" for file in written), *schedule.by_hand(), plan.advice]
        return CommandResult("\n".join(lines), {"installed": False, "files": written})
    try:
        for step in steps:
            print(step, flush=True)
    except NoHeartbeat as error:
        raise Failure(str(error), Status.RED) from None
    return CommandResult(plan.advice, {"installed": True, "scheduler": args.scheduler})


def _build_plan(args: argparse.Namespace) -> InstallPlan:
    """Collect and validate the settings of the schedule to install."""
    file = Path(os.path.normpath((args.inventory or _default_inventory()).absolute()))
    if args.scheduler == "systemd":
        systemd.use_owner_home(file)
    original_inventory = load(file)
    applies_cronjob = args.scheduler == "kubernetes" and not args.write_to
    has_cluster = original_inventory.cluster.provider != "none"
    if applies_cronjob and not (has_cluster or args.context):
        raise Failure(
            f"{file} names no cluster to install the CronJob in\n  to do: add --context=NAME or --write-to=FOLDER"
        )
    inventory = with_fixed_context(original_inventory, args.context if has_cluster else None)
    default_name = file.stem if file.parent == systemd.CONFIG_DIR else inventory.cluster.name
    schedule = schedules.check_name(args.name or schedules.DEFAULT_NAME) if args.scenario else ""
    plan = InstallPlan(
        inventory=inventory,
        file=file,
        name=default_name if schedule else args.name or default_name,
        schedule=schedule,
        selectors=tuple(args.scenario),
        profile=args.profile,
        confirmed=args.confirm_target,
        at=args.at,
        every=args.every,
        zone=args.time_zone,
        within=args.wait,
        suite=_find_suite(args, file),
        context=None if inventory.cluster == original_inventory.cluster else inventory.cluster.context,
    )
    plan.check()
    schedules_writes = args.scheduler == "systemd" and args.profile != "readonly"
    if (applies_cronjob or schedules_writes) and not (args.context or original_inventory.names_cluster):
        raise Failure(
            f"{'installing a CronJob' if applies_cronjob else f'the profile {args.profile}'} can change "
            f"the cluster, but {file} does not identify the target cluster\n"
            f"  to do: add --context={inventory.cluster.context}, or run `clusterspec init`",
            Status.REFUSED,
        )
    return plan


def _apply_cronjob(schedule: CronJob, context: str | None) -> Iterator[str]:
    inventory = schedule.plan.inventory
    if inventory.cluster.provider == "none":
        cluster = replace(inventory.cluster, name=context, provider="existing", context=context)
        inventory = replace(inventory, cluster=cluster)
    target = providers.provider_for(inventory, providers.ProviderOptions()).attach()
    yield f"installing the CronJob in cluster {target.name} (identity {target.identity})"
    yield from kubernetes.install(schedule, Api(target.kubeconfig, target.vantages["workstation"]))


def _write_files(files: dict[str, str], folder: Path) -> list[Path]:
    for name, text in files.items():
        atomic.save(folder / name, text.encode())
    return [folder / name for name in files]
