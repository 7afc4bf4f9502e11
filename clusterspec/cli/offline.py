"""``clusterspec check --snapshot``: the verdict on a file, without a cluster."""

from __future__ import annotations

import argparse
from collections.abc import Sequence
from pathlib import Path

from clusterspec import health, text
from clusterspec.cli import check_result
from clusterspec.cli.output import Answer, Failure
from clusterspec.health.scenarios import coverage
from clusterspec.health.settings.acceptance import Acceptance
from clusterspec.health.settings.expectations import Expectations
from clusterspec.reports import store
from clusterspec.reports.judge import judge
from clusterspec.reports.model import Run


def answer(
    file: Path,
    namespace: str,
    accepted: Sequence[Acceptance],
    expectations: Expectations | None = None,
    given: argparse.Namespace | None = None,
) -> Answer:
    """Judge the objects in a file. namespace: only those in it. given: the options that choose the form."""
    try:
        snapshot = health.load(file).expecting(expectations or Expectations())
        if namespace and all(ref.namespace != namespace for ref in snapshot.objects):
            raise Failure(f"{file} has no object in the namespace {namespace}")
        snapshot.namespace = namespace or snapshot.namespace
        name = "standard input" if str(file) == "-" else file.name
        place = (
            f"{name} ({text.counted(len(snapshot.objects), 'object')} of {snapshot.taken:%Y-%m-%d %H:%M %Z})"
        )
        run = check_result.record(
            snapshot, accepted, Run(store.new_run_id(), place, "", text.timestamp(snapshot.taken))
        )
    except health.Unreadable as error:
        raise Failure(f"{file} cannot be read: {error}") from None
    except (AttributeError, KeyError, TypeError) as error:
        raise Failure(
            f"{file} cannot be read: an object in it is not as the API has it ({type(error).__name__})"
        ) from None
    accepted_findings = (cause for scenario in run.scenarios for cause in scenario.accepted)
    more = {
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
    return check_result.answer(given, run, judge(run), more)
