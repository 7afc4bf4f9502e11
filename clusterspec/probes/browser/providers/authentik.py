"""The login paths and logout procedure of authentik. The login engine completes the stages of its flows."""

from urllib.parse import urlsplit

lazy from playwright.sync_api import Page

from clusterspec.probes.browser.providers.flow import complete_flow
lazy from clusterspec.probes.browser.outcomes import Refused, SignedIn, Stuck

# Select a control inside each stage, because the component itself may have no visible size.
_LOGIN_FIELDS = "ak-stage-identification input[name=uidField], ak-stage-password input[name=password]"
_FLOW_PATHS = ("/if/flow/", "/application/o/authorize", "/flows/")


def sign_in(page: Page, username: str, password: str) -> SignedIn | Refused | Stuck:
    """Complete the login stages until authentik redirects to the application or rejects the login."""
    return complete_flow(page, username, password, _FLOW_PATHS)


def asks(page: Page) -> bool:
    """Return whether authentik asks the user to sign in."""
    if not any(part in page.url for part in _FLOW_PATHS):
        return False
    page.locator(_LOGIN_FIELDS).filter(visible=True).first.wait_for()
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
