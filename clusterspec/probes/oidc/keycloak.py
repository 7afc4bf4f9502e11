"""Log in through the English pages of Keycloak 26, with the login theme `keycloak` or `keycloak.v2`.

This module implements the `signin.Pages` protocol.
"""

from collections.abc import Mapping

from clusterspec.probes.oidc.pages import extract_text, find_form
from clusterspec.probes.oidc.relying_party import UNAUTHORIZED, match_reason
from clusterspec.probes.oidc.signin import (
    REASON_CREDENTIALS,
    REASON_DISABLED,
    REASON_FORBIDDEN,
    REASON_REDIRECT_URI,
    Denied,
)
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web.csrf import is_csrf_message

_FORM = "kc-form-login"
_MESSAGE_ELEMENTS = (
    "kc-error-message",
    "input-error",
    "input-error-username",
    "input-error-password",
    "kc-feedback-text",
)
_TITLES = ("pf-v5-c-alert__title", "alert-error", "kc-page-title", "title")
_REASONS_BY_MESSAGE: Mapping[str, str] = {
    "invalid username or password": REASON_CREDENTIALS,
    "account is disabled": REASON_DISABLED,
    "invalid parameter: redirect_uri": REASON_REDIRECT_URI,
}


def asks(walker: LoginSession, page: Page) -> bool | NetworkFailure:
    """Return whether a page has Keycloak's login form."""
    del walker
    return find_form(page.text, page.url, _FORM) is not None


def submit(walker: LoginSession, page: Page, username: str, password: str) -> Page | Denied | NetworkFailure:
    """Submit the login form and return the next page. A failed login returns the same form with an error."""
    login = find_form(page.text, page.url, _FORM)
    if login is None:
        return refusal(page)
    response = walker.post(login.action, {**login.fields, "username": username, "password": password})
    return walker.follow(response, lambda location: host_of(location) != page.host)


def refusal(page: Page) -> Denied:
    """Parse why a login was denied. A user with a correct password but no permission gets HTTP 401 or 403."""
    message = extract_text(page.text, *_MESSAGE_ELEMENTS, *_TITLES)
    reason = match_reason(message, _REASONS_BY_MESSAGE)
    is_forbidden = page.status in UNAUTHORIZED and not is_csrf_message(page.status, page.text)
    return Denied(reason or (REASON_FORBIDDEN if is_forbidden else ""), page.status, message)
