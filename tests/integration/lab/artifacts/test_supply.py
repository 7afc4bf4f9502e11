"""Tests that start programs; the related unit tests are in tests/unit/lab/artifacts/test_supply.py."""

import os
import threading

import pytest

from clusterspec.lab.artifacts.supply import Supply
from clusterspec.target.converge import converge
from clusterspec.target.events import Outcome
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import processes
from clusterspec.target.programs.progress import State, silent
from tests.unit.lab.artifacts.test_supply import _brisk
from tests.unit.target.test_converge import Heard, World, unit

__all__ = ["_brisk"]


def test_a_failed_build_is_the_only_error_and_stops_the_others(tmp_path):
    made, heard, waiting = Supply(["etcd", "gitea"], silent), Heard(), threading.Barrier(2, timeout=60)

    def broken(_):
        waiting.wait()
        raise UserError("gitea cannot be downloaded", "")

    def endless(task):
        processes.run(["sleep", "600"], log=tmp_path / "log", tick=lambda: task.says(State.BUILDING))

    units = [unit("store", artifacts=("etcd",)), unit("zone", start=lambda _: str(waiting.wait()))]
    with (
        pytest.raises(UserError, match=r"^gitea cannot be downloaded") as raised,
        made.run_in_background([made.job("etcd", endless)], [made.job("gitea", broken)]),
    ):
        converge(units, World(), listener=heard, lacking=made.poll_pending)
    assert raised.value is made.failure
    assert heard.outcomes() == {"store": Outcome.ABANDONED, "zone": Outcome.READY}


def test_an_interrupt_kills_the_builds(tmp_path):
    made, begun, pid = Supply(["etcd"], silent), threading.Event(), tmp_path / "pid"

    def tick(task):
        if pid.exists() and pid.read_text():
            begun.set()
        task.says(State.BUILDING)

    def endless(task):
        argv = ["sh", "-c", 'echo $$ >"$0"; exec sleep 600', str(pid)]
        processes.run(argv, log=tmp_path / "log", tick=lambda: tick(task))

    def interrupted():
        with made.run_in_background([made.job("etcd", endless)]):
            begun.wait(60)
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        interrupted()
    with pytest.raises(ProcessLookupError):
        os.kill(int(pid.read_text()), 0)


def test_only_background_builds_run_at_a_lower_priority():
    made, before, said = Supply(["etcd"], silent), os.nice(0), []
    with made.run_in_background(
        [made.job("etcd", lambda _: said.append(processes.output(["nice"])))], niceness=5
    ):
        pass
    assert (said, os.nice(0)) == ([str(min(before + 5, 19))], before)
