"""``clusterspec nightly``: run the specification unattended, and report the outcome."""

from __future__ import annotations

import argparse
import datetime as dt
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec import suites
from clusterspec.cli import parsing, run
from clusterspec.cli.output import Answer, Failure, Status
from clusterspec.nightly.profiles import PROFILES

if TYPE_CHECKING:
    from clusterspec.nightly.install.cronjob import CronJob
    from clusterspec.nightly.install.plan import Plan

_INSTALL = """\
Writes a systemd service and timer, or applies a CronJob to the cluster. Nightly runs are scheduled only after the
service or a pod has reached the cluster and every notification channel, and has sent a first heartbeat."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    about = "run the specification unattended, and report the outcome"
    parser, below = parsing.group(commands, "nightly", about)
    parser.implied = lambda words: "run" if not words or re.match("--(?!help$)", words[0]) else None
    run_parser = parsing.command(
        below, "run", "start a nightly run now (the default)", _night, "--context", "--run-dir", "--confirm-target"
    )
    _add_run(run_parser)
    parser.default_command = run_parser
    shared = ("--inventory", "--context", "--confirm-target")
    _add_install(
        parsing.command(
            below,
            "install",
            "schedule nightly runs, and wait for a first heartbeat",
            _install,
            *shared,
            more=_INSTALL,
        )
    )


def _add_scenarios(parser: parsing.Parser) -> None:
    run.add_suite(parser)
    parser.add_argument(
        "--profile", "--tier", choices=PROFILES, default="conformance", help="the scenarios to run (default: conformance)"
    )


def _add_run(parser: parsing.Parser) -> None:
    parsing.add(parser, "--inventory", action="append")
    _add_scenarios(parser)
    instead = parser.add_mutually_exclusive_group()
    instead.add_argument("--gate", choices=("before", "after"), help="run before and after an upgrade")
    instead.add_argument(
        "--test-channels", action="store_true", help="only send a test message to each notification channel"
    )
    instead.add_argument(
        "--first-heartbeat",
        action="store_true",
        help="only test access to the cluster and each channel, and send a heartbeat",
    )
    parser.add_argument(
        "--shard", metavar="I/N@NIGHT", help="run shard I of N; shard 0 merges the results and reports them"
    )


def _add_install(parser: parsing.Parser) -> None:
    _add_scenarios(parser)
    parser.add_argument("--scheduler", choices=("systemd", "kubernetes"), default="systemd", help="the scheduler to use (default: systemd)")
    when = parser.add_mutually_exclusive_group()
    when.add_argument(
        "--at", type=_time, default="01:00", metavar="HH:MM", help="the start time (default: 01:00)"
    )
    when.add_argument(
        "--every", type=_interval, metavar="INTERVAL", help="run this often instead, from 5m to 12h"
    )
    parser.add_argument("--time-zone", metavar="ZONE", help="the time zone of --at (default: the machine's, or UTC for a CronJob)")
    parser.add_argument(
        "--wait",
        type=_seconds,
        default=600,
        metavar="SECONDS",
        help="how long to wait for the heartbeat (default: 600)",
    )
    parser.add_argument(
        "--write-to",
        type=parsing.path,
        metavar="FOLDER",
        help="only write the units or manifests to this folder",
    )
    parser.add_argument("--name", help="systemd: the name of the units (default: the cluster name)")
    parser.add_argument("--image", help="kubernetes: the clusterspec container image")
    parser.add_argument(
        "--shards", type=int, metavar="N", help="kubernetes: split each run across N additional pods (default: 0)"
    )
    parser.add_argument(
        "--wide-rights",
        action="store_true",
        help="kubernetes: let the pods read every Secret, and exec into every pod",
    )


def _time(text: str) -> dt.time:
    if found := re.fullmatch(r"([01]?\d|2[0-3]):([0-5]\d)", text):
        return dt.time(int(found[1]), int(found[2]))
    raise argparse.ArgumentTypeError(f"{text} is not a time from 00:00 to 23:59")


def _interval(text: str) -> int:
    from clusterspec.nightly.install import intervals

    try:
        return intervals.parse(text)
    except ValueError as wrong:
        raise argparse.ArgumentTypeError(str(wrong)) from None


def _seconds(text: str) -> int:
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


def _suite(given: argparse.Namespace, file: Path) -> Path | None:
    """Find the user's own suite, in the same way as `clusterspec run`."""
    if given.suite and not suites.is_own(given.suite):
        raise Failure(f"--suite: {given.suite} has no conftest.py that names {suites.PLUGIN}")
    return next((each.root for each in suites.found(given.suite, file) if each.own), None)


def _night(given: argparse.Namespace) -> Answer:
    from clusterspec import extras, paths

    extras.require("nightly")
    from clusterspec.inventory import load
    from clusterspec.nightly import command, own_pins
    from clusterspec.nightly.order import Order, with_fixed_context
    from clusterspec.provisioning.credentials import refuse_outside_its_lab
    from clusterspec.provisioning.private_ca import trust_ca
    from clusterspec.provisioning.provider import Options, provider_for
    from clusterspec.reports import ignoring

    try:
        index = command.shard(given.shard) if given.shard else None
        file, shard, out = command.chosen(
            given.inventory or [_default_inventory()], index, given.run_dir or paths.runs(Path.cwd())
        )
    except ValueError as wrong:
        raise Failure(str(wrong)) from None
    command.prepare()
    described = load(file)
    inventory = with_fixed_context(described, given.context)
    refuse_outside_its_lab(inventory)
    provider = provider_for(inventory, Options())
    order = Order(
        inventory=inventory,
        file=file.absolute(),
        tier=given.profile,
        out=out.absolute(),
        root=paths.ROOT,
        provider=provider,
        confirmed=given.confirm_target,
        shard=shard,
        implicit_context=not (given.context or described.names_cluster),
        suite=_suite(given, file),
    )
    with trust_ca(inventory.cluster.ca_file):
        if not given.test_channels:
            ignoring.make(order.out)
        if given.gate:
            from clusterspec.verify import gate

            result = gate.run(own_pins.used(order, making=False), given.gate)
        else:
            result = command.run(order, test=given.test_channels, first=given.first_heartbeat)
    return Answer(data=result.data, status=result.status)


def _install(given: argparse.Namespace) -> Answer:
    from clusterspec import extras

    extras.require("nightly")
    from clusterspec.nightly.install import cronjob, systemd
    from clusterspec.nightly.install.plan import NoHeartbeat

    in_cluster = given.scheduler == "kubernetes"
    own = {"--image": given.image, "--shards": given.shards, "--wide-rights": given.wide_rights}
    if others := [
        option for option, value in ({"--name": given.name} if in_cluster else own).items() if value
    ]:
        raise Failure(f"{others[0]} needs --scheduler={'systemd' if in_cluster else 'kubernetes'}")
    plan = _plan(given)
    if in_cluster:
        nights = cronjob.CronJob(plan, given.image or "", given.shards or 0, given.wide_rights)
        nights.check()
        steps = _applied(nights)
    else:
        nights = systemd.Service(plan)
        steps = systemd.install(nights)
    if given.write_to:
        written = _written(nights.files(), given.write_to)
        lines = [*(f"wrote {each}" for each in written), *nights.by_hand(), plan.advice]
        return Answer("\n".join(lines), {"installed": False, "files": written})
    try:
        for step in steps:
            print(step, flush=True)
    except NoHeartbeat as missing:
        raise Failure(str(missing), Status.RED) from None
    return Answer(plan.advice, {"installed": True, "scheduler": given.scheduler})


def _plan(given: argparse.Namespace) -> Plan:
    from clusterspec.inventory import load
    from clusterspec.nightly.install import systemd
    from clusterspec.nightly.install.plan import Plan
    from clusterspec.nightly.order import with_fixed_context

    file = Path(os.path.normpath((given.inventory or _default_inventory()).absolute()))
    if given.scheduler == "systemd":
        systemd.take_home_of_owner(file)
    described = load(file)
    inventory = with_fixed_context(described, given.context)
    name = given.name or (file.stem if file.parent == systemd.CONFIGURATION else inventory.cluster.name)
    plan = Plan(
        inventory=inventory,
        file=file,
        name=name,
        profile=given.profile,
        confirmed=given.confirm_target,
        at=given.at,
        every=given.every,
        zone=given.time_zone,
        within=given.wait,
        suite=_suite(given, file),
        context=None if inventory.cluster == described.cluster else inventory.cluster.context,
    )
    plan.check()
    applies_cronjob = given.scheduler == "kubernetes" and not given.write_to
    schedules_writes = given.scheduler == "systemd" and given.profile != "readonly"
    if (applies_cronjob or schedules_writes) and not (given.context or described.names_cluster):
        raise Failure(
            f"{'installing a CronJob' if applies_cronjob else f'the profile {given.profile}'} can change "
            f"the cluster, but {file} does not say which cluster\n"
            f"  to do: add --context={inventory.cluster.context}, or run `clusterspec init`",
            Status.REFUSED,
        )
    return plan


def _applied(nights: CronJob) -> Iterator[str]:
    from clusterspec.nightly.install import kubernetes
    from clusterspec.probes.cluster.kubeapi import Api
    from clusterspec.provisioning.provider import Options, provider_for

    target = provider_for(nights.plan.inventory, Options()).attach()
    yield f"installing in {target.name}, whose identity is {target.identity}"
    yield from kubernetes.install(nights, Api(target.kubeconfig, target.vantages["workstation"]))


def _written(files: dict[str, str], folder: Path) -> list[Path]:
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        (folder / name).write_text(text, encoding="utf-8")
    return [folder / name for name in files]
