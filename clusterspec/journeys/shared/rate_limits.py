"""Retry rate-limited logins. A rate limit is not a platform failure, and says nothing about the login."""

from collections.abc import Callable

from clusterspec.journeys.wiring import Wait
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts

_MAX_RETRIES, _MAX_WAIT_SECONDS = 5, 900.0
"""The maximum number of retries, and the longest wait before each retry in seconds.

Several retries may be needed because concurrent scenarios share the same rate limit.
"""
_MARGIN_SECONDS = 10.0
"""A margin, in seconds, in case a login is faster than the previous one."""


def retry_rate_limited[T](
    attempt: T,
    again: Callable[[], T],
    eventually: Wait,
    answer: Callable[[T], object] = lambda attempt: attempt,
    logins: int = 1,
) -> T:
    """Return the first login attempt that is not rate-limited, waiting as long as the server requests.

    Args:
        attempt: The result of the first attempt.
        again: A function that performs a complete new login, because codes and login tokens expire during the wait.
        eventually: The polling function, used here only to sleep.
        answer: A function that extracts the server's response from an attempt. A rate-limited response has a
            `retry_after` attribute in seconds.
        logins: The number of logins that the rate limit counts for one attempt.

    Raises:
        CannotObserve: The login is still rate-limited after all retries, or the requested wait is too long.

    """
    interval = 0.0
    for retry_count in range(_MAX_RETRIES + 1):
        retry_after = getattr(answer(attempt), "retry_after", 0.0)
        if not retry_after:
            return attempt
        if retry_after > _MAX_WAIT_SECONDS or retry_count == _MAX_RETRIES:
            break
        # The server allows one login per interval, but reports only the time left in the current interval. An attempt
        # with several logins needs a full interval for each further login. Estimate the interval by summing the
        # reported delays: two consecutive delays add up to one interval.
        interval = min(interval + retry_after + _MARGIN_SECONDS, _MAX_WAIT_SECONDS)
        eventually(
            lambda: "a rate limit",
            lambda _: True,
            expected="the application's rate limit allows another login",
            timeouts=Timeouts(within=1.0, every=5.0, hold=retry_after + interval * (logins - 1) + 1),
        )
        attempt = again()
    subject = "a login"
    raise CannotObserve(subject, "the public internet", f"a rate limit refuses it: {answer(attempt)}")
