"""``clusterspec check`` of a running cluster: from one snapshot, or with ``--network`` also by the specification."""

from __future__ import annotations

import argparse
import contextlib
import io
import sys
import tempfile
from collections.abc import Generator
from dataclasses import asdict, replace
from itertools import starmap
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec import health
from clusterspec.cli import check_result, check_settings, checking
from clusterspec.cli.output import Answer, Failure, Status
from clusterspec.cli.owner import Owner
from clusterspec.probes.cluster.kubeconfig import Kubeconfig
from clusterspec.probes.vantage import LocalVantage
from clusterspec.provisioning import kubeconfig

if TYPE_CHECKING:
    import pytest

    from clusterspec.discovery.survey import Survey


def answer(given: argparse.Namespace, owner: Owner) -> Answer:
    """Judge the objects of the cluster of the kubeconfig, and write the report."""
    with checking.prepared(given) as (redactor, roots):
        access = kubeconfig.find(given.kubeconfig, given.context)
        with _progress(f"checking {access.cluster_name}"):
            check = checking.Check(given, owner, access, redactor, roots)
            version = check.version()
            snapshot, fingerprint = check.take()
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
    """Draft an inventory, run all read-only scenarios that apply to it, and add the hosts and the alerts."""
    from clusterspec.cli import findings, session

    access = kubeconfig.find(given.kubeconfig, given.context)
    # A pipe was read to its end.
    given.kubeconfig = str(access) if all(file.is_file() for file in access.files) else access.path
    with (
        checking.prepared(given) as (redactor, roots),
        tempfile.TemporaryDirectory(prefix="clusterspec-check-") as folder,
        _progress(f"checking {access.cluster_name}"),
    ):
        file, found = _drafted(access, Path(folder), owner)
        namespace = found.namespace
        selection = ("-m", "health") if namespace else ("-m", "readonly", "--without-refresh")
        options = (
            *(f"--inventory={file}", f"--as-check={namespace}", f"--read-secrets={given.secrets or 'names'}"),
            *session.options_of(given),
            *(["--without-logs"] if given.no_logs else ()),
            *(["--strict-findings"] if given.strict else ()),
        )
        with contextlib.redirect_stdout(io.StringIO()) as said:
            ended = session.run(
                ["-q", "--no-header", "--tb=no", *selection, *options], plugins=[_WithoutWebsites()]
            )
        if ended.folder is None or not ended.results.get("scenarios"):
            raise Failure(f"no scenario was run:\n{said.getvalue().strip()}", ended.status or Status.UNKNOWN)
        if ended.status is not Status.INTERRUPTED:
            check = checking.Check(given, owner, access, redactor, roots)
            snapshot, _ = check.take()
            check.add(ended.folder, (*check.websites(snapshot), check.alerts(snapshot)))
    return findings.answer(ended, ended.folder, found, given)


class _WithoutWebsites:
    """A plugin of pytest. The check asks the hosts itself, so that no drafted inventory can leave them out."""

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        items[:] = [item for item in items if item.path.parts[-2:] != ("networking", "websites.py")]


def _drafted(access: Kubeconfig, folder: Path, owner: Owner) -> tuple[Path, Survey]:
    """Write the inventory; return its file, and what was found."""
    from clusterspec.discovery.draft import Sources
    from clusterspec.discovery.survey import survey
    from clusterspec.inventory import write
    from clusterspec.inventory.cluster import PromisedBackup

    sources = Sources(access.path, LocalVantage(checking.WORKSTATION), folder / "check.toml")
    found = survey(sources, network=True)
    # A run is compared with earlier ones of an inventory of the same name.
    file = sources.path.with_stem("-".join(filter(None, ("check", found.namespace))))
    stated = owner.expectations
    cluster = replace(
        found.inventory.cluster,
        optional_nodes=stated.optional_nodes,
        idle_workloads=(*found.inventory.cluster.idle_workloads, *stated.idle_workloads),
        operators=tuple(path.absolute() for path in stated.operator_files),
        promised_backups=tuple(starmap(PromisedBackup, stated.promised_backups.items())),
        disabled_rules=tuple(sorted(stated.disabled)),
    )
    file.write_text(
        write(replace(found.inventory, cluster=cluster, accepted=owner.accepted)), encoding="utf-8"
    )
    return file, found
