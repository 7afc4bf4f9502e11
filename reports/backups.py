"""The section about backups: the rows that the scenario about them has recorded."""

from __future__ import annotations

from typing import Any

from clusterspec.reports.model import Run

OBSERVATION = "the claims and databases, with their backups"
"""Its fact is a list of `health.backups.table.Row`, as JSON."""


def rows(run: Run) -> list[dict[str, Any]]:
    """Return the rows of a run, the failing ones first; none if it has not run that scenario."""
    steps = (step for scenario in run.scenarios for step in scenario.steps)
    facts = (seen.fact for step in steps for seen in step.observations if seen.what == OBSERVATION)
    found: list[dict[str, Any]] = next(facts, None) or []
    return sorted(found, key=lambda row: row["state"] != "failing")
