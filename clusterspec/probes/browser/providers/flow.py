"""Let the login engine complete a provider's pages, in a login that an application's adapter has begun."""

from collections.abc import Sequence
from contextlib import ExitStack, suppress
from http import HTTPStatus
from types import SimpleNamespace
from typing import Any, cast
from urllib.parse import urlsplit

lazy from playwright.sync_api import Page

from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.login_engine import verdicts
from clusterspec.probes.browser.login_engine.driver import Driver
from clusterspec.probes.browser.login_engine.engine import Engine
from clusterspec.probes.browser.login_engine.request import (
    BASE_WAIT_SECONDS,
    IDENTITY_PROVIDER_LABEL,
    LoginRequest,
    Outcome,
)
from clusterspec.probes.browser.outcomes import Arrived, Refused, SignedIn, Stuck
from clusterspec.probes.browser.screens import Screen, Window
from clusterspec.probes.browser.session import strip_query
lazy from clusterspec.probes.browser.session import Visitor

_READ_STATUS_SCRIPT = "() => performance.getEntriesByType('navigation')[0]?.responseStatus ?? 0"


class _BorrowedContext:
    """A context proxy that keeps a `Window` from leaving listeners or scripts, which would slow later pages."""

    def __init__(self, context: Any, cleanup: ExitStack) -> None:
        self._context, self._cleanup = context, cleanup

    def __getattr__(self, name: str) -> Any:
        return getattr(self._context, name)

    def add_init_script(self, _script: str) -> None:
        pass

    def on(self, event: str, handler: object) -> None:
        self._context.on(event, handler)
        self._cleanup.callback(self._remove_listener, event, handler)

    def _remove_listener(self, event: str, handler: object) -> None:
        with suppress(KeyError, ValueError):  # the listener was already removed
            self._context.remove_listener(event, handler)


def complete_flow(
    page: Page, username: str, password: str, flow_paths: Sequence[str]
) -> SignedIn | Refused | Stuck:
    """Sign in, until the page closes or leaves the provider's `flow_paths`, such as Keycloak's "/realms/".

    `page` is already at the provider. The engine that is created below calls `has_ended` before and after each poll.
    """
    origin = urlsplit(page.url)[:2]

    def is_in_flow(url: str) -> bool:
        return urlsplit(url)[:2] == origin and any(path in url for path in flow_paths)

    def has_ended(screen: Screen | None) -> Outcome | None:
        # Chromium's error page does not have an HTTP URL.
        if page.is_closed() or (page.url.startswith("http") and not is_in_flow(page.url)):
            return Arrived(strip_query(page.url))
        if screen is None or screen.fields or engine.progress.username_host:
            return None
        window.status = window.status or page.evaluate(_READ_STATUS_SCRIPT)  # loaded before `window`
        # The provider rejects the application's request, for example its redirect URI.
        is_rejected = HTTPStatus.BAD_REQUEST <= window.status < HTTPStatus.INTERNAL_SERVER_ERROR
        errors = is_rejected and verdicts.find_errors(engine.progress, screen)
        return Refused(IDENTITY_PROVIDER_LABEL, errors) if errors else None

    if not is_in_flow(page.url):
        return SignedIn(asked=False)
    with ExitStack() as cleanup:
        context = _BorrowedContext(page.context, cleanup)
        # `Window` needs only these two attributes of a visitor.
        window = Window(cast("Visitor", SimpleNamespace(context=context, page=page)))
        window.visited.append(page.url)
        request = LoginRequest("", username, password, is_in_flow)  # no start URL: the login has begun
        engine = Engine(Driver(window, request, cleanup, is_built_in=True), cleanup, BASE_WAIT_SECONDS)
        try:
            outcome = engine.resume(has_ended)
        except BrowserError:
            if not page.is_closed():  # a popup closes itself after the login
                raise
            outcome = Arrived("")
    if isinstance(outcome, Arrived):
        with suppress(BrowserError):
            page.wait_for_load_state("domcontentloaded")
        return SignedIn(asked=engine.progress.sent_password)
    return outcome if isinstance(outcome, Refused | Stuck) else Stuck(strip_query(page.url), "", str(outcome))
