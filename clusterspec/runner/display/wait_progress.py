"""Creates the callbacks that report progress while a scenario polls for a condition.

A callback receives the description of the condition (``expected``), the latest value (``observed``), the seconds
waited so far (``elapsed``) and the timeout in seconds (``within``).
"""

import pytest

from clusterspec.probes.waiting import Progress
from clusterspec.runner.display.progress import format_wait, log_detail, report_wait


def make_terminal_callback(config: pytest.Config, what: str) -> Progress:
    """Return a callback that shows progress on the terminal. ``what`` names the waiting scenario or fault."""

    def progress(expected: str, observed: object, elapsed: float, within: float) -> None:
        report_wait(config, what, expected, observed, elapsed, within)

    return progress


def make_log_callback(config: pytest.Config, what: str) -> Progress:
    """Return a callback that adds a line to the verbose log whenever the observed value changes."""
    printed: list[object] = []

    def progress(expected: str, observed: object, elapsed: float, within: float) -> None:
        if printed[-1:] != [observed]:
            printed.append(observed)
            log_detail(config, format_wait(what, expected, observed, elapsed, within))

    return progress
