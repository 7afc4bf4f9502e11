"""Browser automation for the Harbor portal in OIDC mode (implements `Pages`).

Based on src/portal (sign-in.component.html, auth-user-activate.service.ts) and API v2.0 (swagger.yaml, users/current).
The lab does not run Harbor.
"""

import time
from urllib.parse import urljoin

lazy from playwright.sync_api import Page

from clusterspec.probes import deadlines
from clusterspec.probes.browser.outcomes import Greeted, Refused, Stuck
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS
from clusterspec.probes.browser.site import (
    FORBIDDEN,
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
from clusterspec.probes.products.harbor.api import ONBOARDING_REQUIRED, is_onboarding_url
from clusterspec.probes.web.bodies import parse_json

_BUTTON = "#log_oidc"
_POLL_MILLISECONDS = 100
_API = "/api/v2.0"
_CURRENT_USER = f"{_API}/users/current"


def begin(page: Page, site: Site) -> Page | Stuck:
    """Start a login. The portal shows a button; with `primary_auth_mode`, its script redirects after it has loaded."""
    # Count documents rather than compare hosts, because a provider with a session redirects straight back to Harbor.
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


def landed(page: Page, site: Site) -> Greeted | Refused | Stuck:
    """Return the outcome of a login. Harbor responds to a rejected callback with JSON."""
    if not site.shows(page):
        return report_stuck(page, "Harbor was not reached")
    if is_onboarding_url(page.url):
        return Refused("Harbor", ONBOARDING_REQUIRED)
    status, user = fetch_json(page, _CURRENT_USER)
    if status == OK and isinstance(user, dict):
        return Greeted(str(user.get("username", "")), str(user.get("email", "")))
    if "/c/oidc/callback" in page.url:
        return Refused("Harbor", page.locator("body").inner_text())
    return report_stuck(page, f"Harbor has no session for the user (HTTP {status})")


def is_administrator(page: Page, site: Site) -> bool | Stuck:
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


def sign_out(page: Page, site: Site) -> None:
    """End the session. Since Harbor 2.13, an OIDC user gets a 403 response that contains a second logout URL."""
    response = page.goto(f"{site.url}/c/log_out", wait_until="domcontentloaded")
    if response and response.status == FORBIDDEN:
        page.goto(
            urljoin(page.url, parse_json(response.body())["redirect_location"]), wait_until="domcontentloaded"
        )


def held(page: Page, site: Site) -> Held:
    """Return the browser's session cookies for Harbor."""
    return cookies_for(page, site)


def signed_in(page: Page, site: Site) -> bool | Stuck:
    """Return whether the browser has a valid session."""
    # Open a page that never redirects, so that the API request is sent from Harbor's origin.
    page.goto(f"{site.url}{_API}/systeminfo", wait_until="domcontentloaded")
    return interpret_access_status(
        page, "Harbor's current user", fetch_json(page, _CURRENT_USER)[0], UNAUTHORIZED
    )


def accepts(page: Page, site: Site, held: Held) -> bool | Stuck:
    """Return whether Harbor accepts these saved session cookies."""
    with restore_cookies(page, held):
        return signed_in(page, site)
