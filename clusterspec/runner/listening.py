"""Progress of provisioning: lines for the user, phases for the record."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime

import pytest

from clusterspec.provisioning.events import PhaseEvent, Silence, Wait
from clusterspec.reports.model import Phase
from clusterspec.runner.progress import say, waiting
from clusterspec.text import duration, first_line, timestamp

SINK = pytest.StashKey[Callable[[Phase], None]]()
"""Records a phase immediately; set in the owner of the run."""
PENDING = pytest.StashKey[list[Phase]]()
"""Phases of a build that a scenario started in a worker; sent with the scenario's report."""


class BuildListener(Silence):
    """The provisioning listener of one process."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config

    def waiting(self, wait: Wait) -> None:
        """Print what a gate waits for."""
        unit = f"{wait.layer}/{wait.unit}"
        say(self._config, waiting(unit, wait.expected, wait.observed, wait.elapsed, wait.within))

    def finished(self, event: PhaseEvent) -> None:
        """Print and record the outcome of a unit."""
        detail = f": {first_line(event.detail)}" if event.detail else ""
        unit = f"{event.layer}/{event.unit}"
        say(self._config, f"  {unit:<44} {event.outcome:<9} {duration(event.seconds):>8}{detail}")
        sink = self._config.stash.get(SINK, pending(self._config).append)
        sink(phase(event))


def phase(event: PhaseEvent) -> Phase:
    """The event as a record."""
    return Phase(
        layer=event.layer,
        unit=event.unit,
        started=timestamp(datetime.fromtimestamp(event.started, UTC)),
        seconds=event.seconds,
        outcome=str(event.outcome),
        detail=event.detail,
        build=event.build,
    )


def pending(config: pytest.Config) -> list[Phase]:
    """Phases that have not been sent yet."""
    return config.stash.setdefault(PENDING, [])


def take_pending(config: pytest.Config) -> tuple[Phase, ...]:
    """The same, and remove them."""
    taken = tuple(pending(config))
    pending(config).clear()
    return taken
