"""The interface of everything that scenarios create, and its common part for things with a name."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator
from typing import Any, Generic, TypeVar

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import SILENT, Progress, Timeouts, eventually
from clusterspec.resources.objects import Denied
from clusterspec.resources.run import Run

T = TypeVar("T")
REMOVED = Timeouts(within=90.0, every=1.0)
ONCE = Timeouts(within=0.0)


class Maker(ABC, Generic[T]):
    """Creates things of one kind, and removes them again."""

    @abstractmethod
    def make(self, *args: Any, **kwargs: Any) -> T:
        """Create one. Raises CannotObserve; a partial one is removed with the others."""

    @abstractmethod
    def remove(self, progress: Progress = SILENT) -> None:
        """Remove everything that this object created. Idempotent.

        Raises:
            CannotObserve: something could not be removed; everything else was.

        """

    @abstractmethod
    def sweep(self) -> Iterator[str]:
        """Remove what ended runs left, and yield the name of each thing; those of live runs remain.

        Raises:
            CannotObserve: something could not be listed or removed; everything else was.

        """


class Named(Maker[T]):
    """The common part for things with a name. A subclass creates, lists and deletes one thing."""

    gone: str
    """The condition after a removal, as text."""

    def __init__(self, run: Run) -> None:
        self.run = run
        self.made: list[str] = []

    def remove(self, progress: Progress = SILENT, timeouts: Timeouts | None = None) -> None:
        """Remove everything that this object created; retry, since a scenario may leave the cluster unhealthy.

        timeouts: None for that of these things.
        """
        self._begin(self.made)
        retry_cleanup(
            lambda: tuple(self._removed(self.made)), self.gone, progress, timeouts or self._timeouts()
        )

    def sweep(self) -> Iterator[str]:
        """Remove what ended runs left, identified by name."""
        left = list(filter(self.run.is_left, self._found()))
        self._begin(left)
        yield from self._removed(left)

    def _note(self, name: str) -> str:
        """Record a name before the thing is created, so that a partial one is removed too."""
        self.made.append(name)
        return name

    def _begin(self, names: list[str]) -> None:
        """Prepare the removal of all these at once."""

    def _timeouts(self) -> Timeouts:
        return REMOVED

    def _found(self) -> Iterable[str]:
        """Return the names of all existing things, of any run. Raises CannotObserve."""
        return ()

    @abstractmethod
    def _take_away(self, name: str) -> None:
        """Delete one; a missing one is ignored. Raises CannotObserve."""

    def _removed(self, names: list[str]) -> Iterator[str]:
        """Delete each and remove it from the list; finally raise the errors."""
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
            because = "; ".join(dict.fromkeys(error.because for error in failures.values()))
            denied = all(isinstance(error, Denied) for error in failures.values())
            raise (Denied if denied else CannotObserve)(
                f"{', '.join(failures)} removed", next(iter(failures.values())).vantage, because
            )


def retry_cleanup(
    work: Callable[[], object], expected: str, progress: Progress = SILENT, timeouts: Timeouts = REMOVED
) -> None:
    """Call ``work`` until it raises no CannotObserve; after the timeouts, or if it is denied, raise that.

    expected: the condition.
    """

    def attempt() -> Denied | None:
        try:
            work()
        except Denied as denied:
            return denied
        return None

    if denied := eventually(attempt, lambda _: True, expected=expected, timeouts=timeouts, progress=progress):
        raise denied
