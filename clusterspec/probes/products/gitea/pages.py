"""Browser automation for Gitea (implements `Pages`). The pages are server-rendered and need no scripts or styles.

Source: templates/user/auth/external_auth_methods.tmpl, user/settings/profile.tmpl, base/alert.tmpl.
"""

from urllib.parse import urlsplit

lazy from playwright.sync_api import Page, Response

from clusterspec.probes.browser.elements import read_visible_text
from clusterspec.probes.browser.outcomes import Greeted, Refused, Stuck
from clusterspec.probes.browser.site import (
    OK,
    Site,
    fetch_json,
    follow_link,
    report_stuck,
)
from clusterspec.probes.products.endpoints import EndpointPages

_ERROR_SELECTOR = ".flash-error, .flash-message.flash-error, .ui.negative.message"
_USERNAME_INPUT = "input#username"
_LOGIN_PATH = "/user/login"
_SETTINGS_PATH = "/user/settings"
_LOGOUT_PATH = "/user/logout"
_REDIRECT_STATUSES = frozenset({302, 303, 307})
_READ_CSRF_SCRIPT = "() => window.config?.csrfToken ?? ''"


class Pages(EndpointPages):
    """The login starts at a link, and only a redirect to the login page means that there is no session."""

    def begin(self, page: Page, site: Site) -> Page | Stuck:
        """Start a login by clicking "Sign In" on the front page, which may be the login page itself.

        With a single login source Gitea redirects to the identity provider by itself.
        """
        stuck = site.front(page)
        if not stuck and site.shows(page) and urlsplit(page.url).path != _LOGIN_PATH:
            stuck = follow_link(page, f"a[href*='{_LOGIN_PATH}']", "to the sign-in")
        if not stuck and site.shows(page):
            stuck = follow_link(page, f"a[href*='{site.login_path}']", "to the identity provider")
        return stuck or page

    def landed(self, page: Page, site: Site) -> Greeted | Refused | Stuck:
        """Return the outcome of a login after the identity provider has redirected back to Gitea."""
        message = read_visible_text(page, _ERROR_SELECTOR)
        no_session = report_stuck(page, "Gitea has no session for the user")
        if not site.shows(page):
            return no_session
        if urlsplit(page.url).path.endswith("/user/link_account"):
            reason = "Gitea did not create an account for the user, and asks to link an existing one."
            message = f"{reason} {message}".strip()
        page.goto(f"{site.url}/user/settings", wait_until="domcontentloaded")
        if page.locator(_USERNAME_INPUT).count():
            return Greeted(page.locator(_USERNAME_INPUT).first.input_value())
        return Refused("Gitea", message) if message else no_session

    def sign_out(self, page: Page, site: Site) -> None:
        """End the session.

        Before Gitea 1.26 this takes a POST with the CSRF token. Later versions use a GET, which may redirect to the
        identity provider.
        """
        page.goto(site.url + _SETTINGS_PATH, wait_until="domcontentloaded")
        status, _ = fetch_json(
            page,
            _LOGOUT_PATH,
            method="POST",
            headers={"X-Csrf-Token": str(page.evaluate(_READ_CSRF_SCRIPT))},
        )
        if status != OK:
            page.goto(site.url + _LOGOUT_PATH, wait_until="domcontentloaded")

    def signed_in(self, page: Page, site: Site) -> bool | Stuck:
        """Return whether the browser has a session. Without one, the settings page redirects to the login page."""
        status, location = _read_first_response(
            page.goto(f"{site.url}{_SETTINGS_PATH}", wait_until="domcontentloaded")
        )
        if status in _REDIRECT_STATUSES and urlsplit(location).path == _LOGIN_PATH:
            return False
        if status == OK and page.locator(_USERNAME_INPUT).count():
            return True
        return report_stuck(
            page,
            f"the user settings page returned HTTP {status}; expected the settings or a redirect to the login page",
        )


def _read_first_response(response: Response | None) -> tuple[int, str]:
    """Return the status and Location header of the first response in a redirect chain."""
    request = response.request if response else None
    while request and request.redirected_from:
        request = request.redirected_from
    first = request.response() if request else None
    return (first.status, first.headers.get("location", "")) if first else (0, "")
