"""Performs an application's logins from a description of its endpoints, over HTTP and in a browser.

The description is a `[relying_parties]` table, or part of an adapter. An adapter subclasses `EndpointApi` and
`EndpointPages` for behaviour that a table cannot express.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass
from http import HTTPStatus
from urllib.parse import quote, unquote
lazy from pathlib import Path

lazy import jmespath
lazy from playwright.sync_api import Page as Window

from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.browser.elements import read_visible_text
from clusterspec.probes.browser.outcomes import Greeted, Refused, Stuck
from clusterspec.probes.browser.site import Held, Site, cookies_for, is_sent_to, report_stuck, restore_cookies
from clusterspec.probes.oidc import relying_party as parties
from clusterspec.probes.oidc.pages import extract_text
from clusterspec.probes.oidc.relying_party import (
    NOT_FOUND,
    OK,
    Access,
    Account,
    Party,
    Refusal,
    SignedIn,
    Start,
)
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web.bodies import parse_json
from clusterspec.probes.web.http import REDIRECTS
lazy from clusterspec.probes.products.application import AdminClient
lazy from clusterspec.probes.vantage import Vantage

_COOKIE_PLACEHOLDER = re.compile(r"\{cookie\.([^{}]+)\}")
# A browser hides the status of a redirect that it does not follow.
_FETCH_SCRIPT = """async ([url, options]) => {
    const reply = await fetch(url, {...options, redirect: "manual", cache: "no-store"});
    return [reply.type === "opaqueredirect" ? 302 : reply.status, await reply.text()];
}"""


@dataclass(frozen=True, slots=True)
class Endpoint:
    """A request in a user's session, and how to read its response. See the inventory's `EndpointSpec`."""

    path: str
    method: str = "GET"
    headers: tuple[str, ...] = ()
    json: str | None = None
    pattern: str | None = None
    cookie: str | None = None
    denied: tuple[int, ...] = (401, 403)

    def build_headers(self, cookies: Mapping[str, str]) -> dict[str, str]:
        """Return the request's headers, with the values of the cookies that they refer to."""
        headers = (header.partition(":") for header in self.headers)
        return {
            name: _COOKIE_PLACEHOLDER.sub(lambda match: cookies.get(match[1], ""), value).strip()
            for name, _, value in headers
        }

    def read[T: (str, bool)](self, kind: type[T], status: int, text: str, cookies: Mapping[str, str]) -> T:
        """Return the username or flag in a response; "" or False for a denial. Raises ValueError if inconclusive."""
        request = f"{self.method} {self.path}"
        if status in self.denied or (status in REDIRECTS and HTTPStatus.FOUND in self.denied):
            return kind()
        if not OK <= status < HTTPStatus.MULTIPLE_CHOICES:
            denials = ", ".join(map(str, self.denied))
            raise ValueError(f"{request} returned HTTP {status}; expected success, or a denial ({denials})")
        value: object = True
        if self.json:
            value = None
            with suppress(ValueError):  # not JSON, or a function's argument has another type
                value = jmespath.search(self.json, parse_json(text))
        elif self.pattern:
            match = re.search(self.pattern, text)
            value = bool(match) if kind is bool else match and (match[1] or None)
        elif self.cookie:
            value = unquote(cookies.get(self.cookie, "")).strip('"') or None
        if not isinstance(value, kind):
            expected = "true or false" if kind is bool else "a username"
            source = self.json or self.pattern or self.cookie
            raise ValueError(f"{request} returned HTTP {status}, but `{source}` is not {expected}")  # noqa: TRY004 - the response is wrong
        return value


@dataclass(frozen=True, slots=True)
class Endpoints:
    """The endpoints of the application `name`."""

    name: str
    whoami: Endpoint
    is_admin: Endpoint | None = None
    logout: Endpoint | None = None


class EndpointApi:
    """Implements `application.LoginApi` for an application whose session is a cookie.

    `find_error` returns the error message of the page on which a login ended, or "".
    """

    def __init__(
        self,
        endpoints: Endpoints,
        account: Callable[..., Account | None],
        remove: Callable[..., None],
        errors: Mapping[str, str] | None = None,
        find_error: Callable[[Page], str] = lambda _page: "",
    ) -> None:
        self.endpoints, self.account, self.remove = endpoints, account, remove
        self.ERRORS, self.find_error = errors or {}, find_error

    def begin(self, walker: LoginSession, party: Party) -> Start | Page | NetworkFailure:
        """Start an OIDC login, and return the authorization request."""
        return parties.parse_login_start(walker.get(party.login_start))

    def finish(self, walker: LoginSession, url: str) -> SignedIn | Refusal | NetworkFailure:
        """Complete the login at the callback URL."""
        page = walker.follow(walker.get(url), lambda location: host_of(location) != host_of(url))
        if isinstance(page, NetworkFailure):
            return page
        user, error = self.session(walker, host_of(url)), self.find_error(page)
        if isinstance(user, NetworkFailure):
            return user
        if user and not error:
            return SignedIn(user)
        message = error or parties.extract_error_text(page.json) or extract_text(page.text, "title")
        return Refusal(page.status, message, user, parties.match_reason(message, self.ERRORS))

    def session(self, walker: LoginSession, host: str) -> str | NetworkFailure:
        """Return the signed-in user, or "" if there is no session."""
        whoami = self.endpoints.whoami
        cookies = {
            cookie.name: cookie.value or "" for cookie in walker.jar if is_sent_to(cookie.domain, host)
        }
        page = walker.send(whoami.method, f"https://{host}{whoami.path}", whoami.build_headers(cookies))
        try:
            return (
                page
                if isinstance(page, NetworkFailure)
                else whoami.read(str, page.status, page.text, cookies)
            )
        except ValueError as error:
            raise parties.build_response_error("the signed-in user", walker.vantage, error) from None


@dataclass(frozen=True, slots=True)
class AccountEndpoint:
    """The path of the account `{user}` in an admin API. The methods are those of `application.LoginApi`."""

    path: str

    def account(
        self, vantage: Vantage, host: str, username: str, access: Access | None, roots: Path | None
    ) -> Account | None:
        """Return an account with only its username, or None if it does not exist."""
        url = f"https://{host}{self.path.replace('{user}', quote(username, safe=''))}"
        page = LoginSession(vantage, roots).get(url, _authorize(access) if access else {})
        # An application's own 404 response is JSON; any other 404 comes from a proxy.
        if isinstance(page, Page) and page.status == NOT_FOUND and page.json is not None:
            return None
        if not isinstance(page, Page) or page.status != OK or username not in str(page.json):
            raise parties.build_admin_error(f"the account {username} at {host}", vantage, page)
        return Account(username, "", administrator=False)

    def remove(self, administration: AdminClient, username: str) -> None:
        """Remove an account if it exists."""
        path, headers = (
            self.path.replace("{user}", quote(username, safe="")),
            _authorize(administration.access),
        )
        administration.call("DELETE", path, headers=headers, expected=(OK, 202, 204, NOT_FOUND))


def _authorize(access: Access) -> dict[str, str]:
    if access.name:
        return parties.basic_auth_header(access)
    return {"Authorization": f"Bearer {access.secret.reveal()}"}


class EndpointPages:
    """Implements `Pages` for an application whose session is a cookie."""

    def __init__(self, endpoints: Endpoints) -> None:
        self.endpoints = endpoints

    def begin(self, page: Window, site: Site) -> Window | Stuck:
        """Start a login by opening the login URL."""
        response = page.goto(site.login_start, wait_until="domcontentloaded")
        if site.shows(page) and response and not response.ok:
            return report_stuck(page, f"the login URL returned HTTP {response.status}")
        return page

    def landed(self, page: Window, site: Site) -> Greeted | Refused | Stuck:
        """Return the outcome of a login after the identity provider has redirected back."""
        name = self.endpoints.name
        if not site.shows(page):
            return report_stuck(page, f"{name} was not reached")
        if user := self._ask(page, site, self.endpoints.whoami, str):
            return user if isinstance(user, Stuck) else Greeted(user)
        if message := self.find_error(page):
            return Refused(name, message)
        text = redact_and_truncate(read_visible_text(page, "body"), 200)
        return report_stuck(page, f"{name} has no session for the user, and shows {text!r}")

    def find_error(self, page: Window) -> str:
        """Return the error message of the page on which a login ended, or ""."""
        return read_visible_text(page, "[role=alert]")

    def is_administrator(self, page: Window, site: Site) -> bool | Stuck:
        """Return whether the user is an administrator. As a control, an anonymous user must not be one."""
        endpoint = self.endpoints.is_admin
        if endpoint is None:
            return report_stuck(page, "the application's table has no `is_admin`")
        is_admin = self._ask(page, site, endpoint, bool)
        if is_admin is True and self._ask(page, site, endpoint, bool, anonymous=True) is True:
            return report_stuck(page, f"`is_admin` ({endpoint.path}) is also true for an anonymous user")
        return is_admin

    def sign_out(self, page: Window, site: Site) -> None:
        """End the session."""
        if self.endpoints.logout:
            _fetch(page, site, self.endpoints.logout)

    def held(self, page: Window, site: Site) -> Held:
        """Return the browser's session cookies for the application."""
        return cookies_for(page, site)

    def signed_in(self, page: Window, site: Site) -> bool | Stuck:
        """Return whether the browser has a valid session."""
        user = self._ask(page, site, self.endpoints.whoami, str)
        return user if isinstance(user, Stuck) else bool(user)

    def accepts(self, page: Window, site: Site, held: Held) -> bool | Stuck:
        """Return whether the application accepts these saved session cookies."""
        with restore_cookies(page, held):
            return self.signed_in(page, site)

    def _ask[T: (str, bool)](
        self, page: Window, site: Site, endpoint: Endpoint, kind: type[T], *, anonymous: bool = False
    ) -> T | Stuck:
        try:
            return endpoint.read(kind, *_fetch(page, site, endpoint, anonymous=anonymous))
        except ValueError as error:
            return report_stuck(page, str(error))


def _fetch(
    page: Window, site: Site, endpoint: Endpoint, *, anonymous: bool = False
) -> tuple[int, str, dict[str, str]]:
    """Send a request from the application's origin; return the status, the body and the application's cookies.

    It is sent from an empty tab, because a real page may start another login, navigate away or forbid the request.
    """
    held = () if anonymous else cookies_for(page, site).cookies
    cookies = {cookie.get("name", ""): cookie.get("value", "") for cookie in held}
    options = {
        "method": endpoint.method,
        "headers": endpoint.build_headers(cookies),
        "credentials": "omit" if anonymous else "same-origin",
    }
    with closing(page.context.new_page()) as tab:
        empty_url = f"{site.url}/clusterspec-empty-page"
        tab.route(
            empty_url,
            lambda route: route.fulfill(content_type="text/html", body="<link rel=icon href=data:,>"),
        )
        tab.goto(empty_url)
        status, text = tab.evaluate(_FETCH_SCRIPT, [site.url + endpoint.path, options])
    return status, text, cookies
