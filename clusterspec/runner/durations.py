"""Orders scenarios and estimates the remaining time from the durations of earlier runs.

``<cache>/durations/<cluster>.json`` maps scenario ids to seconds. It is stored with the lab's artifacts so that new
checkouts can use it. Missing entries default to the reference durations shipped with the lab. All processes of a run
use the same values, because they must sort the scenarios identically.

The "second bootstrap" scenario provisions the running platform again to check that nothing changes.
"""

from __future__ import annotations

import contextlib
import heapq
import json
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest

from clusterspec.provisioning.terminal import reference
from clusterspec.provisioning.terminal.forecast import compute_slowdown
from clusterspec.reports.model import Run, Verdict
from clusterspec.runner import concurrency, lab_subset, options, scenarios
from clusterspec.runner.scenarios import PHASES
from clusterspec.runner.shared import SelectedScenario
from clusterspec.state import atomic

BUILD = "the lab is built"
"""The key under which the duration of the initial lab build is stored."""
_DEFAULT_SECONDS = 3.0
"""Seconds that a scenario without a known duration is expected to take."""
_IDLE_FRACTION = 0.4
"""The rough share of a scenario that is waiting, which a faster machine does not shorten."""
SNAPSHOT = "snapshot"
"""The group of scenarios that evaluate the same cluster snapshot."""
_SECOND_BOOTSTRAP = "requires:second-bootstrap"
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
        """Yield the tasks that must finish before this one starts. ``tasks`` must be in run order."""
        for other in tasks:
            # A task that locks the whole cluster never overtakes others. It may power off the nodes, and the
            # overtaken tasks would then have to wait for every workload to restart.
            if other.id == self.id or (other.phase == self.phase and self.touches is not None):
                return
            if not (other.is_watched and self.only_watches):
                yield other


def make_selected_task(config: pytest.Config, selected: SelectedScenario) -> Task:
    """Create the task for a selected scenario."""
    return make_task(
        config, selected.scenario.node, selected.scenario.id, selected.phase, selected.scenario.tags
    )


def make_task(config: pytest.Config, node: str, scenario_id: str, phase: str, tags: Collection[str]) -> Task:
    """Create the task for a scenario. ``node`` is its pytest node id."""
    touches, is_conformance = scenarios.get_exclusive_resources(phase, tags), phase == "conformance"
    group = scenarios.BROWSER if touches == {scenarios.BROWSER} else ""
    if (
        is_conformance
        and options.get_inventory(config).cluster.provider != "none"
        and _uses_snapshot(scenario_id)
    ):
        group = SNAPSHOT
    return Task(
        node,
        phase,
        touches,
        estimate_seconds(config, scenario_id),
        group,
        is_urgent=is_conformance and "smoke" in tags,
        # Provisioning a user's real cluster again may disrupt its nodes, so only the lab allows an overlap.
        is_watched=_SECOND_BOOTSTRAP in tags and options.get_inventory(config).cluster.provider == "lab",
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
        started, phase_seconds = _simulate_phase(
            [candidate for candidate in all_tasks if candidate.phase == phase], workers
        )
        order += started
        seconds += phase_seconds
    return tuple(order), seconds


def _simulate_phase(tasks: Sequence[Task], workers: int) -> tuple[list[Task], float]:
    def rank(task: Task) -> tuple[float, ...]:
        # False sorts first: whole-cluster tasks start last, the second bootstrap before them, and urgent tasks first.
        starts_late = (task.touches is None, task.is_watched, not task.is_urgent)
        return (*starts_late, -_sum_conflicting_seconds(task, tasks), -task.seconds if task.touches else 0)

    waiting = sorted(tasks, key=rank)
    running: list[tuple[float, int, Task]] = []
    started: list[Task] = []
    now = 0.0
    while waiting or running:
        for task in tuple(waiting):
            if len(running) >= workers:
                break
            if all(task.can_run_with(other) for _, _, other in running):
                waiting.remove(task)
                heapq.heappush(running, (now + task.seconds, len(started), task))
                started.append(task)
        now, _, _ = heapq.heappop(running)
    return started, now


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
        remaining_tasks = [
            replace(task, seconds=max(task.seconds - (now - self._running.get(task.id, now)) / stretch, 0.0))
            for task in self.tasks.values()
            if task.id in self._unfinished
        ]
        return self.build + plan_schedule(remaining_tasks, self.workers)[1]

    def __str__(self) -> str:
        minutes = round(self.left() / 60)
        rest = f"about {minutes} min" if minutes else "less than a minute"
        return f"{self.over} of {len(self.tasks)} scenarios finished, {rest} left"


def load_durations(config: pytest.Config) -> Mapping[str, float]:
    """Return seconds by scenario id as the xdist controller read them: measured, or else the defaults."""
    if _DURATIONS_KEY not in config.stash:
        from_controller = getattr(config, "workerinput", {}).get(_WORKER_INPUT_KEY)
        config.stash[_DURATIONS_KEY] = (
            {**_load_reference_durations(config), **_read(_get_cache_file(config))}
            if from_controller is None
            else from_controller
        )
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
    previous = _read(file)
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
    from clusterspec.health.scenarios.definitions import EXTRA_SCENARIOS, SCENARIOS

    return scenario_id.partition("[")[0] in {
        health_scenario.id for health_scenario in (*SCENARIOS.values(), *EXTRA_SCENARIOS.values())
    }


def _load_reference_durations(config: pytest.Config) -> Mapping[str, float]:
    """Return the reference durations, scaled to the speed of this machine."""
    if options.get_inventory(config).cluster.provider == "none":
        return {}
    timings, factor = reference.load(), compute_slowdown(_IDLE_FRACTION, reference.estimate_slowness())
    if subset := lab_subset.find_subset(config):
        factor *= subset.relative_duration
    return {name: seconds * factor for name, seconds in {BUILD: timings.build, **timings.scenarios}.items()}


def _get_cache_file(config: pytest.Config) -> Path:
    from clusterspec.provisioning.lab.artifacts import cache

    return (
        cache.default_root()
        / "durations"
        / f"{quote(options.get_inventory(config).cluster.name, safe='')}.json"
    )


def _read(file: Path) -> Mapping[str, float]:
    try:
        return {str(name): float(seconds) for name, seconds in json.loads(file.read_bytes()).items()}
    except (OSError, ValueError, TypeError, AttributeError):
        return {}
