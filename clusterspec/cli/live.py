"""``clusterspec check`` of a running cluster: from one snapshot, or with ``--network`` also by the specification."""

from __future__ import annotations

import argparse
import contextlib
import io
import sys
import tempfile
from collections.abc import Generator
from dataclasses import asdict, replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec import health, text
from clusterspec.cli import check_result, check_settings, checking
from clusterspec.cli.output import Answer, Failure, Status
from clusterspec.cli.owner import Owner
from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.provisioning import kubeconfig
from clusterspec.reports import codec

if TYPE_CHECKING:
    from clusterspec.discovery.survey import Survey


def answer(given: argparse.Namespace, owner: Owner) -> Answer:
    """Judge the objects of the cluster of the kubeconfig, and write the report."""
    with checking.prepared(given) as (redactor, roots):
        access = kubeconfig.find(given.kubeconfig, given.context)
        with _progress(f"checking {access.cluster_name}"):
            check = checking.Check(given, owner, access, redactor, roots)
            version = check.version()
            # The alerts are found by the arguments of pods, which a snapshot does not keep.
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
    """On a terminal a line with the seconds so far, which is gone afterwards; elsewhere one line."""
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
    """Ask the hosts and the alerts, draft an inventory, and run all read-only scenarios that apply to it.

    All of them get the objects from one list of each kind.
    """
    from clusterspec.cli import findings, session
    from clusterspec.runner.handover import Handover

    access = kubeconfig.find(given.kubeconfig, given.context)
    # A pipe was read to its end.
    given.kubeconfig = str(access) if all(file.is_file() for file in access.files) else access.path
    with (
        checking.prepared(given) as (redactor, roots),
        tempfile.TemporaryDirectory(prefix="clusterspec-check-") as folder,
        _progress(f"checking {access.cluster_name}"),
    ):
        check = checking.Check(given, owner, access, redactor, roots)
        snapshot, fingerprint = check.take(ListCache)
        # The check asks the hosts itself, so that no drafted inventory can leave them out.
        started = text.timestamp(datetime.now(UTC))
        decided = tuple(
            codec.map_text(replace(scenario, started=started), redactor.text, facts=redactor.data)
            for scenario in (*check.websites(snapshot), check.alerts(snapshot))
        )
        handover = Handover(snapshot, fingerprint, check.lists or ListCache(), decided)
        file, found = _drafted(check, Path(folder))
        namespace = found.namespace
        selection = ("-m", "health") if namespace else ("-m", "readonly", "--without-refresh")
        options = (
            *(f"--inventory={file}", f"--as-check={namespace}", "--numprocesses=0"),
            *session.options_of(given),
            *(["--strict-findings"] if given.strict else ()),
        )
        with contextlib.redirect_stdout(io.StringIO()) as said:
            ended = session.run(["-q", "--no-header", "--tb=no", *selection, *options], plugins=[handover])
        if ended.folder is None or not ended.results.get("scenarios"):
            raise Failure(f"no scenario was run:\n{said.getvalue().strip()}", ended.status or Status.UNKNOWN)
    return findings.answer(ended, ended.folder, found, given)


def _drafted(check: checking.Check, folder: Path) -> tuple[Path, Survey]:
    """Write the inventory; return its file, and what was found."""
    from clusterspec.discovery import survey
    from clusterspec.discovery.draft import Sources
    from clusterspec.inventory import write

    sources = Sources(check.access.path, check.api.vantage, folder / "check.toml")
    found = survey.with_network(sources, check.api, check.namespace, check.remarks)
    # A run is compared with earlier ones of an inventory of the same name.
    file = sources.path.with_stem("-".join(filter(None, ("check", found.namespace))))
    file.write_text(write(check_settings.as_stated(found.inventory, check.owner)), encoding="utf-8")
    return file, found
