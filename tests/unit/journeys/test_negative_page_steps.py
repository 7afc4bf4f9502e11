"""The negative browser steps pass only on a page that proves the absence or the denial."""

from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from clusterspec.journeys.rules.shared import INVALID_LOGIN_NOT_REJECTED
from clusterspec.journeys.steps import browser_access, browser_pages
from clusterspec.probes.browser import page_checks, user_login
from clusterspec.probes.browser.data_record import DataRecord
from clusterspec.probes.browser.outcomes import Refused
from clusterspec.probes.browser.screens import Control, Screen
from clusterspec.probes.web.csrf import CSRF_EXPLANATION

URL = "https://app.example.org/admin"
NAME, PASSWORD = Control(0, "text", "Username"), Control(1, "password", "Password")
NEW_PASSWORD = Control(2, "password", "New password", "new-password")
NOTES = Screen(URL, lines=("Notes",))
LOGIN = Screen(URL, lines=("Notes",), controls=(NAME, PASSWORD))
LONG_LOGIN = Screen(URL, lines=("x" * 401,), controls=(NAME, PASSWORD))
READS = "the page reads 'Notes'"
NO_DENIAL = 'the page states no denial; if it does in other words, add `with the message "TEXT"`'
LONG_DENIAL = Screen(URL, lines=("Permission Denied", "x" * 400))
BESIDE = (
    "the page mentions a denial, but only beside other content; if that is the denial, add "
    '`with the message "TEXT"`; '
)
TOO_LONG = BESIDE + page_checks.describe_text(LONG_DENIAL)
LOST_SESSION = "the page asks for a login, so the session may have ended"
MALFUNCTION = "the page reports an error or a limit instead of a denial; "
HOME = Screen("https://app.example.org/", lines=("Notes",))
FLOW = "https://id.example.org/if/flow/default-authentication-flow/?next=%2F"
AUTHORIZATION = "https://id.example.org/application/o/authorize/?client_id=a&response_type=code"
JOURNEY = SimpleNamespace(expand_text=str, expand_url=str, record=DataRecord(), is_cleaning_up=False)


def make_window(text="Notes", generated="", heading="", main="", *, has_data=False, buttons=(), **fields):
    frame = SimpleNamespace(url=URL, evaluate=lambda _, options: text + generated * options[1])
    defaults = {"status": 200, "failure": "", "failed_script_request": "", "visited": [URL]}
    flags = {"is_awaiting_content": False, "was_redirected": False, "unauthorized_requests": ()}
    page = SimpleNamespace(url=URL, frames=[frame], evaluate=lambda _: [heading, main, [], has_data, buttons])
    return SimpleNamespace(page=page, **defaults | flags | fields)


def make_sessions(window, *, signed_in=True):
    session = SimpleNamespace(
        window=window, opened_url=URL, start_url=URL, is_signed_in=signed_in, login=None
    )
    return Mock(
        **{"get_session.return_value": session, "was_opened_by_another_user.return_value": False}
    ), session


def explain(sessions, session, expected, screen):
    """Return the problem that a step finds on a page, after checking how the step waits."""
    waited_on, message, explain_problem, *limits = sessions.wait_until.call_args.args
    assert (waited_on, message, limits) == (session, expected, ["3 seconds", browser_access.HOLD_SECONDS])
    return explain_problem(screen)


@pytest.mark.parametrize(
    ("window", "screen", "signed_in", "problem"),
    [
        ({}, NOTES, True, ""),
        ({}, LOGIN, False, ""),
        ({"text": "Can\u2019t"}, NOTES, True, "the page shows that text"),
        ({"generated": " Can't"}, NOTES, True, "the page shows that text"),
        ({"failure": "refused"}, NOTES, True, "refused"),
        (
            {"status": 400},
            NOTES,
            True,
            f"the server returned an error page, so the content cannot be checked; {READS}",
        ),
        ({"is_awaiting_content": True}, NOTES, True, "the page is still loading"),
        ({}, Screen(URL), True, "the page is empty"),
        ({"failed_script_request": "/api"}, NOTES, True, "the page is incomplete, because /api failed"),
        ({"unauthorized_requests": {"/me"}}, NOTES, False, ""),
        (
            {"unauthorized_requests": {"/me"}},
            NOTES,
            True,
            "the session may have ended, because /me answered with HTTP 401",
        ),
        ({}, LOGIN, True, f"this is not a signed-in page of app.example.org; {READS}"),
        (
            {},
            Screen("https://id.example.org/", lines=("Notes",)),
            True,
            f"this is not a signed-in page of app.example.org; {READS}",
        ),
    ],
)
def test_text_absence_check_requires_a_fully_loaded_page(window, screen, signed_in, problem):
    sessions, session = make_sessions(make_window(**window), signed_in=signed_in)
    browser_pages.check_text_absent(JOURNEY, sessions, "bob", "Can't", "3 seconds")
    sessions.get_session.assert_called_once_with("bob")
    assert explain(sessions, session, 'the page does not show "Can\'t"', screen) == problem


@pytest.mark.parametrize(
    ("window", "screen", "signed_in", "problem"),
    [
        ({"status": 401}, NOTES, True, ""),
        ({"status": 403}, NOTES, True, ""),
        ({}, Screen(URL, lines=("You don\u2019t have", "access")), True, ""),
        ({}, Screen(URL, lines=("Access denied", "x " * 193 + "x")), True, ""),
        ({}, LOGIN, False, ""),
        ({"was_redirected": True}, LONG_LOGIN, False, ""),
        ({}, LONG_LOGIN, False, f"{NO_DENIAL}; {page_checks.describe_text(LONG_LOGIN)}"),
        ({}, NOTES, True, f"{NO_DENIAL}; {READS}"),
        ({"visited": [URL, AUTHORIZATION, FLOW]}, Screen(FLOW, "Welcome", controls=(NAME,)), False, ""),
        ({"heading": "Permission Denied", "main": "Sorry"}, LONG_DENIAL, True, ""),
        ({"main": "Permission Denied"}, LONG_DENIAL, True, ""),
        ({"heading": "Permission Denied", "main": "x" * 401}, LONG_DENIAL, True, TOO_LONG),
        ({"heading": "Permission denied errors"}, LONG_DENIAL, True, TOO_LONG),
        (
            {},
            Screen(URL, lines=("No access tokens",)),
            True,
            f"{NO_DENIAL}; the page reads 'No access tokens'",
        ),
        (
            {},
            Screen(URL, lines=("No access yet",), controls=(Control(0, "button", "Proceed"),)),
            True,
            "the page mentions a denial, but offers the button 'Proceed'; the page reads 'No access yet'",
        ),
        (
            {},
            HOME,
            True,
            (
                f"{URL} redirects to {HOME.url}, which counts as access denied only on the same host, and if another "
                f"user has opened the page in this scenario; {READS}"
            ),
        ),
        ({}, LOGIN, True, LOST_SESSION),
        ({"status": 401}, LOGIN, True, LOST_SESSION),
        ({"status": 403}, LOGIN, True, LOST_SESSION),
        ({"status": 401}, replace(LOGIN, lines=("Your session has expired",)), False, ""),
        ({"status": 400}, NOTES, True, f"this HTTP error does not show that access was denied; {READS}"),
        (
            {"status": 404},
            NOTES,
            True,
            "HTTP 404 counts as access denied only if another user has opened the page in this scenario",
        ),
        ({"status": 419}, NOTES, True, f"{CSRF_EXPLANATION}; {READS}"),
    ],
)
def test_access_denied_check_requires_an_explicit_denial(window, screen, signed_in, problem):
    sessions, session = make_sessions(make_window(**window), signed_in=signed_in)
    browser_access.check_access_denied(JOURNEY, sessions, "bob", None, URL, "3 seconds")
    sessions.select_user.assert_called_once_with("bob")
    sessions.get_session.assert_called_once_with(None, URL)
    sessions.open_url.assert_called_once_with(session, URL)
    assert explain(sessions, session, "access is denied", screen) == problem


def explain_denial(*lines, controls=(), url=URL, signed_in=True, **window):
    screen = Screen(url, lines=lines, controls=controls)
    problem = page_checks.explain_no_denial(
        make_window(**window), screen, signed_in=signed_in, page_exists=False, requested_url=URL
    )
    return problem.removesuffix(page_checks.describe_text(screen))


@pytest.mark.parametrize(
    ("lines", "window", "problem"),
    [
        (["Administration", "mira Full access", "otto No access"], {"has_data": True}, BESIDE),
        (["Administration", "mira: full access", "otto: no access"], {}, BESIDE),
        (["Administration", "otto", "No access"], {}, BESIDE),
        (["Administration", "No access"], {"has_data": True}, BESIDE),
        (["Administration", "No access"], {}, ""),
        (["Your notes", "Milk", "Otto has no access"], {}, BESIDE),
        (["Otto has no access", "Milk", "Your notes"], {}, BESIDE),
        (["Access denied", "otto", "mira"], {"heading": "Access denied", "has_data": True}, BESIDE),
        (["Access denied", "Ask Otto"], {"heading": "Access denied", "buttons": ["Send"]}, ""),
        (["Users", "You have no access to billing."], {"buttons": ["Add user"]}, BESIDE),
        (["Users", "You have no access to this page."], {"buttons": ["Go back"]}, ""),
        (["Access denied for user 'pantry'@'db'"], {}, MALFUNCTION),
        (["Access denied", "Database error 1045"], {"heading": "Access denied"}, MALFUNCTION),
        (["[Errno 13] Permission denied: '/data'"], {}, MALFUNCTION),
        (["API rate limit exceeded"], {"status": 403}, MALFUNCTION),
        (["Your session has expired"], {"status": 401}, MALFUNCTION),
        (["Access denied"], {"status": 429}, MALFUNCTION),
        (["Access denied"], {"status": 500}, MALFUNCTION),
        (["You may not open this database"], {"status": 403}, ""),
    ],
)
def test_a_denial_must_replace_the_content_and_not_be_a_malfunction(lines, window, problem):
    assert explain_denial(*lines, **window) == problem


@pytest.mark.parametrize(
    ("url", "controls", "text", "is_denial"),
    [
        ("https://id.example.org/start", [Control(0, "text", "Kennung")], "Willkommen", True),
        ("https://app.example.org/start", [NAME, Control(1, "button", "Next")], "x" * 1500, True),
        ("https://app.example.org/start", [NAME], "x" * 1501, False),
        ("https://app.example.org/start", [NAME, Control(1, "button", "Delete")], "Notes", False),
        ("https://app.example.org/start", [Control(0, "text", "Search")], "Notes", False),
        ("https://app.example.org/start", [], "Notes", False),
        (URL, [Control(0, "text", "Kennung")], "Notes", False),
    ],
    ids=["another language", "long", "too long", "application", "search", "no field", "no redirect"],
)
def test_a_visitor_who_is_sent_to_a_page_with_only_a_name_field_is_denied(url, controls, text, is_denial):
    assert (explain_denial(text, controls=tuple(controls), url=url, signed_in=False) == "") is is_denial


@pytest.mark.parametrize(("problem", "actual"), [("", "the session works"), ("it has ended", "it has ended")])
def test_a_denial_requires_a_session_that_still_works(monkeypatch, problem, actual):
    sessions, session = make_sessions(make_window(status=403))
    session.login = user_login.LoginRequest(HOME.url, "bob", "pw", bool)
    monkeypatch.setattr(user_login, "explain_lost_session", control := Mock(return_value=problem))
    browser_access.check_access_denied(JOURNEY, sessions, "bob", None, URL, "3 seconds", "Members only")
    control.assert_called_once_with(session.window, replace(session.login, denial_text="Members only"))
    expected = "the session still works after the denial"
    sessions.require.assert_called_once_with(
        session.window, browser_access.UNEXPECTED_PAGE, HOME.url, expected, actual, holds=not problem
    )


@pytest.mark.parametrize(("text", "has_advice"), [(None, True), ("Members only", False)])
def test_denial_words_without_an_accepted_password_get_advice(text, has_advice):
    outcome = Refused("app", "Access denied")
    sessions = Mock(**{"prepare_login.return_value.url": URL, "attempt_login.return_value": outcome})
    browser_access.check_login_denied(Mock(), sessions, Mock(), "bob", URL, None, None, None, text)
    advised = f"refused by app: 'Access denied'; {browser_access._UNPROVEN_DENIAL}"
    assert sessions.require.call_args.args[4] == (advised if has_advice else outcome)
    assert sessions.require.call_args.kwargs == {"holds": False}


def test_404_counts_as_a_denial_if_another_user_opened_the_page():
    sessions, session = make_sessions(make_window(status=404))
    sessions.was_opened_by_another_user = {URL}.__contains__
    browser_access.check_access_denied(JOURNEY, sessions, None, "a visitor", None, "3 seconds")
    sessions.select_user.assert_called_once_with("")
    sessions.open_url.assert_not_called()
    assert explain(sessions, session, "access is denied", NOTES) == ""


@pytest.mark.parametrize(
    ("url", "is_denial"), [(HOME.url, True), (f"{URL}/users", False), ("https://other.example.org/", False)]
)
def test_a_redirect_away_from_a_page_that_another_user_sees_is_a_denial(url, is_denial):
    sessions, session = make_sessions(make_window())
    sessions.was_opened_by_another_user = lambda opened, *, stayed: (opened, stayed) == (URL, True)
    browser_access.check_access_denied(JOURNEY, sessions, "bob", None, URL, "3 seconds")
    assert (explain(sessions, session, "access is denied", Screen(url, lines=("Notes",))) == "") is is_denial


@pytest.mark.parametrize(
    ("window", "is_denial"),
    [
        ({"text": "Members only"}, True),
        ({"status": 403}, False),
        ({"text": "Members only", "status": 500}, False),
        ({"text": "Members only", "status": 429}, False),
        ({"text": "Members only", "main": "Members only: database error"}, False),
    ],
)
def test_custom_denial_message_replaces_the_default_denial_signs(window, is_denial):
    sessions, session = make_sessions(make_window(**window))
    browser_access.check_access_denied(JOURNEY, sessions, "bob", None, URL, "3 seconds", "Members only")
    assert (explain(sessions, session, "access is denied", NOTES) == "") is is_denial


@pytest.mark.parametrize("status", [200, 403])
def test_csrf_error_page_is_not_a_denial(status):
    screen = Screen(URL, lines=("Access denied", "CSRF", "check failed"))
    assert page_checks.explain_no_denial(make_window(status=status), screen, signed_in=True, page_exists=True)


@pytest.mark.parametrize(
    ("window", "screen", "problem"),
    [
        ({"status": 401}, NOTES, ""),
        ({}, LOGIN, ""),
        ({}, Screen(URL, controls=(Control(0, "button", "Sign in"),)), ""),
        ({}, NOTES, f"the page offers no login; {READS}"),
        ({"is_awaiting_content": True}, LOGIN, "the page is still loading"),
    ],
)
def test_signed_out_check_passes_only_if_the_application_offers_a_login(window, screen, problem):
    sessions, session = make_sessions(make_window(**window))
    browser_access.check_signed_out(sessions, "bob", "3 seconds")
    sessions.get_session.assert_called_once_with("bob")
    sessions.open_url.assert_called_once_with(session, URL)
    assert explain(sessions, session, "the application offers a login", screen) == problem
    assert session.is_signed_in is False


@pytest.mark.parametrize(
    ("screen", "is_login"),
    [
        (Screen(URL, "Sign in", controls=(NAME,)), True),
        (Screen(URL, "Sign in", controls=(PASSWORD,)), True),
        (Screen("https://app.example.org/login", controls=(NAME,)), True),
        (Screen(f"{URL}?client_id=a&response_type=code&redirect_uri=b", controls=(NAME,)), True),
        (Screen(FLOW, "Welcome to authentik!", controls=(NAME,)), True),
        (Screen("https://id.example.org/", controls=(Control(0, "text", "Search"),)), False),
        (Screen(URL, lines=("Sign in to Notes",), controls=(NAME, Control(1, "button", "Register"))), True),
        (Screen(URL, lines=("Notes",), controls=(NAME, Control(1, "button", "Log in"))), True),
        (Screen(URL, "Sign in"), False),
        (Screen(URL, controls=(NAME,)), False),
        (Screen(URL, controls=(NAME, PASSWORD, NEW_PASSWORD)), False),
        (Screen(URL, controls=(NAME, PASSWORD), has_sign_out=True), False),
    ],
)
def test_login_page_is_distinguished_from_other_forms(screen, is_login):
    assert page_checks.is_login_page(screen) is is_login


@pytest.mark.parametrize(
    ("outcome", "holds"),
    [
        (Refused("app", "no access", access_denied=True), True),
        (Refused("app", "wrong"), False),
        (object(), False),
    ],
)
def test_only_a_denial_proves_that_a_user_cannot_sign_in(outcome, holds):
    login = SimpleNamespace(url=f"{URL}?state=1")
    journey, windows = Mock(), Mock()
    sessions = Mock(**{"prepare_login.return_value": login, "attempt_login.return_value": outcome})
    browser_access.check_login_denied(
        journey, sessions, windows, "bob", URL, "the login form", None, "the VPS"
    )
    sessions.prepare_login.assert_called_once_with("bob", URL, form=True, button="", denial_text=None)
    journey.sentence.vantage.assert_called_once_with("the VPS")
    windows.open.assert_called_once_with(journey.current.name, journey.sentence.vantage.return_value)
    window, expected = windows.open.return_value, f"the password is accepted, and access to {URL} is denied"
    sessions.attempt_login.assert_called_once_with(window, login)
    sessions.require.assert_called_once_with(
        window, INVALID_LOGIN_NOT_REJECTED, login.url, expected, outcome, holds=holds
    )


@pytest.mark.parametrize(
    "screen",
    [
        *(
            Screen(f"https://app.example.org{path}", lines=("Notes",))
            for path in ("/de/admin", "/pt-BR/admin/users", "/admin.html", "/index.php/admin")
        ),
        Screen(
            HOME.url, lines=("Notes",), controls=(Control(0, "button", "Sign in", url=f"{HOME.url}login"),)
        ),
    ],
)
def test_a_redirect_to_a_variant_of_the_page_or_after_a_lost_session_is_no_denial(screen):
    assert page_checks.explain_no_denial(
        make_window(), screen, signed_in=True, page_exists=True, requested_url=URL
    )
