"""Builds the report's backup table from the observations of the backup scenario.

The table has one row for each PVC or database.
"""

from typing import Any

from clusterspec.reports.record.model import Run, Verdict

TABLE_OBSERVATION = "the claims and databases, with their backups"
"""Name of the observation whose fact is a JSON list of `health.backups.table.Row`."""
RESTORE_PASSED_OBSERVATION = "the restore is proven"
"""Name of a passed restore test's observation.

Its fact has ``seconds`` and ``data``, a list of entries like "PersistentVolumeClaim wiki/data".
"""


def build_rows(run: Run) -> list[dict[str, Any]]:
    """Return the table rows, failing ones first. The list is empty if the backup scenario did not run.

    Restore tests of this run are included, even if they passed after the rows were recorded.
    """
    restores = {
        data: {"at": observation.at, "seconds": observation.fact["seconds"], "scenario": scenario.id}
        for scenario in run.scenarios
        if scenario.verdict is Verdict.PASS
        for observation in scenario.observations
        if observation.what == RESTORE_PASSED_OBSERVATION
        for data in observation.fact["data"]
    }
    rows: list[dict[str, Any]] = []
    for row in _find_recorded_rows(run):
        restore = restores.get(f"{row['kind']} {row['namespace']}/{row['name']}")
        rows.append({**row, "last_proven_restore": restore} if restore else row)
    return sorted(rows, key=lambda row: row["state"] != "failing")


def _find_recorded_rows(run: Run) -> list[dict[str, Any]]:
    for scenario in run.scenarios:
        for step in scenario.steps:
            for observation in step.observations:
                if observation.what == TABLE_OBSERVATION:
                    return observation.fact or []
    return []
