"""Browser automation for the Vault and OpenBao UI (implements `Pages`). The identity provider opens in a popup.

The interface stores the token in the browser's local storage, as "vault-<method>☃<cluster>"; it is used from there
and never leaves the browser.
"""

from __future__ import annotations

import re
from contextlib import suppress
from typing import TYPE_CHECKING, cast

from clusterspec.jsonobjects import JsonObject, part
from clusterspec.probes.browser.outcomes import Greeted, Refused, Stuck
from clusterspec.probes.browser.session import SECONDS, BrowserTimedOut, place
from clusterspec.probes.browser.site import FORBIDDEN, OK, Held, Site, allowed, ask, halted
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually

if TYPE_CHECKING:
    from playwright.sync_api import Page, Response

_BUTTON = re.compile(r"sign in with", re.IGNORECASE)
_METHODS = "select[name=auth-method], select[name=selectedAuthMethod]"
"""Selectors for the auth method dropdown, up to Vault 1.19 and in later versions."""
_METHOD = "oidc"
_REVOKE = re.compile(r"^(revoke|confirm)$", re.IGNORECASE)
_COMPLAINTS = ".message-inline.is-danger, .message.is-danger, .hds-alert--color-critical"
_FINAL = "login failed"
"""The error text for a rejected authorization code. Other errors may be left over from an earlier click."""
_STORED = """() => Object.keys(localStorage).filter(key => key.startsWith("vault-")).map(key => {
    try { return JSON.parse(localStorage.getItem(key)).token; } catch { return null; }
}).find(Boolean) ?? "" """
_AGAIN = 10_000.0
"""Milliseconds until a click that opened no window is repeated once."""
_INSIDE = re.compile(r"/ui/vault/(?!auth|logout)")
_OUTSIDE = re.compile(r"/ui/vault/auth\b")
_SELF = "/v1/auth/token/lookup-self"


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
    page.wait_for_url(_OUTSIDE, wait_until="commit")
    with page.expect_response(lambda reply: _is_start(reply, site)):
        _choose(page, site)
        if site.role:
            page.locator("input[name=role]").fill(site.role)
    window = _opened(page)
    window.wait_for_load_state("domcontentloaded")
    return window


def _opened(page: Page) -> Page:
    """Click the sign-in button, retrying once, and return the popup window."""
    button = page.get_by_role("button", name=_BUTTON)
    with page.expect_popup() as opened:
        button.click()
        with suppress(BrowserTimedOut):
            if not opened.is_done():
                page.wait_for_event("popup", timeout=_AGAIN)
        # If the popup is merely slow, the button is disabled and the second click times out.
        with suppress(BrowserTimedOut):
            if not opened.is_done():
                button.click(timeout=_AGAIN)
    return opened.value


def _choose(page: Page, site: Site) -> None:
    """Select the OIDC auth method. Navigate by URL if the UI uses tabs or OIDC is already selected."""
    methods = page.locator(_METHODS)
    methods.or_(page.get_by_role("button", name=_BUTTON)).first.wait_for()
    if methods.count() and methods.input_value() != _METHOD:
        methods.select_option(_METHOD)
    else:
        page.goto("about:blank")
        page.goto(f"{site.url}/ui/vault/auth?with={_METHOD}", wait_until="domcontentloaded")


def _is_start(reply: Response, site: Site) -> bool:
    role = f'"{site.role}"' if site.role else ""
    return site.login_path in reply.url and role in (reply.request.post_data or "")


def landed(page: Page, site: Site) -> Greeted | Refused | Stuck:
    """Wait for the Vault UI to open or reject the login, and return the outcome."""
    refusals = page.locator(_COMPLAINTS).filter(has_text=_FINAL)
    with suppress(NeverHappened):
        eventually(
            lambda: bool(refusals.count() or _INSIDE.search(page.url)),
            bool,
            expected="Vault opens its pages or refuses the login",
            timeouts=Timeouts(SECONDS),
        )
    if not _INSIDE.search(page.url):
        said = " ".join(page.locator(_COMPLAINTS).all_inner_texts()).strip()
        if said:
            return Refused("Vault", said)
        return Stuck(place(page.url), page.title(), "Vault does not open its pages")
    status, found = _present(page, held(page, site), _SELF)
    name = (
        str(part(cast("JsonObject", found), "data").get("display_name", ""))
        if isinstance(found, dict)
        else ""
    )
    if status != OK or not name:
        return Stuck(place(page.url), page.title(), f"the token is not valid (HTTP {status})")
    return Greeted(name.partition("-")[2])


def is_administrator(page: Page, site: Site) -> bool | Stuck:
    """Return whether the user can list all policies. An invalid token is also denied, so the token is checked too."""
    mine = held(page, site)
    may = allowed(
        page, "the list of policies", _present(page, mine, "/v1/sys/policies/acl?list=true")[0], FORBIDDEN
    )
    good = accepts(page, site, mine)
    if may is False and good is not True:
        return good or halted(page, "the token used to list the policies is not valid")
    return may


def sign_out(page: Page, site: Site) -> None:
    """End the session with "Revoke token". "Log out" would leave the token valid until its TTL expires."""
    del site
    page.get_by_role("button", name="User menu").first.click()
    page.get_by_role("button", name="Revoke token").click()
    page.get_by_role("button", name=_REVOKE).click()
    page.wait_for_url(_OUTSIDE, wait_until="commit")
    page.locator(_METHODS).or_(page.get_by_role("button", name=_BUTTON)).first.wait_for()


def held(page: Page, site: Site) -> Held:
    """Return the token stored in the browser."""
    if not site.shows(page):
        page.goto(f"{site.url}/ui/", wait_until="domcontentloaded")
    return Held(token=str(page.evaluate(_STORED)))


def signed_in(page: Page, site: Site) -> bool | Stuck:
    """Return whether the browser has a valid token."""
    mine = held(page, site)
    return accepts(page, site, mine) if mine else False


def accepts(page: Page, site: Site, held: Held) -> bool | Stuck:
    """Return whether Vault accepts this saved token."""
    del site
    return allowed(page, "the token itself", _present(page, held, _SELF)[0], FORBIDDEN)


def _present(page: Page, held: Held, path: str) -> tuple[int, object]:
    return ask(page, path, headers={"X-Vault-Token": held.token})
