"""Base classes for the temporary resources that scenarios create and clean up."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NO_PROGRESS, Progress, Timeouts, eventually
from clusterspec.target.resources.objects import Denied
from clusterspec.target.resources.run import RunIdentity

REMOVED = Timeouts(within=90.0, every=1.0)
"""The default cleanup timeouts: retry every second for up to 90 seconds."""
SINGLE_ATTEMPT = Timeouts(within=0.0)
"""Timeouts that allow a single attempt."""


class ResourceFactory[T](ABC):
    """Creates temporary resources of one kind, and removes them afterwards."""

    @abstractmethod
    def make(self, *args: Any, **kwargs: Any) -> T:
        """Create a resource. Raises CannotObserve; `remove` also cleans up a partially created resource."""

    @abstractmethod
    def remove(self, progress: Progress = NO_PROGRESS) -> None:
        """Remove everything that this object created. Idempotent.

        Raises CannotObserve if a resource could not be removed, after removing all the others.
        """

    @abstractmethod
    def sweep(self) -> Iterator[str]:
        """Remove the resources that finished runs left behind, and yield their names. Active runs are not affected.

        Raises CannotObserve if a resource could not be listed or removed, after removing all the others.
        """


class NamedResourceFactory[T](ResourceFactory[T]):
    """Base class for resources that are identified by name. Subclasses implement creation, listing and deletion.

    `made` lists the names of the resources that this factory has created and not yet removed.
    """

    gone: str
    """Describes the state that cleanup waits for, in progress and error messages."""

    def __init__(self, run: RunIdentity) -> None:
        self.run = run
        self.made: list[str] = []

    def remove(self, progress: Progress = NO_PROGRESS, timeouts: Timeouts | None = None) -> None:
        """Remove everything that this object created; retry, since a scenario may leave the cluster unhealthy.

        If `timeouts` is None, the default for this kind of resource applies.
        """
        self._begin(self.made)
        retry_cleanup(
            lambda: tuple(self._delete_all(self.made)), self.gone, progress, timeouts or self._timeouts()
        )

    def sweep(self) -> Iterator[str]:
        """Remove the resources whose names show that a finished run left them behind."""
        leftovers = list(filter(self.run.is_left, self._found()))
        self._begin(leftovers)
        yield from self._delete_all(leftovers)

    def _note(self, name: str) -> str:
        """Record a name before creating the resource, so that a partially created one is also removed."""
        self.made.append(name)
        return name

    def _begin(self, names: list[str]) -> None:
        """Prepare to remove these resources. Called once, before they are deleted one by one."""

    def _timeouts(self) -> Timeouts:
        """Return the default cleanup timeouts for this kind of resource."""
        return REMOVED

    def _found(self) -> Iterable[str]:
        """Return the names of all existing resources of this kind, from any run. Raises CannotObserve."""
        return ()

    @abstractmethod
    def _take_away(self, name: str) -> None:
        """Delete one resource, ignoring a missing one. Raises CannotObserve."""

    def _delete_all(self, names: list[str]) -> Iterator[str]:
        """Delete each resource, drop it from `names` and yield its name. Errors are raised together at the end."""
        failures: dict[str, CannotObserve] = {}
        for name in tuple(names):
            try:
                self._take_away(name)
            except CannotObserve as error:
                failures[name] = error
            else:
                names.remove(name)
                yield name
        if failures:
            reasons = "; ".join(dict.fromkeys(error.because for error in failures.values()))
            denied = all(isinstance(error, Denied) for error in failures.values())
            raise (Denied if denied else CannotObserve)(
                f"{', '.join(failures)} removed", next(iter(failures.values())).vantage, reasons
            )


def retry_cleanup(
    work: Callable[[], object], expected: str, progress: Progress = NO_PROGRESS, timeouts: Timeouts = REMOVED
) -> None:
    """Retry ``work`` until it stops raising CannotObserve. Re-raise on timeout, or at once if access is denied.

    ``expected`` describes the awaited state in progress and error messages.
    """

    def attempt() -> Denied | None:
        try:
            work()
        except Denied as denied:
            return denied
        return None

    if denied := eventually(attempt, lambda _: True, expected=expected, timeouts=timeouts, progress=progress):
        raise denied
