"""Find a website's login by following its redirects and links as an anonymous visitor.

No knowledge of the website, proxy or provider is assumed. Only GET requests are sent.

A login leads either to an OIDC authorization request or to a portal, the login page of an authenticating proxy.
"""

from __future__ import annotations

import re
from base64 import b64encode
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from urllib.parse import parse_qs, unquote, urlsplit
lazy from pathlib import Path

from clusterspec.probes.oidc import offers
from clusterspec.probes.oidc.offers import Offer, Outline
from clusterspec.probes.oidc.relying_party import Start, parse_authorization_request
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of, strip_query
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import authorities
from clusterspec.probes.web import redirects
lazy from clusterspec.probes.vantage import Vantage

BROWSER_HEADERS: Mapping[str, str] = {"Accept": "text/html,*/*;q=0.8", "Accept-Language": "en"}
"""Browser-like headers. Proxies redirect browsers to the login, but return 401 to other clients."""
MAX_REDIRECTS = 10
_MAX_CLICKS = 2
"""The link depth to follow: from the front page to the login page, and from there to the provider."""
_MAX_LINKS_PER_PAGE = 3
_TIMEOUT_SECONDS = 10.0
_INTERNAL_HOST = re.compile(r"[^.]*|.*\.svc(?:\.cluster\.local)?\.?|.*\.localhost|127\.[\d.]+|0\.0\.0\.0")


@dataclass(frozen=True, slots=True)
class Entrance:
    """The login that an anonymous visitor finds at a URL.

    Attributes:
        answer: The final response after redirects.
        login: The URL of the authorization request or portal, or "" if none was found.
        dead_end: The error that an SSO link led to, if any.
        needs_browser: Whether a login on the page requires JavaScript or a POST request.
        cookies: The names of the cookies that the website set.

    """

    url: str
    answer: Page | NetworkFailure
    login: str = field(default="", repr=False)
    dead_end: Page | NetworkFailure | None = None
    needs_browser: bool = False
    cookies: tuple[str, ...] = ()

    @property
    def host(self) -> str:
        """The host of the website."""
        return host_of(self.url)

    @property
    def provider(self) -> str:
        """The host that the website's login leads to; "" if there is no login."""
        return host_of(self.login)

    @property
    def request(self) -> Start | None:
        """The authorization request; None without a login, and for a portal."""
        return parse_authorization_request(self.login) if is_authorization_request(self.login) else None

    @property
    def outage(self) -> Page | NetworkFailure | None:
        """The failure that keeps a visitor from finding a login; None if there is none."""
        if self.login:
            return None
        return self.answer if is_outage(self.answer) else self.dead_end

    def __str__(self) -> str:
        if self.login:
            request = self.request
            client = f" as the client {request.client_id!r}" if request else ""
            return f"{strip_query(self.url)} leads to {strip_query(self.login)}{client}"
        if self.dead_end is not None:
            return f"the login that {strip_query(self.url)} offers ends with {self.dead_end}"
        without = " without a browser" if self.needs_browser else ""
        return f"{strip_query(self.url)} leads to no provider{without}: {self.answer}"


@dataclass(frozen=True, slots=True)
class Stranger:
    """An anonymous visitor.

    Attributes:
        vantage: The machine or network from which requests are sent. Methods raise CannotObserve if it is unusable.
        named_roots: A PEM file of trusted CAs, or None for this machine's CAs.
        hosts: The hostnames that the cluster publishes or the inventory lists.

    """

    vantage: Vantage
    named_roots: Path | None
    hosts: frozenset[str]
    timeout: float = _TIMEOUT_SECONDS

    @property
    def roots(self) -> Path:
        """The PEM file of trusted CAs."""
        return authorities.trusted_ca_file(self.named_roots)

    def may_ask(self, host: str) -> bool:
        """Whether a host is in `hosts` or shares a parent domain with one, as a misspelt hostname would."""
        domain = host.partition(".")[2]
        is_sibling = "." in domain and any(known.partition(".")[2] == domain for known in self.hosts)
        return host in self.hosts or (is_sibling and not is_cluster_internal(host))

    def walker(self) -> LoginSession:
        """Return a client without cookies."""
        return LoginSession(self.vantage, self.roots, timeout=self.timeout)

    def page(self, url: str, headers: Mapping[str, str] | None = None) -> Page | NetworkFailure:
        """Request a URL and follow the redirects within its host, but none to a provider."""
        return _follow_within_host(self.walker(), url, headers or {})

    def is_served(self, url: str) -> bool:
        """Whether a visitor without a cookie gets a page of this host, even if it is only a login page."""
        response = self.page(url)
        return (
            isinstance(response, Page)
            and response.status < HTTPStatus.MULTIPLE_CHOICES
            and not get_redirect_target(response)
        )

    def entrance(self, url: str) -> Entrance:
        """Find a website's login, with at most about a dozen requests for each link that is followed."""
        walker = self.walker()
        entrance = self._find_login(walker, url, _MAX_CLICKS, {strip_query(url)})
        cookies = {
            cookie.name for cookie in walker.jar if f".{host_of(url)}".endswith(cookie.domain.lstrip("."))
        }
        return replace(entrance, cookies=tuple(sorted(cookies)))

    def _find_login(self, walker: LoginSession, url: str, clicks: int, visited: set[str]) -> Entrance:
        """Look for a login in a URL's redirects, then behind its page's login links, at most `clicks` links deep."""
        response, portal = self._follow_redirects(walker, url)
        if isinstance(response, NetworkFailure):
            return Entrance(url, response, portal)
        if is_authorization_request(get_redirect_target(response)):
            return Entrance(url, response, get_redirect_target(response))
        if get_redirect_target(response) or is_outage(response):  # no page to search for links
            return Entrance(url, response, portal)
        page = offers.parse_outline(response.text, response.url)
        entrance = Entrance(url, response, portal, needs_browser=_needs_browser(page, response.host))
        visited.add(strip_query(response.url))
        for offer in _list_login_links(page, response.host)[:_MAX_LINKS_PER_PAGE] if clicks else ():
            if is_authorization_request(offer.url):
                return replace(entrance, login=offer.url)
            if strip_query(offer.url) in visited:
                continue
            visited.add(strip_query(offer.url))
            linked_entrance = self._find_login(walker, offer.url, clicks - 1, visited)
            if linked_entrance.login:
                return replace(entrance, login=linked_entrance.login, dead_end=None)
            is_sso_link = offers.rank_login_control(offer.label, offer.url) == offers.SINGLE_SIGN_ON
            dead_end = linked_entrance.outage if is_sso_link else linked_entrance.dead_end
            needs_browser = entrance.needs_browser or linked_entrance.needs_browser
            entrance = replace(entrance, dead_end=entrance.dead_end or dead_end, needs_browser=needs_browser)
        return entrance

    def _follow_redirects(self, walker: LoginSession, url: str) -> tuple[Page | NetworkFailure, str]:
        """Return the last response, and the URL of the portal that the website redirected to, or "".

        Other redirects to a different host, such as from an old hostname to a new one, are not followed.
        """
        response = _follow_within_host(walker, url, {})
        portal = get_redirect_target(response) if isinstance(response, Page) else ""
        if is_authorization_request(portal) or not is_portal(portal, host_of(url)):
            return response, ""
        if self.may_ask(host_of(portal)):
            response = _follow_within_host(walker, portal, {})
        return response, portal


def get_redirect_target(page: Page) -> str:
    """Return the target of an HTTP redirect or meta refresh; "" if there is none."""
    if page.location or "http-equiv" not in page.text:
        return page.location
    outline = offers.parse_outline(page.text, page.url)
    # With scripts, the refresh is usually within <noscript>.
    return outline.refresh if is_authorization_request(outline.refresh) or not outline.has_script else ""


def is_authorization_request(url: str) -> bool:
    """Return whether a URL asks a provider for a login (RFC 6749, 4.1.1), also by reference (RFC 9126, 4)."""
    names = parse_qs(urlsplit(url).query).keys()
    return "client_id" in names and not names.isdisjoint({"response_type", "request_uri", "request"})


def is_portal(url: str, website: str) -> bool:
    """Return whether a redirect goes to a login portal: it has a return URL or a login-like path."""
    query = unquote(urlsplit(url).query)
    # Some portals get the return URL in Base64. Drop the last four characters, which depend on the rest of the URL.
    encoded = b64encode(f"https://{website}/".encode()).decode()[:-4]
    return f"//{website}" in query or encoded in query or bool(offers.rank_login_control("", url))


def is_cluster_internal(host: str) -> bool:
    """Return whether a hostname is reachable only inside a cluster or pod."""
    return _INTERNAL_HOST.fullmatch(host) is not None


def is_outage(answer: Page | NetworkFailure) -> bool:
    """Return whether a request failed with a network error or HTTP 5xx."""
    return isinstance(answer, NetworkFailure) or answer.status >= HTTPStatus.INTERNAL_SERVER_ERROR


def _follow_within_host(walker: LoginSession, url: str, headers: Mapping[str, str]) -> Page | NetworkFailure:
    last = redirects.follow(
        url,
        lambda url: walker.get(url, {**BROWSER_HEADERS, **headers}),
        lambda redirect: (
            host_of(redirect.target) == redirect.answer.host and not is_authorization_request(redirect.target)
        ),
        requests=MAX_REDIRECTS,
        target=lambda _, page: get_redirect_target(page),
    )
    return last if isinstance(last, NetworkFailure) else last.answer


def _list_login_links(page: Outline, host: str) -> list[Offer]:
    """Return the login links that stay on the host or go straight to a provider.

    Any other link is another website's login.
    """
    return [
        offer for offer in page.logins if host_of(offer.url) == host or is_authorization_request(offer.url)
    ]


def _needs_browser(page: Outline, host: str) -> bool:
    """Return whether a page's login needs more than a GET, or the page is rendered entirely by scripts."""
    has_static_content = page.has_field or any(host_of(offer.url) == host for offer in page.controls)
    return any(not offer.url for offer in page.logins) or (page.has_script and not has_static_content)
