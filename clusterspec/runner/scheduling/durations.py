"""Plans the order of scenarios and estimates the remaining time, from the durations of earlier runs.

`make_task` describes a scenario as a `Task`: its phase, the resources that it locks, and its expected duration.
`plan_schedule` simulates a run of the tasks to find their order, and `Forecast` repeats that for the unfinished ones.

Durations are stored by scenario id in ``<cache>/durations/<cluster>.json``, beside the lab's artifacts so that new
checkouts can use them. Missing entries default to the reference durations shipped with the lab. All processes of a run
use the same values, because they must sort the scenarios identically.
"""

import contextlib
import json
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest

from clusterspec.core.state import atomic
from clusterspec.reports.record.model import Run, Verdict
from clusterspec.runner import options
from clusterspec.runner.collection import lab_subset, scenarios
from clusterspec.runner.collection.scenarios import PHASES
from clusterspec.runner.scheduling import concurrency
from clusterspec.runner.scheduling.restart_check import RESTART_CHECK
from clusterspec.runner.scheduling.shared import SelectedScenario
from clusterspec.target.progress import reference
from clusterspec.target.progress.forecast import compute_slowdown
lazy from clusterspec.check.health.scenarios.definitions import EXTRA_SCENARIOS, SCENARIOS
lazy from clusterspec.target.programs import cache

BUILD = "the lab is built"
"""The key under which the duration of the initial lab build is stored."""
_DEFAULT_SECONDS = 3.0
"""Seconds that a scenario without a known duration is expected to take."""
_IDLE_FRACTION = 0.4
"""The rough share of a scenario that is waiting, which a faster machine does not shorten."""
SNAPSHOT = "snapshot"
"""The group of scenarios that evaluate the same cluster snapshot."""
_SECOND_BOOTSTRAP = "requires:second-bootstrap"
"""The tag of the scenario that provisions the running platform again, to check that nothing changes."""
_NON_MUTATING_TAGS = frozenset({"readonly", scenarios.BROWSER})
"""Tags of scenarios that do not modify the objects that the second bootstrap compares."""
_DURATIONS_KEY = pytest.StashKey[Mapping[str, float]]()
_WORKER_INPUT_KEY = "clusterspec_durations"


@dataclass(frozen=True, slots=True)
class Task:
    """A scenario as the scheduler sees it, with its expected duration in `seconds`.

    Attributes:
        id: The pytest node id.
        touches: The resources that the scenario needs exclusively; None means the whole cluster.
        group: Tasks with the same group name run consecutively on one worker.
        is_urgent: Whether the task starts before the rest of its phase.
        is_watched: Whether this is a second bootstrap of the lab. It takes no locks, starts late in its phase, and
            may overlap with tasks that have ``only_watches``.
        only_watches: Whether this is a conformance scenario that modifies nothing that the second bootstrap compares.

    """

    id: str
    phase: str
    touches: frozenset[str] | None
    seconds: float
    group: str = ""
    is_urgent: bool = False
    is_watched: bool = False
    only_watches: bool = False

    @property
    def locks(self) -> frozenset[str] | None:
        """The resources that the task locks while it runs; None means the whole cluster."""
        return frozenset() if self.is_watched else self.touches

    def can_run_with(self, other: Task) -> bool:
        """Return whether the locks of the two tasks allow them to run concurrently."""
        return self.locks is not None and other.locks is not None and not self.locks & other.locks

    def find_prerequisites(self, tasks: Iterable[Task]) -> Iterator[Task]:
        """Yield the earlier tasks that must finish before this one starts. ``tasks`` must be in run order."""
        for other in tasks:
            if other.id == self.id:
                return  # all remaining tasks come later
            # A task may overtake others in its phase, unless it locks the whole cluster: it may then power off the
            # nodes, and the overtaken tasks would have to wait for every workload to restart.
            if other.phase == self.phase and self.touches is not None:
                return
            may_overlap = other.is_watched and self.only_watches
            if not may_overlap:
                yield other


def make_selected_task(config: pytest.Config, selected: SelectedScenario) -> Task:
    """Create the task for a selected scenario."""
    return make_task(
        config, selected.scenario.node, selected.scenario.id, selected.phase, selected.scenario.tags
    )


def make_task(config: pytest.Config, node: str, scenario_id: str, phase: str, tags: Collection[str]) -> Task:
    """Create the task for a scenario. ``node`` is its pytest node id."""
    if (scenario_id, phase) == (RESTART_CHECK, "conformance"):
        return Task(node, phase, None, estimate_seconds(config, scenario_id))
    touches, is_conformance = scenarios.get_exclusive_resources(phase, tags), phase == "conformance"
    group = scenarios.BROWSER if touches == {scenarios.BROWSER} else ""
    if is_conformance and _get_provider(config) != "none" and _uses_snapshot(scenario_id):
        group = SNAPSHOT
    return Task(
        node,
        phase,
        touches,
        estimate_seconds(config, scenario_id),
        group,
        is_urgent=is_conformance and "smoke" in tags,
        # Provisioning a user's real cluster again may disrupt its nodes, so only the lab allows an overlap.
        is_watched=_SECOND_BOOTSTRAP in tags and _get_provider(config) == "lab",
        only_watches=is_conformance and not _NON_MUTATING_TAGS.isdisjoint(tags),
    )


def plan_schedule(tasks: Iterable[Task], workers: int) -> tuple[tuple[Task, ...], float]:
    """Return the order in which the tasks start on ``workers`` workers, and the total duration in seconds.

    Phases run in sequence. Within a phase, urgent tasks start first, then the tasks that block the most other work.
    Tasks that lock the whole cluster run last, in their original order. Tasks of unknown duration keep their order.
    """
    all_tasks = tuple(tasks)
    order: list[Task] = []
    seconds = 0.0
    for phase in PHASES:
        started, phase_seconds = _simulate_phase([task for task in all_tasks if task.phase == phase], workers)
        order += started
        seconds += phase_seconds
    return tuple(order), seconds


def _simulate_phase(tasks: Sequence[Task], workers: int) -> tuple[list[Task], float]:
    """Return the tasks in the order in which they start, and the time at which the last one ends."""
    waiting = sorted(tasks, key=lambda task: _rank_task(task, tasks))
    running: list[tuple[float, Task]] = []  # Each with its end time, in starting order.
    started: list[Task] = []
    now = 0.0
    while waiting or running:
        for task in tuple(waiting):
            if len(running) >= workers:
                break
            if all(task.can_run_with(other) for _, other in running):
                waiting.remove(task)
                running.append((now + task.seconds, task))
                started.append(task)
        end_times = [end_time for end_time, _ in running]
        now = min(end_times)
        del running[end_times.index(now)]
    return started, now


def _rank_task(task: Task, tasks: Sequence[Task]) -> tuple[float, ...]:
    """Return the sort key of a task within its phase. Lower values, and False, start first."""
    locks_cluster = task.touches is None
    longest_first = -task.seconds if task.touches else 0
    return (
        locks_cluster,
        task.is_watched,
        not task.is_urgent,
        -_sum_conflicting_seconds(task, tasks),
        longest_first,
    )


def _sum_conflicting_seconds(task: Task, tasks: Iterable[Task]) -> float:
    """Seconds of the task and of all tasks that must not run beside it."""
    if task.touches is None:
        return 0.0
    if not task.touches:
        return task.seconds
    return sum(
        other.seconds for other in tasks if other is task or (other.touches and not other.can_run_with(task))
    )


@dataclass(slots=True)
class Forecast:
    """Estimates the remaining time of a run.

    `tasks` is keyed by pytest node id, `workers` is the number of concurrent scenarios, and `build` is the expected
    time to build the cluster, in seconds.
    """

    tasks: dict[str, Task]
    workers: int
    build: float = 0.0
    clock: Callable[[], float] = time.monotonic
    _running: dict[str, float] = field(default_factory=dict[str, float])
    _unfinished: set[str] = field(init=False)

    def __post_init__(self) -> None:
        self._unfinished = set(self.tasks)

    def begins(self, node: str) -> None:
        """Record that a scenario has started."""
        self._running[node] = self.clock()

    def ends(self, node: str) -> None:
        """Record that a scenario has finished."""
        self._unfinished.discard(node)
        self._running.pop(node, None)

    @property
    def over(self) -> int:
        """The number of finished scenarios."""
        return len(self.tasks) - len(self._unfinished)

    def left(self, stretch: float = 1.0) -> float:
        """Estimate the remaining seconds, assuming that running tasks take ``stretch`` times as long."""
        now = self.clock()
        remaining_tasks: list[Task] = []
        for task in self.tasks.values():
            if task.id in self._unfinished:
                elapsed = now - self._running.get(task.id, now)
                remaining_tasks.append(replace(task, seconds=max(task.seconds - elapsed / stretch, 0.0)))
        return self.build + plan_schedule(remaining_tasks, self.workers)[1]

    def __str__(self) -> str:
        minutes = round(self.left() / 60)
        rest = f"about {minutes} min" if minutes else "less than a minute"
        return f"{self.over} of {len(self.tasks)} scenarios finished, {rest} left"


def load_durations(config: pytest.Config) -> Mapping[str, float]:
    """Return seconds by scenario id as the xdist controller read them: measured, or else the defaults."""
    if _DURATIONS_KEY not in config.stash:
        durations = getattr(config, "workerinput", {}).get(_WORKER_INPUT_KEY)
        if durations is None:
            durations = {**_load_reference_durations(config), **_read_cache_file(_get_cache_file(config))}
        config.stash[_DURATIONS_KEY] = durations
    return config.stash[_DURATIONS_KEY]


def estimate_seconds(config: pytest.Config, scenario_id: str) -> float:
    """Seconds that a scenario is expected to take."""
    return load_durations(config).get(scenario_id, _DEFAULT_SECONDS)


def get_concurrency(config: pytest.Config) -> int:
    """Return the number of scenarios that run concurrently under normal load."""
    return concurrency.get_base_concurrency(config)


def save_durations(config: pytest.Config, run: Run, build: float) -> None:
    """Store the mean of this run's durations and the earlier ones.

    ``build`` is the duration of the initial lab build in seconds, or 0 if there was none.
    """
    if options.get_settings(config).faults:
        return
    measured = {
        scenario.id: scenario.seconds
        for scenario in run.scenarios
        if scenario.verdict in {Verdict.PASS, Verdict.PLANNED, Verdict.UNSUPPORTED} and scenario.seconds
    }
    if build:
        measured[BUILD] = build
    file = _get_cache_file(config)
    previous = _read_cache_file(file)
    averaged = {
        name: round((previous.get(name, seconds) + seconds) / 2, 1) for name, seconds in measured.items()
    }
    with contextlib.suppress(OSError):  # durations are optional
        atomic.write(file, json.dumps({**previous, **averaged}, indent=0, sort_keys=True).encode())


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Send the durations to every worker."""
    if options.is_specification_run(node.config):
        node.workerinput[_WORKER_INPUT_KEY] = dict(load_durations(node.config))


def _uses_snapshot(scenario_id: str) -> bool:
    snapshot_ids = {scenario.id for scenario in (*SCENARIOS.values(), *EXTRA_SCENARIOS.values())}
    return scenario_id.partition("[")[0] in snapshot_ids


def _get_provider(config: pytest.Config) -> str:
    return options.get_inventory(config).cluster.provider


def _load_reference_durations(config: pytest.Config) -> Mapping[str, float]:
    """Return the reference durations, scaled to the speed of this machine."""
    if _get_provider(config) == "none":
        return {}
    timings, factor = reference.load(), compute_slowdown(_IDLE_FRACTION, reference.estimate_slowness())
    if subset := lab_subset.find_subset(config):
        factor *= subset.relative_duration
    return {name: seconds * factor for name, seconds in {BUILD: timings.build, **timings.scenarios}.items()}


def _get_cache_file(config: pytest.Config) -> Path:
    cluster_name = quote(options.get_inventory(config).cluster.name, safe="")
    return cache.default_root() / "durations" / f"{cluster_name}.json"


def _read_cache_file(file: Path) -> Mapping[str, float]:
    try:
        return {str(name): float(seconds) for name, seconds in json.loads(file.read_bytes()).items()}
    except OSError, ValueError, TypeError, AttributeError:
        return {}
