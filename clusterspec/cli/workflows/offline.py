"""``clusterspec check --snapshot``: check a snapshot file without contacting a cluster."""

import argparse
import shlex
import time
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from clusterspec.check import health
from clusterspec.check.health.scenarios import coverage
from clusterspec.check.health.settings.acceptance import Acceptance
from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.cli import parsing
from clusterspec.cli.output import CommandResult, Failure
from clusterspec.cli.results import check_result
from clusterspec.core import paths, text
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, evaluate_run
from clusterspec.reports.record import gitignore, store
from clusterspec.reports.record.model import Run
lazy from clusterspec.reports.publish import PAGE
lazy from clusterspec.reports.record.recorder import Recorder


def check_snapshot(
    file: Path,
    namespace: str,
    accepted: Sequence[Acceptance],
    expectations: Expectations | None = None,
    args: argparse.Namespace | None = None,
) -> CommandResult:
    """Check the Kubernetes objects in a file; "-" is standard input, and "example" is the bundled snapshot.

    An empty `namespace` means all namespaces. `args` selects the output format and the directory of saved runs.
    """
    started, is_example = time.monotonic(), parsing.resolve_snapshot(file) != file
    try:
        snapshot = health.load(parsing.resolve_snapshot(file)).with_expectations(
            expectations or Expectations()
        )
        if namespace and all(ref.namespace != namespace for ref in snapshot.objects):
            raise Failure(f"{file} has no object in the namespace {namespace}")
        snapshot.namespace = namespace or snapshot.namespace
        name = "standard input" if str(file) == "-" else file.name
        title = f"{name} ({text.pluralize(len(snapshot.objects), 'object')} as of {snapshot.taken:%Y-%m-%d %H:%M %Z})"
        run = check_result.evaluate_snapshot(
            snapshot, accepted, Run(store.new_run_id(), title, "", text.format_timestamp(snapshot.taken))
        )
    except health.Unreadable as error:
        raise Failure(f"{file} cannot be read: {error}") from None
    except health.MALFORMED_OBJECT_ERRORS as error:
        raise Failure(
            f"{file} cannot be read: it contains a malformed Kubernetes object ({type(error).__name__})"
        ) from None
    accepted_findings = (cause for scenario in run.scenarios for cause in scenario.accepted)
    extra_keys = {
        "snapshot": str(file),
        "taken": snapshot.taken.isoformat(),
        "namespace": snapshot.namespace or None,
        "accepted": [
            *dict.fromkeys(
                f"{cause.object}: {cause.reason} ({cause.accepted})" for cause in accepted_findings
            )
        ],
        "unknown_kinds": coverage.unknown_kinds(snapshot),
    }
    runs_dir = getattr(args, "run_dir", None) or (_prepare_example_folder() if is_example else None)
    if runs_dir is None:
        return check_result.build_result(args, run, evaluate_run(run), extra_keys)
    command = shlex.join(["clusterspec", *getattr(args, "typed", ())])
    run = replace(check_result.add_application_overview(run, snapshot), cluster=name, command=command)
    run, evaluation, report_path = _save_run(
        replace(run, seconds=time.monotonic() - started), runs_dir.absolute()
    )
    return check_result.build_result(args, replace(run, cluster=title), evaluation, extra_keys, report_path)


def _prepare_example_folder() -> Path:
    """Return a separate folder for the example, so that it never becomes the user's newest run."""
    runs = paths.default_runs_dir(Path.cwd())
    gitignore.create_ignored_folder(runs)
    return runs / parsing.EXAMPLE_SNAPSHOT_NAME


def _save_run(run: Run, runs_dir: Path) -> tuple[Run, RunEvaluation, Path | None]:
    """Save a run. Return the recorded run, its verdict, and its HTML report if that could be written."""
    recorder = Recorder(runs_dir)
    evaluation, saved = recorder.whole_run(run)
    return recorder.run, evaluation, runs_dir / PAGE if saved else None
