"""Decide whether a page is usable content, a login, or a denial of access.

Each `explain_…` function returns why its condition does not hold, or "" if it holds.
"""

import html
import re
from collections.abc import Sequence
from dataclasses import dataclass
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.probes.browser import forms
from clusterspec.probes.browser.content import (
    MAX_DENIAL_LENGTH,
    find_way_forward,
    format_excerpt,
    is_malfunction,
    read_content,
    states_denial,
)
from clusterspec.probes.browser.session import host_and_port_of, strip_query
from clusterspec.probes.web import barriers
from clusterspec.probes.web.csrf import CSRF_EXPLANATION, is_csrf_message
from clusterspec.probes.web.login_forms import LOGIN_WORDS, Layout, parse_layout
lazy from clusterspec.probes.browser.screens import Screen, Window

STILL_LOADING = "the page is still loading"
_LOGIN_PAGE_EXTRAS = re.compile(r"account|register|sign.?up|language|theme", re.IGNORECASE)
"""Buttons that are common on login pages, and so do not indicate application content."""
_MAX_HEADING_LENGTH = 40
_MAX_LOGIN_LENGTH = 1500


@dataclass(frozen=True, slots=True)
class PageCheck:
    """The result of checking a page. `problem` is "" if the page is as expected."""

    url: str
    status: int
    problem: str = ""

    def __str__(self) -> str:
        return f"{self.url} (HTTP {self.status}){f': {self.problem}' if self.problem else ''}"


def describe_text(screen: Screen) -> str:
    """Quote the beginning of a page."""
    return f"the page reads {format_excerpt(screen.content or screen.lines)!r}"


def is_login_page(screen: Screen, redirects: Sequence[str] = ()) -> bool:
    """Return whether a page asks for credentials instead of showing content. `redirects` are the URLs that led to it.

    `barriers`, which detects logins in plain HTML, classifies the page first. The rendered fields must then agree.
    """
    fields, layout = forms.classify_fields(screen), _build_layout(screen)
    barrier = barriers.classify_layout("", (*redirects, screen.url), layout)
    is_named_login = layout.has_login_title or barriers.is_login_endpoint(screen.url)
    if barrier.kind == "none" or (screen.has_sign_out and not is_named_login):
        return False
    if fields.password:  # a login form, unlike a form to change the password
        return layout.login_form is not None and (barrier.kind == "login" or fields.name is not None)
    # Without a password field: a short page that asks only for the username, or a login page with only buttons.
    asks_for_name = screen.fields == [fields.name] and not (layout.shows_application or screen.has_sign_out)
    return (asks_for_name and layout.text_length <= MAX_DENIAL_LENGTH) or (
        barrier.kind == "login" and forms.asks_for_login(screen, ())
    )


def _build_layout(screen: Screen) -> Layout:
    """Describe a rendered page, including its shadow DOM, as plain HTML."""
    fields, labels = forms.classify_fields(screen), {control.label for control in screen.controls}
    inputs = ["<input>"] if fields.name else []
    inputs += ["<input type=password>" for is_present in (fields.password, fields.new_password) if is_present]
    buttons = [
        button for button in screen.buttons if not (button.url or _LOGIN_PAGE_EXTRAS.search(button.label))
    ]
    # The first lines, or the button after the username, say what a form is for.
    headings = [line for line in screen.lines[:5] if line not in labels and len(line) <= _MAX_HEADING_LENGTH]
    headings += [button.label for button in buttons if fields.name and button.index == fields.name.index + 1]
    parts = (
        f"<title>{html.escape(screen.title)}</title>",
        *(f"<h1>{html.escape(text)}</h1>" for text in headings if screen.fields and LOGIN_WORDS.search(text)),
        *inputs,
        *(f"<button>{html.escape(button.label)}</button>" for button in buttons),
        *(
            f"<a>{html.escape(button.label)}</a>"
            for button in screen.buttons
            if LOGIN_WORDS.search(button.label)
        ),
        *(f"<p>{html.escape(line)}</p>" for line in screen.lines if line not in labels),
    )
    return parse_layout("".join(parts).encode(errors="replace"))


def _list_redirects(window: Window, requested_url: str) -> list[str]:
    """Return the pages that were requested since a URL was last opened."""
    open_indexes = [
        index for index, url in enumerate(window.visited) if barriers.is_same_page(url, requested_url)
    ]
    return window.visited[open_indexes[-1] + 1 :] if open_indexes else []


def explain_no_content(window: Window, screen: Screen, url: str, *, signed_in: bool) -> str:
    """Require a loaded page of the application at `url`, because only there is the absence of a text meaningful."""
    if window.failure or window.status >= HTTPStatus.BAD_REQUEST:
        return (
            window.failure
            or f"the server returned an error page, so the content cannot be checked; {describe_text(screen)}"
        )
    if window.is_awaiting_content or not screen.lines:
        return STILL_LOADING if screen.lines else "the page is empty"
    if window.failed_script_request:
        return f"the page is incomplete, because {window.failed_script_request} failed"
    if signed_in and window.unauthorized_requests:
        return (
            f"the session may have ended, because {min(window.unauthorized_requests)} answered with HTTP 401"
        )
    if signed_in and (host_and_port_of(screen.url) != host_and_port_of(url) or is_login_page(screen)):
        return f"this is not a signed-in page of {host_and_port_of(url)}; {describe_text(screen)}"
    return ""


def explain_no_denial(
    window: Window, screen: Screen, *, signed_in: bool, page_exists: bool, requested_url: str = ""
) -> str:
    """Require an explicit denial. `page_exists` is true if another user was able to open the page.

    With `requested_url`, a redirect to another page of the application can be a denial too.
    """
    if problem := explain_other_refusal(window, screen, requested_url, signed_in=signed_in):
        return problem
    if window.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
        return ""
    if window.status == HTTPStatus.NOT_FOUND:
        return (
            ""
            if page_exists
            else "HTTP 404 counts as access denied only if another user has opened the page in this scenario"
        )
    if window.status >= HTTPStatus.BAD_REQUEST:
        return f"this HTTP error does not show that access was denied; {describe_text(screen)}"
    return _explain_no_denial_page(
        window, screen, requested_url, signed_in=signed_in, page_exists=page_exists
    )


def explain_other_refusal(
    window: Window, screen: Screen, requested_url: str, *, signed_in: bool, named_text: str = ""
) -> str:
    """Return why a page's refusal would say nothing about the user's permissions, whatever its status and its words."""
    if is_csrf_message(window.status, " ".join(screen.lines)):
        return f"{CSRF_EXPLANATION}; {describe_text(screen)}"
    # Some applications name the denial on their login page, and keep the session.
    if signed_in and not named_text and is_login_page(screen, _list_redirects(window, requested_url)):
        return "the page asks for a login, so the session may have ended"
    # A visitor's login page may well say that a session has expired.
    if is_malfunction(window.status, screen, read_content(window.page), named_text) and not is_login_page(
        screen
    ):
        return f"the page reports an error or a limit instead of a denial; {describe_text(screen)}"
    return ""


def _asks_only_for_name(screen: Screen) -> bool:
    """Return whether a page's only field is for a username, as on the first of two login pages in any language."""
    layout, fields = (
        _build_layout(screen),
        [field for field in screen.fields if "search" not in field.hints.lower()],
    )
    is_sparse = layout.text_length <= _MAX_LOGIN_LENGTH and not layout.shows_application
    return is_sparse and fields == [forms.classify_fields(screen).name]


def _explain_no_denial_page(
    window: Window, screen: Screen, requested_url: str, *, signed_in: bool, page_exists: bool
) -> str:
    """Accept a page without an HTTP error if it is a login for an anonymous user, a denial text or a redirect away."""
    if not signed_in:
        # Public content can have a login box too.
        is_elsewhere = window.was_redirected or _is_other_page(requested_url, screen.url)
        is_short = sum(map(len, screen.lines)) <= MAX_DENIAL_LENGTH
        if is_login_page(screen, _list_redirects(window, requested_url)) and (is_elsewhere or is_short):
            return ""
        if _is_other_page(requested_url, screen.url) and _asks_only_for_name(screen):
            return ""
    if not (problem := _explain_no_denial_text(window, screen)):
        return ""
    if _is_other_page(requested_url, screen.url):
        if signed_in and not screen.has_sign_out and forms.asks_for_login(screen, ()):
            return "the page offers a login, so the session may have ended"
        # Many applications deny access by redirecting to another of their pages, which must then load properly.
        if page_exists and host_and_port_of(requested_url) == host_and_port_of(screen.url):
            return explain_no_content(window, screen, requested_url, signed_in=signed_in)
        problem = (
            f"{strip_query(requested_url)} redirects to {strip_query(screen.url)}, which counts as access denied only "
            "on the same host, and if another user has opened the page in this scenario"
        )
    return f"{problem}; {describe_text(screen)}"


def _is_other_page(requested_url: str, url: str) -> bool:
    """Return whether a URL is neither the requested page, nor below it, nor a variant such as /de/admin.html."""
    if not requested_url:
        return False
    path = re.escape(urlsplit(requested_url).path.rstrip("/"))
    is_same_page = re.match(rf"(?:/[a-z]{{2}}(?:[-_]\w+)?|/index\.php)?{path}(?:[/.]|$)", urlsplit(url).path)
    return not (is_same_page and host_and_port_of(url) == host_and_port_of(requested_url))


def _explain_no_denial_text(window: Window, screen: Screen) -> str:
    content, advice = read_content(window.page), 'add `with the message "TEXT"`'
    if (
        not content.has_denial_heading
        and (button := find_way_forward(screen))
        and forms.shows_access_denied(screen)
    ):
        return f"the page mentions a denial, but offers the button {button.label!r}"
    if states_denial(window.status, screen, content):
        return ""
    if forms.shows_access_denied(screen):
        return f"the page mentions a denial, but only beside other content; if that is the denial, {advice}"
    return f"the page states no denial; if it does in other words, {advice}"


def explain_not_signed_out(window: Window, screen: Screen) -> str:
    """Require a page that asks for a login or offers one."""
    if window.is_awaiting_content:
        return STILL_LOADING
    wants_login = (
        window.status == HTTPStatus.UNAUTHORIZED or is_login_page(screen) or forms.asks_for_login(screen, ())
    )
    return "" if wants_login else f"the page offers no login; {describe_text(screen)}"
