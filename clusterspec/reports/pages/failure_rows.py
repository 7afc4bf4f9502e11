"""Builds the list of the HTML report that has a row for each scenario that failed or is unknown."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import zip_longest
from pathlib import Path

from clusterspec.core import text
from clusterspec.reports.evaluation import failed_step
from clusterspec.reports.evaluation.roots import RootCause, build_rerun_command
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.evaluation.states import ScenarioState, StateTable
from clusterspec.reports.pages import pictures
from clusterspec.reports.record.model import Attachment, Run, Scenario, Step, Verdict
from clusterspec.reports.text import page_failure as page_layout

_MAX_UNFOLDED = 8
_UNFOLDED_OF_MANY = 4
"""With more than `_MAX_UNFOLDED` rows, only this many are visible at first."""


@dataclass(frozen=True, slots=True)
class FailureRow:
    """One failed scenario.

    Attributes:
        step: The step that failed, or None if the scenario failed outside its steps.
        image: The screenshot as a data URI, or "" if there is none or it does not fit on the page.

    """

    result: ScenarioResult
    step: Step | None
    screenshot: Attachment | None
    image: str = ""

    @property
    def page_failure(self) -> dict[str, str]:
        """The labelled texts of a failure in the browser; empty for any other failure."""
        return page_layout.read_page_failure(self.result.scenario)


@dataclass(frozen=True, slots=True)
class FollowUp:
    """What a reader needs to follow up on a red scenario. ``causes`` has each cause with its number on the page."""

    causes: tuple[tuple[int, RootCause], ...]
    state: ScenarioState | None
    rerun: str


def build_follow_ups(run: Run, root_causes: Sequence[RootCause], table: StateTable) -> dict[str, FollowUp]:
    """Return the follow-up of each red scenario, by id."""
    causes: dict[str, list[tuple[int, RootCause]]] = {}
    scenarios: dict[str, Scenario] = {}
    for number, root in enumerate(root_causes, 1):
        for result in root.results:
            scenarios[result.scenario.id] = result.scenario
            causes.setdefault(result.scenario.id, []).append((number, root))
    # The page of a conclusion shows its own problems instead of the causes.
    return {
        name: FollowUp(
            () if run.conclusion else tuple(causes[name]),
            table.states.get(name),
            build_rerun_command(run, scenario),
        )
        for name, scenario in scenarios.items()
    }


def build_rows(root_causes: Sequence[RootCause], folder: Path) -> list[FailureRow]:
    """Return the rows, interleaved by cause so that a cause with many scenarios does not hide the others."""
    groups: list[list[FailureRow]] = []
    listed_ids: set[str] = set()
    for root in root_causes:
        # The user's own scenarios best describe the impact of the failure.
        results = sorted(root.results, key=lambda result: not result.scenario.is_custom)
        groups.append(
            [
                _build_row(result)
                for result in results
                if result.verdict is not Verdict.NOT_RUN and result.scenario.id not in listed_ids
            ]
        )
        listed_ids.update(result.scenario.id for result in results)
    rows = [row for turn in zip_longest(*groups) for row in turn if row]
    images = pictures.embed_screenshots((row.screenshot for row in rows if row.screenshot), folder)
    return [
        replace(row, image=images.get(row.screenshot.path, "")) if row.screenshot else row for row in rows
    ]


def count_unfolded(rows: Sequence[FailureRow]) -> int:
    """Return how many rows are visible at first."""
    return len(rows) if len(rows) <= _MAX_UNFOLDED else _UNFOLDED_OF_MANY


def describe_failing_features(rows: Sequence[FailureRow]) -> str:
    """Return a headline that names the failing features, if all of them are the user's own; otherwise ""."""
    failed = [row.result.scenario for row in rows if row.result.verdict is Verdict.FAIL]
    if not failed or not all(scenario.is_custom for scenario in failed):
        return ""
    features = [f"“{feature}”" for feature in dict.fromkeys(scenario.feature for scenario in failed)]
    return f"{text.join_with_and(features, 3)} {'fail' if features[1:] else 'fails'}."


def _build_row(result: ScenarioResult) -> FailureRow:
    step = failed_step.find_failed_step(result.scenario)
    candidates = (*(step.attachments if step else ()), *result.scenario.attachments)
    screenshot = min(filter(pictures.is_screenshot, candidates), key=pictures.shows_action, default=None)
    return FailureRow(result, step, screenshot)
