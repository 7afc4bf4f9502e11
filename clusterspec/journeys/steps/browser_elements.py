"""Shared helpers for the browser steps that name an element or enter text."""

from __future__ import annotations

from collections.abc import Generator
from contextlib import contextmanager
from functools import partial
from typing import cast

lazy from playwright.sync_api import ElementHandle, Page

from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.browser_sessions import BrowserSessions
from clusterspec.journeys.steps.declaration import Arguments, capture_quoted
from clusterspec.journeys.steps.journey import Journey, SecretWithheld
from clusterspec.probes.browser.matches import Kind, Match
from clusterspec.probes.browser.request_guard import RequestGuard
from clusterspec.probes.web.readings import fold
lazy from clusterspec.probes.browser.screens import Window

NEXT_TO = rf"(?: next to {capture_quoted('near')})?"
ELEMENT = rf"(?P<by_selector>the element )?{capture_quoted('name')}{NEXT_TO}"


def reject_blank(arguments: Arguments) -> None:
    """Raise ValueError if a name, a text or a file is empty."""
    for group in ("name", "text", "file", "goal", "keys"):
        if group in arguments and not fold(arguments[group]).strip():
            raise ValueError(f"the {group.removesuffix('s')} is empty; the step needs a value")


@contextmanager
def use_match(
    sessions: BrowserSessions,
    user: str | None,
    kind: Kind,
    name: str,
    near: str | None,
    by_selector: str | None,
) -> Generator[tuple[Window, Match]]:
    """Like `BrowserSessions.use_element`, but yield the window and the element's `Match`."""
    with sessions.use_element(user, kind, name, near, is_selector=bool(by_selector)):
        session = sessions.get_session(user)
        yield session.window, cast("Match", session.match)


def has_secret(journey: Journey, written: str) -> bool:
    """Return whether a text has a placeholder for a secret."""
    return any(map(journey.is_secret, placeholders.list_names(written)))


def expand_input(journey: Journey, page: Page, field: ElementHandle, written: str) -> str:
    """Return the text to enter. With a secret, mask the field and keep the page from sending it to other hosts."""
    url = frame.url if has_secret(journey, written) and (frame := field.owner_frame()) else ""
    text = journey.expand_text(written, destination=url)
    for secret_name in filter(journey.is_secret, placeholders.list_names(written)):
        field.evaluate("field => field.dataset.clusterspecSecret = ''")
        secret = placeholders.format_value(journey.get_value(secret_name, url))
        RequestGuard(page, secret, partial(_may_send, journey, secret_name))
    return text


def _may_send(journey: Journey, placeholder: str, url: str) -> bool:
    try:
        journey.get_value(placeholder, url)
    except SecretWithheld:
        return False
    return True
