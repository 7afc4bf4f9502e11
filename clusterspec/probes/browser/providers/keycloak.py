"""The login paths and logout procedure of Keycloak. The login engine completes its login pages."""

from urllib.parse import urlencode

lazy from playwright.sync_api import Page

from clusterspec.probes.browser.providers.flow import complete_flow
lazy from clusterspec.probes.browser.outcomes import Refused, SignedIn, Stuck

_PASSWORD = "#password"  # noqa: S105 - a CSS selector
_LOGOUT_BUTTON = "#kc-logout"
_REALM_PATH = "/realms/"


def sign_in(page: Page, username: str, password: str) -> SignedIn | Refused | Stuck:
    """Submit the login form, unless an existing session has already returned the browser to the application."""
    return complete_flow(page, username, password, [_REALM_PATH])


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
