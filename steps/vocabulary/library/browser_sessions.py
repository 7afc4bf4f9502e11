"""Manage each user's browser session in a scenario, with the polling and reporting that browser steps share.

`sign_in` opens a user's window, normally with the session that an earlier scenario saved, and lets the HTTP steps use
that window's cookies and tokens. Later steps load a page with `open_url`, act on an element with `use_element`, and
poll the page with `wait_until`.
"""

from __future__ import annotations

import json
import time
import unicodedata
from collections.abc import Callable, Generator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial
from http import HTTPStatus
from typing import TYPE_CHECKING, Protocol
from urllib.parse import urljoin, urlsplit

import pytest

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.probes import deadlines
from clusterspec.probes.browser import elements, page_checks, user_login
from clusterspec.probes.browser._interactions import ElementSearch, perform, wait_for_websockets
from clusterspec.probes.browser._matches import Match
from clusterspec.probes.browser._page_tokens import PageTokens
from clusterspec.probes.browser._urls import format_url
from clusterspec.probes.browser._writes import WritePattern
from clusterspec.probes.browser.any_login import Outcome
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson
from clusterspec.probes.browser.page_checks import PageCheck
from clusterspec.probes.browser.screens import Screen, Window
from clusterspec.probes.browser.session import host_and_port_of, host_of, strip_query
from clusterspec.probes.browser.user_login import LoginRequest
from clusterspec.probes.oidc import offers
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.waiting import NeverHappened, Timeouts, never_give_up
from clusterspec.steps.vocabulary.library import _write_check
from clusterspec.steps.vocabulary.library.journey import Journey
from clusterspec.steps.vocabulary.names import TimeoutsByName
from clusterspec.steps.vocabulary.people import UserWindows
from clusterspec.steps.vocabulary.rules import LOGIN_NOT_COMPLETED
from clusterspec.steps.wiring import Wait

if TYPE_CHECKING:
    from playwright.sync_api import Locator, Page

UNEXPECTED_PAGE = Rule(
    "UnexpectedPage",
    summary="A page in the browser does not show or allow what the scenario expects.",
    remediation="Compare the screenshot with the step, and read the application's log at the time of the step.",
)
_TIMEOUT = "website_answers"
_POLL_SECONDS = 0.1
_CLEANUP_QUIET_SECONDS = 5.0
"""How long the clean-up of a failed scenario waits on a page that has stopped loading."""
_NO_WAIT = Timeouts(within=0)


@dataclass(slots=True)
class BrowserSession:
    """One user's window. `match` is the element that `use_element` found last.

    `start_url` is where the user signed in or first opened a page, and `opened_url` is the URL last opened.
    """

    window: Window
    start_url: str
    opened_url: str
    is_signed_in: bool = False
    match: Match | None = None
    login: LoginRequest | None = None


def _is_at(session: BrowserSession, url: str) -> bool:
    return session.window.page.url == url


class BrowserSessions:
    """Gives each user of a scenario a window."""

    def __init__(
        self,
        journey: Journey,
        windows: UserWindows,
        eventually: Wait,
        timeouts: TimeoutsByName,
        *,
        may_sign_out: bool,
    ) -> None:
        self.allowed_failures: list[WritePattern] = []
        self._may_sign_out = may_sign_out
        self._journey = journey
        self._windows = windows
        self._eventually = eventually
        self._timeouts = timeouts
        self._sessions: dict[str, BrowserSession] = {}
        self._tokens: dict[Window, PageTokens] = {}
        self._users_by_opened_url: dict[str, set[str]] = {}
        """The users who loaded each URL without an error status, keyed by the URL after redirects."""
        self._users_who_stayed_by_url: dict[str, set[str]] = {}
        """The users who were still at a URL that they had opened when they opened the next one."""

    def select_user(self, user: str | None) -> None:
        """Make a user the current one. A user without a base URL inherits the previous user's."""
        base_url, actor = self._journey.current.base_url, self._journey.act_as(user)
        actor.base_url = actor.base_url or base_url

    def get_session(self, user: str | None, url: str = "") -> BrowserSession:
        """Return a user's session. With a `url`, the anonymous user gets a window on first use."""
        name = self._journey.act_as(user).name
        if name in self._sessions:
            return self._sessions[name]
        if name:
            advice = f'begin with `"{name}" is signed in to "URL"`, which also answers an HTTP Basic prompt'
            raise ValueError(f'no earlier step has signed "{name}" in; {advice}')
        if not url:
            raise ValueError("no earlier step has opened a page")
        window = self._windows.open("anonymous", self._journey.sentence.vantage(None))
        self._register_session(BrowserSession(window, url, url))
        self._journey.current.base_url = self._journey.current.base_url or urljoin(url, "/")
        return self._sessions[name]

    def _register_session(self, session: BrowserSession) -> None:
        self._sessions[self._journey.current.name] = session
        self._journey.final_checks.append(partial(self._require_writes, session.window))
        self._journey.current.get_cookie_header = partial(self._build_cookie_header, session.window)
        self._journey.current.get_token_headers = partial(self._build_token_headers, session)

    def _build_token_headers(self, session: BrowserSession, url: str) -> dict[str, str]:
        tokens = self._tokens.get(session.window)
        # A page discards its token at the sign-out, although the server may still accept it.
        if tokens is None or not session.is_signed_in:
            return {}
        tokens.wait_for_first_requests(session.window)
        return tokens.get_headers(url)

    def _build_cookie_header(self, window: Window, url: str) -> str:
        self._windows.register_secrets()
        # Playwright also returns the host-only cookies of a parent domain, which a browser would not send.
        return "; ".join(
            f"{cookie.get('name')}={cookie.get('value')}"
            for cookie in window.visitor.context.cookies(url)
            if cookie.get("domain", "").startswith(".")
            or cookie.get("domain", "").strip("[]") == host_of(url)
        )

    def prepare_login(
        self, user: str | None, url: str, *, form: bool = False, button: str = "", **texts: str | None
    ) -> LoginRequest:
        """Make a user the current one, and load their credentials. `texts` are further fields of the request."""
        if not (name := self._journey.act_as(user).name):
            raise ValueError('the step needs a name from [users], as in "alice"')
        account, url = self._journey.load_account(name), self._journey.expand_url(url)
        is_local_account = account.allows(url) and len(account.hosts) == 1
        overrides = dict(self._journey.login_overrides)
        overrides.update((key, self._journey.expand_text(text)) for key, text in texts.items() if text)
        return LoginRequest(
            # Spell the URL as the browser does, so that the login recognizes its start page.
            urlsplit(url)._replace(path=urlsplit(url).path or "/").geturl(),
            account.username,
            account.password.reveal(),
            account.allows,
            account.totp_seed.reveal() if account.totp_seed else "",
            prefers_form=form or is_local_account,
            button=self._journey.expand_text(button),
            requires_form=form,
            **overrides,
        )

    def sign_in(self, login: LoginRequest, place: str | None = None, *, fresh: bool = False) -> Window:
        """Sign the current user in, reusing the run's session unless it must be `fresh`."""
        name, vantage = self._journey.current.name, self._journey.sentence.vantage(place)

        def require_login(window: Window, has_session: bool) -> None:  # noqa: FBT001 - a callback
            outcome = self.attempt_login(window, login, has_session=has_session)
            expected = f"{name} is signed in to {strip_query(login.url)}"
            self.require(
                window, LOGIN_NOT_COMPLETED, login.url, expected, outcome, holds=isinstance(outcome, Arrived)
            )

        if fresh or self._may_sign_out:
            window = self._windows.open(name, vantage)
            require_login(window, has_session=False)
        else:
            key = [name, strip_query(login.url).rstrip("/"), vantage.name, login.requires_form, login.button]
            window = self._windows.open_shared(name, vantage, json.dumps(key), require_login)
        # A login URL such as /user/login is no base for later paths, so use the root of the site instead.
        base_url = (
            urljoin(login.url, "/") if offers.rank_login_control("", login.url) else strip_query(login.url)
        )
        self._journey.current.base_url = base_url
        self._register_session(BrowserSession(window, base_url, base_url, is_signed_in=True, login=login))
        return window

    def attempt_login(self, window: Window, login: LoginRequest, *, has_session: bool = False) -> Outcome:
        """Run a login once. Raises CannotObserve if it needs input that the inventory does not provide."""
        if window not in self._tokens:
            self._tokens[window] = PageTokens(window.visitor.context, login, self._journey.redact_value)
        try:
            outcome = user_login.sign_in(window, login, has_session=has_session)
        finally:
            self._windows.register_secrets()
        if isinstance(outcome, NeedsPerson):
            needs_seed = "second factor" in outcome.wants and not login.totp_seed
            hint = f"; for TOTP, set users.{self._journey.current.name}.totp_credential" if needs_seed else ""
            raise CannotObserve(
                f"the login to {host_and_port_of(login.url)}", window.visitor.vantage.name, f"{outcome}{hint}"
            )
        return outcome

    def require(
        self, window: Window, rule: Rule, url: str, expected: str, actual: object, *, holds: bool
    ) -> None:
        """Record the result of an action that must not be repeated, and fail unless the expectation `holds`."""
        # A single poll of the known result gives the report the same entry as any other wait.
        with blaming(rule, Ref("Host", "", host_of(url))):
            self._eventually(
                lambda: actual,
                lambda _: holds,
                expected=expected,
                timeouts=_NO_WAIT,
                vantage=window.visitor.vantage.name,
            )

    def _require_writes(self, window: Window) -> None:
        seconds = self._timeouts[_TIMEOUT].within
        if write := _write_check.wait_for_failed_write(window, self.allowed_failures, seconds):
            self._windows.register_secrets()
            expected, actual = "the application accepts every write", _write_check.describe_failure(write)
            self.require(window, _write_check.WRITE_FAILED, write.url, expected, actual, holds=False)

    def open_url(self, session: BrowserSession, url: str, *, anew: bool = False) -> None:
        """Load a page, and fail on a network or server error. A 4xx page may be what the scenario expects.

        `anew` also loads it if only the fragment differs, as a clean-up always does.
        """
        if self._journey.is_cleaning_up:
            _write_check.wait_for_delayed_write(session.window)
            session.window.wait_for_writes()
        if _is_at(session, session.opened_url):
            self._users_who_stayed_by_url.setdefault(session.opened_url, set()).add(
                self._journey.current.name
            )
        window, session.opened_url = session.window, url
        window.activity.begin_action(opens_page=True)
        if "#" in url and (anew or self._journey.is_cleaning_up):
            _navigate(window, "about:blank")
        actual = _navigate(window, url)
        has_loaded = isinstance(actual, PageCheck) and actual.status < HTTPStatus.INTERNAL_SERVER_ERROR
        base_url = self._journey.current.base_url.rstrip("/")
        base_path = urlsplit(base_url).path
        repeats_base_path = base_path and url.startswith(f"{base_url}{base_path}/")
        if repeats_base_path and isinstance(actual, PageCheck) and actual.status == HTTPStatus.NOT_FOUND:
            problem = f"a path is appended to the base URL, which already ends with {base_path}"
            actual, has_loaded = replace(actual, problem=problem), False
        self.require(window, UNEXPECTED_PAGE, url, f"{format_url(url)} loads", actual, holds=has_loaded)
        window.activity.end_action(window.page, "")
        if window.status < HTTPStatus.BAD_REQUEST:
            self._users_by_opened_url.setdefault(window.page.url, set()).add(self._journey.current.name)

    def was_opened_by_another_user(self, url: str, *, stayed: bool = False) -> bool:
        """Return whether anyone but the current user was able to open a page in this scenario.

        That proves that the page exists, so a 404 or a redirect for the current user is a denial and not a mistyped
        URL. With `stayed`, the other user must not have been redirected, not even later by a script.
        """
        users = self._users_by_opened_url.get(url, set())
        if stayed:
            still_there = {name for name, session in self._sessions.items() if _is_at(session, url)}
            users = users & (self._users_who_stayed_by_url.get(url, set()) | still_there)
        return any(user != self._journey.current.name for user in users)

    def wait_until(
        self,
        session: BrowserSession,
        expected: str,
        explain_problem: Callable[[Screen], str],
        within: str | None = None,
        hold: float = 0.0,
        *,
        is_met: Callable[[], bool] | None = None,
    ) -> None:
        """Poll the page until `explain_problem` has returned "" for `hold` seconds.

        `is_met` is a faster check of the same condition, which saves reading the whole page when it holds.
        """
        window, last_loading_at = session.window, time.monotonic()

        def check_page() -> PageCheck:
            _write_check.forget_allowed_failure(window, self.allowed_failures)
            try:
                if is_met and is_met():
                    problem = ""
                else:
                    screen = window.read_screen()
                    problem = explain_problem(screen) if screen else page_checks.STILL_LOADING
            except BrowserError:
                if window.visitor.page.is_closed():
                    raise
                problem = page_checks.STILL_LOADING
            if problem:
                self._windows.register_secrets()
            return PageCheck(
                format_url(window.page.url), window.status, problem and (window.failure or problem)
            )

        def give_up_when_quiet(_check: PageCheck) -> str | None:
            nonlocal last_loading_at
            if window.is_awaiting_content:
                last_loading_at = time.monotonic()
            is_quiet = time.monotonic() - last_loading_at >= deadlines.scale_timeout(_CLEANUP_QUIET_SECONDS)
            return "the scenario has failed, so the data may never have been created" if is_quiet else None

        limit = self._journey.sentence.timeouts(within, _TIMEOUT)
        # The clean-up of a failed scenario may wait for data that was never created. Unless the step has its own time
        # limit, give up soon after the page has stopped loading.
        may_lack_data = self._journey.is_cleaning_up and self._journey.has_failed and not within
        with blaming(UNEXPECTED_PAGE, Ref("Host", "", host_of(session.opened_url))):
            try:
                self._eventually(
                    check_page,
                    lambda check: not check.problem,
                    expected=f"{expected} at {_format_location(session)}",
                    timeouts=replace(
                        self._timeouts[limit] if isinstance(limit, str) else limit,
                        every=_POLL_SECONDS,
                        hold=hold,
                    ),
                    vantage=window.visitor.vantage.name,
                    abort_if=give_up_when_quiet if may_lack_data else never_give_up,
                )
            except NeverHappened as error:  # the page may have changed during the wait
                error.expected = f"{expected} at {_format_location(session)}"
                error.story = replace(error.story, expected=error.expected)
                error.args = (error.story,)
                raise
        window.activity.capture_result()

    @contextmanager
    def use_element(
        self,
        user: str | None,
        kind: elements.Kind,
        name: str,
        near: str | None = None,
        *,
        is_selector: bool = False,
        may_be_covered: bool = False,
    ) -> Generator[Locator]:
        """Wait for exactly one usable element with this name. A browser error inside the block fails the step."""
        session = self.get_session(user)
        name, row_text = (
            self._journey.expand_text(unicodedata.normalize("NFC", text)) for text in (name, near or "")
        )
        search = ElementSearch(
            session.window, kind, name, row_text, is_selector=is_selector, may_be_covered=may_be_covered
        )
        subject = f"{'element' if is_selector else kind} {name!r}"
        self.wait_until(
            session, f"the page has one usable {subject}", search.explain_problem, is_met=search.is_complete
        )
        session.match = search.match
        expected = f"the {subject} can be used"
        fail = partial(
            self.require, session.window, UNEXPECTED_PAGE, session.opened_url, expected, holds=False
        )
        with perform(session.window, search.match.tag, fail):
            yield search.match.locator
            if self._journey.is_cleaning_up:  # the window may close right after this action
                wait_for_websockets(session.window)


def _navigate(window: Window, url: str) -> PageCheck | NetworkFailure:
    try:
        window.page.goto(url, wait_until="domcontentloaded")
        return PageCheck(format_url(window.page.url), window.status)
    except BrowserError as error:
        # Chromium reports an error status without a body as a failed navigation.
        has_status = "ERR_HTTP_RESPONSE_CODE_FAILURE" in str(error) or "ERR_INVALID_AUTH" in str(error)
        return PageCheck(strip_query(url), window.status) if has_status else window.visitor.failure(error)


def _format_location(session: BrowserSession) -> str:
    """Return the URL of the current page, or of the application if the browser shows an error page of its own."""
    url = session.window.page.url
    return format_url(url if url.startswith("http") else session.opened_url)


class SignedInPage(Protocol):
    """The type of the `signed_in_page` fixture."""

    def __call__(self, user: str, url: str, *, fresh: bool = False) -> Page:
        """Return a Playwright page on which a user from `[users]` is signed in to the application at `url`.

        `url` may contain placeholders. Pass `fresh=True` if the scenario ends the session.
        """
        ...


@pytest.fixture
def browser_sessions(
    journey: Journey,
    user_windows: UserWindows,
    eventually: Wait,
    timeouts: TimeoutsByName,
) -> BrowserSessions:
    """Return the browser sessions of this scenario."""
    return BrowserSessions(
        journey,
        user_windows,
        eventually,
        timeouts,
        may_sign_out=journey.may_sign_out,
    )


@pytest.fixture
def signed_in_page(browser_sessions: BrowserSessions) -> SignedInPage:
    """``signed_in_page("alice", url)``: a signed-in Playwright page, on which the browser steps can continue."""

    def sign_in(user: str, url: str, *, fresh: bool = False) -> Page:
        return browser_sessions.sign_in(browser_sessions.prepare_login(user, url), fresh=fresh).page

    return sign_in
