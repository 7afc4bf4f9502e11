"""The layout of a failure in the browser, which the terminal and the report share with watch mode."""

import re
from collections.abc import Iterable

from clusterspec.reports.evaluation.failed_step import find_failed_step
from clusterspec.reports.record.model import Cause, Scenario

_LABELS = ("expected", "the application reported", "last observed")
_LOCATION = re.compile(r"^\S+ \(HTTP [23]\d\d\): ")
_WRITE_FAILURE = re.compile(
    r"(?:a write has failed|saving it failed) with (.+?)(?:; if that is intended|$)", re.MULTILINE
)
_PAGE_EVIDENCE = ("accessibility tree of ", "alerts and failed requests of ")


def split_error(error: str, attachment_names: Iterable[str]) -> dict[str, str]:
    """Return the whole texts of a failed wait by label, or nothing if the scenario had no page open."""
    lines = [line.partition(": ") for line in error.splitlines()]
    parts = {label: words for label, _, words in lines if label in _LABELS}
    has_page = any(name.startswith(_PAGE_EVIDENCE) for name in attachment_names)
    return parts if has_page and error.startswith("expected: ") else {}


def read_page_failure(scenario: Scenario) -> dict[str, str]:
    """Apply `split_error` to the step that decided a scenario's verdict."""
    step = find_failed_step(scenario)
    return split_error(step.error, (attachment.name for attachment in step.attachments)) if step else {}


def describe_page_failure(scenario: Scenario) -> dict[str, str]:
    """Return the texts to print beside a scenario's cause. There are none if `summarize_journey` is the cause."""
    is_summarized = scenario.diagnosis and all(
        summarize_journey(scenario, cause) for cause in scenario.diagnosis
    )
    return {} if is_summarized else read_page_failure(scenario)


def summarize_journey(scenario: Scenario, cause: Cause) -> str:
    """Name the journey, its failed step and the error, if the cause is only what a step in the browser has seen."""
    step, parts = find_failed_step(scenario), read_page_failure(scenario)
    if not (step and parts and cause.blamed):
        return ""
    observed = _LOCATION.sub("", parts.get("last observed", "")).partition("; if that is intended")[0]
    reported = parts.get("the application reported", "")
    if cause.reason == "WriteFailed":
        error = _WRITE_FAILURE.search(step.error)
        error = (
            error[1]
            if error
            else reported
            if observed.startswith("the page reads") and reported
            else observed
        )
    else:
        is_telling = reported and not observed.startswith("refused by")
        error = f"the application reported {reported}; {observed}" if is_telling else observed
    return f"“{scenario.name}” fails at `{step.text}`: {error}"
