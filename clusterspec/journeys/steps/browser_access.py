"""Browser steps that sign users in and out, and check who is denied."""

import time
from contextlib import suppress
from dataclasses import replace
from functools import partial
from http import HTTPStatus

from clusterspec.journeys.rules.shared import INVALID_LOGIN_NOT_REJECTED
from clusterspec.journeys.shared.people import UserWindows
from clusterspec.journeys.shared.sentences import VANTAGE_BY_PHRASE, WITHIN_SUFFIX
from clusterspec.journeys.steps.browser_sessions import UNEXPECTED_PAGE, BrowserSession, BrowserSessions
from clusterspec.journeys.steps.declaration import ACTOR, Arguments, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.journey import Journey
from clusterspec.probes.browser import elements, forms, logout, page_checks, user_login
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.outcomes import Refused
from clusterspec.probes.browser.screens import Screen
from clusterspec.probes.browser.session import strip_query

ACTOR_OR_VISITOR = rf"(?:{ACTOR}|(?P<visitor>a visitor|the visitor))"
HOLD_SECONDS = 1.0
"""How long a negative result must last, since a script may still be about to render the page."""
_UNPROVEN_DENIAL = (
    "a wrong password or an error could cause that too; if only a correct password leads to this text, add "
    '`with the message "TEXT"`'
)
_METHOD = rf"(?: with (?:(?P<form>the login form)|{capture_quoted('button')}))?"
_FROM = rf"(?: from (?P<place>{'|'.join(VANTAGE_BY_PHRASE)}))?"
_UNTIL = rf"(?: until (?:she|he|they|the user) sees? {capture_quoted('text')})?"
_WITH_MESSAGE = rf"(?: with the message {capture_quoted('text')})?"
_FIELD_BY_LOGIN_PART = {
    "username field": "username_field",
    "password field": "password_field",
    "code field": "code_field",
    "button": "buttons",
    "refusal message": "refusal_text",
}


def _reject_blank_text(arguments: Arguments) -> None:
    if arguments["text"].isspace():
        raise ValueError("the text must not be blank")


@library_step(
    rf"the login uses the (?P<part>{'|'.join(_FIELD_BY_LOGIN_PART)}) {capture_quoted('text')}",
    area="Browser",
    effect=Effect.READS,
    validate=_reject_blank_text,
    examples=[
        'Given the login uses the username field "Kennung"',
        'Given the login uses the button "Weiter"',
        'Given the login uses the refusal message "Anmeldung fehlgeschlagen"',
    ],
)
def _override_login(journey: Journey, part: str, text: str) -> None:
    """Name a field, a button or the message for wrong credentials, for the later logins of this scenario.

    Use it if a login does not recognize them. A field is named by its label, `name` or `id`. Repeat the step for
    several buttons; each is clicked whenever the login shows it.
    """
    key, text = _FIELD_BY_LOGIN_PART[part], journey.expand_text(text)
    journey.login_overrides[key] = (*journey.login_overrides.get(key, ()), text) if part == "button" else text


@library_step(
    rf"{ACTOR} (?:is signed|are signed|signs?) in to {capture_quoted('url')}"
    rf"{_METHOD}(?P<fresh> in a fresh session)?{_FROM}{_UNTIL}",
    area="Browser",
    effect=Effect.READS,
    validate=_reject_blank_text,
    examples=[
        'Given "alice" is signed in to "https://git.example.org"',
        'Given "alice" is signed in to "https://git.example.org" with the login form',
        'Given "alice" is signed in to "https://git.example.org" until she sees "Dashboard"',
        'When "alice" signs in to "https://git.example.org" with "Keycloak" in a fresh session from the internet',
    ],
)
def sign_user_in(
    browser_sessions: BrowserSessions,
    user: str | None,
    url: str,
    form: str | None,
    button: str | None,
    fresh: str | None,
    place: str | None,
    text: str | None = None,
) -> None:
    """Sign in by OIDC, forward auth, an HTTP Basic prompt or the application's own form, with TOTP if there is a seed.

    `with "LABEL"` chooses an SSO button, and `until she sees "TEXT"` says what success looks like. The URL becomes the
    base of later paths. A run signs in once per user and URL, unless the scenario asks for a fresh session or signs
    out.
    """
    login = browser_sessions.prepare_login(user, url, form=bool(form), button=button or "", success_text=text)
    browser_sessions.sign_in(login, place, fresh=bool(fresh))


@library_step(
    rf"{ACTOR} cannot sign in to {capture_quoted('url')}{_METHOD}{_FROM}{_WITH_MESSAGE}",
    area="Browser",
    effect=Effect.READS,
    validate=_reject_blank_text,
    examples=[
        'Then "bob" cannot sign in to "https://git.example.org"',
        'Then "bob" cannot sign in to "https://git.example.org" with the message "Members only"',
    ],
)
def check_login_denied(
    journey: Journey,
    browser_sessions: BrowserSessions,
    user_windows: UserWindows,
    user: str | None,
    url: str,
    form: str | None,
    button: str | None,
    place: str | None,
    text: str | None = None,
) -> None:
    """Require that the password is accepted, and that access is then denied. A wrong password or an outage fails.

    `with the message "TEXT"` requires that text instead of the usual signs of a denial.
    """
    login = browser_sessions.prepare_login(user, url, form=bool(form), button=button or "", denial_text=text)
    window = user_windows.open(journey.current.name, journey.sentence.vantage(place))
    outcome = browser_sessions.attempt_login(window, login)
    expected = f"the password is accepted, and access to {strip_query(login.url)} is denied"
    is_denied = isinstance(outcome, Refused) and outcome.access_denied
    if isinstance(outcome, Refused) and not (is_denied or text) and _mentions_denial(outcome):
        outcome = f"{outcome}; {_UNPROVEN_DENIAL}"
    browser_sessions.require(
        window, INVALID_LOGIN_NOT_REJECTED, login.url, expected, outcome, holds=is_denied
    )


def _mentions_denial(refusal: Refused) -> bool:
    return forms.shows_access_denied(Screen("", lines=(refusal.message,)))


@library_step(
    rf"{ACTOR_OR_VISITOR} (?:is|are) denied access(?: to {capture_quoted('url')})?{_WITH_MESSAGE}{WITHIN_SUFFIX}",
    area="Browser",
    effect=Effect.READS,
    validate=_reject_blank_text,
    examples=[
        'Then she is denied access to "/admin"',
        'Then she is denied access to "/admin" with the message "Ask an administrator"',
        'Then a visitor is denied access to "https://git.example.org/admin"',
    ],
)
def check_access_denied(
    journey: Journey,
    browser_sessions: BrowserSessions,
    user: str | None,
    visitor: str | None,
    url: str | None,
    within: str | None,
    text: str | None = None,
) -> None:
    """Require HTTP 401 or 403, a page that states the denial, or a login page for an anonymous visitor.

    A user's session must still work. HTTP 404 and a redirect to another page count only if another user has opened the
    page in this scenario. `with the message "TEXT"` requires that text instead. Without a URL, check the current page.
    """
    browser_sessions.select_user("" if visitor else user)
    url = journey.expand_url(url) if url else ""
    session = browser_sessions.get_session(None, url)
    if url:
        browser_sessions.open_url(session, url)
    text = journey.expand_text(text or "")
    explain = partial(_explain_no_denial, browser_sessions, session, url, text)
    browser_sessions.wait_until(session, "access is denied", explain, within, HOLD_SECONDS)
    journey.record.denials.append(time.time())
    if session.is_signed_in and session.login:
        # The positive control: an ended session or a block of this address is refused everywhere.
        problem = user_login.explain_lost_session(session.window, replace(session.login, denial_text=text))
        expected, actual = "the session still works after the denial", problem or "the session works"
        browser_sessions.require(
            session.window, UNEXPECTED_PAGE, session.login.url, expected, actual, holds=not problem
        )


def _explain_no_denial(
    browser_sessions: BrowserSessions, session: BrowserSession, url: str, text: str, screen: Screen
) -> str:
    """Return "" if the page denies access, or else the problem. `text` is the required message, if any."""
    window = session.window
    if text and window.status < HTTPStatus.INTERNAL_SERVER_ERROR:
        if not elements.shows_text(window.page, text):
            return f"the page does not show {text!r}; {page_checks.describe_text(screen)}"
        return page_checks.explain_other_refusal(
            window, screen, url, signed_in=session.is_signed_in, named_text=text
        )
    if window.status == HTTPStatus.NOT_FOUND:
        page_exists = browser_sessions.was_opened_by_another_user(window.page.url)
    else:
        page_exists = browser_sessions.was_opened_by_another_user(url, stayed=True)
    return page_checks.explain_no_denial(
        window, screen, signed_in=session.is_signed_in, page_exists=page_exists, requested_url=url
    )


@library_step(
    rf"{ACTOR} signs? out(?: at {capture_quoted('url')})?",
    area="Browser",
    effect=Effect.WRITES,
    examples=["When she signs out", 'When she signs out at "/oauth2/sign_out"'],
)
def sign_user_out(
    journey: Journey, browser_sessions: BrowserSessions, user: str | None, url: str | None
) -> None:
    """Use the page's sign-out control, or open a sign-out URL, and confirm if the next page asks."""
    session = browser_sessions.get_session(user)
    if url:
        browser_sessions.open_url(session, journey.expand_url(url))
    else:
        _click_sign_out(browser_sessions, session)
    _confirm_sign_out(browser_sessions, session)
    session.is_signed_in = False


def _click_sign_out(browser_sessions: BrowserSessions, session: BrowserSession) -> None:
    page = session.window.page
    advice = 'no sign-out control was found; click its menu first, or use `signs out at "URL"`'
    browser_sessions.wait_until(
        session, "the page has a sign-out control", lambda _: "" if logout.find_sign_out(page) else advice
    )
    page.wait_for_load_state("domcontentloaded")
    if control := logout.find_sign_out(page):
        control.dispatch_event("click")  # A real click cannot reach into a closed menu.


def _confirm_sign_out(browser_sessions: BrowserSessions, session: BrowserSession) -> None:
    window, screens = session.window, list[Screen]()

    def explain_problem(screen: Screen) -> str:
        screens.append(screen)
        if window.failure or window.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            return page_checks.describe_text(screen)
        return page_checks.STILL_LOADING if window.is_changing else ""

    browser_sessions.wait_until(session, "the sign-out page loads", explain_problem, hold=HOLD_SECONDS)
    if button := logout.find_confirmation(screens[-1]):
        with suppress(BrowserError):  # the page has moved on by itself
            window.element(button).dispatch_event("click")
        browser_sessions.wait_until(session, "the sign-out completes", explain_problem, hold=HOLD_SECONDS)


@library_step(
    rf"{ACTOR} (?:is|are) signed out{WITHIN_SUFFIX}",
    area="Browser",
    effect=Effect.READS,
    examples=["Then she is signed out"],
)
def check_signed_out(browser_sessions: BrowserSessions, user: str | None, within: str | None) -> None:
    """Open the application again, and require it to ask for a login or to offer one."""
    session = browser_sessions.get_session(user)
    browser_sessions.open_url(session, session.start_url)
    explain = partial(page_checks.explain_not_signed_out, session.window)
    browser_sessions.wait_until(session, "the application offers a login", explain, within, HOLD_SECONDS)
    session.is_signed_in = False
