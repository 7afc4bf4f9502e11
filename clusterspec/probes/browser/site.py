"""The interface and shared helpers for driving an application's web UI in SSO tests.

Functions return a `Stuck` value if the browser reaches an unexpected page and cannot continue.
"""

from __future__ import annotations

from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any, Protocol, cast
from urllib.parse import urlsplit
lazy from collections.abc import Generator, Mapping

lazy from playwright.sync_api import Cookie, Page

from clusterspec.probes.browser.outcomes import Stuck
from clusterspec.probes.browser.session import strip_query
lazy from clusterspec.core.jsonobjects import JsonObject
lazy from clusterspec.probes.browser.outcomes import Greeted, Refused

OK, UNAUTHORIZED, FORBIDDEN = 200, 401, 403
_FETCH_SCRIPT = """async ([url, method, headers, body]) => {
    const reply = await fetch(url, {method, headers, body, credentials: "same-origin"});
    const text = await reply.text();
    let json = null;
    try { json = JSON.parse(text); } catch { /* not JSON */ }
    return [reply.status, json];
}"""
_NO_HEADERS: Mapping[str, str] = {}


@dataclass(frozen=True, slots=True)
class Site:
    """Where to sign in to an application.

    `login_start` is the URL that starts a login. `role` is for Vault's OIDC auth method, and "" for other
    applications.
    """

    login_start: str
    role: str = ""

    @property
    def url(self) -> str:
        """The application's base URL, without a path."""
        parts = urlsplit(self.login_start)
        return f"{parts.scheme}://{parts.netloc}"

    @property
    def host(self) -> str:
        """The application's hostname."""
        return urlsplit(self.login_start).hostname or ""

    @property
    def login_path(self) -> str:
        """The path of the URL that starts a login."""
        return urlsplit(self.login_start).path

    def shows(self, page: Page) -> bool:
        """Whether the window shows the application."""
        return page.url.startswith(f"{self.url}/")

    def front(self, page: Page) -> Stuck | None:
        """Open the front page and return `Stuck` on an HTTP error. A redirect to the identity provider is allowed."""
        response = page.goto(f"{self.url}/", wait_until="domcontentloaded")
        status = response.status if response else 0
        return (
            report_stuck(page, f"its front page is HTTP {status}")
            if self.shows(page) and status != OK
            else None
        )


@dataclass(frozen=True, slots=True)
class Held:
    """A browser's session credentials for an application: cookies or a stored token. Both are hidden from repr.

    They are saved so that they can be tried again after a logout.
    """

    cookies: tuple[Cookie, ...] = field(default=(), repr=False)
    token: str = field(default="", repr=False)

    def __bool__(self) -> bool:
        return bool(self.cookies or self.token)


class Pages(Protocol):
    """A driver for one application's pages. Every call has a timeout, and may raise Playwright's Error."""

    def begin(self, page: Page, site: Site) -> Page | Stuck:
        """Open the front page while signed out and start an SSO login. Return the page or popup with the login."""
        ...

    def landed(self, page: Page, site: Site) -> Greeted | Refused | Stuck:
        """Return the signed-in user, after the identity provider redirected the window back."""
        ...

    def is_administrator(self, page: Page, site: Site) -> bool | Stuck:
        """Request something that only administrators may have; return whether it was allowed or refused."""
        ...

    def sign_out(self, page: Page, site: Site) -> None:
        """End the session, as a user does; a redirect to the identity provider is not followed further."""
        ...

    def held(self, page: Page, site: Site) -> Held:
        """Return the browser's current session cookies or token for the application."""
        ...

    def signed_in(self, page: Page, site: Site) -> bool | Stuck:
        """Whether the application accepts the window's session."""
        ...

    def accepts(self, page: Page, site: Site, held: Held) -> bool | Stuck:
        """Whether the application still accepts the old credentials `held`. They are removed again afterwards."""
        ...


def cookies_for(page: Page, site: Site) -> Held:
    """Return the cookies that the window sends to the site, on any path."""
    cookies = page.context.cookies()
    return Held(tuple(cookie for cookie in cookies if is_sent_to(cookie.get("domain", ""), site.host)))


def is_sent_to(cookie_domain: str, host: str) -> bool:
    """Return whether a cookie is for this host. A leading dot includes the subdomains."""
    return f".{host}".endswith(cookie_domain) if cookie_domain.startswith(".") else host == cookie_domain


@contextmanager
def restore_cookies(page: Page, held: Held) -> Generator[None]:
    """Restore old cookies inside the block, then delete them and any replacements."""
    page.context.add_cookies(cast("Any", list(held.cookies)))
    try:
        yield
    finally:
        for cookie in held.cookies:
            page.context.clear_cookies(
                name=cookie.get("name"), domain=cookie.get("domain"), path=cookie.get("path")
            )


def interpret_access_status(page: Page, what: str, status: int, refused: int) -> bool | Stuck:
    """Return True for HTTP 200, False for the status `refused`, and `Stuck` for any other status.

    `what` describes the request in the error message.
    """
    if status in {OK, refused}:
        return status == OK
    return report_stuck(page, f"{what}: HTTP {status}, expected {OK} or {refused}")


def report_stuck(page: Page, because: str) -> Stuck:
    """Return a `Stuck` outcome for the current page."""
    return Stuck(strip_query(page.url), page.title(), because)


def follow_link(page: Page, selector: str, called: str) -> Stuck | None:
    """Click a link and wait for the next page. If it is missing, return `Stuck` with the link name `called`."""
    link = page.locator(selector).filter(visible=True)
    if not link.count():
        return report_stuck(page, f"there is no link {called}")
    with page.expect_navigation(wait_until="domcontentloaded"):
        link.first.click(no_wait_after=True)
    return None


def fetch_json(
    page: Page,
    path: str,
    *,
    method: str = "GET",
    headers: Mapping[str, str] = _NO_HEADERS,
    body: str | None = None,
) -> tuple[int, JsonObject | list[Any] | None]:
    """Call `fetch` in the page, with its cookies. Return the status and the JSON body (None if not JSON)."""
    status, document = cast(
        "tuple[int, Any]", page.evaluate(_FETCH_SCRIPT, [path, method, dict(headers), body])
    )
    return status, document
