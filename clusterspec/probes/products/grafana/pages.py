"""Browser automation for Grafana with generic OAuth (implements `Pages`).

Based on Grafana's documentation (Generic OAuth; User and Organization HTTP APIs). The lab does not run Grafana.
"""

lazy from playwright.sync_api import Page

from clusterspec.probes.browser.elements import read_visible_text
from clusterspec.probes.browser.outcomes import Greeted, Refused, Stuck
from clusterspec.probes.browser.site import (
    OK,
    UNAUTHORIZED,
    Held,
    Site,
    cookies_for,
    fetch_json,
    interpret_access_status,
    report_stuck,
    restore_cookies,
)

_ERROR_SELECTOR = "[data-testid='data-testid Alert error'], [role=alert]"
_ADMINISTRATOR = "Admin"
_ROLES = frozenset({_ADMINISTRATOR, "Editor", "Viewer", "None"})
"""All values of Grafana's `RoleType`."""


def begin(page: Page, site: Site) -> Page | Stuck:
    """Start a login. Without a session Grafana shows its login page; with `auto_login` it redirects."""
    stuck = site.front(page)
    if stuck:
        return stuck
    if site.shows(page):
        link = page.locator(f"a[href*='{site.login_path.lstrip('/')}']")
        link.first.wait_for()
        with page.expect_navigation(wait_until="domcontentloaded"):
            link.first.click(no_wait_after=True)
    return page


def landed(page: Page, site: Site) -> Greeted | Refused | Stuck:
    """Return the outcome of a login after the identity provider has redirected back to Grafana."""
    if not site.shows(page):
        return report_stuck(page, "Grafana was not reached")
    status, user = fetch_json(page, "/api/user")
    if status == OK and isinstance(user, dict):
        return Greeted(str(user.get("login", "")), str(user.get("email", "")))
    message = read_visible_text(page, _ERROR_SELECTOR)
    stuck = report_stuck(page, f"Grafana has no session for the user (HTTP {status})")
    return Refused("Grafana", message) if message else stuck


def is_administrator(page: Page, site: Site) -> bool | Stuck:
    """Return whether the user is a server administrator, or has the Admin role in an organization."""
    del site
    status, user = fetch_json(page, "/api/user")
    if status != OK or not isinstance(user, dict):
        return report_stuck(page, f"reading the user's profile returned HTTP {status} without a profile")
    if user.get("isGrafanaAdmin"):
        return True
    status, organizations = fetch_json(page, "/api/user/orgs")
    memberships = organizations if status == OK and isinstance(organizations, list) else []
    roles = {str(membership.get("role")) for membership in memberships}
    if roles and roles <= _ROLES:
        return _ADMINISTRATOR in roles
    return report_stuck(
        page,
        f"listing the user's organizations returned HTTP {status}; roles: {', '.join(sorted(roles)) or 'none'}",
    )


def sign_out(page: Page, site: Site) -> None:
    """End the session. With `signout_redirect_url` Grafana redirects to the identity provider."""
    page.goto(f"{site.url}/logout", wait_until="domcontentloaded")


def held(page: Page, site: Site) -> Held:
    """Return the browser's session cookies for Grafana."""
    return cookies_for(page, site)


def signed_in(page: Page, site: Site) -> bool | Stuck:
    """Return whether the browser has a valid session."""
    # Open a page that never redirects, so that the API request is sent from Grafana's origin.
    page.goto(f"{site.url}/api/health", wait_until="domcontentloaded")
    return interpret_access_status(
        page, "Grafana's current user", fetch_json(page, "/api/user")[0], UNAUTHORIZED
    )


def accepts(page: Page, site: Site, held: Held) -> bool | Stuck:
    """Return whether Grafana accepts these saved session cookies."""
    with restore_cookies(page, held):
        return signed_in(page, site)
