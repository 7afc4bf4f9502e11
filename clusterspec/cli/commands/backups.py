"""``clusterspec backups``: list each PVC and database with its backups."""

import argparse
import sys
from collections.abc import Sequence
from dataclasses import asdict
from functools import partial
from pathlib import Path
lazy from datetime import UTC, datetime

from clusterspec.cli import parsing
from clusterspec.cli.commands import check
from clusterspec.cli.output import CommandResult, Failure, Status
lazy from clusterspec.check import health
lazy from clusterspec.check.health.backups import data, memory, table
lazy from clusterspec.check.health.backups.table import Row
lazy from clusterspec.check.health.secrets.unread import find_unread_secrets
lazy from clusterspec.check.health.settings import unmatched
lazy from clusterspec.check.health.settings.expectations import Expectations
lazy from clusterspec.check.health.snapshot import Snapshot
lazy from clusterspec.cli import user_settings
lazy from clusterspec.cli.discovery.scope import read_permitted_scope
lazy from clusterspec.cli.results import backups_table, check_result
lazy from clusterspec.core import paths
lazy from clusterspec.core.text import pluralize
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import LocalVantage
lazy from clusterspec.reports.record.causes import finding_to_cause
lazy from clusterspec.reports.text import console
lazy from clusterspec.target import kubeconfig, vantages

_HELP_DETAILS = """\
Reads VolSync, Kopiur, Velero, K8up, CloudNativePG, Longhorn, VolumeSnapshots and CronJobs, and changes nothing.
The result is red if a backup fails, is overdue or was removed, or if data is lost. Data that never had a backup is
listed, but is red only if it is in [[cluster.promised_backups]]. A backup counts only if one of its runs included
this exact PVC. To verify that a backup can be restored, set up a restore test (docs/check/backups.md)."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "backups",
        "list each PVC and database with its backups",
        _run_backups,
        *("--kubeconfig", "--context", "--run-dir"),
        more=_HELP_DETAILS,
    )
    check.add_scope(parser)
    parser.add_argument(
        "--snapshot",
        type=parsing.parse_path,
        metavar="FILE",
        help="read a snapshot file instead of the cluster, as `clusterspec check` does",
    )
    parser.add_argument(
        "--accepted",
        type=parsing.parse_path,
        metavar="FILE",
        help="a TOML file, such as an inventory, with [[accepted]] findings and [[cluster.promised_backups]]",
    )
    parser.add_argument(
        "--forget",
        action="append",
        default=[],
        metavar="NAMESPACE/NAME",
        help="stop expecting a backup of this PVC or database (repeatable)",
    )
    check.add_levels(parser)
    parser.set_defaults(optional_node=[], operators=[])


def _run_backups(args: argparse.Namespace) -> CommandResult:
    live_only = ("kubeconfig", "context", "run_dir", "no_logs", "forget")
    if args.snapshot and (options := [name for name in live_only if getattr(args, name)]):
        raise Failure(f"--snapshot cannot be combined with --{options[0].replace('_', '-')}")
    settings = user_settings.load_settings(args)
    with check_result.without_garbage_collection():
        read_snapshot = _load_snapshot if args.snapshot else _take_snapshot
        name, snapshot, notes = read_snapshot(args, settings.expectations)
        try:
            findings = health.evaluate_scenario(
                snapshot, "backups", settings.accepted, datetime.now(UTC).date()
            )
            rows = table.build_rows(snapshot)
        except health.MALFORMED_OBJECT_ERRORS as error:
            if not args.snapshot:
                raise
            raise Failure(
                f"{args.snapshot} cannot be read: it contains a malformed Kubernetes object"
            ) from error
    notes, gaps = [*notes, *unmatched.describe_unmatched_settings(snapshot)], _describe_gaps(snapshot, rows)
    status = Status.RED if findings.open else Status.UNKNOWN if gaps else Status.OK
    style = console.Style.for_stream(sys.stdout)
    summary = f"{table.format_headline(rows)}; {pluralize(len(findings.open), 'problem')}"
    blocks = (
        style.headline(name, summary, status.colour),
        backups_table.format_table(rows, snapshot.taken, style),
        console.format_findings(findings.open, findings.warnings, style, snapshot.taken),
        [
            *style.accepted(finding_to_cause(*pair) for pair in findings.accepted),
            *style.notes((*notes, *gaps)),
        ],
    )
    document = {
        "headline": summary,
        "without_backup": table.count_without_backup(rows),
        "cluster": name,
        "taken": snapshot.taken.isoformat(),
        "namespace": snapshot.namespace or None,
        "data": [asdict(row) for row in rows],
        "problems": [finding.as_json() for finding in findings.open],
        "warnings": [finding.as_json() for finding in findings.warnings],
        "accepted": [
            f"{finding.object}: {finding.reason} ({reason})" for finding, reason in findings.accepted
        ],
        "remarks": [*notes, *gaps],
    }
    return CommandResult("\n".join(console.join_blocks(blocks)), document, status)


def _load_snapshot(
    args: argparse.Namespace, expectations: Expectations
) -> tuple[str, Snapshot, Sequence[str]]:
    """Read the snapshot file. Return its display name, the snapshot and notes for the user."""
    file: Path = args.snapshot
    try:
        snapshot = health.load(parsing.resolve_snapshot(file)).with_expectations(expectations)
    except health.Unreadable as error:
        raise Failure(f"{file} cannot be read: {error}") from None
    if args.namespace and all(ref.namespace != args.namespace for ref in snapshot.objects):
        raise Failure(f"{file} has no object in the namespace {args.namespace}")
    snapshot.namespace = args.namespace or snapshot.namespace
    snapshot.secrets_declined = args.secrets in {"none", "names"}
    notes = (
        ["backups are shown only if the file contains their Kubernetes objects"]
        if snapshot.clock_inferred
        else []
    )
    return "standard input" if str(file) == "-" else file.name, snapshot, notes


def _take_snapshot(
    args: argparse.Namespace, expectations: Expectations
) -> tuple[str, Snapshot, Sequence[str]]:
    """Read the live cluster. Return its name, the snapshot and notes for the user.

    Backups that earlier runs saw are added from a state file (`memory.sync_backup_history`), so that their removal is
    noticed.
    """
    access = kubeconfig.find(args.kubeconfig, args.context)
    api = Api(access.path, LocalVantage(vantages.DISPLAY_NAMES["workstation"]))
    # Velero and Longhorn keep the backup objects for all namespaces in their own namespace. Therefore read every
    # permitted namespace, even with --namespace.
    take_snapshot = partial(
        health.capture_snapshot, api, secrets=args.secrets or "referenced", logs=not args.no_logs
    )
    snapshot, notes = read_permitted_scope(
        take_snapshot, api, access.path, "", otherwise=args.namespace or ""
    )
    if args.namespace and snapshot.lacks(health.Ref("Namespace", "", args.namespace)):
        raise Failure(f"there is no namespace {args.namespace}")
    snapshot.namespace = args.namespace or snapshot.namespace
    runs_dir = args.run_dir or paths.default_runs_dir(Path.cwd())
    snapshot = memory.sync_backup_history(snapshot.with_expectations(expectations), runs_dir, args.forget)
    return access.cluster_name, snapshot, notes


def _describe_gaps(snapshot: Snapshot, rows: Sequence[Row]) -> list[str]:
    """Return the reasons why the table may be incomplete."""
    if reason := snapshot.unread.get("PersistentVolumeClaim"):
        return [f"PVCs could not be listed: {reason}"]
    if snapshot.incomplete:
        return [f"the snapshot is incomplete: {snapshot.incomplete}"]
    if not rows and snapshot.clock_inferred:
        return ["the file contains no PVCs or databases"]
    unknown = sum(row.state == "unknown" for row in rows)
    if not unknown:
        return []
    secrets = (
        secret
        for dataset in data.list_data(snapshot)
        for secret in table.list_unread_secrets(snapshot, dataset)
    )
    unread = find_unread_secrets(snapshot, secrets)
    return [
        f"the backup status of {pluralize(unknown, 'table row')} is unknown",
        *([unread.describe()] if unread else ()),
    ]
