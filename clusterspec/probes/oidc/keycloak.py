"""The pages of Keycloak 26 (its login themes `keycloak` and `keycloak.v2`), in English."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.probes.oidc.pages import extract_text, form
from clusterspec.probes.oidc.signin import CREDENTIALS, DISABLED, FORBIDDEN, REDIRECT_URI, Denied
from clusterspec.probes.oidc.walk import Page, Walker, host_of
from clusterspec.probes.outcomes import NetworkFailure

if TYPE_CHECKING:
    from collections.abc import Mapping

_FORM = "kc-form-login"
_MESSAGE_ELEMENTS = (
    "kc-error-message",
    "input-error",
    "input-error-username",
    "input-error-password",
    "kc-feedback-text",
)
_TITLES = ("pf-v5-c-alert__title", "alert-error", "kc-page-title", "title")
_DENIED = frozenset({401, 403})
_REASONS_BY_MESSAGE: Mapping[str, str] = {
    "invalid username or password": CREDENTIALS,
    "account is disabled": DISABLED,
    "invalid parameter: redirect_uri": REDIRECT_URI,
}


def asks(walker: Walker, page: Page) -> bool | NetworkFailure:
    """See `Pages.asks`."""
    del walker
    return form(page.text, page.url, _FORM) is not None


def submit(walker: Walker, page: Page, username: str, password: str) -> Page | Denied | NetworkFailure:
    """See `Pages.submit`. A refusal is the same form with an error above it."""
    login = form(page.text, page.url, _FORM)
    if login is None:
        return refusal(page)
    response = walker.post(login.action, {**login.fields, "username": username, "password": password})
    return walker.follow(response, lambda location: host_of(location) != page.host)


def refusal(page: Page) -> Denied:
    """See `Pages.refusal`. A correct password of a user without permission is answered with 401 or 403."""
    message = extract_text(page.text, *_MESSAGE_ELEMENTS, *_TITLES)
    reason = next((reason for words, reason in _REASONS_BY_MESSAGE.items() if words in message.lower()), "")
    return Denied(reason or (FORBIDDEN if page.status in _DENIED else ""), page.status, message)
