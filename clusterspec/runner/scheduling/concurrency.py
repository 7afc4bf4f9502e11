"""Limits how many scenarios run concurrently.

``-n NUMBER`` sets a fixed limit. ``-n auto`` starts many more workers than CPUs and exceeds the base concurrency
whenever a CPU is idle, so a scenario that only waits does not delay others. While the host is starved of CPU, the
limit drops below the base. A remote cluster gets a fixed limit, because local CPU load says nothing about it.
"""

import contextlib
import math
import os
import time
from collections.abc import Callable, Generator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from clusterspec.probes import deadlines
from clusterspec.runner import options
from clusterspec.runner.scheduling import forks

MAX_REMOTE_CONCURRENCY = 6
"""Maximum concurrency on any cluster but the lab. It bounds API requests and test pods."""
_SCENARIOS_PER_CPU, _WORKERS_PER_CPU, _MAX_WORKERS = 3, 8, 32
"""Base concurrency per CPU, workers per CPU, and the maximum number of workers."""
SAMPLE_SECONDS = 0.4
"""Seconds over which CPU usage is sampled before an additional scenario starts."""
_MIN_IDLE_CORES = 0.25
"""Minimum idle CPU, in cores, before an additional scenario may start."""
_LOAD_WINDOW = 3.0
"""Seconds over which CPU starvation is averaged before it holds a scenario back."""
_MIN_CONCURRENCY = 2
"""Scenarios that run under any load, so that one long wait does not stall the run."""
_WORKER_INPUT_KEY = "clusterspec_places"
_AUTOMATIC = pytest.StashKey[bool]()
_BASE_CONCURRENCY = pytest.StashKey[int]()


def count_cpus(cgroups: Path = Path("/sys/fs/cgroup")) -> int:
    """Return the number of CPUs available to this process, respecting a cgroup quota."""
    cpu_count = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    for files in (("cpu.max",), ("cpu/cpu.cfs_quota_us", "cpu/cpu.cfs_period_us")):
        with contextlib.suppress(OSError, ValueError):  # without a quota it is "max", or -1
            quota, period = map(
                int, " ".join((cgroups / file_name).read_text() for file_name in files).split()
            )
            cpu_count = min(cpu_count, math.ceil(quota / period)) if quota > 0 else cpu_count
    return cpu_count


def busy_seconds() -> float:
    """Return the total CPU time that this machine has used since boot."""
    user, nice, system, _idle, _disk, *interrupts = Path("/proc/stat").read_text().split()[1:9]
    return sum(map(int, (user, nice, system, *interrupts))) / os.sysconf("SC_CLK_TCK")


def compute_worker_limits(cpu_count: int, *, lab: bool, forked: bool) -> tuple[int, int]:
    """Return the base concurrency and the number of workers for a CPU count."""
    if not lab:
        return min(cpu_count, MAX_REMOTE_CONCURRENCY), min(cpu_count, MAX_REMOTE_CONCURRENCY)
    base_concurrency = min(_SCENARIOS_PER_CPU * cpu_count, _MAX_WORKERS // 2)
    return base_concurrency, min(_WORKERS_PER_CPU * cpu_count, _MAX_WORKERS) if forked else base_concurrency


@dataclass(slots=True)
class ConcurrencyLimiter:
    """Allows a base number of concurrent scenarios, plus one for each CPU sample that shows idle capacity.

    Attributes:
        usual: The base concurrency.
        processors: The number of available CPUs.
        busy: Returns the machine's total CPU time in seconds.
        _since: The clock time and the CPU time at the previous sample.
        is_adaptive: Whether to divide the base concurrency by the measured slowdown while the host is starved of CPU.
    """

    usual: int
    processors: int = 1
    busy: Callable[[], float] = busy_seconds
    clock: Callable[[], float] = time.monotonic
    _since: tuple[float, float] | None = None
    is_adaptive: bool = False

    def can_start(self, running: int) -> bool:
        """Return whether another scenario may start. The caller must then start it: a sample is used once."""
        if running < self.usual:
            slowdown = deadlines.measure_slowdown(_LOAD_WINDOW) if self.is_adaptive else 1.0
            return running < max(self.usual / slowdown, _MIN_CONCURRENCY)
        now = self.clock()
        if self._since is not None and now - self._since[0] < SAMPLE_SECONDS:
            return False
        previous_sample, self._since = self._since, (now, self.busy())
        if previous_sample is None:
            return False
        previous_time, previous_busy = previous_sample
        busy_cores = (self._since[1] - previous_busy) / (now - previous_time)
        return self.processors - busy_cores >= _MIN_IDLE_CORES


@pytest.hookimpl(wrapper=True, optionalhook=True)
def pytest_xdist_auto_num_workers(config: pytest.Config) -> Generator[None, int, int]:
    """Remember that ``-n auto`` was given. The test selection is not known yet."""
    config.stash[_AUTOMATIC] = not os.environ.get("PYTEST_XDIST_AUTO_NUM_WORKERS")
    return (yield)


def pytest_sessionstart(session: pytest.Session) -> None:
    """Decide the number of workers, before xdist starts them."""
    config = session.config
    if config.stash.get(_AUTOMATIC, False) and config.option.tx and options.is_specification_run(config):
        lab = options.get_inventory(config).cluster.provider == "lab"
        uses_forks = forks.is_enabled(config) and config.getvalue("dist") == "load"
        config.stash[_BASE_CONCURRENCY], workers = compute_worker_limits(
            count_cpus(), lab=lab, forked=uses_forks
        )
        config.option.numprocesses = min(workers, config.option.maxprocesses or workers)
        config.option.tx = ["popen"] * config.option.numprocesses


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Send the base concurrency to every worker, because all must sort the scenarios identically."""
    node.workerinput[_WORKER_INPUT_KEY] = get_base_concurrency(node.config)


def is_automatic(config: pytest.Config) -> bool:
    """Return whether the user left the number of workers open, with ``-n auto``."""
    return _BASE_CONCURRENCY in config.stash


def get_base_concurrency(config: pytest.Config) -> int:
    """The number of scenarios that run at once on a host that is neither idle nor starved."""
    workers = len(getattr(config.option, "tx", None) or ()) or 1
    from_controller = getattr(config, "workerinput", {}).get(_WORKER_INPUT_KEY)
    return from_controller or min(config.stash.get(_BASE_CONCURRENCY, workers), workers)
