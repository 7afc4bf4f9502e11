"""``clusterspec check`` for a running cluster, in its two modes.

`check_cluster` evaluates one snapshot without pytest; ``--network=websites`` adds the websites and alerts.
`check_with_network` handles a plain ``--network``, which also runs the read-only scenarios in pytest.
"""

import argparse
import contextlib
import sys
import tempfile
from collections.abc import Generator
from dataclasses import asdict
from functools import partial
from pathlib import Path

lazy from rich.console import Console
lazy from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

from clusterspec.check import health
from clusterspec.cli.output import CommandResult
from clusterspec.cli.results import check_result, check_settings
from clusterspec.cli.user_settings import UserSettings
from clusterspec.cli.workflows import checking
from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.target import kubeconfig
lazy from clusterspec.check.health.scenarios.facts import summarize_availability
lazy from clusterspec.cli import temporary_inventory
lazy from clusterspec.cli.results import findings


def check_cluster(args: argparse.Namespace, owner: UserSettings) -> CommandResult:
    """Check the cluster's objects, and write the report. `owner` holds the user's settings."""
    with checking.prepare_check(args, owner.ca_file) as (redactor, ca_bundle):
        access = kubeconfig.find(args.kubeconfig, args.context)
        with _show_progress(f"checking {access.cluster_name}"):
            check = checking.ClusterCheck(args, owner, access, redactor, ca_bundle)
            version = check.version()
            if args.network:
                # Alert sources are discovered from pod arguments, which a snapshot does not keep.
                snapshot, fingerprint = check.take_snapshot(cache=partial(ListCache, only=("pods",)))
                network_results = (*check.check_websites(snapshot), check.check_alerts(snapshot))
            else:
                snapshot, fingerprint = check.take_snapshot()
                network_results = ()
    recorded = check.record(snapshot, fingerprint, network_results, version=version)
    is_full_json = args.output == "json" and not args.short
    json_keys = {
        "namespace": check.namespace or None,
        "remarks": check.remarks,
        "settings": check_settings.discover_settings(args, check, snapshot, version),
        "unavailable": _list_unavailable_workloads(snapshot) if is_full_json else [],
    }
    return check_result.build_result(args, recorded.run, recorded.judged, json_keys, recorded.page)


def check_with_network(args: argparse.Namespace, owner: UserSettings) -> CommandResult:
    """Check the objects, websites and alerts, and then run all applicable read-only scenarios."""
    access = kubeconfig.find(args.kubeconfig, args.context)
    with (
        checking.prepare_check(args, owner.ca_file) as (redactor, ca_bundle),
        tempfile.TemporaryDirectory(prefix="clusterspec-check-") as folder,
        _show_progress(f"checking {access.cluster_name}"),
    ):
        check = checking.ClusterCheck(args, owner, access, redactor, ca_bundle)
        # All later steps share this cache, so each resource kind is listed only once.
        snapshot, fingerprint = check.take_snapshot(cache=ListCache)
        network_results = (*check.check_websites(snapshot), check.check_alerts(snapshot))
        # pytest gets the results so far from a plugin, and needs an inventory, which is discovered.
        results_plugin = temporary_inventory.build_handover(check, snapshot, fingerprint, network_results)
        inventory = temporary_inventory.TemporaryInventory.discover(check, Path(folder))
        survey = inventory.found
        selection = ["-m", "health"] if survey.namespace else ["-m", "readonly", "--without-refresh"]
        session = temporary_inventory.run_quietly([*selection, *inventory.options(args)], [results_plugin])
    return findings.build_result(session, session.folder or check.out, survey, args)


def _list_unavailable_workloads(snapshot: health.Snapshot) -> list[dict[str, object]]:
    return [asdict(workload) for workload in summarize_availability(snapshot).unavailable]


@contextlib.contextmanager
def _show_progress(description: str) -> Generator[None]:
    """Show a temporary spinner with the elapsed time on a terminal; otherwise print one line."""
    if not sys.stderr.isatty():
        print(description, file=sys.stderr)
        yield
        return
    columns = SpinnerColumn(), TextColumn("{task.description}", markup=False), TimeElapsedColumn()
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, redirect_stdout=False) as progress:
        progress.add_task(description, total=None)
        yield
