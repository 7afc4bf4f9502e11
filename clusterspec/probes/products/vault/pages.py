"""Browser automation for the Vault and OpenBao UI (implements `Pages`). The identity provider opens in a popup.

The interface stores the token in the browser's local storage, as "vault-<method>☃<cluster>"; it is used from there
and never leaves the browser.
"""

import re
from contextlib import suppress
from typing import cast

lazy from playwright.sync_api import Page, Response

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.probes.browser.elements import read_visible_text
from clusterspec.probes.browser.outcomes import Greeted, Refused, Stuck
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS, BrowserTimedOut
from clusterspec.probes.browser.site import (
    FORBIDDEN,
    OK,
    Held,
    Site,
    fetch_json,
    interpret_access_status,
    report_stuck,
)
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually

_SIGN_IN_LABEL = re.compile(r"sign in with", re.IGNORECASE)
_METHOD_DROPDOWN = "select[name=auth-method], select[name=selectedAuthMethod]"
"""Selectors for the auth method dropdown, up to Vault 1.19 and in later versions."""
_METHOD = "oidc"
_CONFIRM_REVOKE_LABEL = re.compile(r"^(revoke|confirm)$", re.IGNORECASE)
_ERROR_SELECTOR = ".message-inline.is-danger, .message.is-danger, .hds-alert--color-critical"
_LOGIN_FAILED = "login failed"
"""The error text for a rejected authorization code. Other errors may be left over from an earlier click."""
_READ_STORAGE_SCRIPT = """() => Object.keys(localStorage).filter(key => key.startsWith("vault-")).map(key => {
    try { return JSON.parse(localStorage.getItem(key)).token; } catch { return null; }
}).find(Boolean) ?? "" """
_CLICK_RETRY_MS = 10_000.0
"""Milliseconds until a click that opened no window is repeated once."""
_SIGNED_IN_URL = re.compile(r"/ui/vault/(?!auth|logout)")
_LOGIN_URL = re.compile(r"/ui/vault/auth\b")
_LOOKUP_SELF = "/v1/auth/token/lookup-self"


def begin(page: Page, site: Site) -> Page | Stuck:
    """Start a login from the auth method page, and return the popup window.

    The UI requests the provider's URL half a second after each change to the role. Clicks before the response arrives
    are ignored.
    """
    # Force a full page load, because navigation within the UI may only replace the content.
    page.goto("about:blank")
    stuck = site.front(page)
    if stuck:
        return stuck
    page.wait_for_url(_LOGIN_URL, wait_until="commit")
    with page.expect_response(lambda reply: _is_auth_url_response(reply, site)):
        _select_oidc_method(page, site)
        if site.role:
            page.locator("input[name=role]").fill(site.role)
    window = _open_login_popup(page)
    window.wait_for_load_state("domcontentloaded")
    return window


def _open_login_popup(page: Page) -> Page:
    """Click the sign-in button, retrying once, and return the popup window."""
    button = page.get_by_role("button", name=_SIGN_IN_LABEL)
    with page.expect_popup() as popup:
        button.click()
        with suppress(BrowserTimedOut):
            if not popup.is_done():
                page.wait_for_event("popup", timeout=_CLICK_RETRY_MS)
        # If the popup is merely slow, the button is disabled and the second click times out.
        with suppress(BrowserTimedOut):
            if not popup.is_done():
                button.click(timeout=_CLICK_RETRY_MS)
    return popup.value


def _select_oidc_method(page: Page, site: Site) -> None:
    """Select the OIDC auth method. Navigate by URL if the UI uses tabs or OIDC is already selected."""
    methods = page.locator(_METHOD_DROPDOWN)
    methods.or_(page.get_by_role("button", name=_SIGN_IN_LABEL)).first.wait_for()
    if methods.count() and methods.input_value() != _METHOD:
        methods.select_option(_METHOD)
    else:
        page.goto("about:blank")
        page.goto(f"{site.url}/ui/vault/auth?with={_METHOD}", wait_until="domcontentloaded")


def _is_auth_url_response(reply: Response, site: Site) -> bool:
    role = f'"{site.role}"' if site.role else ""
    return site.login_path in reply.url and role in (reply.request.post_data or "")


def landed(page: Page, site: Site) -> Greeted | Refused | Stuck:
    """Wait for the Vault UI to open or reject the login, and return the outcome."""
    refusals = page.locator(_ERROR_SELECTOR).filter(has_text=_LOGIN_FAILED)
    with suppress(NeverHappened):
        eventually(
            lambda: bool(refusals.count() or _SIGNED_IN_URL.search(page.url)),
            bool,
            expected="the Vault UI loads or rejects the login",
            timeouts=Timeouts(PAGE_TIMEOUT_SECONDS),
        )
    if not _SIGNED_IN_URL.search(page.url):
        message = read_visible_text(page, _ERROR_SELECTOR)
        if message:
            return Refused("Vault", message)
        return report_stuck(page, "the Vault UI did not load after the login")
    status, token_info = _request_with_token(page, held(page, site), _LOOKUP_SELF)
    name = (
        str(get_mapping(cast("JsonObject", token_info), "data").get("display_name", ""))
        if isinstance(token_info, dict)
        else ""
    )
    if status != OK or not name:
        return report_stuck(page, f"the token is not valid (HTTP {status})")
    return Greeted(name.partition("-")[2])


def is_administrator(page: Page, site: Site) -> bool | Stuck:
    """Return whether the user can list all policies. An invalid token is also denied, so the token is checked too."""
    credentials = held(page, site)
    is_allowed = interpret_access_status(
        page,
        "the list of policies",
        _request_with_token(page, credentials, "/v1/sys/policies/acl?list=true")[0],
        FORBIDDEN,
    )
    is_valid = accepts(page, site, credentials)
    if is_allowed is False and is_valid is not True:
        return is_valid or report_stuck(page, "the token used to list the policies is not valid")
    return is_allowed


def sign_out(page: Page, site: Site) -> None:
    """End the session with "Revoke token". "Log out" would leave the token valid until its TTL expires."""
    del site
    page.get_by_role("button", name="User menu").first.click()
    page.get_by_role("button", name="Revoke token").click()
    page.get_by_role("button", name=_CONFIRM_REVOKE_LABEL).click()
    page.wait_for_url(_LOGIN_URL, wait_until="commit")
    page.locator(_METHOD_DROPDOWN).or_(page.get_by_role("button", name=_SIGN_IN_LABEL)).first.wait_for()


def held(page: Page, site: Site) -> Held:
    """Return the token stored in the browser."""
    if not site.shows(page):
        page.goto(f"{site.url}/ui/", wait_until="domcontentloaded")
    return Held(token=str(page.evaluate(_READ_STORAGE_SCRIPT)))


def signed_in(page: Page, site: Site) -> bool | Stuck:
    """Return whether the browser has a valid token."""
    credentials = held(page, site)
    return accepts(page, site, credentials) if credentials else False


def accepts(page: Page, site: Site, held: Held) -> bool | Stuck:
    """Return whether Vault accepts this saved token."""
    del site
    return interpret_access_status(
        page, "the token itself", _request_with_token(page, held, _LOOKUP_SELF)[0], FORBIDDEN
    )


def _request_with_token(page: Page, held: Held, path: str) -> tuple[int, object]:
    return fetch_json(page, path, headers={"X-Vault-Token": held.token})
