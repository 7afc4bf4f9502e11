"""Builds the run record and the output of ``clusterspec check``."""

import argparse
import contextlib
import gc
import sys
from collections.abc import Generator, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from clusterspec.check.health.scenarios import overview, verdicts
from clusterspec.check.health.settings import unmatched
from clusterspec.check.health.settings.acceptance import Acceptance, describe_entry
from clusterspec.check.health.settings.suppression import suppress_causes
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.cli.output import CommandResult, Status
from clusterspec.core import paths, text
from clusterspec.reports.evaluation.digest import Digest, build_digest
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation
from clusterspec.reports.exports import brief, results
from clusterspec.reports.record.model import CHECK, HEALTH, Run, Scenario
from clusterspec.reports.text import console
lazy from clusterspec.check.diagnosis.traced_issues import attach_slug
lazy from clusterspec.check.websites.checking import mark_down_websites

_LIMITATIONS = ("Only objects, Events and logs were read: no website was requested, and no node was probed.",)
_LIMITATIONS_WITH_NETWORK = (
    "Websites were requested without logging in, and from this machine rather than from an internet client.",
    "Only GET requests were sent: upload sizes were declared, but no body was sent. No node was probed.",
)


@contextlib.contextmanager
def without_garbage_collection() -> Generator[None]:
    """Disable the garbage collector, which would keep rescanning a snapshot's millions of acyclic objects."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def evaluate_snapshot(
    snapshot: Snapshot, accepted: Sequence[Acceptance], run: Run, asked: Sequence[Scenario] = ()
) -> Run:
    """Evaluate the health scenarios against a snapshot, and return the completed run record.

    `run` has no results yet, and supplies the id, cluster name and start time. `asked` holds the scenarios that
    ``--network`` has already evaluated.
    """
    now = datetime.now(UTC)
    scenarios = tuple(
        replace(
            suppress_causes(_add_slugs(scenario), snapshot.expectations, accepted, now.date()),
            started=run.started,
        )
        for scenario in (*verdicts.evaluate_scenarios(snapshot, accepted, now.date()), *asked)
    )
    return replace(
        run,
        kind=CHECK,
        # Each target has its own retention, so frequent checks do not displace other runs.
        target="-".join(filter(None, (CHECK, "network" if asked else "", snapshot.namespace))),
        provider="existing",
        selection=HEALTH,
        namespace=snapshot.namespace,
        finished=text.format_timestamp(now),
        scenarios=scenarios,
        nodes=tuple(node.name for node in snapshot.of("Node")),
        acceptances=tuple(map(describe_entry, accepted)),
        notes=(*run.notes, *snapshot.expectations.notes, *unmatched.describe_unmatched_settings(snapshot)),
        limits=_LIMITATIONS_WITH_NETWORK if asked else _LIMITATIONS,
        versions={**run.versions, "specification": paths.version()},
    )


def add_application_overview(run: Run, snapshot: Snapshot) -> Run:
    """Add the application overview, which only the HTML report needs, to the run."""
    applications = overview.list_applications(snapshot, run.scenarios)
    if any(scenario.id not in verdicts.load_health_scenarios() for scenario in run.scenarios):
        applications = tuple(mark_down_websites(applications, run.scenarios))
    return replace(run, applications=applications)


def _add_slugs(scenario: Scenario) -> Scenario:
    """Add known-issue slugs to a scenario's causes, because JSON consumers identify causes by them."""
    if not scenario.diagnosis:
        return scenario
    causes = tuple(map(attach_slug, scenario.diagnosis))
    names = tuple(dict.fromkeys(name for cause in causes for name in (cause.name, cause.reason)))
    return replace(scenario, diagnosis=causes, causes=names, root=names[0])


def build_result(
    args: argparse.Namespace | None,
    run: Run,
    judged: RunEvaluation,
    more: Mapping[str, object],
    page: Path | None = None,
) -> CommandResult:
    """Build the command's output and exit status from a run.

    If `args` is None, both text and JSON are built. `more` holds additional keys for the full JSON document. `page` is
    the HTML report, if one was written.
    """
    run_digest = build_digest(run, judged)
    status = (
        Status.INTERRUPTED
        if run.interrupted.startswith("KeyboardInterrupt")
        else Status.from_colour(judged.colour)
    )
    report = {"report": str(page)} if page else {}
    if args and args.short:
        return CommandResult(data={**brief.build_document(run_digest), **report}, status=status, compact=True)
    style = console.Style.for_stream(sys.stdout, verbose=bool(args and args.verbose))
    shown = _add_limitations(run_digest, run) if style.verbose else _condense(run_digest)
    lines = console.format_digest(shown, style, text.parse_utc_time(run.started))
    if page:
        lines.append(format_report_line(page))
    document = (
        {**results.build_document(run, judged), **report, **more} if not args or args.output == "json" else {}
    )
    return CommandResult("\n".join(lines), document, status)


def _add_limitations(run_digest: Digest, run: Run) -> Digest:
    return replace(run_digest, notes=(*run_digest.notes, *run.limits))


def _condense(run_digest: Digest) -> Digest:
    """Omit the scenarios for which the cluster simply has no objects."""
    unsupported = tuple(
        gap
        for gap in run_digest.unsupported
        if run_digest.colour == "unknown" or not gap.why.startswith("there is no ")
    )
    return replace(run_digest, unsupported=unsupported)


def format_report_line(page: Path) -> str:
    """Format the last line of the output, which gives the path of the HTML report."""
    return text.sanitize_text(
        f"report: {page.relative_to(Path.cwd()) if page.is_relative_to(Path.cwd()) else page}"
    )
