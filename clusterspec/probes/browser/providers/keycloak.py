"""Drives Keycloak's login and logout pages with Playwright.

The themes `keycloak.v2` and `keycloak` have the same field names (see Keycloak's
themes/src/main/resources/theme/base/login/*.ftl). The pages are rendered by the server, so submitting a form always
navigates: to the application, or to the same form with an error.
"""

from __future__ import annotations

from typing import TYPE_CHECKING
from urllib.parse import urlencode

from clusterspec.probes.browser.elements import read_visible_text
from clusterspec.probes.browser.outcomes import Refused, SignedIn, Stuck
from clusterspec.probes.browser.session import BrowserError, host_of, strip_query

if TYPE_CHECKING:
    from playwright.sync_api import Page

_ERROR_MESSAGES = (
    "#input-error, #input-error-username, #input-error-password, .kc-feedback-text, .pf-v5-c-alert__title, "
    "#kc-error-message .instruction, .alert-error"
)
_PASSWORD = "#password"  # noqa: S105 - a CSS selector
_MAX_SUBMIT_ATTEMPTS = 2
_LOGOUT_BUTTON = "#kc-logout"
_REALM_PATH = "/realms/"


def sign_in(page: Page, username: str, password: str) -> SignedIn | Refused | Stuck:
    """Submit the login form, unless an existing session has already returned the browser to the application."""
    if _REALM_PATH not in page.url:
        return SignedIn(asked=False)
    provider_host = host_of(page.url)
    if page.locator(_PASSWORD).count() == 0:
        return _read_failure(page)
    # Retry if the form reappears empty and without an error. The Vault UI may open its popup a second time while the
    # form is being filled.
    for _ in range(_MAX_SUBMIT_ATTEMPTS):
        try:
            _submit(page, username, password)
        except BrowserError:
            # A login popup closes itself after the login, which is not an error.
            if not page.is_closed():
                raise
        if page.is_closed() or host_of(page.url) != provider_host or _REALM_PATH not in page.url:
            return SignedIn(asked=True)
        if page.locator(_PASSWORD).count() == 0 or page.locator(_ERROR_MESSAGES).count():
            break
    return _read_failure(page)


def _submit(page: Page, username: str, password: str) -> None:
    page.locator("#username").fill(username)
    page.locator(_PASSWORD).fill(password)
    if page.locator("#username").input_value() != username:
        page.locator("#username").fill(username)
        page.locator(_PASSWORD).fill(password)
    with page.expect_navigation(wait_until="domcontentloaded"):
        # Press Enter, because a popup may be rendered too rarely for a click to succeed.
        page.locator(_PASSWORD).press("Enter", no_wait_after=True)


def _read_failure(page: Page) -> Refused | Stuck:
    """Return the error that a Keycloak page shows, or `Stuck` if it shows none."""
    if message := read_visible_text(page, _ERROR_MESSAGES):
        return Refused("the identity provider", message)
    return Stuck(
        strip_query(page.url), page.title(), "Keycloak shows neither a login form nor an error message"
    )


def asks(page: Page) -> bool:
    """Return whether Keycloak asks for a password."""
    return _REALM_PATH in page.url and page.locator(_PASSWORD).count() > 0


def sign_out(page: Page, issuer: str, client_id: str, back: str) -> None:
    """Sign out of Keycloak. `back` is the application URL to redirect to afterwards."""
    if not _confirm_logout(page):
        query = urlencode({"client_id": client_id, "post_logout_redirect_uri": back})
        page.goto(f"{issuer}/protocol/openid-connect/logout?{query}", wait_until="domcontentloaded")
        _confirm_logout(page)


def _confirm_logout(page: Page) -> bool:
    """Confirm the end of the session if the page asks; return whether it asked."""
    button = page.locator(_LOGOUT_BUTTON)
    if _REALM_PATH not in page.url or button.count() == 0:
        return False
    with page.expect_navigation(wait_until="domcontentloaded"):
        button.click(no_wait_after=True)
    return True
