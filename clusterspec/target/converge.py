"""Provision a cluster by running a dependency graph of units in parallel.

A unit begins as soon as the units that it needs are ready. It waits for its artifacts, runs its ``start`` function
and then polls its gate. Supervised processes are checked during polling, so that a dead process fails the build at
once instead of after the gate's timeout.
"""

import contextlib
import difflib
import math
import queue
import threading
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, Protocol

from clusterspec.probes.deadlines import HOST_OVERLOADED, Overload
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import (
    PROGRESS_INTERVAL_SECONDS,
    SYSTEM_CLOCK,
    Clock,
    NeverHappened,
    NeverObserved,
    Timeouts,
    eventually,
)
from clusterspec.target.events import Listener, NullListener, Outcome, PhaseEvent, WaitEvent
from clusterspec.target.gates import Gate
from clusterspec.target.graph import (
    Layer,
    PlanError,
    Unit,
    do_nothing,
    make_sorter,
    plan_batches,
    unit_sort_key,
)
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError

MAX_PARALLEL_UNITS = 16
"""The maximum number of units in progress. Units mostly wait, so this exceeds the number of CPUs."""

PROCESS_CHECK_SECONDS = 2.0

INTERRUPT_GRACE_SECONDS = 10.0
"""Seconds that an interrupted build gives the units in progress to finish."""

START_TIMEOUTS = Timeouts(within=60.0, every=1.0)
"""How long a start is retried while a server that it needs does not answer."""

_MAX_CAUSE_LINES = 16

_THREAD_NAME_PREFIX = "unit "


class Context(Protocol):
    """The state shared by the units of one build."""

    @property
    def inventory(self) -> ParsedInventory:
        """The inventory; its timeouts table says how long each gate may take."""
        ...

    def alive(self) -> Sequence[str]:
        """One sentence for each process that died; empty when all run."""
        ...

    def log(self, unit: str) -> Path | None:
        """The path of the unit's log, if it has one."""
        ...


FindMissingArtifacts = Callable[[Sequence[str]], Sequence[str]]
"""A callback that waits briefly for artifacts and returns the missing ones. It raises if one cannot be built."""


def no_missing_artifacts(_artifacts: Sequence[str]) -> tuple[()]:
    """The `FindMissingArtifacts` callback for a build whose artifacts already exist."""
    return ()


class ProvisioningFailed(UserError):
    """One unit did not become ready. The original exception is ``__cause__``.

    `cause` is the error message, or describes the wait that timed out. `last` is the last value that the readiness
    check observed, or None. `others` names the units that failed at the same time.
    """

    def __init__(
        self,
        unit: Unit[Any],
        cause: str,
        *,
        last: object = None,
        log: Path | None = None,
        never_started: Sequence[str] = (),
        others: Sequence[str] = (),
        overload: Overload | None = None,
    ) -> None:
        self.unit = unit.name
        self.layer: Layer = unit.layer
        self.cause = cause
        self.last = last
        self.log = log
        self.never_started = tuple(never_started)
        self.others = tuple(others)
        subject = f"unit '{unit.name}' (layer {unit.layer})"
        if overload:
            super().__init__(f"{overload}, so the state of {subject} is unknown", HOST_OVERLOADED.remediation)
        else:
            super().__init__(f"{subject} did not become ready", f"see {log}" if log else "")

    def __str__(self) -> str:
        lines = self.cause.splitlines() or [""]
        if len(lines) > _MAX_CAUSE_LINES:
            # A program usually prints its error last.
            half = _MAX_CAUSE_LINES // 2
            lines = [*lines[:half], f"... {len(lines) - _MAX_CAUSE_LINES} more lines", *lines[-half:]]
        text = [f"{self.says}:", *(f"  {line[:200]}" for line in lines)]
        if self.log is not None:
            text.append(f"log: {self.log}")
        if self.others:
            text.append(f"failed at the same time: {', '.join(self.others)}")
        if self.never_started:
            text.append(f"not started: {', '.join(self.never_started)}")
        return "\n".join(text)


class _ProcessDied(Exception):
    """A supervised process died."""


class _Abandoned(Exception):
    """Another unit failed, or the user interrupted, while this unit was waiting."""


class _ArtifactFailed(_Abandoned):
    """An artifact cannot be built; ``__cause__`` says why."""


def converge[C: Context](
    units: Iterable[Unit[C]],
    context: C,
    *,
    build: str = "build",
    listener: Listener | None = None,
    clock: Clock = SYSTEM_CLOCK,
    parallel: int = MAX_PARALLEL_UNITS,
    lacking: FindMissingArtifacts = no_missing_artifacts,
) -> None:
    """Bring all units up. After a failure, wait for the units in progress and raise the first error.

    ``build`` labels the events of this run. An interrupt stops the waits and starts no further units; a ``start`` in
    progress gets ``INTERRUPT_GRACE_SECONDS`` seconds to return, and a second interrupt does not wait for it.

    Raises:
        PlanError: the graph is invalid, or the inventory lacks a gate's timeouts; nothing was started.
        ProvisioningFailed: the first unit that failed.
        UserError: raised by ``lacking`` and passed on unchanged.

    """
    units = tuple(units)
    plan_batches(units)
    _check_timeouts(units, context.inventory.timeouts)
    _Build(units, context, build, listener or NullListener(), clock, lacking=lacking).run(parallel)


def _check_timeouts(units: Iterable[Unit[Any]], table: Mapping[str, Timeouts]) -> None:
    problems: list[str] = []
    for unit in units:
        if unit.gate is not None and unit.gate.timeouts not in table:
            suggestions = difflib.get_close_matches(unit.gate.timeouts, table, n=1)
            hint = f" (did you mean '{suggestions[0]}'?)" if suggestions else ""
            problems.append(
                f"unit '{unit.name}' needs the timeouts '{unit.gate.timeouts}', "
                f"but the inventory's [timeouts] has no such entry{hint}"
            )
    if problems:
        raise PlanError(problems)


def wait_for_unit_threads(within: float = 120.0) -> None:
    """Wait at most ``within`` seconds for the unit threads that an interrupted build left running."""
    until = time.monotonic() + within
    for thread in threading.enumerate():
        if thread.name.startswith(_THREAD_NAME_PREFIX):
            thread.join(max(0.0, until - time.monotonic()))


class _Build:
    """The state of one build. Only the thread that called ``run`` starts units and updates the topological sorter."""

    def __init__[C: Context](
        self,
        units: Sequence[Unit[C]],
        context: C,
        build: str,
        listener: Listener,
        clock: Clock,
        *,
        lacking: FindMissingArtifacts,
    ) -> None:
        self.units = {unit.name: unit for unit in units}
        self.context = context
        self.build = build
        self.listener = listener
        self.listener_lock = threading.Lock()
        self.clock = clock
        self.lacking = lacking
        self.stopping = threading.Event()
        self.process_check_lock = threading.Lock()
        self.last_process_check = clock.now() - PROCESS_CHECK_SECONDS
        self.results: queue.SimpleQueue[tuple[Unit[Any], BaseException | None]] = queue.SimpleQueue()
        self.running: set[str] = set()
        self.done_events: dict[str, threading.Event] = {}
        self.waiting_to_start = set(self.units)
        self.failures: list[tuple[Unit[Any], BaseException]] = []
        self.failed_optional: set[str] = set()

    def run(self, parallel: int) -> None:
        unit_sorter = make_sorter(self.units.values())
        unit_sorter.prepare()
        ready: list[Unit[Any]] = []
        try:
            while unit_sorter.is_active() and not self.failures:
                ready = sorted(
                    [*ready, *(self.units[name] for name in unit_sorter.get_ready())], key=unit_sort_key
                )
                while ready and len(self.running) < parallel:
                    self._launch(ready.pop(0))
                self._collect_result(unit_sorter.done)
        except BaseException:
            self._stop_and_join(INTERRUPT_GRACE_SECONDS)
            raise
        self._stop_and_join()
        if self.failures:
            first_error = self.failures[0][1]
            if isinstance(first_error, _ArtifactFailed) and first_error.__cause__:
                raise first_error.__cause__
            raise self._build_error() from first_error

    def _launch(self, unit: Unit[Any]) -> None:
        self.running.add(unit.name)
        self.waiting_to_start.discard(unit.name)
        # A daemon, so that a start that hangs does not keep the process alive.
        self.done_events[unit.name] = threading.Event()
        threading.Thread(
            target=self._run_unit, args=(unit,), name=_THREAD_NAME_PREFIX + unit.name, daemon=True
        ).start()

    def _stop_and_join(self, within: float | None = None) -> None:
        """Stop all waits, and join the unit threads for at most ``within`` seconds.

        This waits on events instead of the result queue, because an interrupt can lose a result that was just
        dequeued.
        """
        self.stopping.set()
        until = None if within is None else self.clock.now() + within
        for done_event in self.done_events.values():
            done_event.wait(None if until is None else max(0.0, until - self.clock.now()))
        while not self.results.empty():
            self._collect_result(lambda _name: None)

    def _collect_result(self, done: Callable[[str], None]) -> None:
        """Wait until one unit has ended, and pass its name to `done` if the units that need it may be launched.

        That includes a failed optional unit; `_start` then fails its dependents. Any other error, or a failed artifact,
        stops the build. A unit that was only abandoned because the build is stopping does not count as a failure.
        """
        unit, failure = self.results.get()
        self.running.discard(unit.name)
        if failure is None:
            done(unit.name)
        elif unit.optional and isinstance(failure, Exception) and not isinstance(failure, _Abandoned):
            self.failed_optional.add(unit.name)
            done(unit.name)
        elif isinstance(failure, _ArtifactFailed) or not isinstance(failure, _Abandoned):
            self.failures.append((unit, failure))
            self.stopping.set()

    def _run_unit(self, unit: Unit[Any]) -> None:
        """Run one unit, in a thread of its own, and always report its end."""
        started, begin, layer = time.time(), self.clock.now(), str(unit.layer)
        failure: BaseException | None = None
        outcome, detail = Outcome.READY, ""
        try:
            waited = self._await_artifacts(unit)
            started, begin = time.time(), self.clock.now()
            detail = "; ".join(filter(None, (self._start(unit), waited)))
            self._wait_for_gate(unit, unit.gate)
        except _Abandoned as abandoned:
            failure, outcome = abandoned, Outcome.ABANDONED
        except BaseException as error:  # noqa: BLE001 - raised again in the thread that called converge
            failure, outcome, detail = error, Outcome.FAILED, _format_error(error)
        event = PhaseEvent(self.build, layer, unit.name, started, self.clock.now() - begin, outcome, detail)
        try:
            with self.listener_lock:
                self.listener.finished(event)
        except BaseException as error:  # noqa: BLE001 - as above; the unit's own failure takes precedence
            failure = failure or error
        finally:
            self.results.put((unit, failure))
            self.done_events[unit.name].set()

    def _await_artifacts(self, unit: Unit[Any]) -> str:
        """Wait for a unit's artifacts and describe the delay, if any. Each download has its own timeout."""
        begin, last_reported_at = self.clock.now(), None

        def report(missing: Sequence[str]) -> None:
            expected, elapsed = "its artifacts are built", self.clock.now() - begin
            seen = f"{', '.join(missing) or 'none'} missing"
            with self.listener_lock:
                self.listener.waiting(
                    WaitEvent(str(unit.layer), unit.name, expected, seen, elapsed, math.inf)
                )

        while missing := self._list_missing_artifacts(unit):
            if self.stopping.is_set():
                raise _Abandoned
            if last_reported_at is None or self.clock.now() - last_reported_at >= PROGRESS_INTERVAL_SECONDS:
                last_reported_at = self.clock.now()
                report(missing)
        if last_reported_at is None:
            return ""
        report(())
        return f"started after {self.clock.now() - begin:.0f} s of waiting for {', '.join(unit.artifacts)}"

    def _list_missing_artifacts(self, unit: Unit[Any]) -> Sequence[str]:
        try:
            return self.lacking(unit.artifacts)
        except Exception as error:
            raise _ArtifactFailed from error

    def _start(self, unit: Unit[Any]) -> str:
        """Run the unit's start; retry while a server that it needs does not answer."""
        if failed_needs := self.failed_optional.intersection(unit.needs):
            raise UserError(f"it needs {', '.join(sorted(failed_needs))}", "correct that first")
        return eventually(
            lambda: self._call_unless_stopping(unit, lambda: unit.start(self.context) or ""),
            lambda _: True,
            expected=f"the servers that {unit.name} needs are responding",
            timeouts=START_TIMEOUTS,
            clock=self.clock,
        )

    def _call_unless_stopping[T](self, unit: Unit[Any], action: Callable[[], T]) -> T:
        """Return the result of ``start``. A failed connection becomes CannotObserve, so that it is retried."""
        if self.stopping.is_set():
            raise _Abandoned
        try:
            return action()
        except ConnectionError as error:
            raise CannotObserve(f"the server that {unit.name} needs", "this machine", str(error)) from error

    def _wait_for_gate(self, unit: Unit[Any], gate: Gate[Any] | None) -> None:
        if gate is None:
            return

        def observe() -> object:
            self._check_processes()
            return gate.observe(self.context)

        def progress(expected: str, observed: object, elapsed: float, within: float) -> None:
            with self.listener_lock:
                self.listener.waiting(
                    WaitEvent(str(unit.layer), unit.name, expected, observed, elapsed, within)
                )

        timeouts = self.context.inventory.timeouts[gate.timeouts]
        if timeouts.hold and unit.start is do_nothing:
            # Skip the hold time if the unit changes nothing and its gate is already satisfied.
            with contextlib.suppress(CannotObserve):
                if gate.until(self._call_unless_stopping(unit, observe)):
                    return
        eventually(
            lambda: self._call_unless_stopping(unit, observe),
            gate.until,
            expected=gate.expected,
            timeouts=timeouts,
            abort_if=gate.abort_if,
            clock=self.clock,
            progress=progress,
        )

    def _check_processes(self) -> None:
        """Check for dead processes, on behalf of all waiting gates."""
        with self.process_check_lock:
            if self.clock.now() - self.last_process_check < PROCESS_CHECK_SECONDS:
                return
            self.last_process_check = self.clock.now()
            dead = self.context.alive()
        if dead:
            raise _ProcessDied("\n".join(dead))

    def _build_error(self) -> ProvisioningFailed:
        unit, error = self.failures[0]
        report = error.story if isinstance(error, NeverHappened | NeverObserved) else None
        return ProvisioningFailed(
            unit,
            _format_error(error),
            last=report.history[-1].value if report else None,
            overload=report.overload if report else None,
            log=self.context.log(unit.name),
            never_started=sorted(self.waiting_to_start),
            others=[other.name for other, _ in self.failures[1:]],
        )


def _format_error(error: BaseException) -> str:
    """The error as text: our own errors by their message, others with their type."""
    if isinstance(error, _ProcessDied):
        return f"died while the unit was starting: {error}"
    if isinstance(error, NeverHappened | CannotObserve | UserError):
        return str(error)
    return f"{type(error).__name__}: {error}"
