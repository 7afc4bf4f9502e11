"""Orders scenarios: bootstrap first, then conformance in parallel, and disruptive last.

Disruptive scenarios run in parallel if their ``@touches:…`` tags do not overlap. Conformance scenarios that modify no
object may overlap with the lab's second bootstrap. Every process sorts the scenarios identically: within a phase,
smoke scenarios come first and then the longest. The xdist scheduler follows this order. The waits and locks here
enforce it under other ``--dist`` modes and after a worker has died. `runner.collection.scenarios` describes the phases.
"""

import gc
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

import pytest

from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually
from clusterspec.runner import options
from clusterspec.runner.collection import scenarios
from clusterspec.runner.display.progress import send_to_the_controller
from clusterspec.runner.display.wait_progress import make_log_callback
from clusterspec.runner.scheduling import durations
from clusterspec.runner.scheduling.durations import Task
from clusterspec.runner.scheduling.scheduler import ScenarioScheduler, is_enabled
from clusterspec.runner.scheduling.shared import SharedRunState
from clusterspec.runner.verdicts import NOT_RUN
lazy from clusterspec.lab.faults.catalogue import discover


class _FixedInterval(Timeouts):
    """Polling without backoff: these waits only read a local file, and every pause delays the run."""

    def pause_after(self, elapsed: float) -> float:  # noqa: ARG002
        return self.every


EARLIER_PHASES_TIMEOUTS = _FixedInterval(within=4 * 3600, every=0.2)
"""The timeout for waiting until earlier phases finish. It exceeds any bootstrap; a dead worker aborts the wait."""
LOCK_TIMEOUTS = _FixedInterval(within=4 * 3600, every=0.05)
"""The timeout for acquiring the locks on the resources that a scenario touches."""
_FAILURE_EXTRA_SECONDS = 30.0
"""Extra seconds expected for a scenario that an injected fault fails, because its waits time out."""
_TASKS = pytest.StashKey[dict[str, Task]]()
"""The selected scenarios by pytest's id, in the order of the run."""
SHARED_STATE = pytest.StashKey[SharedRunState]()


def pytest_configure(config: pytest.Config) -> None:
    """Choose the folder that the processes of this run share."""
    config.stash[SHARED_STATE] = SharedRunState(options.get_settings(config).folder / "turns")
    if options.get_settings(config).worker and options.is_specification_run(config):
        send_to_the_controller(config, get_shared_state(config))


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> ScenarioScheduler | None:
    """Use the scenario scheduler, unless the user chose another ``--dist`` mode."""
    return ScenarioScheduler(config, log) if is_enabled(config) else None


def get_shared_state(config: pytest.Config) -> SharedRunState:
    """The state that the processes of this run share."""
    return config.stash[SHARED_STATE]


@pytest.hookimpl(tryfirst=True)
def pytest_collection_finish(session: pytest.Session) -> None:
    """Sort the scenarios by phase and duration, after every plugin that sorts or deselects."""
    config = session.config
    items_by_id = {item.nodeid: item for item in scenarios.filter_scenarios(session.items)}
    if not items_by_id:
        return
    # Frozen objects are never freed, so a process that runs pytest repeatedly freezes them only once.
    if options.get_settings(config).worker or not gc.get_freeze_count():
        gc.freeze()  # keeps the final garbage collections from scanning all imported objects
    tasks = [_make_task(item) for item in items_by_id.values()]
    order, _ = durations.plan_schedule(tasks, durations.get_concurrency(config))
    if config.getoption("quick_first"):
        order = sorted(order, key=_rank_quick_first)
    config.stash[_TASKS] = {task.id: task for task in _group_snapshot_tasks(order)}
    other_tests = [item for item in session.items if item.nodeid not in items_by_id]
    session.items[:] = [*other_tests, *(items_by_id[node] for node in config.stash[_TASKS])]


def _rank_quick_first(task: Task) -> tuple[float, ...]:
    """Return a sort key that minimises the time to the first failure rather than the total time."""
    return (
        scenarios.PHASES.index(task.phase),
        task.touches is None,
        task.is_watched,
        not task.is_urgent,
        # Browser scenarios run one at a time, so they must start early to overlap with the others.
        task.group != scenarios.BROWSER,
        task.seconds,
    )


def _group_snapshot_tasks(tasks: Sequence[Task]) -> list[Task]:
    """Move the scenarios that share a snapshot next to the first of them, so that the snapshot stays fresh."""
    snapshot_tasks = [task for task in tasks if task.group == durations.SNAPSHOT]
    others = [task for task in tasks if task.group != durations.SNAPSHOT]
    first = tasks.index(snapshot_tasks[0]) if snapshot_tasks else 0
    return [*others[:first], *snapshot_tasks, *others[first:]]


def _make_task(item: pytest.Item) -> Task:
    name, injected = scenarios.get_name(item), options.get_settings(item.config).faults
    task = durations.make_task(
        item.config, item.nodeid, str(name), scenarios.get_phase(item), scenarios.get_tags(item)
    )
    if not injected:
        return task
    if any(fault.is_expected_to_fail(name) for fault in discover().values() if fault.slug in injected):
        return replace(task, seconds=task.seconds + _FAILURE_EXTRA_SECONDS)
    return task


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> Iterator[Any]:
    """Wait for the scenario's phase, lock what it touches while it runs, and record that it has finished."""
    if scenarios.template(item) is None:
        return (yield)
    shared_state, tasks = get_shared_state(item.config), item.config.stash[_TASKS]
    task = tasks[item.nodeid]
    if options.get_settings(item.config).worker:
        _wait_for_prerequisites(
            {prerequisite.id for prerequisite in task.find_prerequisites(tasks.values())}, item, shared_state
        )
    progress = make_log_callback(item.config, f"before “{scenarios.get_title(item)}”")
    with shared_state.turn(task.locks, timeouts=LOCK_TIMEOUTS, progress=progress):
        try:
            return (yield)
        finally:
            try:
                shared_state.finish(item.nodeid)
            except OSError as problem:
                pytest.exit(f"the run can no longer be recorded: {problem}", returncode=1)


def _wait_for_prerequisites(
    prerequisite_ids: set[str], item: pytest.Item, shared_state: SharedRunState
) -> None:
    if not prerequisite_ids:
        return

    def count_unfinished() -> tuple[int, str]:
        done, stop_reason = shared_state.done()
        return len(prerequisite_ids - done), stop_reason

    def abort_if(status: tuple[int, str]) -> str | None:
        return status[1] or None

    try:
        eventually(
            count_unfinished,
            lambda status: status[0] == 0,
            expected="scenarios of earlier phases have finished",
            timeouts=EARLIER_PHASES_TIMEOUTS,
            abort_if=abort_if,
            progress=make_log_callback(item.config, f"before “{scenarios.get_title(item)}”"),
        )
    except NeverHappened as error:
        item.stash[NOT_RUN] = (
            f"Scenarios of earlier phases did not finish: {error.story.gave_up or 'it took too long'}"
        )


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any, error: object | None) -> None:
    """Tell the other workers when one died: its remaining scenarios are scheduled behind those that wait for them."""
    if error:
        get_shared_state(node.config).stop(f"the worker {node.gateway.id} died ({error})")


@pytest.hookimpl(tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    """Tell the other workers when this one stops early, as with ``-x``."""
    left_early = session.shouldfail or session.shouldstop
    if left_early and options.get_settings(session.config).worker:
        get_shared_state(session.config).stop(str(left_early))
