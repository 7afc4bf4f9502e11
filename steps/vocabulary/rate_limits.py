"""Retry rate-limited logins. A rate limit is not a platform failure, and says nothing about the login."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts
from clusterspec.steps.wiring import Wait

T = TypeVar("T")
_MAX_WAITS, _MAX_WAIT_SECONDS = 5, 900.0
"""The maximum number of retries (other scenarios sign in too), and the longest wait for each, in seconds."""
_MARGIN_SECONDS = 10.0
"""A margin, in seconds, in case a login is faster than the previous one."""


def retry_rate_limited(
    attempt: T,
    again: Callable[[], T],
    eventually: Wait,
    answer: Callable[[T], object] = lambda attempt: attempt,
    logins: int = 1,
) -> T:
    """Return the first login attempt that is not rate-limited, waiting as long as the server requests.

    `again` must perform a complete new login, because codes and login tokens expire during the wait. `logins` is the
    number of logins that the rate limit counts for one attempt.

    Raises:
        CannotObserve: the login is still rate-limited after all retries.

    """
    interval = 0.0
    for waits in range(_MAX_WAITS + 1):
        seconds = getattr(answer(attempt), "retry_after", 0.0)
        if not seconds:
            return attempt
        if seconds > _MAX_WAIT_SECONDS or waits == _MAX_WAITS:
            break
        # The server reports only the time until the next login, which is the remainder of one interval. Each further
        # login needs a full interval, and the delays of two consecutive rejections add up to one.
        interval = min(interval + seconds + _MARGIN_SECONDS, _MAX_WAIT_SECONDS)
        eventually(
            lambda: "a rate limit",
            lambda _: True,
            expected="the application admits another login",
            timeouts=Timeouts(within=1.0, every=5.0, hold=seconds + interval * (logins - 1) + 1),
        )
        attempt = again()
    subject = "a login"
    raise CannotObserve(subject, "the public internet", f"a rate limit refuses it: {answer(attempt)}")
