"""The layout of a failure in the browser, which the terminal and the report share with watch mode."""

from collections.abc import Iterable

from clusterspec.reports._failed_step import find_failed_step
from clusterspec.reports.model import Scenario

_LABELS = ("expected", "the application reported", "last observed")
_PAGE_EVIDENCE = ("accessibility tree of ", "alerts and failed requests of ")


def split_error(error: str, attachment_names: Iterable[str]) -> dict[str, str]:
    """Return the whole texts of a failed wait by label, or nothing if the scenario had no page open."""
    lines = [line.partition(": ") for line in error.splitlines()]
    parts = {label: words for label, _, words in lines if label in _LABELS}
    has_page = any(name.startswith(_PAGE_EVIDENCE) for name in attachment_names)
    return parts if has_page and error.startswith("expected: ") else {}


def describe_page_failure(scenario: Scenario) -> dict[str, str]:
    """Apply `split_error` to the step that decided a scenario's verdict."""
    step = find_failed_step(scenario)
    return split_error(step.error, (attachment.name for attachment in step.attachments)) if step else {}
