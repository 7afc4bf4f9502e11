"""Decide whether a page is usable content, a login, or a denial of access.

Each `explain_…` function returns why its condition does not hold, or "" if it holds.
"""

from __future__ import annotations

from dataclasses import dataclass
from http import HTTPStatus
from typing import TYPE_CHECKING

from clusterspec.probes.browser import forms
from clusterspec.probes.browser.any_login import format_excerpt
from clusterspec.probes.browser.session import host_and_port_of
from clusterspec.probes.oidc import offers
from clusterspec.probes.oidc.entrances import is_authorization_request
from clusterspec.probes.web._csrf import CSRF_EXPLANATION, is_csrf_message

if TYPE_CHECKING:
    from clusterspec.probes.browser.screens import Screen, Window

STILL_LOADING = "the page is still loading"
_MAX_DENIAL_LENGTH = 400
"""A longer page with the status 200 is content that merely mentions a denial."""
_MAX_LISTED_CONTROLS = 25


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


def describe_controls(screen: Screen, *, buttons: bool) -> str:
    """List the names of a page's buttons and links, or of its fields."""
    controls = sorted(screen.buttons, key=lambda button: bool(button.url)) if buttons else screen.fields
    names = [repr(name) for name in dict.fromkeys(control.label for control in controls) if name]
    return f"the page has {', '.join(names[:_MAX_LISTED_CONTROLS])}" if names else describe_text(screen)


def is_login_page(screen: Screen) -> bool:
    """Return whether a page asks for credentials instead of showing content."""
    fields = forms.classify_fields(screen)
    if is_authorization_request(screen.url) or offers.rank_login_control(screen.title, screen.url):
        return bool(fields.name) or forms.asks_for_login(screen, ())
    return bool(fields.name and fields.password) and not (fields.new_password or screen.has_sign_out)


def explain_no_content(window: Window, screen: Screen, url: str, *, signed_in: bool) -> str:
    """Require a loaded page of the application at `url`. Only there does the absence of a text prove anything."""
    if window.failure or window.status >= HTTPStatus.BAD_REQUEST:
        return (
            window.failure
            or f"the server returned an error page, so the content cannot be checked; {describe_text(screen)}"
        )
    if window.is_awaiting_content or not screen.lines:
        return STILL_LOADING if screen.lines else "the page is empty"
    if window.failed_script_request:
        return f"the page is incomplete, because {window.failed_script_request} failed"
    if signed_in and (host_and_port_of(screen.url) != host_and_port_of(url) or is_login_page(screen)):
        return f"this is not a signed-in page of {host_and_port_of(url)}; {describe_text(screen)}"
    return ""


def explain_no_denial(window: Window, screen: Screen, *, signed_in: bool, page_exists: bool) -> str:
    """Require an explicit denial. `page_exists` is true if another user was able to open the page."""
    if is_csrf_message(window.status, " ".join(screen.lines)):
        return f"{CSRF_EXPLANATION}; {describe_text(screen)}"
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
    if signed_in and is_login_page(screen):
        return "the page asks for a login, so the session may have ended"
    is_short = sum(map(len, screen.lines)) <= _MAX_DENIAL_LENGTH
    # Public content can have a login box too.
    requires_login = is_login_page(screen) and (window.was_redirected or is_short)
    return "" if requires_login or (is_short and forms.shows_access_denied(screen)) else describe_text(screen)


def explain_not_signed_out(window: Window, screen: Screen) -> str:
    """Require a page that asks for a login or offers one."""
    if window.is_awaiting_content:
        return STILL_LOADING
    wants_login = (
        window.status == HTTPStatus.UNAUTHORIZED or is_login_page(screen) or forms.asks_for_login(screen, ())
    )
    return "" if wants_login else f"the page offers no login; {describe_text(screen)}"
