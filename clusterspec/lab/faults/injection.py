"""Inject and revert faults. Each fault is journaled first, so that a later run can revert it after a crash.

`inject_fault` saves the original state, writes the journal entry, injects the fault and waits for its symptom. After
the block, it reverts the fault, waits until the symptom has gone, and removes the entry.
"""

import contextlib
from collections.abc import Callable, Generator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.lab.faults import journal as journals
from clusterspec.lab.faults import old_journals, target_access
from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.faults.conditions import CONDITIONS
from clusterspec.lab.faults.fault import Fault, SavedState
from clusterspec.lab.faults.kinds.base import FaultKind
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NO_PROGRESS, NeverHappened, Progress, Timeouts, eventually
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.target import Target

SYMPTOM_TIMEOUTS = Timeouts(within=90.0)
"""How long the symptom of a fault may take to appear."""
REVERT_TIMEOUTS = Timeouts(within=180.0, hold=1.0)
"""How long reverting a fault may take."""
_CONCURRENT_RETRY, _NO_RETRY = Timeouts(within=30.0, every=1.0), Timeouts(within=0.0)
"""Concurrent injection needs retries: one fault may restart the kubelet or proxy that another fault uses."""


class CannotInject(Exception):
    """The fault could not be injected, so the test results would be meaningless."""


@dataclass(frozen=True, slots=True)
class Injected:
    """An active fault and the state needed to revert it."""

    fault: Fault
    memo: SavedState


def get_journal_dir(target: Target) -> Path:
    """Return the target's journal directory, which is shared by all runs.

    A lab's journal is stored with the lab's persistent files, because a fault in those files survives a rebuild
    of the cluster. All other faults disappear with the cluster.
    """
    lab = target_access.find_lab(target)
    if lab is not None:
        return lab.persistent / "faults"
    return journals.get_user_dir(target.identity)


@contextlib.contextmanager
def inject_fault(
    fault: Fault,
    target: Target,
    journal: Path,
    *,
    progress: Progress = NO_PROGRESS,
    again: Timeouts = _NO_RETRY,
) -> Generator[Injected]:
    """Inject a fault for the duration of the block. The caller checks the target's health before and after.

    `again` sets how long to retry an injection step while the target is unreachable.

    Raises:
        CannotInject: the fault cannot be injected here, or had no effect; the target is unchanged.
        NeverHappened: the fault could not be reverted. It remains in the journal, and ``revert_leftovers`` tries again.
        NeverObserved: the fault could not be reverted because the target was unreachable.

    """
    memo = _retry_step(lambda: _prepare_injection(fault, target), f"{fault.slug} cannot be injected", again)
    with contextlib.ExitStack() as stack:
        try:
            entry = stack.enter_context(journals.write_entry(journal, fault.slug, memo, target.identity))
        except FileExistsError as error:
            raise CannotInject(f"{fault.slug} is already injected: see {error.filename2}") from error
        try:
            _retry_step(
                lambda: fault.kind.inject(target, memo),
                f"{fault.slug} was only partially injected",
                again,
            )
            _wait_for_symptom(fault, target, progress)
            yield Injected(fault, memo)
        finally:
            revert(fault, target, memo, progress=progress)
            entry.forget()


@contextlib.contextmanager
def inject_faults(
    faults: Sequence[Fault], target: Target, journal: Path, *, progress: Callable[[str], Progress]
) -> Generator[None]:
    """Inject faults that share no resources, for the duration of the block.

    Faults are injected concurrently, because injection is mostly waiting. Raises the same errors as ``inject_fault``,
    after reverting the other faults.
    `progress` returns the progress reporter for a fault slug.
    """
    retry_timeouts = _CONCURRENT_RETRY if len(faults) > 1 else _NO_RETRY
    injections = [
        inject_fault(fault, target, journal, progress=progress(fault.slug), again=retry_timeouts)
        for fault in faults
    ]
    with ThreadPoolExecutor(max_workers=max(len(injections), 1)) as pool:
        # An ExitStack would work one fault at a time, so the context managers are entered and exited in the pool.
        futures = [pool.submit(injection.__enter__) for injection in injections]
        try:
            for future in futures:
                future.result()
            yield
        finally:
            active_injections = [
                injection
                for injection, future in zip(injections, futures, strict=True)
                if future.exception() is None
            ]
            for revert_future in [
                pool.submit(injection.__exit__, None, None, None) for injection in active_injections
            ]:
                revert_future.result()


def revert(fault: Fault, target: Target, memo: SavedState, *, progress: Progress = NO_PROGRESS) -> None:
    """Revert a fault; return when the original state is restored and the symptom has gone.

    Raises:
        NeverHappened: every attempt failed.
        NeverObserved: the target was unreachable on every attempt.

    """
    has_reverted = False

    def attempt() -> bool:
        nonlocal has_reverted
        try:
            if not has_reverted:
                fault.kind.revert(target, memo)
                has_reverted = True
            return fault.kind.reverted(target, memo)
        except OSError as error:
            raise CannotObserve(f"the rollback of {fault.slug}", "this machine", str(error)) from error

    eventually(
        attempt,
        bool,
        expected=f"{fault.slug} is reverted ({fault.says})",
        timeouts=REVERT_TIMEOUTS,
        progress=progress,
    )
    if fault.shows is not None:
        eventually(
            lambda: not has_symptom(fault, target),
            bool,
            expected=f"the symptom has gone: {fault.shows.expected}",
            timeouts=REVERT_TIMEOUTS,
            progress=progress,
        )
    target_access.clear_crash_records(target)


def revert_leftovers(target: Target, journal: Path, *, progress: Progress = NO_PROGRESS) -> tuple[str, ...]:
    """Revert faults left by killed runs, newest first, and return their slugs. Active runs keep their faults.

    After a rebuild of the lab, its faults are only removed from the journal: reverting them would write values of the
    old cluster into the new one.

    Raises:
        CannotInject: the journal names an unknown fault, or one could not be reverted; its entry remains.

    """
    faults_by_slug = {**discover(), **CONDITIONS}
    reverted_slugs: list[str] = []
    with contextlib.ExitStack() as stack:
        try:
            entries = stack.enter_context(journals.lock_abandoned_entries(journal))
        except UserError as problem:
            raise CannotInject(str(problem)) from None
        for entry in entries:
            fault = faults_by_slug.get(old_journals.RENAMED_SLUGS.get(entry.fault, entry.fault))
            if fault is None:
                raise CannotInject(f"{entry.file} names a fault that is not in the catalogue")
            if entry.identity in {"", target.identity} or fault.kind.outlives_rebuild:
                _revert_leftover(fault, target, entry, progress)
                reverted_slugs.append(entry.fault)
            entry.forget()
    return tuple(reverted_slugs)


def _revert_leftover(fault: Fault, target: Target, entry: journals.Entry, progress: Progress) -> None:
    memo = entry.memo
    if isinstance(fault.kind, FaultKind | Together) and old_journals.is_former(memo):
        migrated = old_journals.migrate_saved_state(memo)
        if migrated is None:
            raise CannotInject(
                f"{fault.slug} was left behind by an earlier release, and only that release can revert it\n"
                f"to do: run its `python -m faults mend`, or restore what {entry.file} lists and delete it"
            )
        fault, memo = replace(fault, kind=migrated[0]), migrated[1]
    try:
        revert(fault, target, memo, progress=progress)
    except (AssertionError, CannotObserve, LookupError, ValueError) as error:
        reason = str(error).partition("\n")[0]
        raise CannotInject(
            f"{fault.slug}, which an earlier run left in the target, could not be reverted: {reason}\n"
            f"to do: see {entry.file}; for a lab, `clusterspec lab down` removes it together with its faults"
        ) from error


def _prepare_injection(fault: Fault, target: Target) -> SavedState:
    if reason := fault.kind.available(target):
        raise LookupError(reason)
    if fault.shows is not None and has_symptom(fault, target):
        raise CannotInject(
            f"{fault.slug} would change nothing: its symptom exists already: {fault.shows.expected}"
        )
    return fault.kind.before(target)


def _retry_step[T](step: Callable[[], T], failure: str, timeouts: Timeouts) -> T:
    """Run an idempotent step with retries. Raises CannotInject with ``failure`` as the message prefix."""
    errors: list[Exception] = []

    def attempt() -> tuple[T, ...]:
        try:
            return (step(),)  # truthy even if the step returns None; () means "try again"
        except (CannotObserve, OSError) as error:
            errors.append(error)
            return ()
        except (LookupError, NeverHappened) as error:
            raise CannotInject(f"{failure}: {error}") from error

    try:
        return eventually(attempt, bool, expected="the target responds", timeouts=timeouts)[0]
    except NeverHappened:
        raise CannotInject(f"{failure}: {errors[-1]}") from errors[-1]


def _wait_for_symptom(fault: Fault, target: Target, progress: Progress) -> None:
    if fault.shows is None:
        return
    try:
        eventually(
            lambda: has_symptom(fault, target),
            bool,
            expected=fault.shows.expected,
            timeouts=SYMPTOM_TIMEOUTS,
            progress=progress,
        )
    except (NeverHappened, CannotObserve) as error:
        raise CannotInject(f"{fault.slug} was injected, but had no effect: {error}") from error


def has_symptom(fault: Fault, target: Target) -> bool:
    """Return whether the target has the fault's symptom now. Raises CannotObserve."""
    try:
        return fault.shows is not None and fault.shows.holds(target)
    except OSError as error:  # a program failed, as etcdctl does during an election
        raise CannotObserve(f"the symptom of {fault.slug}", "this machine", str(error)) from error
