"""The section about backups: the rows that the scenario ``backups-work`` has recorded."""

from __future__ import annotations

from typing import Any, cast

from clusterspec.reports.model import Run

OBSERVATION = "the claims and databases, with their backups"
"""Its fact is a list of `health.backups.table.Row`, as JSON."""


def rows(run: Run) -> list[dict[str, Any]]:
    """Return the rows of a run, the failing ones first; none if it has not run that scenario."""
    facts = (
        observation.fact
        for scenario in run.scenarios
        for step in scenario.steps
        for observation in step.observations
        if observation.what == OBSERVATION and isinstance(observation.fact, list)
    )
    found = cast("list[dict[str, Any]]", next(cast("Any", facts), []))
    return sorted(found, key=lambda row: row["state"] != "failing")
