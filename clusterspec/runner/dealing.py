"""The owner of a run gives a scenario to an idle worker at the moment when it can start.

pytest-xdist would give each worker its next scenario in advance, where it would lie behind one that waits.
"""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Any

import pytest
from xdist.scheduler import LoadScheduling

from clusterspec.runner import durations, forks, options, places
from clusterspec.runner.durations import Task
from clusterspec.runner.redactor import redactor
from clusterspec.runner.shared import Shared
from clusterspec.text import first_line

_SENT_AS = "clusterspec_dealt"


class Dealer(LoadScheduling):
    """Deals scenarios one by one, in the order of the collection.

    Those of one `Task.group` go to one worker, one after the other: it has the browser, or the snapshot.
    """

    def __init__(self, config: pytest.Config, log: Any = None) -> None:
        super().__init__(config, log)
        self._places = places.Places(
            places.usual(config), places.processors(), is_adaptive=places.is_automatic(config)
        )
        self._homes: dict[str, Any] = {}
        self._lock = threading.RLock()
        self._ended = threading.Event()
        config.add_cleanup(self._ended.set)

    @property
    def tests_finished(self) -> bool:
        """Whether no worker is needed any more: a running scenario ends before its worker does."""
        return self.collection is not None and not self.pending

    def add_node(self, node: Any) -> None:
        """A worker has started."""
        with self._lock:
            super().add_node(node)

    def remove_node(self, node: Any) -> str | None:
        """A worker has ended; returns the scenario in which it has died."""
        with self._lock:
            self._homes = {group: home for group, home in self._homes.items() if home is not node}
            return super().remove_node(node)

    def mark_test_complete(self, node: Any, item_index: int, duration: float = 0) -> None:
        """A scenario has ended."""
        with self._lock:
            super().mark_test_complete(node, item_index, duration)

    def schedule(self) -> None:
        """Begin, once all workers have collected the same."""
        with self._lock:
            if self.collection is None:
                is_same = self._check_nodes_have_same_collection()
                self.collection = next(iter(self.node2collection.values()))
                self.pending[:] = range(len(self.collection)) if is_same else ()
                if self._places.is_adaptive or len(self.nodes) > self._places.usual:
                    threading.Thread(target=self._watch, daemon=True, name="watch of the processors").start()
            self._deal()

    def check_schedule(self, node: Any, duration: float = 0) -> None:
        """Start what can start, on whichever worker."""
        del node, duration
        self._deal()

    def _watch(self) -> None:
        while self.pending and not self._ended.wait(places.SAMPLE):
            with contextlib.suppress(OSError):  # a worker has died, which xdist is about to learn
                self._deal()

    def _deal(self) -> None:
        with self._lock:
            for index, node in self._possible():
                task = self._tasks[index]
                goes_on = task is not None and task.group in self._homes
                if goes_on or self._places.admits(len(self._running())):
                    self._send(index, node)
                else:
                    break

    def _possible(self) -> Iterator[tuple[int, Any]]:
        """Yield each scenario that could start now, with its worker; first those that go on with a group."""
        unfinished = self._among(sorted((*self._running(), *self.pending)))
        waiting = sorted(self.pending, key=lambda index: self._group(index) not in self._homes)
        idle = self._idle()
        for index in waiting:
            if not idle:
                return
            task, node = self._tasks[index], self._homes.get(self._group(index), idle[0])
            if node in idle and (task is None or self._can_start(task, unfinished)):
                yield index, node
                idle = self._idle()

    def _can_start(self, task: Task, unfinished: Sequence[Task]) -> bool:
        if any(task.awaited(unfinished)):
            return False
        return all(task.apart(other) for other in self._among(self._running()))

    def _send(self, index: int, node: Any) -> None:
        self.pending.remove(index)
        self.node2pending[node].append(index)
        if group := self._group(index):
            self._homes[group] = node
        node.send_runtest_some([index])

    def _idle(self) -> list[Any]:
        """Always in the same order: a worker that is never used makes no connection and needs no memory."""
        ready = (node for node in self.nodes if node in self.node2collection and not node.shutting_down)
        idle = [node for node in ready if not self.node2pending[node]]
        return sorted(idle, key=lambda node: node in self._homes.values())

    def _running(self) -> list[int]:
        return [index for dealt in self.node2pending.values() for index in dealt]

    def _among(self, indexes: Sequence[int]) -> list[Task]:
        return [task for index in indexes if (task := self._tasks[index]) is not None]

    def _group(self, index: int) -> str:
        task = self._tasks[index]
        return task.group if task is not None else ""

    @cached_property
    def _tasks(self) -> list[Task | None]:
        """By the index in the collection; None for a test that is no scenario."""
        selected = Shared(options.settings(self.config).folder / "turns").selection()
        tasks = {each.scenario.node: durations.task_of(self.config, each) for each in selected}
        return [tasks.get(node) for node in self.collection or ()]


def deals(config: pytest.Config) -> bool:
    """Whether the scenarios are dealt: not if the user has chosen another distribution."""
    return options.asks_for_the_specification(config) and config.getvalue("dist") == "load"


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Tell each worker that it will not know its next scenario."""
    node.workerinput[_SENT_AS] = deals(node.config)


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session: pytest.Session) -> bool | None:
    """In a worker: run each scenario when it arrives. Only the session's fixtures outlast it."""
    if not getattr(session.config, "workerinput", {}).get(_SENT_AS):
        return None
    worker = forks.interactor(session.config)
    worker.channel.setcallback(
        lambda command: worker.handle_command(command or ("shutdown", {})), endmarker=()
    )
    while isinstance(index := worker.torun.get(), int):
        worker.item_index, begun = index, time.monotonic()
        session.config.hook.pytest_runtest_protocol(item=session.items[index], nextitem=session)
        worker.sendevent("runtest_protocol_complete", item_index=index, duration=time.monotonic() - begun)
        if session.shouldfail or session.shouldstop:
            break
    _tear_down(session)
    return True


def _tear_down(session: pytest.Session) -> None:
    """End the session's fixtures. xdist would lose an error of theirs in `pytest_sessionfinish`."""
    try:
        session._setupstate.teardown_exact(None)  # noqa: SLF001 - pytest offers it only with a last test
    except (Exception, pytest.fail.Exception) as error:  # noqa: BLE001 - of any fixture
        said = redactor(session.config).text(f"{type(error).__name__}: {error}")
        session.shouldfail = f"a fixture of the session was not cleaned up: {first_line(said)}"
