"""Browser automation for Grafana with generic OAuth (implements `Pages`).

Based on Grafana's documentation (Generic OAuth; User and Organization HTTP APIs). The lab does not run Grafana.
"""

lazy from playwright.sync_api import Page

from clusterspec.probes.browser.elements import read_visible_text
from clusterspec.probes.browser.outcomes import Stuck
from clusterspec.probes.browser.site import (
    OK,
    Site,
    fetch_json,
    report_stuck,
)
from clusterspec.probes.products.endpoints import EndpointPages

_ERROR_SELECTOR = "[data-testid='data-testid Alert error'], [role=alert]"
_ADMINISTRATOR = "Admin"
_ROLES = frozenset({_ADMINISTRATOR, "Editor", "Viewer", "None"})
"""All values of Grafana's `RoleType`."""


class Pages(EndpointPages):
    """The login starts at a link, and the role takes two requests."""

    def begin(self, page: Page, site: Site) -> Page | Stuck:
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

    def find_error(self, page: Page) -> str:
        """Return the error on the login page."""
        return read_visible_text(page, _ERROR_SELECTOR)

    def is_administrator(self, page: Page, site: Site) -> bool | Stuck:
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
