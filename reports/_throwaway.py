"""The parts of a verdict that only a throwaway run has."""

from __future__ import annotations

from dataclasses import replace

from clusterspec import text
from clusterspec.reports.model import Run, Scenario, Verdict

PROVIDER = "throwaway"
BLOCKED = "the bootstrap is blocked at"
DEPLOYED, WATCHED = "applications_deployed", "watched_seconds"
"""The names of facts. The first has a value such as "3 of 4"."""


def describe_extent(run: Run) -> list[str]:
    """Return how many applications were deployed, and how long they were watched; nothing for another kind of run."""
    deployed, watched = run.facts.get(DEPLOYED), run.facts.get(WATCHED)
    return [
        *([f"{deployed} applications deployed"] if deployed else []),
        *([f"watched for {text.format_duration(float(watched))}"] if watched else []),
    ]


def extend_sentence(sentence: str, run: Run) -> str:
    """Add `describe_extent` to the sentence of a verdict."""
    extent = describe_extent(run)
    return f"{sentence} {'; '.join(extent)}." if extent else sentence


def attribute_skipped_scenarios(run: Run) -> list[Scenario]:
    """Return the scenarios. Those that a blocked bootstrap has skipped become consequences of its main cause."""
    root = next((scenario.root for scenario in run.scenarios if scenario.diagnosis), "")
    return [
        replace(scenario, root=root)
        if run.provider == PROVIDER
        and scenario.verdict is Verdict.NOT_RUN
        and BLOCKED in scenario.reason.lower()
        else scenario
        for scenario in run.scenarios
    ]
