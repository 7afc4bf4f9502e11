"""Tests that start programs; the related unit tests are in tests/unit/lab/artifacts/test_build.py."""

import threading

import pytest

from clusterspec.lab.artifacts.lanes import Lanes
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache_layout, processes
from clusterspec.target.programs.progress import State, Task
from tests.unit.lab.artifacts.test_build import KEY, place

__all__ = ["place"]


def test_a_build_failure_stops_the_other_lanes_and_is_the_only_one_reported(place):
    ticks, begun, never = [], threading.Event(), []
    lanes = Lanes(ticks.append)

    def endless(_):
        begun.set()
        processes.run(
            ["sleep", "600"], log=place.root / "log", tick=lambda: slow.report_state(State.BUILDING)
        )

    def broken(_):
        begun.wait(60)
        raise UserError("no such package", "")

    slow, other = Task(lanes.progress, "etcd", 1, 2), Task(lanes.progress, "gitea", 2, 2)
    with pytest.raises(UserError, match="no such package"):
        lanes.run(
            [lambda: cache_layout.obtain("etcd", KEY, endless, place, slow), lambda: never.append(1)],
            [lambda: cache_layout.obtain("gitea", KEY, broken, place, other)],
        )
    assert [tick.name for tick in ticks if tick.state.final] == ["gitea"]
    assert not never
    assert not place.store.holds("etcd", KEY)
