"""Prints progress while the platform is provisioned, and stores the results for the run's report."""

from collections.abc import Callable
from datetime import UTC, datetime

import pytest

from clusterspec.core.text import format_timestamp
from clusterspec.reports.record.model import Phase
from clusterspec.runner import options
from clusterspec.runner.display.progress import log_detail, print_progress, report_wait
from clusterspec.target.events import Listener, NullListener, Outcome, PhaseEvent, WaitEvent
from clusterspec.target.progress import units

PHASE_SINK = pytest.StashKey[Callable[[Phase], None]]()
"""Stash key of the callback that records a phase immediately. It is set only in the xdist controller."""
DISPLAY_LISTENER = pytest.StashKey[Listener]()
"""Stash key of the listener that displays the run's initial build. It is set only during that build."""
PENDING_PHASES = pytest.StashKey[list[Phase]]()
"""Phases of a build that a scenario started in a worker; sent with the scenario's report."""


class BuildListener(NullListener):
    """The provisioning listener of one process."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config

    def waiting(self, wait: WaitEvent) -> None:
        """Show the readiness condition that a provisioning unit is waiting for."""
        if DISPLAY_LISTENER in self._config.stash:
            self._config.stash[DISPLAY_LISTENER].waiting(wait)
        else:
            report_wait(self._config, wait.unit, wait.expected, wait.observed, wait.elapsed, wait.within)

    def finished(self, event: PhaseEvent) -> None:
        """Show and record the outcome of a unit."""
        if DISPLAY_LISTENER in self._config.stash:
            self._config.stash[DISPLAY_LISTENER].finished(event)
        elif event.outcome is Outcome.READY and options.get_inventory(self._config).cluster.provider == "lab":
            # Only log the outcome: the initial build has displayed it already.
            log_detail(self._config, units.format_outcome(event))
        else:
            print_progress(self._config, units.format_outcome(event))
        sink = self._config.stash.get(PHASE_SINK, get_pending_phases(self._config).append)
        sink(to_phase_record(event))


def to_phase_record(event: PhaseEvent) -> Phase:
    """Convert a provisioning event to a phase record."""
    return Phase(
        layer=event.layer,
        unit=event.unit,
        started=format_timestamp(datetime.fromtimestamp(event.started, UTC)),
        seconds=event.seconds,
        outcome=str(event.outcome),
        detail=event.detail,
        build=event.build,
    )


def get_pending_phases(config: pytest.Config) -> list[Phase]:
    """Phases that have not been sent yet."""
    return config.stash.setdefault(PENDING_PHASES, [])


def take_pending(config: pytest.Config) -> tuple[Phase, ...]:
    """Return the phases that have not been sent yet, and clear the list."""
    phases = tuple(get_pending_phases(config))
    get_pending_phases(config).clear()
    return phases
