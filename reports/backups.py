"""Builds the report's backup table from the observations of the backup scenario."""

from __future__ import annotations

from typing import Any

from clusterspec.reports.model import Run, Verdict

OBSERVATION = "the claims and databases, with their backups"
"""Name of the observation whose fact is a JSON list of `health.backups.table.Row`."""
PROVEN = "the restore is proven"
"""Name of a passed restore test's observation.

Its fact has ``seconds`` and ``data``, a list of entries like "PersistentVolumeClaim wiki/data".
"""


def rows(run: Run) -> list[dict[str, Any]]:
    """Return the table rows, failing ones first. The list is empty if the backup scenario did not run.

    Restore tests of this run are included, even if they passed after the rows were recorded.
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
