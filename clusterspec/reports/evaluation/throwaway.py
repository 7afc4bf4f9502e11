"""The parts of a verdict that only a throwaway run has."""

from collections.abc import Iterator
from dataclasses import replace

from clusterspec.core import text
from clusterspec.reports.record.model import RED, Run, Scenario, Verdict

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


def list_missing_evidence(run: Run, *, has_deployed: bool) -> Iterator[str]:
    """Yield the reasons why a run in which nothing has failed is still not green."""
    if any(scenario.verdict in RED for scenario in run.scenarios):
        return
    if not has_deployed:
        yield "No application was deployed, so the run shows nothing. See what was not tested."
    custom = [scenario for scenario in run.scenarios if scenario.is_custom]
    if custom and all(scenario.verdict is Verdict.UNSUPPORTED for scenario in custom):
        yield f"None of your features could run. “{custom[0].name}”: {custom[0].reason}"


def attribute_skipped_scenarios(run: Run) -> list[Scenario]:
    """Return the scenarios. Those that a blocked bootstrap has skipped become consequences of its main cause."""
    root = next((scenario.root for scenario in run.scenarios if scenario.diagnosis), "")
    return [
        replace(scenario, root=root)
        if scenario.verdict is Verdict.NOT_RUN and BLOCKED in scenario.reason.lower()
        else scenario
        for scenario in run.scenarios
    ]
