"""Observe and operate a browser window. This is the only part of a login that needs a browser or a clock."""

import time
from collections.abc import Callable, Generator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from typing import Any

lazy from playwright.sync_api import Page

from clusterspec.probes import deadlines
from clusterspec.probes.browser import debounce, elements
from clusterspec.probes.browser.content import Content, read_content
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.login_engine.controls import TEXT_INDEX
from clusterspec.probes.browser.login_engine.observation import Observation
from clusterspec.probes.browser.login_engine.traffic import Traffic
from clusterspec.probes.browser.request_guard import RequestGuard
from clusterspec.probes.browser.screens import Control, Screen, Window
from clusterspec.probes.browser.session import host_and_port_of
lazy from clusterspec.probes.browser.login_engine.request import LoginRequest
lazy from clusterspec.probes.outcomes import NetworkFailure

_ACTION_MILLISECONDS = 15_000
_PAGE_ATTRIBUTES = ("status", "failure", "was_redirected", "failed_script_request")
_READ_STORAGE_SCRIPT = "() => JSON.stringify([location.origin, Object.entries(sessionStorage)])"
_WRITE_STORAGE_SCRIPT = """(([origin, entries]) => {
    if (location.origin === origin && !sessionStorage.length)
        entries.forEach(entry => sessionStorage.setItem(...entry));
})"""


class Driver:
    """Drives a window for one login, until `cleanup` closes.

    `is_built_in` marks the login of a temporary user at a provider that has an adapter. Such a provider does not
    validate while the user types, and the account has no value, so its requests are not guarded.
    """

    def __init__(
        self, window: Window, request: LoginRequest, cleanup: ExitStack, *, is_built_in: bool = False
    ) -> None:
        self.request, self.is_built_in = request, is_built_in
        self._window, self._cleanup, self._traffic = window, cleanup, Traffic(window, cleanup)
        self._guards: dict[tuple[Page, str], RequestGuard] = {}
        self._content: tuple[object, Content] = (None, Content())
        self._unsent_secret = ""
        self._password_sent_at = 0.0
        self._has_typed = False

    @property
    def blocked_urls(self) -> list[str]:
        """The URLs to which a secret was not allowed to go."""
        return [url for guard in self._guards.values() for url in guard.blocked]

    def read_clock(self) -> float:
        """Return monotonic seconds."""
        return time.monotonic()

    def wait_for_document(self) -> Observation:
        """Wait briefly for a pending navigation, and observe the requests without reading the page."""
        self._traffic.wait_for_document()
        return self._build_observation(None, Content(), ())

    def observe(self) -> Observation:
        """Wait briefly, and observe the page and the requests."""
        window, request = self._window, self.request
        visit_count, screen = len(window.visited), window.read_screen()
        if screen is not None:
            key = (visit_count, screen.lines)
            is_empty_form = not self._has_typed and any(field.type == "password" for field in screen.fields)
            if key != self._content[0] and not is_empty_form:
                self._content = (key, read_content(window.page))
            content = self._content[1] if key == self._content[0] else Content()
            with suppress(BrowserError):  # the page is navigating
                named = filter(None, (request.success_text, request.refusal_text, request.denial_text))
                texts = tuple(text for text in named if elements.shows_text(window.page, text))
                # The status and the history must describe the page that was read.
                if visit_count == len(window.visited):
                    return self._build_observation(screen, content, texts)
        return self._build_observation(None, Content(), ())

    def _build_observation(
        self, screen: Screen | None, content: Content, texts: tuple[str, ...]
    ) -> Observation:
        window, traffic = self._window, self._traffic
        return Observation(
            screen,
            content,
            texts,
            tuple(window.visited),
            window.status,
            window.failure,
            traffic.challenge_url,
            traffic.rejection,
            traffic.credential_rejection,
            traffic.has_sent,
            traffic.is_submission,
            traffic.is_navigating,
            window.is_loading,
            window.is_changing,
            window.is_awaiting_content,
        )

    def begin_action(self) -> int:
        """Forget what was sent before an action, and return the number of pages that were requested so far."""
        self._traffic.reset(self._unsent_secret)
        if self._unsent_secret == self.request.password:
            self._password_sent_at = time.time()
        self._unsent_secret = ""
        return len(self._window.visited)

    def guard_secret(self, secret: str, delay_seconds: float = 0.0) -> None:
        """Wait until a secret is valid, and keep it from other hosts. The next action submits it."""
        page, self._unsent_secret = self._window.page, secret
        if delay_seconds:
            page.wait_for_timeout(delay_seconds * 1000)
        if not self.is_built_in and (page, secret) not in self._guards:
            guard = self._guards[page, secret] = RequestGuard(page, secret, self.request.is_allowed)
            self._cleanup.callback(guard.close)

    def open(self, url: str) -> None:
        """Load a page. Chromium reports an error status without a body as a failure, which the next poll handles."""
        try:
            self._window.page.goto(url, wait_until="domcontentloaded")
        except BrowserError as error:
            expected = ("ERR_INVALID_AUTH", "ERR_HTTP_RESPONSE_CODE", "ERR_ABORTED", "by another navigation")
            if not any(text in error.message for text in expected):
                raise

    def fill(self, control: Control, text: str) -> bool:
        """Fill in a field, and return whether the page has run a delayed validation."""
        element, timeout = self._window.element(control), deadlines.scale_timeout(_ACTION_MILLISECONDS)
        self._has_typed = True
        if self.is_built_in:
            element.fill(text, timeout=timeout)
            return False
        if was_validated := debounce.fill_and_wait(element, text, timeout):
            self._window.wait_for_writes()
        return was_validated

    def prepare_enter(self, control: Control) -> Callable[[], None]:
        """Return a function that presses Enter in a field, even after the page was observed again."""
        timeout = deadlines.scale_timeout(_ACTION_MILLISECONDS)
        return partial(self._window.element(control).press, "Enter", timeout=timeout, no_wait_after=True)

    def click(self, button: Control) -> None:
        """Click with JavaScript, because a cookie banner may cover the button."""
        if button.index == TEXT_INDEX:
            text = self._window.page.get_by_text(button.label, exact=True).filter(visible=True)
            text.evaluate_all("elements => elements.at(-1)?.click()")
        else:
            self._window.element(button).evaluate("button => button.click()")

    def answer_challenge(self, url: str) -> None:
        """Open a URL, and respond to one HTTP authentication prompt. Chromium remembers an accepted password."""
        request, page, self._password_sent_at = self.request, self._window.page, time.time()
        replies = [
            {"response": "ProvideCredentials", "username": request.username, "password": request.password}
        ]
        session: Any = page.context.new_cdp_session(page)

        def resume(event: Mapping[str, Any]) -> None:
            with suppress(BrowserError):
                session.send("Fetch.continueRequest", {"requestId": event["requestId"]})

        def reply(event: Mapping[str, Any]) -> None:
            challenge, origin = event["authChallenge"], event["authChallenge"]["origin"]
            is_expected = (
                challenge.get("source") != "Proxy"
                and challenge["scheme"].lower() in {"basic", "digest"}
                and host_and_port_of(origin) == host_and_port_of(url)
                and request.is_allowed(f"{origin}/")
            )
            response = replies.pop() if replies and is_expected else {"response": "CancelAuth"}
            with suppress(BrowserError):
                session.send(
                    "Fetch.continueWithAuth",
                    {"requestId": event["requestId"], "authChallengeResponse": response},
                )

        session.on("Fetch.requestPaused", resume)
        session.on("Fetch.authRequired", reply)
        session.send("Fetch.enable", {"handleAuthRequests": True, "patterns": [{"resourceType": "Document"}]})
        try:
            self.open(url)
        finally:
            with suppress(BrowserError):
                session.detach()

    @contextmanager
    def open_tab(self, *, has_session: bool) -> Generator[Driver]:
        """Yield the driver of a new tab, with or without the window's session. The window's page stays as it is."""
        with ExitStack() as cleanup:
            if has_session:
                window = self._window
                self._add_tab(cleanup)
            else:
                window = Window(self._window.visitor.create_anonymous())
                cleanup.callback(window.visitor.context.close)
            yield Driver(window, self.request, cleanup)

    def _add_tab(self, cleanup: ExitStack) -> None:
        """Open a tab, which `Window` follows as its newest page. Closing it restores the state of the first page."""
        window, storage = self._window, ""
        with suppress(BrowserError):  # an error page has no storage
            storage = window.page.evaluate(_READ_STORAGE_SCRIPT)
        for owner, names in (
            (
                window,
                ("visited", *_PAGE_ATTRIBUTES, "loaded_at", "last_fetched_url", "unauthorized_requests"),
            ),
            (self._traffic, Traffic.STATE),
        ):
            for name in names:
                cleanup.callback(setattr, owner, name, getattr(owner, name))
        window.visited = []
        window.activity.begin_action(opens_page=True)  # the tab's requests are not the user's writes
        tab = window.visitor.context.new_page()
        cleanup.callback(tab.close)
        if storage:  # unlike cookies and localStorage, it belongs to one tab
            tab.add_init_script(f"{_WRITE_STORAGE_SCRIPT}({storage})")

    def classify_error(self, error: BrowserError) -> NetworkFailure:
        """Return the network failure behind an error of the browser."""
        return self._window.visitor.failure(error)

    def forget_login_messages(self) -> None:
        """Keep the messages of the login page, such as "Please log in", out of later failures."""
        self._window.activity.ignore_events_before(self._password_sent_at)
