"""``clusterspec check`` for a running cluster: one snapshot, plus read-only scenarios with ``--network``."""

from __future__ import annotations

import argparse
import contextlib
import sys
import tempfile
from collections.abc import Generator
from dataclasses import asdict
from functools import partial
from pathlib import Path

from clusterspec import health
from clusterspec.cli import check_result, check_settings, checking
from clusterspec.cli.output import CommandResult
from clusterspec.cli.user_settings import UserSettings
from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.provisioning import kubeconfig


def check_cluster(args: argparse.Namespace, owner: UserSettings) -> CommandResult:
    """Check the cluster's objects, and with `--network=websites` its websites and alerts; write the report."""
    with checking.prepare_check(args, owner.ca_file) as (redactor, ca_bundle):
        access = kubeconfig.find(args.kubeconfig, args.context)
        with _show_progress(f"checking {access.cluster_name}"):
            check = checking.ClusterCheck(args, owner, access, redactor, ca_bundle)
            version = check.version()
            # Alert sources are discovered from pod arguments, which a snapshot does not keep.
            snapshot, fingerprint = check.take_snapshot(
                partial(ListCache, only=("pods",)) if args.network else None
            )
            network_scenarios = (
                (*check.check_websites(snapshot), check.check_alerts(snapshot)) if args.network else ()
            )
    recorded = check.record(snapshot, fingerprint, network_scenarios, version=version)
    extra_keys = {
        "namespace": check.namespace or None,
        "remarks": check.remarks,
        "settings": check_settings.discover_settings(args, check, snapshot, version),
        "unavailable": _list_unavailable_workloads(args, snapshot),
    }
    return check_result.build_result(args, recorded.run, recorded.judged, extra_keys, recorded.page)


def _list_unavailable_workloads(
    args: argparse.Namespace, snapshot: health.Snapshot
) -> list[dict[str, object]]:
    if args.output != "json" or args.short:
        return []
    from clusterspec.health.scenarios.facts import summarize_availability

    return [asdict(workload) for workload in summarize_availability(snapshot).unavailable]


@contextlib.contextmanager
def _show_progress(description: str) -> Generator[None]:
    """Show a temporary spinner with the elapsed time on a terminal; otherwise print one line."""
    if not sys.stderr.isatty():
        print(description, file=sys.stderr)
        yield
        return
    from rich.console import Console
    from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

    columns = SpinnerColumn(), TextColumn("{task.description}", markup=False), TimeElapsedColumn()
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, redirect_stdout=False) as progress:
        progress.add_task(description, total=None)
        yield


def check_with_network(args: argparse.Namespace, owner: UserSettings) -> CommandResult:
    """Handle `--network=all`: check websites and alerts, and then run all applicable read-only scenarios.

    The scenarios need an inventory, so a temporary one is discovered. A plugin passes the snapshot and the finished
    checks to pytest. All steps share a cache, so each resource kind is listed only once.
    """
    from clusterspec.cli import findings, temporary_inventory

    access = kubeconfig.find(args.kubeconfig, args.context)
    with (
        checking.prepare_check(args, owner.ca_file) as (redactor, ca_bundle),
        tempfile.TemporaryDirectory(prefix="clusterspec-check-") as folder,
        _show_progress(f"checking {access.cluster_name}"),
    ):
        check = checking.ClusterCheck(args, owner, access, redactor, ca_bundle)
        snapshot, fingerprint = check.take_snapshot(ListCache)
        network_scenarios = (*check.check_websites(snapshot), check.check_alerts(snapshot))
        results_plugin = temporary_inventory.build_handover(check, snapshot, fingerprint, network_scenarios)
        discovered_inventory = temporary_inventory.TemporaryInventory.discover(check, Path(folder))
        selection = (
            ("-m", "health")
            if discovered_inventory.found.namespace
            else ("-m", "readonly", "--without-refresh")
        )
        session_result = temporary_inventory.run_quietly(
            [*selection, *discovered_inventory.options(args)], [results_plugin]
        )
    return findings.build_result(
        session_result, session_result.folder or check.out, discovered_inventory.found, args
    )
