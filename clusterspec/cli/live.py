"""``clusterspec check`` of a running cluster: from one snapshot, or with ``--network=all`` by the specification."""

from __future__ import annotations

import argparse
import contextlib
import io
import shlex
import sys
import tempfile
import time
from collections.abc import Generator
from dataclasses import asdict, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec import health, paths, text
from clusterspec.cli import checked
from clusterspec.cli.answer import Answer, Failure, Status
from clusterspec.cli.owner import Owner
from clusterspec.discovery.scope import visible
from clusterspec.health.backups import memory
from clusterspec.probes import sent
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.kubeconfig import Kubeconfig
from clusterspec.probes.vantage import LocalVantage
from clusterspec.provisioning import kubeconfig
from clusterspec.redaction.redactor import Redactor
from clusterspec.reports import store
from clusterspec.reports.model import Run, Scenario
from clusterspec.reports.publish import PAGE
from clusterspec.reports.recorder import Recorder

if TYPE_CHECKING:
    from clusterspec.discovery.survey import Survey

_WORKSTATION = "the operator's workstation"


def answer(given: argparse.Namespace, owner: Owner) -> Answer:
    """Judge the objects of the cluster of the kubeconfig, and write the report."""
    began, started = time.monotonic(), text.timestamp(datetime.now(UTC))
    with _redactor() as redactor, _authorities(getattr(given, "ca_file", None)) as roots:
        access = kubeconfig.find(given.kubeconfig, given.context)
        api = Api(access.path, LocalVantage(_WORKSTATION))
        with _progress(f"checking {access.cluster_name}"):
            namespace, notes = visible(api, access.path, given.namespace or "")
            version = (api.get("the version", "/version", optional=True) or {}).get("gitVersion")
            taken = health.take(api, namespace, secrets=given.secrets or "names", logs=not given.no_logs)
            snapshot = memory.recall(
                taken.expecting(owner.expectations), given.run_dir or paths.runs(Path.cwd())
            )
            asked = _on_the_network(api, snapshot, roots, owner) if given.network else ()
    run = Run(
        store.new_run_id(),
        access.cluster_name,
        "",
        started,
        identity=str(
            snapshot.get(health.Ref("Namespace", "", "kube-system")).get("metadata", {}).get("uid", "")
        ),
        command=shlex.join(["clusterspec", *given.typed]),
        versions={"kubernetes": str(version)} if version else {},
        notes=tuple(map(text.sentence, notes)),
    )
    run = checked.with_applications(checked.record(snapshot, owner.accepted, run, asked), snapshot)
    recorder = Recorder((given.run_dir or paths.runs(Path.cwd())).absolute(), redactor)
    judged, saved = recorder.whole_run(replace(run, seconds=time.monotonic() - began))
    more = {"namespace": namespace or None, "remarks": notes, "unavailable": _unavailable(given, snapshot)}
    return checked.answer(given, recorder.run, judged, more, recorder.folder / PAGE if saved else None)


def _on_the_network(
    api: Api, snapshot: health.Snapshot, roots: Path | None, owner: Owner
) -> tuple[Scenario, ...]:
    from clusterspec.websites import asking, checking

    survey = asking.Survey(snapshot, asking.Visitor.of(api, roots))
    return (*checking.of_websites(survey, owner.accepted), checking.of_alerts(api, snapshot, owner.accepted))


@contextlib.contextmanager
def _authorities(named: Path | None) -> Generator[Path | None]:
    """Yield a file with the authorities of --ca-file and those of this machine; None without the option."""
    if named is None:
        yield None
        return
    from clusterspec.probes.pki import bundles

    with contextlib.ExitStack() as held:
        try:
            roots = held.enter_context(bundles.beside_the_system(named))
        except (OSError, ValueError) as error:
            raise Failure(f"--ca-file {named}: {getattr(error, 'strerror', None) or error}") from None
        yield roots


def _unavailable(given: argparse.Namespace, snapshot: health.Snapshot) -> list[dict[str, object]]:
    if given.output != "json" or given.short:
        return []
    from clusterspec.health.facts import availability

    return [asdict(workload) for workload in availability(snapshot).unavailable]


@contextlib.contextmanager
def _redactor() -> Generator[Redactor]:
    """Yield a redactor that learns the credentials of the kubeconfig, and those that a plug-in makes."""
    redactor = Redactor()
    sent.LISTENERS.append(redactor.know)
    try:
        yield redactor
    finally:
        sent.LISTENERS.remove(redactor.know)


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
    """Draft an inventory, and run all read-only scenarios that apply to it."""
    from clusterspec.cli import findings, session

    access = kubeconfig.find(given.kubeconfig, given.context)
    # A pipe was read to its end.
    given.kubeconfig = str(access) if all(file.is_file() for file in access.files) else access.path
    with (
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
            ended = session.run(["-q", "--no-header", "--tb=no", *selection, *options])
    if ended.folder is None or not ended.results.get("scenarios"):
        raise Failure(f"no scenario was run:\n{said.getvalue().strip()}", ended.status or Status.UNKNOWN)
    return findings.answer(ended, ended.folder, found, given)


def _drafted(access: Kubeconfig, folder: Path, owner: Owner) -> tuple[Path, Survey]:
    """Write the inventory; return its file, and what was found."""
    from clusterspec.discovery.draft import Sources
    from clusterspec.discovery.survey import survey
    from clusterspec.inventory import write

    sources = Sources(access.path, LocalVantage(_WORKSTATION), folder / "check.toml")
    found = survey(sources, network=True)
    # A run is compared with earlier ones of an inventory of the same name.
    file = sources.path.with_stem("-".join(filter(None, ("check", found.namespace))))
    stated = owner.expectations
    cluster = replace(
        found.inventory.cluster,
        optional_nodes=stated.optional_nodes,
        idle_workloads=(*found.inventory.cluster.idle_workloads, *stated.idle_workloads),
        operators=tuple(path.absolute() for path in stated.operator_files),
        disabled_rules=tuple(sorted(stated.disabled)),
    )
    file.write_text(
        write(replace(found.inventory, cluster=cluster, accepted=owner.accepted)), encoding="utf-8"
    )
    return file, found
