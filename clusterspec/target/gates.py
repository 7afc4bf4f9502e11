"""A gate is a condition that is polled until it is met, like a readiness probe.

Gates detect that a provisioning step is complete, that an injected fault has taken effect, or that a cluster is
healthy.
"""

from collections.abc import Callable
from dataclasses import dataclass
from operator import not_
from typing import Any

from clusterspec.probes.waiting import never_give_up


@dataclass(frozen=True, slots=True)
class Gate[C]:
    """An observation, the condition that it must meet, and the time limit for meeting it.

    Attributes:
        observe: A function that reads the current state. Polling continues if it raises ``CannotObserve``.
        expected: The condition in words, such as "5 of 5 nodes Ready", for progress and error messages.
        until: A predicate on the observed value. By default the value, such as a list of problems, must be
            empty.
        timeouts: The name of an entry in the inventory's ``[timeouts]``; "" if the caller sets the time limit.
        abort_if: A function of the observed value that returns a reason to stop waiting early, or None.

    """

    observe: Callable[[C], Any]
    expected: str
    until: Callable[[Any], bool] = not_
    timeouts: str = ""
    abort_if: Callable[[Any], str | None] = never_give_up

    def holds(self, context: C) -> bool:
        """Return whether the condition is met now. Raises CannotObserve."""
        return self.until(self.observe(context))
