"""Manage each user's browser session in a scenario, with the polling and reporting that browser steps share.

`sign_in` opens a user's window, normally with the session that an earlier scenario saved, and lets the HTTP steps use
that window's cookies and tokens. Later steps load a page with `open_url`, act on an element with `use_element`, and
poll the page with `wait_until`.
"""

from __future__ import annotations

import json
import re
import time
import unicodedata
from collections.abc import Callable, Generator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from http import HTTPStatus
from typing import Protocol
from urllib.parse import urljoin, urlsplit

import pytest
lazy from playwright.sync_api import Locator, Page

from clusterspec.core.findings.blame import attach_finding, blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.journeys.rules.shared import LOGIN_NOT_COMPLETED
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.shared.people import UserWindows
from clusterspec.journeys.shared.record import no_findings
from clusterspec.journeys.steps import data_checks
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.wiring import Wait
from clusterspec.probes import deadlines
from clusterspec.probes.browser import data_verdicts, elements, fresh_loads, page_checks, rows, user_login
from clusterspec.probes.browser.any_login import Outcome
from clusterspec.probes.browser.data_record import Sighting
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.interactions import (
    ElementSearch,
    get_focused_element,
    is_editable,
    perform,
    wait_for_websockets,
)
from clusterspec.probes.browser.matches import Match
from clusterspec.probes.browser.outcomes import Arrived, NeedsPerson, Refused
from clusterspec.probes.browser.page_checks import PageCheck
from clusterspec.probes.browser.page_tokens import PageTokens
from clusterspec.probes.browser.screens import Screen, Window
from clusterspec.probes.browser.session import host_and_port_of, host_of, strip_query
from clusterspec.probes.browser.urls import format_url
from clusterspec.probes.browser.user_login import LoginRequest
from clusterspec.probes.oidc import offers
from clusterspec.probes.outcomes import CannotObserve, CleanupFailed, NetworkFailure
from clusterspec.probes.waiting import NeverHappened, Timeouts

UNEXPECTED_PAGE = Rule(
    "UnexpectedPage",
    summary="A page in the browser does not show or allow what the scenario expects.",
    remediation="Compare the screenshot with the step, and read the application's log at the time of the step.",
)
CONTROL_NOT_FOUND = Rule(
    "ControlNotFound",
    summary="A page does not have exactly one usable button, link or field with the name that a step gives.",
    remediation="Compare the step with the screenshot. If the application has changed, `clusterspec record URL --list` "
    "prints the current names.",
)
PASSWORD_REFUSED = Rule(
    "PasswordRefused",
    summary="A login has rejected the username, the password or the one-time code of a user from `[users]`.",
    remediation="Sign in by hand with the user's credential, and correct the credential or unlock the account.",
)
_OTHER_REFUSAL = re.compile(
    r"HTTP (?:404|429|5\d\d)\b|\b(?:server error|client|redirect|oauth|oidc)", re.IGNORECASE
)
"""Matches the refusals of a login that are not about the user's credential."""
_TIMEOUT = "website_answers"
_POLL_SECONDS = 0.1
_CLEANUP_QUIET_SECONDS = 5.0
"""How long the clean-up of a failed scenario waits on a page that has stopped loading."""
_NO_WAIT = Timeouts(within=0)


@dataclass(slots=True)
class BrowserSession:
    """One user's window. `match` is the element that `use_element` found last.

    `start_url` is where the user signed in or first opened a page, and `opened_url` is the URL last opened.
    `sightings` are the texts that steps have seen in this window. `follows_own_step` is true once a clean-up has
    selected an item of the scenario on the opened page.
    """

    window: Window
    start_url: str
    opened_url: str
    is_signed_in: bool = False
    match: Match | None = None
    login: LoginRequest | None = None
    sightings: list[Sighting] = field(default_factory=list[Sighting])
    follows_own_step: bool = False


class NotOwnData(CleanupFailed):
    """A clean-up would have deleted something that is not shown to be the scenario's own."""


def _is_password_refused(window: Window, outcome: Outcome) -> bool:
    return (
        isinstance(outcome, Refused)
        and not (outcome.access_denied or outcome.retry_after or _OTHER_REFUSAL.search(outcome.message))
        and window.status < HTTPStatus.INTERNAL_SERVER_ERROR
    )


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
        journey.final_checks.append(self._check_data)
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
        keeps_session = session.is_signed_in and not self._may_sign_out
        session.window.activity.share_record(self._journey.record, keeps_session=keeps_session)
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
            rule = PASSWORD_REFUSED if _is_password_refused(window, outcome) else LOGIN_NOT_COMPLETED
            self.require(window, rule, login.url, expected, outcome, holds=isinstance(outcome, Arrived))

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

    def require_writes(self) -> None:
        """Let each window finish saving, and fail if the application has refused a write."""
        for session in self._sessions.values():
            if refusal := data_checks.wait_for_refusal(session.window, self._timeouts[_TIMEOUT].within):
                self._windows.register_secrets()
                expected, actual = (
                    "the application accepts every write",
                    data_checks.describe_refusal(refusal),
                )
                self.require(
                    session.window, data_checks.WRITE_FAILED, refusal.write.url, expected, actual, holds=False
                )

    def _check_data(self) -> None:
        """Require that the server has what the steps have seen of their own data, and report the remaining doubts."""
        self.require_writes()
        for session in self._sessions.values():
            if lost := data_checks.find_lost_data(
                session.window, session.sightings, self._timeouts[_TIMEOUT].within
            ):
                self._windows.register_secrets()
                expected, actual = "the server has what the page shows", data_checks.describe_loss(lost)
                self.require(
                    session.window, data_checks.WRITE_NOT_STORED, lost.url, expected, actual, holds=False
                )
        for session in [*self._sessions.values()][:1]:
            subject = Ref("Host", "", host_of(session.opened_url))
            no_findings(data_checks.list_warnings(self._journey.record, subject))

    def forget_selections(self) -> None:
        """Begin a group of clean-up steps, which must select its own item."""
        for session in self._sessions.values():
            session.follows_own_step = False

    def observe_leftovers(self) -> None:
        """Let each window finish its writes, and record whether its page still shows `{unique}`."""
        for session in self._sessions.values():
            session.window.wait_for_writes()
            fresh_loads.note_sighting(session.window, self._journey.record.unique)

    def open_url(self, session: BrowserSession, url: str, *, anew: bool = False) -> None:
        """Load a page, and fail on a network or server error. A 4xx page may be what the scenario expects.

        `anew` also loads it if only the fragment differs, as a clean-up always does.
        """
        if self._journey.is_cleaning_up:
            data_checks.wait_for_delayed_write(session.window)
            session.window.wait_for_writes()
        if _is_at(session, session.opened_url):
            self._users_who_stayed_by_url.setdefault(session.opened_url, set()).add(
                self._journey.current.name
            )
        window, session.opened_url, session.follows_own_step = session.window, url, False
        self._journey.record.deletes = None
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
        rule: Rule = UNEXPECTED_PAGE,
    ) -> None:
        """Poll the page until `explain_problem` has returned "" for `hold` seconds.

        `is_met` is a faster check of the same condition, which saves reading the whole page when it holds. If the
        application has refused a write, the wait ends early, and reports that instead of `rule`.
        """
        window, last_loading_at = session.window, time.monotonic()

        def check_page() -> PageCheck:
            data_checks.forget_allowed_failure(window)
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

        def give_up(_check: PageCheck) -> str | None:
            nonlocal last_loading_at
            if not self._journey.is_cleaning_up:
                refusal = data_checks.find_final_refusal(window, self._timeouts[_TIMEOUT].within)
                return refusal and f"a write has failed with {refusal}"
            if window.is_awaiting_content:
                last_loading_at = time.monotonic()
            is_quiet = time.monotonic() - last_loading_at >= deadlines.scale_timeout(_CLEANUP_QUIET_SECONDS)
            return (
                "the scenario has failed, so the data may never have been created"
                if is_quiet and may_lack_data
                else None
            )

        limit = self._journey.sentence.timeouts(within, _TIMEOUT)
        # The clean-up of a failed scenario may wait for data that was never created. Unless the step has its own time
        # limit, give up soon after the page has stopped loading.
        may_lack_data = not within and (
            self._journey.has_failed or data_verdicts.has_removed_data(self._journey.record)
        )
        with blaming(rule, Ref("Host", "", host_of(session.opened_url))):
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
                    abort_if=give_up,
                )
            except NeverHappened as error:  # the page may have changed during the wait
                error.expected = f"{expected} at {_format_location(session)}"
                error.story = replace(error.story, expected=error.expected)
                error.args = (error.story,)
                self._blame_deeper_cause(session, error)
                raise
        window.activity.capture_result()

    def _blame_deeper_cause(self, session: BrowserSession, error: NeverHappened) -> None:
        """A refused write explains whatever is missing afterwards, and an error page explains a missing control."""
        window = session.window
        if not self._journey.is_cleaning_up and (refusal := data_checks.find_refusal(window)):
            host = Ref("Host", "", host_of(refusal.write.url))
            attach_finding(error, Finding.of(data_checks.WRITE_FAILED, host, str(refusal)))
        elif window.failure or window.status >= HTTPStatus.BAD_REQUEST:
            host = Ref("Host", "", host_of(session.opened_url))
            attach_finding(error, Finding.of(UNEXPECTED_PAGE, host, error.expected))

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
            session,
            f"the page has one usable {subject}",
            search.explain_problem,
            is_met=search.is_complete,
            rule=CONTROL_NOT_FOUND,
        )
        session.match = search.match
        self._check_ownership(session, kind, search.match.locator, name, row_text)
        expected = f"the {subject} can be used"
        fail = partial(
            self.require, session.window, UNEXPECTED_PAGE, session.opened_url, expected, holds=False
        )
        with perform(session.window, search.match.tag, fail):
            yield search.match.locator
            if self._journey.is_cleaning_up:  # the window may close right after this action
                wait_for_websockets(session.window)

    def _check_ownership(
        self, session: BrowserSession, kind: elements.Kind, control: Locator, name: str, near: str
    ) -> None:
        """Note a deletion in the record. In a clean-up, raise NotOwnData unless its item is the scenario's own."""
        journey, record = self._journey, self._journey.record
        is_click = kind in {"button or link", "element"}
        if not (journey.is_cleaning_up or (is_click and rows.DELETION.search(name))):
            return
        saved_values = journey.list_saved_values()
        # The name of a button, such as "Delete", may occur in any step.
        label = name if rows.OWN_WORD.search(name) or not rows.DELETION.search(name) else ""
        own_text = next(
            (text for text in (near, label) if data_checks.names_own_data(record, text, saved_values)), ""
        )
        if is_click:
            deletes, target = data_checks.inspect_target(
                session.window,
                control,
                saved_values,
                is_named=bool(own_text),
                follows_own_step=session.follows_own_step,
            )
            if deletes or rows.DELETION.search(name):
                self._begin_deletion(target, own_text, f"the control {name!r}")
        if journey.is_cleaning_up and own_text and kind != "field":
            session.follows_own_step = True

    def check_keys(self, session: BrowserSession, keys: str) -> None:
        """Treat the Delete key like a control that deletes, unless it edits a text."""
        if keys.endswith("Delete") and not is_editable(get_focused_element(session.window.page)):
            self._begin_deletion(
                data_verdicts.Target(follows_own_step=session.follows_own_step), "", f"the key {keys}"
            )

    def _begin_deletion(self, target: data_verdicts.Target, own_text: str, subject: str) -> None:
        record = self._journey.record
        if record.is_cleaning_up and not data_verdicts.may_delete(record, target):
            raise NotOwnData(
                f"{subject} was not used, because nothing shows that it deletes the scenario's own data; "
                "name the item with `{unique}` in this step or in an earlier one"
            )
        record.deletes = own_text or record.deletes or ""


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
