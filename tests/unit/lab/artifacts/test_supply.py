"""Artifacts that are built beside the bootstrap: who waits for what, and how it ends."""

import threading
from dataclasses import replace

import pytest

from clusterspec.lab.artifacts import build, pins, supply
from clusterspec.lab.artifacts.supply import Supply
from clusterspec.lab.layers import workspace
from clusterspec.lab.units import discovery
from clusterspec.target.converge import converge
from clusterspec.target.events import ArtifactWaitTimer, Outcome, PhaseEvent, WaitEvent
from clusterspec.target.gates import Gate
from clusterspec.target.programs import processes
from clusterspec.target.programs.progress import silent
from tests.unit.target.test_converge import Clock, Heard, World, unit


@pytest.fixture(autouse=True)
def _brisk(monkeypatch):
    monkeypatch.setattr(supply, "_POLL_SECONDS", 0.01)
    monkeypatch.setattr(processes, "_TICK", 0.01)


def test_a_unit_waits_only_for_its_own_artifacts():
    made, world, sooner = Supply(["etcd", "gitea"], silent), World(), threading.Event()
    lane = [made.job("gitea", lambda _: None), made.job("etcd", lambda _: sooner.wait(60))]
    units = [
        unit("store", artifacts=("etcd",)),
        unit("git", artifacts=("gitea",)),
        unit("mirror", "git", start=lambda _: sooner.set()),
    ]
    with made.run_in_background(lane):
        converge(units, world, lacking=made.poll_pending)
    assert world.happened == ["git", "store"]


def test_waiting_for_artifacts_is_shown_and_excluded_from_the_readiness_timeout():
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


def test_artifact_wait_time_excludes_periods_in_which_a_unit_runs():
    pauses = ArtifactWaitTimer(now=lambda: 400.0)
    event = PhaseEvent("b", "01", "pki", 90.0, 20.0, Outcome.READY)
    pauses.waiting(WaitEvent("01", "etcd", "", "", 300.0, float("inf")))
    pauses.waiting(WaitEvent("01", "apiserver", "", "", 250.0, float("inf")))
    pauses.waiting(WaitEvent("01", "acme", "", "", 390.0, 600.0))
    for each in (event, replace(event, started=200.0), replace(event, started=400.0)):
        pauses.finished(each)
    assert [pauses.after(moment) for moment in (0.0, 90.0, 200.0, 400.0)] == [270.0, 270.0, 180.0, 0.0]


def test_every_artifact_that_a_unit_needs_exists():
    pinned = pins.load()
    known = {one.name for one in (*pinned.modules, *pinned.condas)} | {build.IMAGES, build.MANIFESTS}
    named = {name for each in discovery.discover() for name in each.artifacts}
    assert build.IMAGES in named
    assert named | set(workspace.ARTIFACTS) <= known
