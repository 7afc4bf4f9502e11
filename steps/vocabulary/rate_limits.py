"""Logins that an application's rate limit refuses: no failure of the platform, and no answer to the scenario."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts
from clusterspec.steps.wiring import Wait

T = TypeVar("T")
_WAITS, _LONGEST = 5, 900.0
"""How often a limit is waited out, since other scenarios sign in too, and for how many seconds each at most."""
_SPARE = 10.0
"""Seconds for a login that is quicker than the one before."""


def admitted(
    found: T,
    again: Callable[[], T],
    eventually: Wait,
    answer: Callable[[T], object] = lambda found: found,
    logins: int = 1,
) -> T:
    """Return `found`; while a rate limit refuses its answer, wait as long as that asks, and sign in again.

    again: a whole new login, since codes and login tokens expire meanwhile. logins: how many the limit counts for it.

    Raises:
        CannotObserve: the limit stays.

    """
    asked = 0.0
    for waits in range(_WAITS + 1):
        seconds = getattr(answer(found), "retry_after", 0.0)
        if not seconds:
            return found
        if seconds > _LONGEST or waits == _WAITS:
            break
        # A limit tells only the time until the next login. Each further one takes a whole interval, of which that time
        # is what was left; the times of two refusals in a row add up to one.
        asked = min(asked + seconds + _SPARE, _LONGEST)
        eventually(
            lambda: "a rate limit",
            lambda _: True,
            expected="the application admits another login",
            timeouts=Timeouts(within=1.0, every=5.0, hold=seconds + asked * (logins - 1) + 1),
        )
        found = again()
    what = "a login"
    raise CannotObserve(what, "the public internet", f"a rate limit refuses it: {answer(found)}")
