"""Timeouts that do not count the time lost to CPU starvation, up to a cap.

A lab shares its CPUs with the test runner and all other processes, so a slow response may say nothing about the
application. Timeouts are therefore extended by the time spent waiting for a CPU; this is called compensation. If a
fully compensated timeout expires, that is an ordinary failure. If the extension reaches the cap first, an `Overload`
is recorded, and a failed scenario is reported as *unknown*.

Compensation is off unless the target is a lab on this host. While it is off, every timeout is plain wall-clock time.
"""

import os
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass

from clusterspec.core.findings.rule import Rule
from clusterspec.probes.host_load import NORMAL_TASKS_PER_CPU, LoadMonitor

MAX_FACTOR = 5.0
"""A timeout is extended to at most this multiple of itself, or to `MIN_CAP_SECONDS` if that is longer."""
MIN_CAP_SECONDS = 120.0
"""The lowest cap. Otherwise the load at the start of a run would exhaust short timeouts and hide real failures."""
_FORECAST_WINDOWS = (2.0, 30.0)
"""Seconds of history that predict the load: the worse of a burst that has just begun and the longer trend."""
_MIN_SLEEP_SECONDS = 0.01

HOST_OVERLOADED = Rule(
    "HostOverloaded",
    summary="The lab's host was so short of CPU that a timeout expired even after its longest extension, "
    "or that a proxy or server gave up, for example with HTTP 504.",
    remediation="Stop other work on the host, or give it more CPUs, and run the scenario again.",
    failing="A large build runs beside the lab, and a wait reaches five times its timeout.",
    harmless="The host is busy, and the wait succeeds within its extended timeout.",
)


@dataclass(frozen=True, slots=True)
class Overload:
    """A timeout of `timeout` seconds that expired while CPU starvation slowed the host by the factor `slowdown`."""

    timeout: float
    slowdown: float

    def __str__(self) -> str:
        return (
            f"the lab's host is overloaded, with about {self.slowdown * NORMAL_TASKS_PER_CPU:.0f} runnable tasks "
            f"per CPU; a timeout of {self.timeout:g} s expired even after its longest extension"
        )


@dataclass(slots=True)
class _State:
    monitor: LoadMonitor | None = None
    overload: Overload | None = None


_state = _State()


def use_monitor(monitor: LoadMonitor | None) -> None:
    """Compensate for the starvation that this monitor measures; None turns compensation off."""
    _state.monitor, _state.overload = monitor, None


# A fork has no sampling thread. It starts its own when it attaches to the lab.
os.register_at_fork(after_in_child=lambda: use_monitor(None))


def set_compensation(*, enabled: bool) -> None:
    """Turn compensation on or off for this process."""
    if enabled and _state.monitor is None:
        monitor = LoadMonitor()
        monitor.start_sampling()
        use_monitor(monitor)
    elif not enabled and _state.monitor is not None:
        _state.monitor.stop_sampling()
        use_monitor(None)


def is_compensating() -> bool:
    """Return whether timeouts in this process can be extended."""
    return _state.monitor is not None


def measure_slowdown(seconds: float) -> float:
    """Return the factor by which starvation slowed the last `seconds`; 1 while compensation is off."""
    return _state.monitor.measure_slowdown(seconds) if _state.monitor else 1.0


def compute_cap(timeout: float) -> float:
    """Return the most wall-clock seconds to which a timeout can be extended."""
    return max(timeout * MAX_FACTOR, MIN_CAP_SECONDS) if _state.monitor else timeout


def scale_timeout(timeout: float) -> float:
    """Extend a timeout by the recent slowdown, for an operation whose limit cannot change once it has begun."""
    return timeout * min(max(map(measure_slowdown, _FORECAST_WINDOWS)), MAX_FACTOR)


def record_expiry(timeout: float) -> None:
    """Handle the expiry of a scaled timeout: record an overload if the recent slowdown exceeds `MAX_FACTOR`."""
    if timeout and (slowdown := measure_slowdown(compute_cap(timeout))) > MAX_FACTOR:
        _state.overload = Overload(timeout, slowdown)


def take_overload() -> Overload | None:
    """Return the latest overload in this process since the last call."""
    overload, _state.overload = _state.overload, None
    return overload


class Deadline:
    """A timeout that starts now and is extended by the time lost to CPU starvation while it runs."""

    def __init__(self, timeout: float) -> None:
        self._timeout, self._cap, self._monitor = timeout, compute_cap(timeout), _state.monitor
        self._now = self._monitor.now if self._monitor else time.monotonic
        self._start = self._now()

    @property
    def limit(self) -> float:
        """The wall-clock seconds from its start to its expiry, if no more time is lost."""
        return min(self._timeout + self._count_lost_seconds(self._now()), self._cap)

    @property
    def remaining(self) -> float:
        """The seconds until its expiry, if no more time is lost; 0 once it has expired."""
        left = self.limit - (self._now() - self._start)
        return max(left, _MIN_SLEEP_SECONDS) if left > 0 else 0.0

    def record_expiry(self) -> Overload | None:
        """Handle the deadline's expiry: record and return an overload if the cap prevented full compensation."""
        now = self._now()
        elapsed, lost = now - self._start, self._count_lost_seconds(now)
        if self._timeout + lost <= max(self._cap, elapsed):
            return None
        overload = _state.overload = Overload(self._timeout, elapsed / (elapsed - lost))
        return overload

    def call_on_expiry(self, callback: Callable[[], None], cancelled: threading.Event) -> None:
        """Block until the deadline expires and then call `callback`, unless `cancelled` is set first."""
        while not cancelled.wait(self.remaining):
            if not self.remaining:
                self.record_expiry()
                callback()
                return

    def _count_lost_seconds(self, now: float) -> float:
        return self._monitor.count_lost_seconds(self._start, now) if self._monitor else 0.0
