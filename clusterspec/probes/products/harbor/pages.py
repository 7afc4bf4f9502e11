"""Browser automation for the Harbor portal in OIDC mode (implements `Pages`).

Based on src/portal (sign-in.component.html, auth-user-activate.service.ts) and API v2.0 (swagger.yaml, users/current).
The lab does not run Harbor.
"""

import time
from urllib.parse import urljoin

lazy from playwright.sync_api import Page

from clusterspec.probes import deadlines
from clusterspec.probes.browser.outcomes import Stuck
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS
from clusterspec.probes.browser.site import (
    FORBIDDEN,
    OK,
    Site,
    fetch_json,
    interpret_access_status,
    report_stuck,
)
from clusterspec.probes.products.endpoints import EndpointPages
from clusterspec.probes.products.harbor.api import ONBOARDING_REQUIRED, is_onboarding_url
from clusterspec.probes.web.bodies import parse_json

_BUTTON = "#log_oidc"
_POLL_MILLISECONDS = 100
_API = "/api/v2.0"
_CURRENT_USER = f"{_API}/users/current"


class Pages(EndpointPages):
    """The login starts in a script, and the role and the logout each take two requests."""

    def begin(self, page: Page, site: Site) -> Page | Stuck:
        """Start a login. The portal shows a button; with `primary_auth_mode`, its script redirects once loaded."""
        # Count documents rather than compare hosts, because a provider with a session redirects straight back.
        loaded_urls: list[str] = []

        def record_load(loaded_page: Page) -> None:
            loaded_urls.append(loaded_page.url)

        page.on("domcontentloaded", record_load)
        try:
            if stuck := site.front(page):
                return stuck
            deadline = time.monotonic() + PAGE_TIMEOUT_SECONDS
            while site.shows(page) and len(loaded_urls) <= 1:
                if page.locator(_BUTTON).is_visible():
                    with page.expect_navigation(wait_until="domcontentloaded"):
                        page.locator(_BUTTON).click(no_wait_after=True)
                    break
                if time.monotonic() > deadline:
                    deadlines.record_expiry(PAGE_TIMEOUT_SECONDS)
                    return report_stuck(
                        page,
                        f"Harbor showed no OIDC login button and did not redirect within {PAGE_TIMEOUT_SECONDS:g} s; "
                        "both need `auth_mode` to be `oidc_auth`",
                    )
                page.wait_for_timeout(_POLL_MILLISECONDS)
        finally:
            page.remove_listener("domcontentloaded", record_load)
        page.wait_for_load_state("domcontentloaded")
        return page

    def find_error(self, page: Page) -> str:
        """Return why a login ended without a session. Harbor responds to a rejected callback with JSON."""
        if is_onboarding_url(page.url):
            return ONBOARDING_REQUIRED
        return page.locator("body").inner_text() if "/c/oidc/callback" in page.url else ""

    def is_administrator(self, page: Page, site: Site) -> bool | Stuck:
        """Return whether the user can read the system configuration.

        The result must agree with the session's admin flags. Harbor's user list does not show group permissions.
        """
        del site
        status, user = fetch_json(page, _CURRENT_USER)
        flags = user if status == OK and isinstance(user, dict) else {}
        has_admin_flag = bool(flags.get("sysadmin_flag") or flags.get("admin_role_in_auth"))
        is_allowed = interpret_access_status(
            page, "the system's configuration", fetch_json(page, f"{_API}/configurations")[0], FORBIDDEN
        )
        if isinstance(is_allowed, Stuck) or is_allowed == has_admin_flag:
            return is_allowed
        if is_allowed:
            return report_stuck(
                page, "the user can read the system configuration, but is not flagged as an administrator"
            )
        return report_stuck(
            page, "the user is flagged as an administrator, but cannot read the system configuration"
        )

    def sign_out(self, page: Page, site: Site) -> None:
        """End the session. Since Harbor 2.13, an OIDC user gets a 403 response that contains a second logout URL."""
        response = page.goto(f"{site.url}/c/log_out", wait_until="domcontentloaded")
        if response and response.status == FORBIDDEN:
            page.goto(
                urljoin(page.url, parse_json(response.body())["redirect_location"]),
                wait_until="domcontentloaded",
            )
