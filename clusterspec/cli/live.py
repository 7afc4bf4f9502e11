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
from clusterspec.cli.output import Answer
from clusterspec.cli.owner import Owner
from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.provisioning import kubeconfig


def answer(given: argparse.Namespace, owner: Owner) -> Answer:
    """Check the objects of the kubeconfig's cluster and write the report."""
    with checking.prepared(given, owner.ca_file) as (redactor, roots):
        access = kubeconfig.find(given.kubeconfig, given.context)
        with _progress(f"checking {access.cluster_name}"):
            check = checking.Check(given, owner, access, redactor, roots)
            version = check.version()
            # Alert sources are discovered from pod arguments, which a snapshot does not keep.
            snapshot, fingerprint = check.take(partial(ListCache, only=("pods",)) if given.network else None)
            asked = (*check.websites(snapshot), check.alerts(snapshot)) if given.network else ()
    recorded = check.record(snapshot, fingerprint, asked, version=version)
    more = {
        "namespace": check.namespace or None,
        "remarks": check.remarks,
        "settings": check_settings.of(given, check, snapshot, version),
        "unavailable": _unavailable(given, snapshot),
    }
    return check_result.answer(given, recorded.run, recorded.judged, more, recorded.page)


def _unavailable(given: argparse.Namespace, snapshot: health.Snapshot) -> list[dict[str, object]]:
    if given.output != "json" or given.short:
        return []
    from clusterspec.health.scenarios.facts import availability

    return [asdict(workload) for workload in availability(snapshot).unavailable]


@contextlib.contextmanager
def _progress(what: str) -> Generator[None]:
    """Show a temporary spinner with the elapsed time on a terminal; otherwise print one line."""
    if not sys.stderr.isatty():
        print(what, file=sys.stderr)
        yield
        return
    from rich.console import Console
    from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

    columns = SpinnerColumn(), TextColumn("{task.description}", markup=False), TimeElapsedColumn()
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, redirect_stdout=False) as progress:
        progress.add_task(what, total=None)
        yield


def with_network(given: argparse.Namespace, owner: Owner) -> Answer:
    """Check hosts and alerts, discover an inventory, and run all read-only scenarios that apply.

    These steps share a cache, so each resource kind is listed only once.
    """
    from clusterspec.cli import drafted, findings

    access = kubeconfig.find(given.kubeconfig, given.context)
    with (
        checking.prepared(given, owner.ca_file) as (redactor, roots),
        tempfile.TemporaryDirectory(prefix="clusterspec-check-") as folder,
        _progress(f"checking {access.cluster_name}"),
    ):
        check = checking.Check(given, owner, access, redactor, roots)
        snapshot, fingerprint = check.take(ListCache)
        asked = (*check.websites(snapshot), check.alerts(snapshot))
        handover = drafted.handover(check, snapshot, fingerprint, asked)
        draft = drafted.Drafted.of(check, Path(folder))
        selection = ("-m", "health") if draft.found.namespace else ("-m", "readonly", "--without-refresh")
        ended = drafted.run_quietly([*selection, *draft.options(given)], [handover])
    return findings.answer(ended, ended.folder or check.out, draft.found, given)
