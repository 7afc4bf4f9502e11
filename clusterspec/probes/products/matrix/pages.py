"""Browser automation for Matrix SSO (implements `Pages`), using Synapse's pages instead of a web client.

The client opens the server's `login/sso/redirect`. After the identity provider, Synapse asks the user to confirm the
client (templates/sso_redirect_confirm.html, omitted for listed clients) and redirects to it with a login token, which
the client exchanges for an access token (Client-Server API, "SSO client login"). The server's `/versions` endpoint acts
as the client page, so everything shares one origin. The access token stays in that origin's local storage.
"""

import json
from urllib.parse import parse_qs, urlencode, urlsplit

lazy from playwright.sync_api import Page

from clusterspec.core.jsonobjects import format_json_excerpt
from clusterspec.probes.browser.elements import read_visible_text
from clusterspec.probes.browser.outcomes import Greeted, Refused, Stuck
from clusterspec.probes.browser.site import (
    FORBIDDEN,
    OK,
    UNAUTHORIZED,
    Held,
    Site,
    fetch_json,
    interpret_access_status,
    report_stuck,
)
from clusterspec.probes.products.matrix.api import retry_after

_CLIENT_PAGE_PATH = "/_matrix/client/versions"
_API = "/_matrix/client/v3"
_CONTINUE_LINK = "a[href*='loginToken=']"
_ERROR_SELECTOR = "#errormsg, .error_page header"
_FORBIDDEN_ERROR_CODE = "M_FORBIDDEN"
_STORAGE_KEY = "clusterspec"
_STORE_TOKEN = f"token => localStorage.setItem('{_STORAGE_KEY}', token)"
_READ_TOKEN = f"() => localStorage.getItem('{_STORAGE_KEY}') ?? ''"


def begin(page: Page, site: Site) -> Page:
    """Start a login by opening the SSO redirect URL, as a Matrix client does."""
    query = urlencode({"redirectUrl": site.url + _CLIENT_PAGE_PATH})
    page.goto(f"{site.login_start}?{query}", wait_until="domcontentloaded")
    return page


def landed(page: Page, site: Site) -> Greeted | Refused | Stuck:
    """Confirm the client if Synapse prompts for it, exchange the login token, and return the outcome."""
    if page.locator(_CONTINUE_LINK).count():
        with page.expect_navigation(wait_until="domcontentloaded"):
            page.locator(_CONTINUE_LINK).first.click(no_wait_after=True)
    token = parse_qs(urlsplit(page.url).query).get("loginToken", [""])[0]
    if not token or not site.shows(page):
        message = read_visible_text(page, _ERROR_SELECTOR)
        stuck = report_stuck(page, "Synapse sent no login token to the client")
        return Refused("Synapse", message) if message else stuck
    body = json.dumps({"type": "m.login.token", "token": token})
    status, response = fetch_json(page, f"{_API}/login", method="POST", body=body)
    if status != OK or not isinstance(response, dict):
        return Refused("Synapse", f"HTTP {status}: {format_json_excerpt(response)}", retry_after(response))
    page.evaluate(_STORE_TOKEN, response["access_token"])
    return Greeted(str(response["user_id"]).removeprefix("@").partition(":")[0])


def is_administrator(page: Page, site: Site) -> bool | Stuck:
    """Return whether the user can list registration tokens. A 403 counts only if it comes from Synapse itself."""
    status, body = _request_with_token(page, held(page, site), "/_synapse/admin/v1/registration_tokens")
    if status == FORBIDDEN and _FORBIDDEN_ERROR_CODE not in str(body):
        return report_stuck(
            page, "a proxy in front of Synapse blocks the request to list registration tokens"
        )
    return interpret_access_status(page, "the list of registration tokens", status, FORBIDDEN)


def sign_out(page: Page, site: Site) -> None:
    """Log out, which invalidates the access token."""
    _request_with_token(page, held(page, site), f"{_API}/logout", method="POST")


def held(page: Page, site: Site) -> Held:
    """Return the access token stored in the browser."""
    if not site.shows(page):
        page.goto(site.url + _CLIENT_PAGE_PATH, wait_until="domcontentloaded")
    return Held(token=str(page.evaluate(_READ_TOKEN)))


def signed_in(page: Page, site: Site) -> bool | Stuck:
    """Return whether the stored access token is valid. The token remains in storage after logout."""
    return accepts(page, site, held(page, site))


def accepts(page: Page, site: Site, held: Held) -> bool | Stuck:
    """Return whether Synapse accepts this saved access token."""
    if not site.shows(page):
        page.goto(site.url + _CLIENT_PAGE_PATH, wait_until="domcontentloaded")
    status, _ = _request_with_token(page, held, f"{_API}/account/whoami")
    return interpret_access_status(page, "Synapse's current user", status, UNAUTHORIZED)


def _request_with_token(page: Page, held: Held, path: str, *, method: str = "GET") -> tuple[int, object]:
    return fetch_json(page, path, method=method, headers={"Authorization": f"Bearer {held.token}"})
