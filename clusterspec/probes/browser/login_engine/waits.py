"""Measure how long a page has been idle. Every duration is a multiple of the login's `base_wait`.

With the default `base_wait`, `BRIEF` is 1 s, `NORMAL` 5 s and `LONG` 15 s.
"""

import re
from http import HTTPStatus

from clusterspec.probes.browser.login_engine import controls
lazy from clusterspec.probes.browser.login_engine.observation import Observation
lazy from clusterspec.probes.browser.screens import Screen

NOW, BRIEF, NORMAL, LONG, UNTIL_TIMEOUT = 0.0, 0.2, 1.0, 3.0, float("inf")
BUSY_ALLOWANCE = 2.0
"""The extra wait before the verdict on a page that never becomes idle."""
_LONGEST_POLL_SECONDS = 0.3
"""The most that one poll adds to the idle time. A longer poll was blocked by the page's scripts or a busy host."""
_WAITING = re.compile(
    r"\W*(?:loading|please wait|connecting|redirecting|authenticating|initiali[sz]ing|(?:sign|logg)ing (?:you )?in)\b",
    re.IGNORECASE,
)


def is_placeholder(screen: Screen) -> bool:
    """Return whether a page is blank, or says little more than that it is loading."""
    is_waiting = controls.is_bare(screen) and not screen.fields and any(map(_WAITING.match, screen.lines))
    return is_waiting or not (screen.lines or screen.controls)


class IdleTimer:
    """Follows the polls of one page.

    Attributes:
        previous: The page at the last poll, or None.
        elapsed: The duration of the last poll.
        unchanged_for: For how long the URL and the controls have been the same. The text may change.
        idle_for: For how long the page has been unchanged, and has not been loading either.

    """

    def __init__(self, base_wait: float) -> None:
        self._base_wait = base_wait
        self.previous: Screen | None = None
        self.elapsed = self.unchanged_for = self.idle_for = 0.0

    def add_poll(self, seen: Observation, screen: Screen, seconds: float) -> None:
        """Count a poll that took this long."""
        self.elapsed = min(seconds, _LONGEST_POLL_SECONDS) / self._base_wait
        is_unchanged, self.previous = screen == self.previous, screen
        is_blank = is_placeholder(screen) and seen.status < HTTPStatus.BAD_REQUEST
        is_busy = seen.is_navigating or seen.is_awaiting_content or is_blank
        self.idle_for = self.idle_for + self.elapsed if is_unchanged and not is_busy else 0.0
        self.unchanged_for = self.unchanged_for + self.elapsed if is_unchanged else 0.0
