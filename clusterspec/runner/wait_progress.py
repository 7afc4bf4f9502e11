"""Progress callbacks for polling waits."""

from __future__ import annotations

import pytest

from clusterspec.probes.waiting import Progress
from clusterspec.runner.progress import format_wait, note, report_wait


def on_terminal(config: pytest.Config, what: str) -> Progress:
    """Progress of a wait on the terminal; ``what`` names the waiting scenario or fault."""

    def progress(expected: str, observed: object, elapsed: float, within: float) -> None:
        report_wait(config, what, expected, observed, elapsed, within)

    return progress


def once_per_change(config: pytest.Config, what: str) -> Progress:
    """Progress of a wait in the details only, a line whenever the observation changes."""
    printed: list[object] = []

    def progress(expected: str, observed: object, elapsed: float, within: float) -> None:
        if printed[-1:] != [observed]:
            printed.append(observed)
            note(config, format_wait(what, expected, observed, elapsed, within))

    return progress
