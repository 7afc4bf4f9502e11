"""The time left, on simulated machines that are slower or faster than the measured one."""

import random
from dataclasses import dataclass

import pytest

from clusterspec.lab.artifacts.build_display import Artifacts
from clusterspec.runner.display.terminal import build_phase_stages
from clusterspec.runner.scheduling.durations import Task
from clusterspec.target.programs.progress import State, Tick
from clusterspec.target.progress.forecast import TimedStage, TimeEstimator, UnitsStage, format_time_left
from clusterspec.target.progress.reference import Artifact, MachineSpeed


@dataclass
class Clock:
    now: float = 0.0

    def __call__(self):
        return self.now


def errors(outlook, clock, events, until=None):
    """Play (second, action); return the relative error of each forecast between the first and the last minute."""
    events = sorted(events, key=lambda each: each[0])
    end, found = events[-1][0], []
    for second in range(0, int(until or end - 60), 2):
        while events[0][0] <= second:
            clock.now, action = events.pop(0)
            action()
        clock.now = second
        left = outlook.left()
        if second >= 60:
            found.append(abs(left / (end - second) - 1))
    return found


def build(outlook, units, begin, factor):
    chance = random.Random(1)
    yield begin, lambda: outlook.begin(units)
    for name, end in units.ends.items():
        yield begin + end * factor * chance.uniform(0.9, 1.0), lambda name=name: units.ready(name)


def scenarios(outlook, phase, begin, factor, clock):
    """Four workers take the longest first."""
    chance, free = random.Random(2), [begin] * 4
    phase.forecast.clock = clock
    yield begin, lambda: outlook.begin(phase)
    for task in sorted(phase.forecast.tasks.values(), key=lambda each: -each.seconds):
        start = free.pop(free.index(min(free)))
        free.append(start + task.seconds * factor * chance.uniform(0.7, 1.3))
        yield start, lambda task=task: phase.forecast.begins(task.id)
        yield free[-1], lambda task=task: phase.forecast.ends(task.id)


@pytest.mark.parametrize("factor", [0.6, 1.0, 1.6])
def test_time_estimate_is_within_30_percent_after_the_first_minute(factor):
    clock = Clock()
    units = UnitsStage("building", 200.0, {str(each): 200 * (each / 40) ** 1.5 for each in range(1, 41)}, 40)
    tasks = [Task(str(each), "conformance", frozenset(), 2.0 + 90 / each) for each in range(1, 61)]
    phase = build_phase_stages(tasks, 4)["conformance"]
    outlook = TimeEstimator([units, phase], clock=clock)
    events = [*build(outlook, units, 0, factor), *scenarios(outlook, phase, 200 * factor, factor, clock)]
    assert max(errors(outlook, clock, events)) < 0.3


@pytest.mark.parametrize("factor", [0.6, 1.0, 1.6])
def test_the_time_estimate_during_compilation_includes_the_run_that_follows(factor):
    clock = Clock()
    known = Artifact(200.0, tuple(range(0, 1001, 50)))
    stage, run = Artifacts(dict.fromkeys("abc", known), clock), TimedStage("run", 500.0)
    outlook = TimeEstimator([run], clock=clock)

    def tick(name, state, detail=""):
        return lambda: stage.record_tick(Tick(name, 1, 3, state, 0.0, detail))

    events = [(0, lambda: outlook.begin(stage))]
    for number, name in enumerate("abc"):
        events += [
            ((number * 200 + each) * factor, tick(name, State.BUILDING, f"{each * 5} packages, now x"))
            for each in range(200)
        ]
        events += [((number * 200 + 200) * factor, tick(name, State.BUILT))]
    events += [(1100 * factor, outlook.left)]
    assert max(errors(outlook, clock, events, until=600 * factor)) < 0.3


def test_parallel_artifacts_share_elapsed_time_and_cached_ones_take_none():
    clock = Clock()
    stage = Artifacts(dict.fromkeys("abc", Artifact(100.0)), clock)
    for name in "ab":
        stage.record_tick(Tick(name, 1, 3, State.BUILDING, 0.0))
    stage.record_tick(Tick("c", 3, 3, State.CACHED, 0.0))
    clock.now = 60.0
    assert (stage.expected, stage.rest(60.0, 1.0), stage.count) == (200.0, 140.0, "1 of 3 ready")
    assert stage.record_tick(Tick("a", 1, 3, State.BUILT, 60.0)) == Artifact(30.0)


def test_hanging_unit_increases_the_remaining_time():
    clock, units = Clock(), UnitsStage("building", 100.0, {"a": 10.0, "b": 100.0}, 2)
    outlook = TimeEstimator(clock=clock)
    outlook.begin(units)
    clock.now = 90.0
    assert outlook.left() > 100


def test_slowness_factor_depends_on_the_speed_probe_and_cpu_count():
    assert MachineSpeed(2, 0.02).slowness(MachineSpeed(2, 0.01)) == 2
    assert MachineSpeed(8, 0.01).slowness(MachineSpeed(2, 0.01)) == 0.5


@pytest.mark.parametrize(
    ("seconds", "words"),
    [(59, "less than a minute"), (70, "about 1 min"), (89, "about 1 min 30 s"), (1000, "about 17 min")],
)
def test_remaining_time_is_formatted_as_rounded_words(seconds, words):
    assert format_time_left(seconds) == f"{words} left"
