"""How many scenarios run at once."""

import os
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.runner.scheduling import concurrency
from clusterspec.runner.scheduling.concurrency import SAMPLE_SECONDS, ConcurrencyLimiter


@dataclass
class Machine:
    now: float = 0.0
    busy: float = 0.0

    def places(self) -> ConcurrencyLimiter:
        return ConcurrencyLimiter(6, 2, lambda: self.busy, lambda: self.now)

    def works(self, processors: float) -> None:
        self.now += 2 * SAMPLE_SECONDS
        self.busy += 2 * SAMPLE_SECONDS * processors


def test_saturated_machine_runs_only_the_base_number_of_scenarios() -> None:
    machine = Machine()
    admitting = machine.places()
    for _ in range(3):
        machine.works(1.9)
        assert admitting.can_start(5)
        assert not admitting.can_start(6)


def test_idle_cpu_allows_one_more_scenario_per_sample() -> None:
    machine = Machine()
    admitting = machine.places()
    assert not admitting.can_start(6), "nothing is known yet"
    for running in (6, 7):
        machine.works(1.0)
        assert admitting.can_start(running)
        assert not admitting.can_start(running + 1)
    machine.works(2.0)
    assert not admitting.can_start(8)


@pytest.mark.parametrize(
    ("processors", "lab", "forked", "numbers"),
    [
        (2, True, True, (6, 16)),
        (2, True, False, (6, 6)),
        (4, True, True, (12, 32)),
        (64, True, True, (16, 32)),
        (2, False, True, (2, 2)),
        (64, False, True, (6, 6)),
    ],
)
def test_worker_limits_depend_on_cpu_count_and_target_type(processors, lab, forked, numbers) -> None:
    assert concurrency.compute_worker_limits(processors, lab=lab, forked=forked) == numbers


@pytest.mark.parametrize(
    ("files", "found"),
    [
        ({}, 8),
        ({"cpu.max": "max 100000\n"}, 8),
        ({"cpu.max": "150000 100000\n"}, 2),
        ({"cpu/cpu.cfs_quota_us": "-1\n", "cpu/cpu.cfs_period_us": "100000\n"}, 8),
        ({"cpu/cpu.cfs_quota_us": "300000\n", "cpu/cpu.cfs_period_us": "100000\n"}, 3),
    ],
)
def test_cpu_count_respects_the_cgroup_quota(tmp_path: Path, monkeypatch, files, found) -> None:
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: set(range(8)))
    (tmp_path / "cpu").mkdir()
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    assert concurrency.count_cpus(tmp_path) == found


def test_busy_seconds_increase_with_cpu_work() -> None:
    before, begun = concurrency.busy_seconds(), os.times().user
    while os.times().user < begun + 0.05:
        sum(range(10_000))
    assert concurrency.busy_seconds() > before
