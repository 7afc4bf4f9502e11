"""Vault's (and OpenBao's) user interface: the identity provider opens in a second window, which then closes.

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
"""The choice of a method until 1.19, and since."""
_METHOD = "oidc"
_REVOKE = re.compile(r"^(revoke|confirm)$", re.IGNORECASE)
_COMPLAINTS = ".message-inline.is-danger, .message.is-danger, .hds-alert--color-critical"
_FINAL = "login failed"
"""How the server's refusal of a code reads. Any other complaint may be about an earlier click."""
_STORED = """() => Object.keys(localStorage).filter(key => key.startsWith("vault-")).map(key => {
    try { return JSON.parse(localStorage.getItem(key)).token; } catch { return null; }
}).find(Boolean) ?? "" """
_AGAIN = 10_000.0
"""Milliseconds until a click that opened no window is repeated once."""
_INSIDE = re.compile(r"/ui/vault/(?!auth|logout)")
_OUTSIDE = re.compile(r"/ui/vault/auth\b")
_SELF = "/v1/auth/token/lookup-self"


def begin(page: Page, site: Site) -> Page | Stuck:
    """See `Pages.begin`. Without a session the front page shows the choice of a method.

    The interface requests the provider's address half a second after each change of the role; a click before the
    answer has no effect.
    """
    # A full page load: between its own pages the interface may only replace the content.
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
    """Click the button and return the window that opens, by whichever click."""
    button = page.get_by_role("button", name=_BUTTON)
    with page.expect_popup() as opened:
        button.click()
        with suppress(BrowserTimedOut):
            if not opened.is_done():
                page.wait_for_event("popup", timeout=_AGAIN)
        # If the first click's window is only late, the button accepts no second one.
        with suppress(BrowserTimedOut):
            if not opened.is_done():
                button.click(timeout=_AGAIN)
    return opened.value


def _choose(page: Page, site: Site) -> None:
    """Choose the method; by its URL where methods have tabs, or where it is already selected."""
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
    """See `Pages.landed`."""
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
    """See `Pages.is_administrator`: the list of all policies. An invalid token is refused too."""
    mine = held(page, site)
    may = allowed(
        page, "the list of policies", _present(page, mine, "/v1/sys/policies/acl?list=true")[0], FORBIDDEN
    )
    good = accepts(page, site, mine)
    if may is False and good is not True:
        return good or halted(page, "the token of the request for the list of policies is not valid")
    return may


def sign_out(page: Page, site: Site) -> None:
    """See `Pages.sign_out`: "Revoke token". After "Log out" the token would stay valid until its TTL ends."""
    del site
    page.get_by_role("button", name="User menu").first.click()
    page.get_by_role("button", name="Revoke token").click()
    page.get_by_role("button", name=_REVOKE).click()
    page.wait_for_url(_OUTSIDE, wait_until="commit")
    page.locator(_METHODS).or_(page.get_by_role("button", name=_BUTTON)).first.wait_for()


def held(page: Page, site: Site) -> Held:
    """See `Pages.held`."""
    if not site.shows(page):
        page.goto(f"{site.url}/ui/", wait_until="domcontentloaded")
    return Held(token=str(page.evaluate(_STORED)))


def signed_in(page: Page, site: Site) -> bool | Stuck:
    """See `Pages.signed_in`: whether the window has a valid token."""
    mine = held(page, site)
    return accepts(page, site, mine) if mine else False


def accepts(page: Page, site: Site, held: Held) -> bool | Stuck:
    """See `Pages.accepts`."""
    del site
    return allowed(page, "the token itself", _present(page, held, _SELF)[0], FORBIDDEN)


def _present(page: Page, held: Held, path: str) -> tuple[int, object]:
    return ask(page, path, headers={"X-Vault-Token": held.token})
