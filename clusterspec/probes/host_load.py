"""Measures how much time this host's tasks lose while they wait for a CPU.

The measure is the length of the run queue. Pressure stall information is unsuitable: it is near 100 % whenever a lab
uses every CPU, however long the queue is. The load average lags by a minute, and counts tasks that wait for a disk.

`probes.deadlines` extends timeouts by the lost time.
"""

import bisect
import os
import threading
import time
from collections import deque
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

NORMAL_TASKS_PER_CPU = 8
"""Runnable tasks per CPU that count as no slowdown; twice as many are a slowdown of 2.

A lab's load comes in bursts, so with a shorter average queue its CPUs are still idle part of the time.
"""
_SAMPLE_SECONDS = 0.5
_HISTORY_SAMPLES = 4 * 3600


def read_tasks_per_cpu(loadavg: Path = Path("/proc/loadavg")) -> float:
    """Return the runnable tasks per CPU at this moment, without the caller; 0 if the kernel does not report them."""
    try:
        runnable = int(loadavg.read_text(encoding="ascii").split()[3].partition("/")[0])
    except OSError, IndexError, ValueError:
        return 0.0
    # The count covers the whole host, so the CPU affinity of this process does not matter.
    return max(runnable - 1, 0) / (os.cpu_count() or 1)


class _Sample(NamedTuple):
    """A load sample: the total `lost_seconds` so far, and the fraction of time that is lost until the next sample."""

    time: float
    lost_seconds: float
    loss_rate: float


class LoadMonitor:
    """Accumulates the seconds lost to CPU starvation. No time is lost before the first sample."""

    def __init__(
        self, read_load: Callable[[], float] = read_tasks_per_cpu, now: Callable[[], float] = time.monotonic
    ) -> None:
        self.now = now
        self._read_load = read_load
        self._samples = deque[_Sample](maxlen=_HISTORY_SAMPLES)
        self._lock = threading.RLock()
        self._stopped = threading.Event()

    def start_sampling(self) -> None:
        """Take samples in a background thread until `stop_sampling`."""

        def sample_until_stopped() -> None:
            while not self._stopped.wait(_SAMPLE_SECONDS):
                self.take_sample()

        self.take_sample()
        threading.Thread(target=sample_until_stopped, daemon=True, name="load monitor").start()

    def stop_sampling(self) -> None:
        """End the background thread."""
        self._stopped.set()

    def take_sample(self) -> None:
        """Read the load, which then applies until the next sample."""
        slowdown = max(self._read_load() / NORMAL_TASKS_PER_CPU, 1.0)
        with self._lock:
            now = self.now()
            self._samples.append(_Sample(now, self._total_lost_seconds(now), 1 - 1 / slowdown))

    def count_lost_seconds(self, start: float, end: float) -> float:
        """Return the seconds lost between two readings of `now`."""
        with self._lock:
            return self._total_lost_seconds(end) - self._total_lost_seconds(start)

    def measure_slowdown(self, seconds: float) -> float:
        """Return the factor by which starvation slowed the last `seconds`; 1 on a host that keeps up."""
        now = self.now()
        return seconds / (seconds - self.count_lost_seconds(now - seconds, now))

    def _total_lost_seconds(self, until: float) -> float:
        if not self._samples:
            return 0.0
        index = bisect.bisect_right(self._samples, until, key=lambda sample: sample.time)
        sample = self._samples[max(index - 1, 0)]
        return sample.lost_seconds + sample.loss_rate * max(until - sample.time, 0.0)
