"""A pytest-xdist scheduler that sends a scenario to an idle worker only when the scenario can start.

The default scheduler queues tests on each worker in advance, where a runnable scenario could be stuck behind a
blocked one. Here, the controller dispatches whenever a scenario ends or a CPU becomes idle. Workers use their own
`pytest_runtestloop`, because xdist's loop does not start a test until it knows the next one.
"""

import contextlib
import threading
import time
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Any

import pytest
from xdist.scheduler import LoadScheduling

from clusterspec.core.text import first_line
from clusterspec.runner import options
from clusterspec.runner.evidence.redactor import get_redactor
from clusterspec.runner.scheduling import concurrency, durations, forks
from clusterspec.runner.scheduling.durations import Task
from clusterspec.runner.scheduling.shared import SharedRunState

_WORKER_INPUT_KEY = "clusterspec_dealt"


class ScenarioScheduler(LoadScheduling):
    """Dispatches scenarios one at a time, in collection order.

    Scenarios of the same `Task.group` run consecutively on one worker, which holds their browser or snapshot.
    """

    def __init__(self, config: pytest.Config, log: Any = None) -> None:
        super().__init__(config, log)
        self._limiter = concurrency.ConcurrencyLimiter(
            concurrency.get_base_concurrency(config),
            concurrency.count_cpus(),
            is_adaptive=concurrency.is_automatic(config),
        )
        self._group_workers: dict[str, Any] = {}
        self._lock = threading.RLock()
        self._ended = threading.Event()
        config.add_cleanup(self._ended.set)

    @property
    def tests_finished(self) -> bool:
        """Whether all scenarios were dispatched. Workers finish their current scenario before they exit."""
        return self.collection is not None and not self.pending

    def add_node(self, node: Any) -> None:
        """Register a worker that has started."""
        with self._lock:
            super().add_node(node)

    def remove_node(self, node: Any) -> str | None:
        """Unregister a worker. If it crashed, return the scenario that it was running."""
        with self._lock:
            self._group_workers = {
                group: worker for group, worker in self._group_workers.items() if worker is not node
            }
            return super().remove_node(node)

    def mark_test_complete(self, node: Any, item_index: int, duration: float = 0) -> None:
        """Record that a scenario has finished."""
        with self._lock:
            super().mark_test_complete(node, item_index, duration)

    def schedule(self) -> None:
        """Start dispatching, provided that all workers collected the same tests."""
        with self._lock:
            if self.collection is None:
                is_same = self._check_nodes_have_same_collection()
                self.collection = next(iter(self.node2collection.values()))
                self.pending[:] = range(len(self.collection)) if is_same else ()
                if self._limiter.is_adaptive or len(self.nodes) > self._limiter.usual:
                    threading.Thread(
                        target=self._poll_for_capacity, daemon=True, name="idle CPU poller"
                    ).start()
            self._dispatch()

    def check_schedule(self, node: Any, duration: float = 0) -> None:
        """Dispatch all runnable scenarios, to any worker."""
        del node, duration
        self._dispatch()

    def _poll_for_capacity(self) -> None:
        while self.pending and not self._ended.wait(concurrency.SAMPLE_SECONDS):
            with contextlib.suppress(OSError):  # a worker has died, which xdist is about to learn
                self._dispatch()

    def _dispatch(self) -> None:
        with self._lock:
            for index, node in self._find_runnable():
                task = self._tasks[index]
                continues_group = task is not None and task.group in self._group_workers
                if continues_group or self._limiter.can_start(len(self._list_running())):
                    self._send(index, node)
                else:
                    break

    def _find_runnable(self) -> Iterator[tuple[int, Any]]:
        """Yield each runnable scenario with its worker, starting with groups that already have a worker."""
        unfinished = self._get_tasks(sorted((*self._list_running(), *self.pending)))
        waiting = sorted(self.pending, key=lambda index: self._get_group(index) not in self._group_workers)
        idle = self._list_idle_workers()
        for index in waiting:
            if not idle:
                return
            task, node = self._tasks[index], self._group_workers.get(self._get_group(index), idle[0])
            if node in idle and (task is None or self._can_start(task, unfinished)):
                yield index, node
                idle = self._list_idle_workers()

    def _can_start(self, task: Task, unfinished: Sequence[Task]) -> bool:
        if any(task.find_prerequisites(unfinished)):
            return False
        return all(task.can_run_with(other) for other in self._get_tasks(self._list_running()))

    def _send(self, index: int, node: Any) -> None:
        self.pending.remove(index)
        self.node2pending[node].append(index)
        if group := self._get_group(index):
            self._group_workers[group] = node
        node.send_runtest_some([index])

    def _list_idle_workers(self) -> list[Any]:
        """Return the idle workers in a stable order, so that spare ones never use connections or memory."""
        ready = (node for node in self.nodes if node in self.node2collection and not node.shutting_down)
        idle = [node for node in ready if not self.node2pending[node]]
        return sorted(idle, key=lambda node: node in self._group_workers.values())

    def _list_running(self) -> list[int]:
        return [index for assigned in self.node2pending.values() for index in assigned]

    def _get_tasks(self, indexes: Sequence[int]) -> list[Task]:
        return [task for index in indexes if (task := self._tasks[index]) is not None]

    def _get_group(self, index: int) -> str:
        task = self._tasks[index]
        return task.group if task is not None else ""

    @cached_property
    def _tasks(self) -> list[Task | None]:
        """Tasks by collection index; None for a test that is not a scenario."""
        selected = SharedRunState(options.get_settings(self.config).folder / "turns").selection()
        tasks = {entry.scenario.node: durations.make_selected_task(self.config, entry) for entry in selected}
        return [tasks.get(node) for node in self.collection or ()]


def is_enabled(config: pytest.Config) -> bool:
    """Return whether this scheduler applies. Choosing another ``--dist`` mode disables it."""
    return options.is_specification_run(config) and config.getvalue("dist") == "load"


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Tell each worker whether its scenarios arrive one at a time."""
    node.workerinput[_WORKER_INPUT_KEY] = is_enabled(node.config)


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session: pytest.Session) -> bool | None:
    """In a worker: run each scenario when it arrives. Only the session's fixtures outlast it."""
    if not getattr(session.config, "workerinput", {}).get(_WORKER_INPUT_KEY):
        return None
    worker = forks.get_worker_interactor(session.config)
    # Treat a closed channel, which delivers the empty end marker, as a shutdown command.
    worker.channel.setcallback(
        lambda command: worker.handle_command(command or ("shutdown", {})), endmarker=()
    )
    while isinstance(index := worker.torun.get(), int):
        worker.item_index, started_at = index, time.monotonic()
        session.config.hook.pytest_runtest_protocol(item=session.items[index], nextitem=session)
        worker.sendevent(
            "runtest_protocol_complete", item_index=index, duration=time.monotonic() - started_at
        )
        if session.shouldfail or session.shouldstop:
            break
    _tear_down(session)
    return True


def _tear_down(session: pytest.Session) -> None:
    """Tear down session fixtures here, because xdist drops errors raised in `pytest_sessionfinish`."""
    try:
        session._setupstate.teardown_exact(None)  # noqa: SLF001 - pytest offers it only with a last test
    except (Exception, pytest.fail.Exception) as error:  # noqa: BLE001 - of any fixture
        message = get_redactor(session.config).text(f"{type(error).__name__}: {error}")
        session.shouldfail = f"a fixture of the session was not cleaned up: {first_line(message)}"
