"""Sign in to an application through its identity provider in a browser, and sign out again.

`application` and `provider` drive the pages of the two products. The results are defined in
`probes.browser.outcomes`.
"""

import time
from dataclasses import dataclass
from typing import cast

from clusterspec.probes import deadlines
from clusterspec.probes.browser.outcomes import Landed, Refused, SignedIn, Stuck
from clusterspec.probes.browser.session import (
    PAGE_TIMEOUT_SECONDS,
    BrowserError,
    BrowserTimedOut,
    Visitor,
    strip_query,
)
from clusterspec.probes.browser.site import report_stuck
from clusterspec.probes.outcomes import NetworkFailure
lazy from clusterspec.probes.browser.providers import Provider
lazy from clusterspec.probes.browser.site import Pages, Site

Outcome = Landed | Refused | Stuck | NetworkFailure


@dataclass(frozen=True, slots=True)
class SignedOut:
    """The state that was observed after a sign-out.

    Attributes:
        known: Whether the browser is still signed in to the application.
        good: Whether the application still accepts the cookies or token of the old session.
        asked: Whether the identity provider asks for the password at the next login.

    """

    known: bool
    good: bool
    asked: bool

    def __str__(self) -> str:
        window = "still has a session" if self.known else "has no session"
        old = "accepts" if self.good else "rejects"
        provider = "asks" if self.asked else "does not ask"
        return f"the application {window} and {old} the old session; the identity provider {provider} for the password"


def sign_in(
    visitor: Visitor, application: Pages, provider: Provider, site: Site, username: str, password: str
) -> Outcome:
    """Sign in to an application, waiting at most about `PAGE_TIMEOUT_SECONDS` for each page.

    Raises CannotObserve if the machine through which the browser connects is unavailable.
    """
    started_at = time.monotonic()
    try:
        signed_in = _authenticate(visitor, application, provider, site, username, password)
        if not isinstance(signed_in, SignedIn):
            return signed_in
        user = application.landed(visitor.page, site)
        if isinstance(user, Refused | Stuck):
            return user
        seconds = time.monotonic() - started_at
        administrator = application.is_administrator(visitor.page, site)
    except BrowserError as error:
        return _classify_browser_error(visitor, error)
    visit = visitor.look()
    if isinstance(visit, NetworkFailure) or isinstance(administrator, Stuck):
        return visit if isinstance(visit, NetworkFailure) else cast("Stuck", administrator)
    return Landed(user.username, user.email, administrator, signed_in.asked, seconds)


def _authenticate(
    visitor: Visitor, application: Pages, provider: Provider, site: Site, username: str, password: str
) -> SignedIn | Refused | Stuck | NetworkFailure:
    """Enter the password at the identity provider, unless its certificate is not trusted."""
    window = application.begin(visitor.page, site)
    if isinstance(window, Stuck):
        return window
    return visitor.check_tls_trust(window.url) or provider.sign_in(window, username, password)


def sign_out(
    visitor: Visitor, application: Pages, provider: Provider, site: Site, issuer: str, client_id: str
) -> SignedOut | Stuck | NetworkFailure:
    """Sign out of an application and of the identity provider, and check that both sessions have ended.

    The old cookies or token are sent again afterwards: deleting them in the browser does not invalidate them.
    """
    try:
        return _sign_out_and_verify(visitor, application, provider, site, issuer, client_id)
    except BrowserError as error:
        return _classify_browser_error(visitor, error)


def _sign_out_and_verify(
    visitor: Visitor, application: Pages, provider: Provider, site: Site, issuer: str, client_id: str
) -> SignedOut | Stuck:
    was_signed_in = application.signed_in(visitor.page, site)
    old_session = application.held(visitor.page, site)
    if isinstance(was_signed_in, Stuck):
        return was_signed_in
    if not (was_signed_in and old_session):
        return report_stuck(visitor.page, "there is no session to sign out of")
    application.sign_out(visitor.page, site)
    provider.sign_out(visitor.page, issuer, client_id, f"{site.url}/")
    has_session = application.signed_in(visitor.page, site)
    accepts_old_session = application.accepts(visitor.page, site, old_session)
    prompts_for_password = False
    if has_session is not True:
        prompts_for_password = _is_password_requested(visitor, application, provider, site)
    if isinstance(has_session, Stuck):
        return has_session
    if isinstance(accepts_old_session, Stuck):
        return accepts_old_session
    if isinstance(prompts_for_password, Stuck):
        return prompts_for_password
    return SignedOut(has_session, accepts_old_session, prompts_for_password)


def _is_password_requested(
    visitor: Visitor, application: Pages, provider: Provider, site: Site
) -> bool | Stuck:
    """Start another login; return whether the identity provider asks for the password."""
    window = application.begin(visitor.page, site)
    if isinstance(window, Stuck):
        return window
    prompts_for_password = provider.asks(window)
    if window is not visitor.page:
        window.close()
    return prompts_for_password


def _classify_browser_error(visitor: Visitor, error: BrowserError) -> Stuck | NetworkFailure:
    if isinstance(error, BrowserTimedOut):
        deadlines.record_expiry(PAGE_TIMEOUT_SECONDS)
        reason = error.message.splitlines()[0]
        open_pages = [page for page in visitor.context.pages if not page.is_closed()]
        last_page = open_pages[-1] if open_pages else visitor.page
        return Stuck(strip_query(last_page.url), last_page.title() if open_pages else "", reason)
    return visitor.failure(error)
