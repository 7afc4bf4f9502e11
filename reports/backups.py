"""The section about backups: the rows that the scenario about them has recorded."""

from __future__ import annotations

from typing import Any

from clusterspec.reports.model import Run, Verdict

OBSERVATION = "the claims and databases, with their backups"
"""Its fact is a list of `health.backups.table.Row`, as JSON."""
PROVEN = "the restore is proven"
"""Of a drill. Its fact has ``data``, each like "PersistentVolumeClaim wiki/data", and ``seconds``."""


def rows(run: Run) -> list[dict[str, Any]]:
    """Return the rows of a run, the failing ones first; none if it has not run that scenario.

    The drills of the run itself count, also those that have passed after the rows were recorded.
    """
    steps = (step for scenario in run.scenarios for step in scenario.steps)
    facts = (seen.fact for step in steps for seen in step.observations if seen.what == OBSERVATION)
    found: list[dict[str, Any]] = next(facts, None) or []
    proofs = {
        data: {"at": seen.at, "seconds": seen.fact["seconds"], "scenario": scenario.id}
        for scenario in run.scenarios
        if scenario.verdict is Verdict.PASS
        for seen in scenario.observations
        if seen.what == PROVEN
        for data in seen.fact["data"]
    }
    proven = (
        {**row, "last_proven_restore": proof}
        if (proof := proofs.get(f"{row['kind']} {row['namespace']}/{row['name']}"))
        else row
        for row in found
    )
    return sorted(proven, key=lambda row: row["state"] != "failing")
