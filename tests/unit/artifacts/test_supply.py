"""Artifacts that are built beside the bootstrap: who waits for what, and how it ends."""

import os
import threading
from dataclasses import replace

import pytest

from clusterspec.inventory.problem import Problem
from clusterspec.provisioning.converge import converge
from clusterspec.provisioning.events import Outcome, Pauses, PhaseEvent, Wait
from clusterspec.provisioning.gates import Gate
from clusterspec.provisioning.lab.artifacts import build, pins, processes, supply
from clusterspec.provisioning.lab.artifacts.progress import State, silent
from clusterspec.provisioning.lab.artifacts.supply import Supply
from clusterspec.provisioning.lab.layers import workspace
from clusterspec.provisioning.lab.units import discovery
from tests.unit.provisioning.test_converge import Clock, Heard, World, unit


@pytest.fixture(autouse=True)
def _brisk(monkeypatch):
    monkeypatch.setattr(supply, "_LOOK", 0.01)
    monkeypatch.setattr(processes, "_TICK", 0.01)


def test_a_unit_waits_only_for_its_own_artifacts():
    made, world, sooner = Supply(["etcd", "gitea"], silent), World(), threading.Event()
    lane = [made.job("gitea", lambda _: None), made.job("etcd", lambda _: sooner.wait(60))]
    units = [
        unit("store", artifacts=("etcd",)),
        unit("git", artifacts=("gitea",)),
        unit("mirror", "git", start=lambda _: sooner.set()),
    ]
    with made.running(lane):
        converge(units, world, lacking=made.lacking)
    assert world.happened == ["git", "store"]


def test_the_wait_is_shown_and_is_not_charged_to_the_gate():
    clock, heard = Clock(), Heard()

    def lacking(names):
        clock.sleep(1)
        return names if clock.now() < 900 else ()

    gate = Gate(lambda _: clock.now() < 910, "it answers", timeouts="slow")
    converge(
        [unit("store", artifacts=("etcd",), gate=gate)], World(), listener=heard, clock=clock, lacking=lacking
    )
    event, first = heard.events["store"], heard.waits[0]
    assert (event.seconds, event.detail) == (10, "started after 900 s of waiting for etcd")
    assert (first.is_for_artifacts, first.observed) == (True, "etcd missing")
    assert not heard.waits[-1].is_for_artifacts


def test_a_failed_build_is_the_only_error_and_ends_the_others(tmp_path):
    made, heard, waiting = Supply(["etcd", "gitea"], silent), Heard(), threading.Barrier(2, timeout=60)

    def broken(_):
        waiting.wait()
        raise Problem("gitea cannot be downloaded", "")

    def endless(task):
        processes.run(["sleep", "600"], log=tmp_path / "log", tick=lambda: task.says(State.BUILDING))

    units = [unit("store", artifacts=("etcd",)), unit("zone", start=lambda _: str(waiting.wait()))]
    with (
        pytest.raises(Problem, match=r"^gitea cannot be downloaded") as raised,
        made.running([made.job("etcd", endless)], [made.job("gitea", broken)]),
    ):
        converge(units, World(), listener=heard, lacking=made.lacking)
    assert raised.value is made.failure
    assert heard.outcomes() == {"store": Outcome.ABANDONED, "zone": Outcome.READY}


def test_an_interrupt_ends_the_builds(tmp_path):
    made, begun, pid = Supply(["etcd"], silent), threading.Event(), tmp_path / "pid"

    def tick(task):
        if pid.exists() and pid.read_text():
            begun.set()
        task.says(State.BUILDING)

    def endless(task):
        argv = ["sh", "-c", 'echo $$ >"$0"; exec sleep 600', str(pid)]
        processes.run(argv, log=tmp_path / "log", tick=lambda: tick(task))

    def interrupted():
        with made.running([made.job("etcd", endless)]):
            begun.wait(60)
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        interrupted()
    with pytest.raises(ProcessLookupError):
        os.kill(int(pid.read_text()), 0)


def test_only_the_builders_yield_the_processor():
    made, before, said = Supply(["etcd"], silent), os.nice(0), []
    with made.running([made.job("etcd", lambda _: said.append(processes.output(["nice"])))], niceness=5):
        pass
    assert (said, os.nice(0)) == ([str(min(before + 5, 19))], before)


def test_a_pause_is_time_in_which_units_wait_and_none_works():
    pauses = Pauses(now=lambda: 400.0)
    event = PhaseEvent("b", "01", "pki", 90.0, 20.0, Outcome.READY)
    pauses.waiting(Wait("01", "etcd", "", "", 300.0, float("inf")))
    pauses.waiting(Wait("01", "apiserver", "", "", 250.0, float("inf")))
    pauses.waiting(Wait("01", "acme", "", "", 390.0, 600.0))
    for each in (event, replace(event, started=200.0), replace(event, started=400.0)):
        pauses.finished(each)
    assert [pauses.after(moment) for moment in (0.0, 90.0, 200.0, 400.0)] == [270.0, 270.0, 180.0, 0.0]


def test_units_name_artifacts_that_exist():
    pinned = pins.load()
    known = {one.name for one in (*pinned.modules, *pinned.condas)} | {build.IMAGES, build.MANIFESTS}
    named = {name for each in discovery.discover() for name in each.artifacts}
    assert build.IMAGES in named
    assert named | set(workspace.ARTIFACTS) <= known
