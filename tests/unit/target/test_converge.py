"""Bringing up a graph: order, parallelism, errors, interrupts."""

import dataclasses
import io
import queue
import re
import signal
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NeverHappened, NeverObserved, Timeouts
from clusterspec.target import converge as module
from clusterspec.target import events
from clusterspec.target.converge import ProvisioningFailed, converge
from clusterspec.target.events import (
    Console,
    ListenerGroup,
    NullListener,
    Outcome,
    PhaseEvent,
    PhaseLog,
    WaitEvent,
)
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, PlanError, Unit
from clusterspec.target.inventory import ParsedInventory, load

TABLE = {
    "short": Timeouts(within=0.2, every=0.01),
    "long": Timeouts(within=30, every=0.01),
    "slow": Timeouts(within=600, every=1),
    "held": Timeouts(within=60, every=1, hold=2),
}
INVENTORY = dataclasses.replace(load(Path(__file__).parent / "inventory/good/minimal.toml"), timeouts=TABLE)


@dataclasses.dataclass
class World:
    """A context whose units record what happens."""

    dead: list[str] = dataclasses.field(default_factory=list)
    happened: list[str] = dataclasses.field(default_factory=list)

    @property
    def inventory(self) -> ParsedInventory:
        return INVENTORY

    def alive(self) -> list[str]:
        return self.dead

    def log(self, unit: str) -> Path | None:
        return Path(f"/logs/{unit}")


class Heard(NullListener):
    def __init__(self) -> None:
        self.events: dict[str, PhaseEvent] = {}
        self.waits: list[WaitEvent] = []

    def waiting(self, wait: WaitEvent) -> None:
        self.waits.append(wait)

    def finished(self, event: PhaseEvent) -> None:
        self.events[event.unit] = event

    def outcomes(self) -> dict[str, Outcome]:
        return {name: event.outcome for name, event in self.events.items()}


class Clock:
    """A clock that advances only when one waiting thread sleeps."""

    def __init__(self) -> None:
        self.time = 0.0

    def now(self) -> float:
        return self.time

    def sleep(self, seconds: float) -> None:
        self.time += seconds


def unit(
    name: str, *needs: str, start: Callable[[World], str | None] | None = None, **more: object
) -> Unit[World]:
    def note(world: World) -> None:
        world.happened.append(name)

    return Unit(name=name, layer=Layer.INFRASTRUCTURE, needs=needs, start=start or note, **more)  # type: ignore[arg-type]


def gate(
    observe: Callable[[World], object], until: Callable[[object], bool] = bool, timeouts: str = "long"
) -> Gate[World]:
    return Gate(observe, "it is so", until, timeouts)


def test_dependencies_start_first() -> None:
    world = World()
    converge([unit("c", "b"), unit("b", "a"), unit("a"), unit("d", "a", "c")], world)
    assert world.happened == ["a", "b", "c", "d"]


def test_empty_plan_succeeds() -> None:
    converge([], World())


def test_independent_units_run_at_the_same_time() -> None:
    together = threading.Barrier(3, timeout=10)

    def meet(_world: World) -> None:
        together.wait()

    converge([unit(name, start=meet) for name in "abc"], World())


def test_unit_starts_as_soon_as_its_own_dependencies_are_ready() -> None:
    started = threading.Event()
    units = [
        unit("quick"),
        unit("after quick", "quick", start=lambda _: started.set()),
        # Would hang if batches waited for each other: it is ready only after a unit of the next batch has started.
        unit("slow", gate=gate(lambda _: started.is_set())),
    ]
    converge(units, World())


def test_parallel_limit_is_respected() -> None:
    running, most, lock = 0, 0, threading.Lock()

    def work(_world: World) -> None:
        nonlocal running, most
        with lock:
            running += 1
            most = max(most, running)
        time.sleep(0.01)
        with lock:
            running -= 1

    converge([unit(f"u{number}", start=work) for number in range(8)], World(), parallel=2)
    assert most == 2


def test_dependent_unit_waits_until_the_readiness_gate_passes() -> None:
    world = World()
    looks = iter([False, False, True])

    def observe(context: World) -> bool:
        context.happened.append("look")
        return next(looks)

    converge([unit("a", gate=gate(observe)), unit("b", "a")], world)
    assert world.happened == ["a", "look", "look", "look", "b"]


def test_every_unit_emits_an_event() -> None:
    heard = Heard()
    converge(
        [unit("a", start=lambda _: "already running"), unit("b", "a")],
        World(),
        build="second",
        listener=heard,
    )
    first = heard.events["a"]
    assert (first.build, first.layer, first.outcome) == ("second", "01-infrastructure", Outcome.READY)
    assert first.detail == "already running"
    assert first.seconds >= 0
    assert abs(first.started - time.time()) < 60
    assert list(heard.events) == ["a", "b"]


def test_gate_timeout_reports_the_last_observation_the_log_and_unstarted_units() -> None:
    heard = Heard()
    units = [
        unit("etcd", gate=gate(lambda _: ["controlplane2"], lambda sick: not sick, timeouts="short")),
        unit("apiserver", "etcd"),
        unit("kubelet", "apiserver"),
    ]
    with pytest.raises(ProvisioningFailed) as failed:
        converge(units, World(), listener=heard)
    problem = failed.value
    assert (problem.unit, problem.layer, problem.last) == ("etcd", Layer.INFRASTRUCTURE, ["controlplane2"])
    assert (problem.log, problem.never_started) == (Path("/logs/etcd"), ("apiserver", "kubelet"))
    assert isinstance(problem.__cause__, NeverHappened)
    text = re.sub(r"\d+ observations?|\d+\.\d s", "N", str(problem))
    assert text == (
        "unit 'etcd' (layer 01-infrastructure) did not become ready:\n"
        "  expected: it is so, within N\n"
        "  last observed: controlplane2\n"
        "    (from N to N; N in all)\n"
        "log: /logs/etcd\n"
        "not started: apiserver, kubelet"
    )
    assert heard.outcomes() == {"etcd": Outcome.FAILED}


def test_unobservable_gate_is_reported_as_cannot_observe() -> None:
    def blind(_world: World) -> bool:
        raise CannotObserve("the API", "the workstation", "forbidden")

    with pytest.raises(
        ProvisioningFailed, match="cannot observe the API from the workstation: forbidden"
    ) as failed:
        converge([unit("a", gate=gate(blind, timeouts="short"))], World())
    assert isinstance(failed.value.__cause__, NeverObserved)


def test_failed_start_is_reported_with_its_error_type() -> None:
    def start(_world: World) -> None:
        raise OSError("no space left on device")

    with pytest.raises(ProvisioningFailed, match="  OSError: no space left on device") as failed:
        converge([unit("a", start=start), unit("b", "a")], World())
    assert failed.value.last is None


@pytest.mark.parametrize("silence", [CannotObserve("the API", "here", "no answer"), ConnectionError("reset")])
def test_start_is_retried_after_a_connection_error(silence: Exception) -> None:
    world, clock = World(), Clock()

    def start(context: World) -> str:
        context.happened.append("asked")
        if len(context.happened) < 3:
            raise silence
        return "done"

    heard = Heard()
    converge([unit("a", start=start)], world, clock=clock, listener=heard)
    assert world.happened == ["asked"] * 3
    assert (heard.events["a"].outcome, heard.events["a"].detail) == (Outcome.READY, "done")


def test_start_that_never_connects_reports_the_connection_error() -> None:
    def start(_world: World) -> None:
        raise ConnectionError("connection refused")

    with pytest.raises(ProvisioningFailed, match="connection refused") as failed:
        converge([unit("a", start=start)], World(), clock=Clock())
    assert isinstance(failed.value.__cause__, NeverObserved)


def test_unit_threads_left_by_an_interrupt_can_be_awaited(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "INTERRUPT_GRACE_SECONDS", 0.1)
    world, left = World(), threading.Event()

    def slow(context: World) -> None:
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)
        left.wait(60)
        time.sleep(0.2)
        context.happened.append("written")

    with pytest.raises(KeyboardInterrupt):
        converge([unit("a", start=slow)], world)
    assert world.happened == []
    left.set()
    module.wait_for_unit_threads()
    assert world.happened == ["written"]


def test_long_error_is_truncated_to_one_screen_and_keeps_its_end() -> None:
    def start(_world: World) -> None:
        raise OSError("\n".join(f"line {number} {'x' * 300}" for number in range(100)))

    with pytest.raises(ProvisioningFailed) as failed:
        converge([unit("a", start=start)], World())
    lines = str(failed.value).splitlines()
    assert len(lines) <= 24
    assert max(map(len, lines)) <= 210
    assert "  ... 84 more lines" in lines
    assert lines[-2].startswith("  line 99 ")


def test_dead_process_ends_the_wait_before_its_timeout() -> None:
    world, clock = World(), Clock()

    def observe(context: World) -> bool:
        if clock.time > 3:
            context.dead.append("etcd on controlplane1 died 3 times; see /logs/etcd")
        return False

    with pytest.raises(ProvisioningFailed, match="etcd on controlplane1 died 3 times; see /logs/etcd"):
        converge([unit("a", gate=gate(observe, timeouts="slow"))], world, clock=clock)
    assert clock.time < 10


def test_failure_abandons_waiting_units_and_starts_no_new_ones() -> None:
    heard, world = Heard(), World()
    waiting = threading.Event()

    def look(_world: World) -> bool:
        waiting.set()
        return False

    def fail(_world: World) -> None:
        assert waiting.wait(10)
        raise OSError("broken")

    begin = time.monotonic()
    with pytest.raises(ProvisioningFailed) as failed:
        converge(
            [unit("waits", gate=gate(look)), unit("fails", start=fail), unit("later", "waits")],
            world,
            listener=heard,
        )
    assert time.monotonic() - begin < 10
    assert (failed.value.unit, failed.value.never_started) == ("fails", ("later",))
    assert heard.outcomes() == {"waits": Outcome.ABANDONED, "fails": Outcome.FAILED}
    assert world.happened == ["waits"]


def test_two_failures_at_the_same_time_are_both_named() -> None:
    together = threading.Barrier(2, timeout=10)

    def fail(_world: World) -> None:
        together.wait()
        raise OSError("broken")

    with pytest.raises(ProvisioningFailed) as failed:
        converge([unit("a", start=fail), unit("b", start=fail)], World())
    assert {failed.value.unit, *failed.value.others} == {"a", "b"}


def test_interrupt_stops_waiting_units_and_propagates() -> None:
    heard = Heard()

    def interrupt(_world: World) -> None:
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)

    begin = time.monotonic()
    with pytest.raises(KeyboardInterrupt):
        converge(
            [unit("a", start=interrupt, gate=gate(lambda _: False)), unit("b", "a")], World(), listener=heard
        )
    assert time.monotonic() - begin < 10
    assert heard.outcomes() == {"a": Outcome.ABANDONED}
    for thread in [thread for thread in threading.enumerate() if thread.name.startswith("unit ")]:
        thread.join(5)
        assert not thread.is_alive()


def test_interrupt_that_drops_a_unit_result_still_ends_the_build(monkeypatch: pytest.MonkeyPatch) -> None:
    class Losing(queue.SimpleQueue[object]):
        """Interrupted between the arrival of a report and its reading."""

        def get(self, *_: Any, **__: Any) -> object:
            report = super().get()
            if not lost:
                lost.append(report)
                raise KeyboardInterrupt
            return report

    lost: list[object] = []
    monkeypatch.setattr(module.queue, "SimpleQueue", Losing)
    with pytest.raises(KeyboardInterrupt):
        converge([unit("a"), unit("b", gate=gate(lambda _: False))], World())
    assert len(lost) == 1


def test_interrupt_does_not_wait_indefinitely_for_a_hanging_start(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "INTERRUPT_GRACE_SECONDS", 0.2)
    released = threading.Event()

    def hang(_world: World) -> None:
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)
        released.wait(60)

    begin = time.monotonic()
    with pytest.raises(KeyboardInterrupt):
        converge([unit("a", start=hang)], World())
    assert time.monotonic() - begin < 10
    released.set()


def test_unknown_timeout_name_is_rejected_before_anything_starts() -> None:
    world = World()
    units = [unit("a"), unit("b", "a", gate=gate(lambda _: True, timeouts="shrt"))]
    with pytest.raises(PlanError, match=r"needs the timeouts 'shrt'.* \(did you mean 'short'\?\)"):
        converge(units, world)
    assert world.happened == []


def test_listener_exception_fails_the_build() -> None:
    class Broken(NullListener):
        def finished(self, event: PhaseEvent) -> None:
            raise ValueError(f"cannot write {event.unit}")

    with pytest.raises(ProvisioningFailed, match="ValueError: cannot write a"):
        converge([unit("a")], World(), listener=Broken())


def test_long_wait_is_reported_to_the_listener() -> None:
    clock, heard = Clock(), Heard()
    converge(
        [unit("a", gate=gate(lambda _: clock.time, lambda now: now >= 8, timeouts="slow"))],  # type: ignore[operator]
        World(),
        listener=heard,
        clock=clock,
    )
    assert heard.waits
    first = heard.waits[0]
    assert (first.layer, first.unit, first.expected, first.within) == (
        "01-infrastructure",
        "a",
        "it is so",
        600,
    )
    assert first.elapsed >= 2


def test_process_liveness_is_checked_once_for_all_gates(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "PROCESS_CHECK_SECONDS", 3600.0)
    asked: list[int] = []

    class Counting(World):
        def alive(self) -> list[str]:
            asked.append(1)
            return []

    converge([unit(name, gate=gate(lambda _: True)) for name in "abcdef"], Counting())
    assert len(asked) == 1


EVENT = PhaseEvent("bootstrap", "01-infrastructure", "etcd", 1764000000.0, 1.5, Outcome.READY, "3 members")


def test_phase_log_round_trips(tmp_path: Path) -> None:
    log = PhaseLog(tmp_path / "state" / "phases.jsonl")
    failed = dataclasses.replace(EVENT, unit="api", outcome=Outcome.FAILED, detail="line one\nline two")
    log.finished(EVENT)
    log.finished(failed)
    assert events.read(log.path) == (EVENT, failed)
    assert events.read(log.path)[1].outcome is Outcome.FAILED


def test_truncated_log_line_is_ignored(tmp_path: Path) -> None:
    log = PhaseLog(tmp_path / "phases.jsonl")
    log.finished(EVENT)
    with log.path.open("a") as file:
        file.write('{"build": "boots')
    assert events.read(log.path) == (EVENT,)


def test_without_a_log_there_are_no_events(tmp_path: Path) -> None:
    assert events.read(tmp_path / "phases.jsonl") == ()


def test_console_prints_each_wait_and_result_on_one_line() -> None:
    stream = io.StringIO()
    console = ListenerGroup((NullListener(), Console(stream)))
    console.waiting(WaitEvent("01-infrastructure", "etcd", "3 members", ["a", "b\n"], 7.0, 60.0))
    console.waiting(WaitEvent("01-infrastructure", "etcd", "3 members", [], 8.0, 60.0))
    console.finished(dataclasses.replace(EVENT, detail="first\nsecond"))
    assert stream.getvalue().splitlines() == [
        "01-infrastructure    etcd                      7.0 s  of 60 s for: 3 members; now: a, b\\n",
        "01-infrastructure    etcd                      8.0 s  of 60 s for: 3 members",
        "01-infrastructure    etcd                      1.5 s  ready (first)",
    ]


@pytest.mark.parametrize(
    ("starts", "ready_at", "seconds"),
    [(False, 0, 0), (False, 3, 5), (True, 0, 2)],
    ids=["only looks, and finds it ready", "has to wait", "has changed something"],
)
def test_hold_time_is_skipped_only_for_an_untouched_unit_that_is_already_ready(starts, ready_at, seconds):
    clock = Clock()
    waits = Unit("a", Layer.SERVICES, gate=Gate(lambda _: clock.now() < ready_at, "ready", timeouts="held"))
    converge([dataclasses.replace(waits, start=lambda _: None) if starts else waits], World(), clock=clock)
    assert clock.now() == seconds


def test_failed_optional_unit_fails_its_dependents_but_not_the_build() -> None:
    def fails(_world: World) -> None:
        raise OSError("no such file")

    heard, layer = Heard(), Layer.SERVICES
    units: list[Unit[World]] = [
        Unit("broken", layer, start=fails, optional=True),
        Unit("behind", layer, needs=("broken",), optional=True),
        Unit("beside", layer, optional=True),
    ]
    converge(units, World(), listener=heard, parallel=1)
    assert heard.outcomes() == {"broken": Outcome.FAILED, "behind": Outcome.FAILED, "beside": Outcome.READY}
    with pytest.raises(PlanError, match="needs 'broken', which is optional"):
        converge([*units, Unit("essential", layer, needs=("broken",))], World())
