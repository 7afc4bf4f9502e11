"""Prove a session by comparison: a URL asks for or offers a login without the session, and no longer does with it.

Both sides open in new tabs and are only observed. A page that merely lacks a login form proves nothing, because an
error page lacks it too.
"""

from collections.abc import Callable
from http import HTTPStatus
from urllib.parse import urljoin

from clusterspec.probes import deadlines
from clusterspec.probes.browser import page_checks
from clusterspec.probes.browser.content import format_excerpt, states_denial
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.login_engine import controls
from clusterspec.probes.browser.login_engine.progress import Comparison, Progress
from clusterspec.probes.browser.login_engine.waits import (
    BRIEF,
    BUSY_ALLOWANCE,
    LONG,
    NORMAL,
    NOW,
    UNTIL_TIMEOUT,
    IdleTimer,
    is_placeholder,
)
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS, strip_query
from clusterspec.probes.oidc import offers
from clusterspec.probes.web.barriers import is_same_page
lazy from clusterspec.probes.browser.login_engine.driver import Driver
lazy from clusterspec.probes.browser.screens import Screen


def compare_sessions(
    driver: Driver, progress: Progress, base_wait: float, *, is_open: bool = False
) -> Comparison:
    """Compare the start URL without and with the window's session. `is_open` means that the window has just opened it.

    Some applications show their login page to signed-in users too, so the root of the site may replace such a URL.
    """
    start_url = progress.request.url
    comparison = _compare_url(driver, progress, start_url, base_wait, is_open=is_open)
    if comparison.problem and offers.rank_login_control("", start_url):
        at_root = _compare_url(driver, progress, urljoin(start_url, "/"), base_wait, is_open=False)
        return comparison if at_root.problem and not at_root.is_denied else at_root
    return comparison


def _compare_url(
    driver: Driver, progress: Progress, url: str, base_wait: float, *, is_open: bool
) -> Comparison:
    anonymous, signed_in = Progress(progress.request, has_session=False), progress.copy_for_tab()
    try:
        with driver.open_tab(has_session=False) as tab:
            delay = _watch_tab(tab, anonymous, url, base_wait, lambda: _choose_anonymous_wait(anonymous))
        if is_open:  # by now, the window's page has had as long to show a login
            progress.signed_out_page = anonymous.seen
            progress.seen = seen if (seen := driver.observe()).screen else progress.seen
            return judge_comparison(url, anonymous, progress)
        with driver.open_tab(has_session=True) as tab:
            _watch_tab(tab, signed_in, url, base_wait, lambda: _choose_wait(url, anonymous, signed_in, delay))
    except BrowserError as error:
        return Comparison(f"{strip_query(url)} does not load again: {driver.classify_error(error)}")
    return judge_comparison(url, anonymous, signed_in)


def _watch_tab(
    tab: Driver, side: Progress, url: str, base_wait: float, choose_wait: Callable[[], float]
) -> float:
    """Open a URL, and observe it until it has been idle for long enough. Return its longest pause before that."""
    tab.open(url)
    timer, longest_pause, waited = IdleTimer(base_wait), 0.0, 0.0
    started_at, deadline = tab.read_clock(), deadlines.Deadline(PAGE_TIMEOUT_SECONDS)
    while (polled_at := tab.read_clock()) < started_at + deadline.limit:
        seen = tab.observe()
        if seen.screen is None or seen.is_navigating:
            continue
        side.seen, longest_pause = seen, max(longest_pause, timer.idle_for)
        timer.add_poll(seen, seen.screen, tab.read_clock() - polled_at)
        wait = choose_wait()
        waited = 0.0 if wait == UNTIL_TIMEOUT else waited + timer.elapsed
        if timer.idle_for > wait or waited > wait + BUSY_ALLOWANCE:
            return longest_pause
    deadline.record_expiry()
    return longest_pause


def _is_blank(side: Progress) -> bool:
    return is_placeholder(side.screen) and side.seen.status < HTTPStatus.BAD_REQUEST


def _choose_anonymous_wait(anonymous: Progress) -> float:
    if _is_blank(anonymous):
        return UNTIL_TIMEOUT
    return NOW if list_login_signs(anonymous) else LONG


def _choose_wait(url: str, anonymous: Progress, signed_in: Progress, delay: float) -> float:
    """A script may show a login until it has loaded the session. Without a session, it showed one after `delay`."""
    if _is_blank(signed_in):
        return UNTIL_TIMEOUT
    if judge_comparison(url, anonymous, signed_in).problem:
        return NORMAL
    return NOW if _has_session_mark(anonymous, signed_in) else BRIEF + 2 * delay


def list_login_signs(side: Progress) -> set[str]:
    """Return the ways in which a page asks for or offers a login."""
    request, seen, screen = side.request, side.seen, side.screen
    signs = {
        "HTTP 401": seen.status == HTTPStatus.UNAUTHORIZED,
        "another host": not (seen.failure or side.is_on_application(screen.url)),
        "an authorization request": bool(side.pending_authorization),
        "a password field": controls.classify_fields(screen, request).password is not None,
        "a login page": page_checks.is_login_page(screen, seen.visited),
        "the username field": controls.find_named(screen.fields, request.username_field) is not None,
    }
    buttons = controls.add_text_buttons(screen, request).buttons
    return {sign for sign, is_present in signs.items() if is_present} | {
        f"the button {button.label!r}" for button in buttons if controls.may_start_login(button, request)
    }


def _has_session_mark(anonymous: Progress, signed_in: Progress) -> bool:
    """Whether only the side with the session has the user's success text or a sign-out control."""

    def list_marks(side: Progress) -> tuple[bool, ...]:
        screen = side.screen
        return (
            side.request.success_text in side.seen.texts,
            screen.has_sign_out,
            controls.shows_sign_out(screen),
        )

    return any(new and not old for old, new in zip(list_marks(anonymous), list_marks(signed_in), strict=True))


def judge_comparison(url: str, anonymous: Progress, signed_in: Progress) -> Comparison:
    """Return whether the two sides prove a session."""
    seen, screen, subject = signed_in.seen, signed_in.screen, strip_query(url)
    has_mark = _has_session_mark(anonymous, signed_in)
    if seen.failure:
        return Comparison(seen.failure)
    if signed_in.asks_for_credentials(screen) or (signed_in.looks_signed_out(screen) and not has_mark):
        return Comparison(f"{subject} still asks for or offers a login")
    signs = list_login_signs(anonymous)
    has_lost_sign = bool(signs - list_login_signs(signed_in))
    if seen.status >= HTTPStatus.BAD_REQUEST or seen.content.has_denial_heading:
        is_denied = has_lost_sign and states_denial(seen.status, screen, seen.content)
        return Comparison(f"{subject} returns HTTP {seen.status}: {format_excerpt(screen.lines)}", is_denied)
    if has_mark and signed_in.is_on_application(screen.url):
        return Comparison()
    if not has_lost_sign:
        return Comparison(
            f"{subject} {'still offers a login' if signs else 'offers no login to a visitor either'}"
        )
    return Comparison(
        "" if _has_reached_application(url, signed_in, screen) else f"{subject} starts a login again"
    )


def _has_reached_application(url: str, signed_in: Progress, screen: Screen) -> bool:
    """If the provider signs the user in again without a prompt, the result may be the application's error page."""
    if not signed_in.is_on_application(screen.url) or signed_in.pending_authorization or _is_blank(signed_in):
        return False
    pages = (signed_in.seen.visited[-1], screen.url)
    return not signed_in.authorization_url or any(is_same_page(url, page) for page in pages)
