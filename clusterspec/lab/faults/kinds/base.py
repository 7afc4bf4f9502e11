"""Base classes for fault kinds: save the original state, order the steps, and suspend reconciling controllers.

A subclass lists the items that it changes in `_where`. Each item is called a "place", and is an object's API path, a
hostname, or "" if the kind changes only one thing. Most other protected methods handle one `place`, and receive the
state that `_save` recorded for it as `saved`.

The `memo` is the state needed to revert the fault. It must be JSON, because it is written to disk before the
injection. `memo["was"]` maps each place to its original state. `memo["held"]` lists the objects whose
reconciliation is suspended, so that a controller such as Flux does not undo the fault.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import Any

from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.fault import SavedState
from clusterspec.target.target import Target


class FaultKind(ABC):
    """Base class for a change to one or more objects or hosts. Requires a lab by default."""

    __slots__ = ()

    @property
    def outlives_rebuild(self) -> bool:
        """Whether the fault survives a rebuild of the target; most do not."""
        return False

    @property
    def places(self) -> frozenset[str]:
        """The resources that no other active fault may change; none by default. This is independent of `_where`."""
        return frozenset()

    def available(self, target: Target) -> str | None:
        """Return why the fault cannot be injected into this target, or None. Changes nothing."""
        try:
            return self._why_not(target)
        except LookupError as error:
            return str(error)

    def _why_not(self, target: Target, /) -> str | None:
        """Return why the fault is unavailable, or None. Raises LookupError if the affected object is missing."""
        return None if target_access.find_lab(target) else target_access.NOT_A_LAB_MESSAGE

    def before(self, target: Target) -> SavedState:
        """Return the memo: the original state of each place, and the objects whose reconciliation to suspend."""
        saved = {place: self._save(target, place) for place in self._where(target)}
        if not saved:
            raise LookupError(f"{target.name} has no object or host to which the fault {self} applies")
        reconcilers = [reconciler for place in saved for reconciler in self._reconcilers(target, place)]
        return {"was": saved, "held": reconcilers}

    def inject(self, target: Target, memo: SavedState) -> None:
        """Suspend reconciliation, then change each place."""
        for reconciler in memo["held"]:
            self._hold_off(target, reconciler)
        for place, saved in memo["was"].items():
            self._inject(target, place, saved)

    def revert(self, target: Target, memo: SavedState) -> None:
        """Restore each place, then resume reconciliation."""
        for place, saved in memo["was"].items():
            self._revert(target, place, saved)
        for reconciler in memo["held"]:
            self._release(target, reconciler)

    def reverted(self, target: Target, memo: SavedState) -> bool:
        """Return whether every place has its original state."""
        return all(self._is_reverted(target, place, saved) for place, saved in memo["was"].items())

    def _where(self, _target: Target, /) -> Iterable[str]:
        """Return the places (API paths, hostnames or similar) that the fault changes."""
        return ("",)

    def _save(self, _target: Target, _place: str, /) -> Any:
        """Return the state needed to restore a place. Raises LookupError if the current state is unexpected."""
        return None

    @abstractmethod
    def _inject(self, target: Target, place: str, saved: Any, /) -> None:
        """Change one place; idempotent."""

    @abstractmethod
    def _revert(self, target: Target, place: str, saved: Any, /) -> None:
        """Restore one place, even after a partial change."""

    @abstractmethod
    def _is_reverted(self, target: Target, place: str, saved: Any, /) -> bool:
        """Return whether a place has its original state."""

    def _reconcilers(self, _target: Target, _place: str, /) -> Iterable[Any]:
        """Return JSON identifiers of the objects whose reconciliation would undo the change to a place."""
        return ()

    def _hold_off(self, _target: Target, _reconciler: Any, /) -> None:  # noqa: B027 - most have none
        """Suspend the reconciliation of one object returned by `_reconcilers`; idempotent."""

    def _release(self, _target: Target, _reconciler: Any, /) -> None:  # noqa: B027 - most have none
        """Resume the reconciliation of one object returned by `_reconcilers`; idempotent."""


class Change(FaultKind):
    """Base class for a fault that replaces a value and writes the original back on revert.

    It saves the result of `_read`, and injects the result of `_alter`.
    """

    __slots__ = ()

    @abstractmethod
    def _read(self, target: Target, place: str, /) -> Any:
        """Return the value of a place, as JSON."""

    @abstractmethod
    def _alter(self, target: Target, place: str, saved: Any, /) -> Any:
        """Return the faulty value to write, given the original value `saved`."""

    @abstractmethod
    def _write(self, target: Target, place: str, value: Any, /) -> None:
        """Write a value; idempotent."""

    def _settled(self, _target: Target, _place: str, /) -> bool:
        """Return whether the written value is in effect."""
        return True

    def _same(self, left: Any, right: Any, /) -> bool:
        """Return whether two values of a place are equivalent."""
        return bool(left == right)

    def _save(self, target: Target, place: str, /) -> Any:
        saved = self._read(target, place)
        if self._same(self._alter(target, place, saved), saved):
            raise LookupError(f"{place or self} has nothing that would change")
        return saved

    def _inject(self, target: Target, place: str, saved: Any, /) -> None:
        self._write(target, place, self._alter(target, place, saved))

    def _revert(self, target: Target, place: str, saved: Any, /) -> None:
        self._write(target, place, saved)

    def _is_reverted(self, target: Target, place: str, saved: Any, /) -> bool:
        return self._same(self._read(target, place), saved) and self._settled(target, place)
