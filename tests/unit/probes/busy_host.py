"""A simulated lab host: a clock that only advances when told to, and a load that the test chooses."""

from collections.abc import Iterator

import pytest

from clusterspec.probes import deadlines
from clusterspec.probes.host_load import NORMAL_TASKS_PER_CPU, LoadMonitor


class BusyHost:
    """Also a `waiting.Clock`."""

    def __init__(self) -> None:
        self._time, self._slowdown = 0.0, 1.0
        self.monitor = LoadMonitor(lambda: self._slowdown * NORMAL_TASKS_PER_CPU, self.now)

    def now(self) -> float:
        return self._time

    def sleep(self, seconds: float) -> None:
        self._time += seconds

    def set_slowdown(self, slowdown: float, seconds: float = 0.0) -> None:
        """Change the load, and let so many seconds pass."""
        self._slowdown = slowdown
        self.monitor.take_sample()
        self.sleep(seconds)


@pytest.fixture
def host() -> Iterator[BusyHost]:
    """Compensate all timeouts for the load of a simulated host."""
    simulated = BusyHost()
    deadlines.use_monitor(simulated.monitor)
    yield simulated
    deadlines.use_monitor(None)
