"""Records the element that each browser action used, a small screenshot of its result, and the pages' errors.

The screenshots stay in memory until the scenario ends, because a later step may save a displayed value as a secret.
"""

from collections.abc import Iterable
from dataclasses import dataclass

lazy import pytest
lazy from playwright.sync_api import Page

from clusterspec.core import text
from clusterspec.probes.browser import accessibility, activity
from clusterspec.runner import options
from clusterspec.runner.evidence import captures
from clusterspec.runner.evidence.log import get_scenario_log
from clusterspec.runner.evidence.redactor import get_redactor
lazy from clusterspec.probes.browser.screens import Window

SIZE_LIMIT = 1024 * 1024
"""The maximum total size of one scenario's action screenshots, in bytes."""


@dataclass(slots=True)
class _Result:
    step_index: int
    capture: captures.Capture | str
    """The screenshot, or why there is none."""


class ActionLog:
    """Implements `probes.browser.activity.ActionObserver` for one scenario."""

    def __init__(self, request: pytest.FixtureRequest) -> None:
        self._log = get_scenario_log(request.node)
        self._takes_screenshots = options.get_settings(request.config).keeps_report
        self._redactor = get_redactor(request.config)
        self._pending: tuple[int, Page] | None = None
        self._results: list[_Result] = []

    @property
    def has_results(self) -> bool:
        """Whether any screenshot is waiting to be attached."""
        return bool(self._results)

    def record_action(self, page: Page, description: str) -> None:
        """Record the element that the current step has used. Its screenshot waits until the page has settled."""
        if description:
            self._log.observe("the element that was used", description)
        if self._takes_screenshots:
            self._pending = self._log.step_index, page

    def capture_result(self) -> None:
        """Take the screenshot of the last action, and drop the oldest ones that exceed the limit."""
        if self._pending is None:
            return
        (step_index, page), self._pending = self._pending, None
        self._results.append(_Result(step_index, captures.capture_page(page, self._redactor, is_small=True)))
        size = 0
        for result in reversed(self._results):
            if isinstance(result.capture, captures.Capture):
                size += len(result.capture.image)
                if size > SIZE_LIMIT:
                    result.capture = (
                        f"A scenario keeps only its last {text.format_size(SIZE_LIMIT)} of these."
                    )

    def explain_failure(self, windows: Iterable[tuple[str, Window]]) -> None:
        """Attach the requests, events and accessibility tree of each window, and let the step quote the errors."""
        self.capture_result()
        relevant_events: list[activity.PageEvent] = []
        for label, window in windows:
            if requests := window.activity.format_requests():
                self._log.attach(f"requests of {label}, in order", requests)
            if events := window.activity.collect_events():
                self._log.attach(f"alerts and failed requests of {label}", activity.format_timeline(events))
                relevant_events += window.activity.select_relevant(events)
            if tree := accessibility.read_tree(window.page):
                self._log.attach(f"accessibility tree of {label}", tree)
        self._log.page_errors = activity.summarize_events(relevant_events)

    def attach_screenshots(self) -> None:
        """Attach each screenshot to its step, unless it shows a secret that is known by now."""
        for result in self._results:
            image = (
                result.capture if isinstance(result.capture, str) else result.capture.release(self._redactor)
            )
            if isinstance(image, bytes):
                self._log.attach("after the action.jpg", image, "image/jpeg", step_index=result.step_index)
            else:
                self._log.attach("no picture of the action", image, step_index=result.step_index)
        self._results.clear()
