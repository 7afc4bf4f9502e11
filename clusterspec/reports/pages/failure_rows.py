"""Builds the rows with which the HTML report begins: one for each scenario that failed or is unknown."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import zip_longest
from pathlib import Path

from clusterspec.core import text
from clusterspec.reports.evaluation import failed_step
from clusterspec.reports.evaluation.roots import RootCause
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.pages import pictures
from clusterspec.reports.record.model import Attachment, Step, Verdict
from clusterspec.reports.text import page_failure as page_layout

_MAX_UNFOLDED = 8
_UNFOLDED_OF_MANY = 4
"""With more than `_MAX_UNFOLDED` rows, only this many are visible at first."""


@dataclass(frozen=True, slots=True)
class FailureRow:
    """One failed scenario.

    Attributes:
        step: The step that failed, or None if the scenario failed outside its steps.
        root: The scenario's most important root cause, and `root_number` its position on the page, from 1.
        image: The screenshot as a data URI, or "" if there is none or it does not fit on the page.

    """

    result: ScenarioResult
    step: Step | None
    root: RootCause
    root_number: int
    screenshot: Attachment | None
    image: str = ""

    @property
    def page_failure(self) -> dict[str, str]:
        """The labelled texts of a failure in the browser; empty for any other failure."""
        return page_layout.read_page_failure(self.result.scenario)


def build_rows(root_causes: Sequence[RootCause], folder: Path) -> list[FailureRow]:
    """Return the rows, interleaved by cause so that a cause with many scenarios does not hide the others."""
    groups: list[list[FailureRow]] = []
    listed_ids: set[str] = set()
    for number, root in enumerate(root_causes, 1):
        # The user's own scenarios best describe the impact of the failure.
        results = sorted(root.results, key=lambda result: not result.scenario.is_custom)
        groups.append(
            [
                _build_row(result, root, number)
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


def _build_row(result: ScenarioResult, root: RootCause, root_number: int) -> FailureRow:
    step = failed_step.find_failed_step(result.scenario)
    candidates = (*(step.attachments if step else ()), *result.scenario.attachments)
    screenshot = min(filter(pictures.is_screenshot, candidates), key=pictures.shows_action, default=None)
    return FailureRow(result, step, root, root_number, screenshot)
