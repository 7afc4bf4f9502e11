"""The condition under which a unit is ready, a fault has an effect, or a target is healthy."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from operator import not_
from typing import Any, Generic, TypeVar

from clusterspec.probes.waiting import never

C = TypeVar("C")


@dataclass(frozen=True, slots=True)
class Gate(Generic[C]):
    """An observation, the condition that it must meet, and how long that may take.

    observe: makes one observation; it is repeated after ``CannotObserve`` too.
    expected: the condition in words ("5 of 5 nodes Ready"), for progress and for the failure.
    until: the condition on that observation; by default that it is empty, such as a list of problems.
    timeouts: a name from the inventory's ``[timeouts]``; "" where the caller sets it.
    abort_if: returns why waiting longer is pointless, or None.
    """

    observe: Callable[[C], Any]
    expected: str
    until: Callable[[Any], bool] = not_
    timeouts: str = ""
    abort_if: Callable[[Any], str | None] = never

    def holds(self, context: C) -> bool:
        """Return whether the condition is met now. Raises CannotObserve."""
        return self.until(self.observe(context))
