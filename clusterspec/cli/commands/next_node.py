"""``clusterspec next-node``: whether it is safe to drain and restart the next node, without an inventory.

Each poll takes a snapshot of the cluster's objects and evaluates the drain checks. Each check is reported as one
scenario.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from typing import Literal, NamedTuple
lazy from datetime import UTC, datetime

from clusterspec.cli import parsing
from clusterspec.cli.commands import check as check_command
from clusterspec.cli.output import CommandResult, Status
lazy from clusterspec.check import health
lazy from clusterspec.check.health.nodes.next_node import ANALYZERS
lazy from clusterspec.check.health.scenarios import coverage
lazy from clusterspec.check.health.scenarios.definitions import scenario_of
lazy from clusterspec.check.health.settings import unmatched
lazy from clusterspec.check.health.snapshot import Snapshot
lazy from clusterspec.check.health.snapshots.secret_detail import SecretDetail
lazy from clusterspec.cli import user_settings
lazy from clusterspec.cli.user_settings import UserSettings
lazy from clusterspec.core.findings.finding import Finding
lazy from clusterspec.core.findings.rule import Check
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import LocalVantage
lazy from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually
lazy from clusterspec.reports.text import columns, console
lazy from clusterspec.target import kubeconfig, vantages

_HELP_DETAILS = """\
Checks only what a drain would break or be blocked by, so the result can be green despite unrelated problems.
Changes nothing, and connects only to the API server. With an inventory, `clusterspec run --profile next-node`
also queries the etcd members and the image registries."""
_LIMITATIONS_NOTE = (
    "etcd members and image registries were not checked; use `clusterspec run --profile next-node`"
)
_POLL_INTERVAL_SECONDS = 10.0


@dataclass(frozen=True, slots=True)
class _Result:
    """The result of one scenario. ``why`` explains an "unknown" or "unsupported" verdict."""

    id: str
    name: str
    verdict: Literal["pass", "fail", "unknown", "unsupported"]
    why: str
    problems: Sequence[Finding]


class _Poll(NamedTuple):
    """The results of one poll. ``notes`` reports user settings that match no object."""

    results: list[_Result]
    notes: list[str]


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "next-node",
        "check whether it is safe to drain and restart the next node",
        _run_next_node,
        *("--kubeconfig", "--context"),
        more=_HELP_DETAILS,
    )
    parser.add_argument(
        "--wait",
        type=parsing.parse_seconds,
        default=0,
        metavar="TIME",
        help="retry for up to this long until a node can be drained safely, such as 90s or 20m",
    )
    parser.add_argument(
        "--accepted",
        type=parsing.parse_path,
        metavar="FILE",
        help="a TOML file with [[accepted]] findings, as for check",
    )
    parser.add_argument(
        "--optional-node",
        action="append",
        default=[],
        metavar="NODE",
        help="a node that may be offline (repeatable)",
    )
    parser.add_argument(
        "--disable", action="append", default=[], metavar="REASON", help="disable this rule (repeatable)"
    )
    check_command.add_secrets(parser)
    parser.set_defaults(operators=[], strict=False)


def _run_next_node(args: argparse.Namespace) -> CommandResult:
    settings = user_settings.load_settings(args)
    access = kubeconfig.find(args.kubeconfig, args.context)
    results, notes = _wait_until_safe(
        Api(access.path, LocalVantage(vantages.DISPLAY_NAMES["workstation"])),
        settings,
        args.wait,
        args.secrets or "referenced",
    )
    status = _get_exit_status(results)
    remarks = [*notes, _LIMITATIONS_NOTE]
    scenarios = [
        {
            **asdict(replace(result, problems=())),
            "problems": [problem.as_json() for problem in result.problems],
        }
        for result in results
    ]
    document = {"cluster": access.cluster_name, "scenarios": scenarios, "remarks": remarks}
    return CommandResult("\n".join(_format_results(access.cluster_name, results, remarks)), document, status)


def _wait_until_safe(api: Api, settings: UserSettings, seconds: float, secrets: SecretDetail) -> _Poll:
    """Poll until a drain is safe, and return the last poll. The API may be down while a node restarts."""
    polls: list[_Poll] = []

    def poll() -> Status:
        polls.append(_poll_cluster(api, settings, secrets))
        return _get_exit_status(polls[-1].results)

    if seconds:
        with suppress(NeverHappened):
            timeouts = Timeouts(seconds, every=min(seconds, _POLL_INTERVAL_SECONDS))
            eventually(poll, lambda status: status is Status.OK, expected="it is safe", timeouts=timeouts)
    else:
        poll()
    return polls[-1]


def _poll_cluster(api: Api, settings: UserSettings, secrets: SecretDetail) -> _Poll:
    snapshot = health.capture_snapshot(api, secrets=secrets).with_expectations(
        replace(settings.expectations, before_drain=True)
    )
    return _Poll(
        [_evaluate_check(snapshot, check, settings) for check in ANALYZERS],
        unmatched.describe_unmatched_settings(snapshot),
    )


def _evaluate_check(snapshot: Snapshot, check: Check, settings: UserSettings) -> _Result:
    scenario, check_coverage = scenario_of(check), coverage.measure_coverage(snapshot, check)
    problems = health.evaluate_scenario(snapshot, check, settings.accepted, datetime.now(UTC).date()).open
    if problems:
        return _Result(scenario.id, scenario.title, "fail", "", problems)
    # A kind that could not be listed may hide a PodDisruptionBudget or a running backup.
    if unread := scenario.unread_in(snapshot):
        return _Result(scenario.id, scenario.title, "unknown", f"{unread[0]} objects could not be listed", ())
    if check_coverage.unread_secrets:
        return _Result(scenario.id, scenario.title, "unknown", check_coverage.why, ())
    if check_coverage.extent == "none":
        return _Result(scenario.id, scenario.title, "unsupported", check_coverage.why, ())
    return _Result(scenario.id, scenario.title, "pass", "", ())


def _get_exit_status(results: Sequence[_Result]) -> Status:
    verdicts = {result.verdict for result in results}
    return Status.RED if "fail" in verdicts else Status.UNKNOWN if "unknown" in verdicts else Status.OK


def _format_results(cluster: str, results: Sequence[_Result], remarks: Sequence[str]) -> list[str]:
    style, status = console.Style.for_stream(sys.stdout), _get_exit_status(results)
    safety = {Status.OK: "safe", Status.RED: "not safe"}.get(status, "not known whether it is safe")
    verdict = columns.Column(colours={"pass": "green", "fail": "red", "unknown": "yellow"})
    rows = [
        columns.Row((result.verdict, f"{result.name}{result.why and f': {result.why}'}"))
        for result in results
    ]
    return console.join_blocks(
        (
            style.headline(cluster, f"{safety} to drain the next node", status.colour),
            columns.format_table((verdict, columns.Column()), rows, style),
            console.format_findings(
                (problem for result in results for problem in result.problems), (), style
            ),
            style.notes(remarks),
        )
    )
