"""Drives authentik's login and logout pages with Playwright.

authentik runs a login as a "flow" of "stages" on a single page. Each stage is a Lit web component with an open shadow
DOM, which Playwright's selectors can search. The names come from authentik's source (web/src/flow/stages/*):

* ak-stage-identification asks for the username (`uidField`) and, if so configured, the `password`.
* ak-stage-password asks for the `password`.
* ak-stage-consent asks for consent.
* ak-stage-user-login asks whether to stay signed in.
* ak-stage-access-denied shows a rejection.

If the user may not access the application, the server renders authentik/policies/templates/policies/denied.html.
Newer releases use ak-stage-access-denied on that page too.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from clusterspec.probes.browser.outcomes import Refused, SignedIn, Stuck
from clusterspec.probes.browser.session import PAGE_TIMEOUT_SECONDS, BrowserTimedOut, host_of, strip_query

if TYPE_CHECKING:
    from playwright.sync_api import Locator, Page

# Select a control inside each stage, because the component itself may have no visible size.
_IDENTIFICATION = "ak-stage-identification input[name=uidField]"
_PASSWORD = "ak-stage-password input[name=password]"  # noqa: S105 - a CSS selector
_CONSENT = "ak-stage-consent button[type=submit]"
_STAY_SIGNED_IN = "ak-stage-user-login button[type=submit]"
_ERROR_MESSAGES = ".pf-m-error, .pf-c-alert.pf-m-danger .pf-c-alert__title, ak-form-element .pf-m-error"
_DENIED = (
    "ak-stage-access-denied ak-empty-state span, ak-stage-access-denied p, "
    ".pf-c-login__main-body p:has(.pf-icon-error-circle-o)"
)
_FLOW_PATHS = ("/if/flow/", "/application/o/authorize", "/flows/")
_POLL_MILLISECONDS = 250.0
"""Milliseconds between checks for a redirect, which no element of the page shows."""


def sign_in(page: Page, username: str, password: str) -> SignedIn | Refused | Stuck:
    """Complete the login stages until authentik redirects to the application or rejects the login."""
    provider_host, was_prompted, completed_stages = host_of(page.url), False, set[str]()
    if not _is_in_flow(page, provider_host):
        return SignedIn(asked=False)
    deadline = time.monotonic() + PAGE_TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        stage = _detect_next_stage(page, provider_host, completed_stages)
        if stage == "gone":
            return SignedIn(asked=was_prompted)
        if stage == "refused":
            return Refused("the identity provider", _read_error_message(page))
        if stage == _IDENTIFICATION:
            was_prompted = _submit_identification(page, username, password) or was_prompted
        elif stage == _PASSWORD:
            was_prompted = True
            page.locator(_PASSWORD).first.fill(password)
            page.locator(_PASSWORD).first.press("Enter")
        elif stage:
            page.locator(stage).first.click()
        completed_stages.add(stage)
    return Stuck(
        strip_query(page.url), page.title(), f"authentik's flow did not end within {PAGE_TIMEOUT_SECONDS:g} s"
    )


def _submit_identification(page: Page, username: str, password: str) -> bool:
    """Fill the first stage; return whether it asked for the password too."""
    page.locator(_IDENTIFICATION).first.fill(username)
    password_input = page.locator("ak-stage-identification input[name=password]")
    has_password = password_input.count() > 0
    if has_password:
        password_input.first.fill(password)
    page.locator(_IDENTIFICATION).first.press("Enter")
    return has_password


def _detect_next_stage(page: Page, provider_host: str, completed_stages: set[str]) -> str:
    """Return the selector of the next visible stage that has not been completed.

    Otherwise return "refused" if an error is shown, "gone" if the browser has left the flow, or "" to keep waiting.
    """
    stages = [
        selector
        for selector in (_PASSWORD, _CONSENT, _STAY_SIGNED_IN, _IDENTIFICATION)
        if selector not in completed_stages
    ]
    if not _is_in_flow(page, provider_host):
        return "gone"
    try:
        _locate_visible(page, ", ".join((*stages, _ERROR_MESSAGES, _DENIED))).first.wait_for(
            timeout=_POLL_MILLISECONDS
        )
    except BrowserTimedOut:
        return "" if _is_in_flow(page, provider_host) else "gone"
    if _locate_visible(page, f"{_ERROR_MESSAGES}, {_DENIED}").count():
        return "refused"
    return next((selector for selector in stages if _locate_visible(page, selector).count()), "")


def _locate_visible(page: Page, selector: str) -> Locator:
    return page.locator(selector).filter(visible=True)


def _is_in_flow(page: Page, provider_host: str) -> bool:
    return (
        not page.is_closed()
        and host_of(page.url) == provider_host
        and any(part in page.url for part in _FLOW_PATHS)
    )


def _read_error_message(page: Page) -> str:
    denied = _locate_visible(page, _DENIED)
    messages = (denied if denied.count() else _locate_visible(page, _ERROR_MESSAGES)).all_inner_texts()
    return " ".join(" ".join(dict.fromkeys(messages)).split())


def asks(page: Page) -> bool:
    """Return whether authentik asks the user to sign in."""
    if not any(part in page.url for part in _FLOW_PATHS):
        return False
    _locate_visible(page, f"{_IDENTIFICATION}, {_PASSWORD}").first.wait_for()
    return True


def sign_out(page: Page, issuer: str, client_id: str, back: str) -> None:
    """Sign out with authentik's default invalidation flow, which needs no confirmation.

    The issuer's …/end-session/ endpoint only ends the application's part of the session, and does nothing on a second
    visit.
    """
    del client_id, back
    base = issuer.partition("/application/")[0]
    response = page.goto(f"{base}/flows/-/default/invalidation/", wait_until="domcontentloaded")
    flow = response.url if response else page.url
    # A script on the page runs the logout flow and then navigates away, so wait for that navigation.
    page.wait_for_url(lambda url: urlsplit(url).path != urlsplit(flow).path, wait_until="commit")
