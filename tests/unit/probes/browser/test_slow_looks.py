"""The time for which a look waits for a busy page is no time at rest."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from clusterspec.probes.browser import any_login
from clusterspec.probes.browser._login import engine
from clusterspec.probes.browser.any_login import Account
from clusterspec.probes.browser.outcomes import Arrived, Stuck
from clusterspec.probes.browser.screens import Screen

FRONT, CALLBACK = "https://wiki.example.org/", "https://wiki.example.org/callback"
REQUEST = f"https://sso.example.org/auth?client_id=wiki&response_type=code&redirect_uri={CALLBACK}"
REDEEMING = Screen(f"{CALLBACK}?code=c", lines=("Signing in",))


class Scripted:
    """A window whose first look takes longer than the patience, and whose last screen stays."""

    status, failure = 200, ""
    is_loading = is_changing = is_awaiting_content = False

    def __init__(self, *screens: Screen) -> None:
        self.visited, self.now, self._screens = [], 0.0, list(screens)
        self.page = SimpleNamespace(
            goto=lambda *_, **__: self.visited.extend([REQUEST, REDEEMING.url]), url=FRONT
        )
        self.visitor = SimpleNamespace(context=Mock(pages=[]))
        self.activity = Mock()

    def read_screen(self) -> Screen:
        self.now += 0.1 if self.now else any_login.PATIENCE_SECONDS + 1
        return self._screens.pop(0) if self._screens[1:] else self._screens[0]


@pytest.mark.parametrize(
    ("last", "outcome"), [(Screen(FRONT, lines=("Welcome",)), Arrived), (REDEEMING, Stuck)]
)
def test_time_spent_polling_a_busy_page_does_not_count_against_the_callback(
    monkeypatch: pytest.MonkeyPatch, last: Screen, outcome: type
) -> None:
    window: Any = Scripted(REDEEMING, REDEEMING, REDEEMING, last)
    monkeypatch.setattr(any_login, "Window", lambda _: window)
    monkeypatch.setattr(engine, "time", SimpleNamespace(monotonic=lambda: window.now))
    account = Account("sso.example.org", "anna", "right-password")
    assert isinstance(any_login.sign_in(window, FRONT, account, lambda _: False), outcome)
