"""Fetch a page like a browser without a session, following redirects among the published hosts."""

import difflib
import re
from collections.abc import Callable
from dataclasses import replace
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web import exchange, redirects
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import REDIRECTS, Response
from clusterspec.probes.web.pages import MAX_REDIRECTS, Page

PageResult = Page | NetworkFailure
ResolveHost = Callable[[str], str]
"""Returns an address of another published host; "" for any other name."""
_COOKIE = re.compile(r"(?m)^([!-:<>-~]+)=([ -:<-~]*)")
_PROXY_DEFAULT_PAGE = re.compile(
    rb"\A(?:404 page not found\n|default backend - 404|response 404 \(backend NotFound\).*|)\Z"
    rb"|<hr><center>(?:nginx|openresty)|<title>Welcome to nginx!|no Route matched with those values"
)
"""The default pages of Traefik, ingress-nginx, Google's load balancer, Envoy, nginx and Kong."""
_LAST_REDIRECTS_SHOWN = 3
_WORD = re.compile(rb"\w+")
_MAX_WORDS = 300
_MIN_SIMILARITY = 0.4


def browse(endpoint: Endpoint, path: str, address_of: ResolveHost) -> PageResult:
    """Request a path and follow its redirects.

    Stop at a login on another host, at a host that the cluster does not publish, or at a repeated request.
    """
    browser = _Browser(endpoint, path, address_of)
    last = redirects.last_hop(
        endpoint.url(path), browser.send_request, browser.prepare_redirect, requests=MAX_REDIRECTS + 1
    )
    if not isinstance(last, NetworkFailure):
        page = replace(Page.at(last), url=browser.url)
        return replace(page, repeats=True) if last.target and (browser.repeats or page.loops) else page
    if last is redirects.INVALID_REDIRECT or browser.page is None:
        return last
    # Another host that does not respond is checked separately.
    if urlsplit(browser.page.url).hostname != browser.endpoint.name:
        return browser.page
    return Malformed(f"it redirects to {strip_query(browser.url)}: {last}")


class _Browser:
    """Tracks cookies per host and the endpoint of the next request. Performs no DNS lookups.

    Attributes:
        page: The last page that redirected.
        repeats: Whether the last request had been sent before with the same cookies, which indicates a loop.

    """

    def __init__(self, endpoint: Endpoint, path: str, address_of: ResolveHost) -> None:
        self.endpoint, self._path, self._address_of = endpoint, path, address_of
        self.page: Page | None = None
        self.repeats = False
        self._cookies: dict[str, dict[str, str]] = {}
        self._requests = set[tuple[str, str]]()

    @property
    def url(self) -> str:
        return self.endpoint.url(self._path)

    def send_request(self, _url: str) -> Response | NetworkFailure:
        cookies = self._cookies.setdefault(self.endpoint.name, {})
        cookie_header = "; ".join(f"{name}={value}" for name, value in cookies.items())
        self.repeats = (self.url, cookie_header) in self._requests
        self._requests.add((self.url, cookie_header))
        response = exchange.send_request(
            self.endpoint, self._path, {"Cookie": cookie_header} if cookie_header else {}
        )
        if isinstance(response, Response):
            cookies.update(_COOKIE.findall(response.headers.get("set-cookie", "")))
        return response

    def prepare_redirect(self, hop: redirects.Hop[Response]) -> bool:
        """Point the next request at a redirect's target; return whether the redirect should be followed."""
        self.page, target, current = replace(Page.at(hop), url=self.url), urlsplit(hop.target), self.endpoint
        if self.repeats or self.page.loops:
            return False
        name, is_secure = target.hostname or "", target.scheme == "https"
        address = (
            current.address if name == current.name else "" if self.page.asks else self._address_of(name)
        )
        if not address or target.scheme not in {"http", "https"}:
            return False
        port = target.port or (443 if is_secure else 80)
        self.endpoint = Endpoint(current.vantage, name, address, port, tls=is_secure)
        self._path = target._replace(scheme="", netloc="", fragment="", path=target.path or "/").geturl()
        return True


def strip_query(url: str) -> str:
    """Return a URL without its query, which may contain an OAuth state or code."""
    return url.partition("?")[0]


def has_internal_redirect(page: Page) -> bool:
    """Whether a page ends with a redirect to a cluster-internal hostname."""
    location = urlsplit(page.redirects[-1] if page.response.status in REDIRECTS and page.redirects else "")
    name = location.hostname or ""
    is_internal_name = "." not in name or name.endswith((".svc", ".cluster.local")) or name.startswith("127.")
    return location.scheme in {"http", "https"} and is_internal_name and ":" not in name


def is_unusable(answer: PageResult) -> bool:
    """Whether a response is unusable for any visitor, regardless of which server sent it."""
    return not isinstance(answer, Page) or answer.dead_end or has_internal_redirect(answer)


def looks_like_a_proxy(response: Response) -> bool:
    """Whether a response may be a proxy's default page. Go and nginx applications return the same pages."""
    if response.status == HTTPStatus.OK:
        return bool(response.body) and _PROXY_DEFAULT_PAGE.search(response.body) is not None
    return response.status == HTTPStatus.NOT_FOUND and _PROXY_DEFAULT_PAGE.search(response.body) is not None


def is_similar_page(first: Response, second: Response) -> bool:
    """Whether two responses are the same page, allowing for nonces, timestamps and CDN-injected scripts."""
    words = [_WORD.findall(response.body)[:_MAX_WORDS] for response in (first, second)]
    similarity = difflib.SequenceMatcher(None, *words, autojunk=False).ratio()
    return first.status == second.status and similarity >= _MIN_SIMILARITY


def describe_response(answer: PageResult | Response) -> str:
    """Describe a response without its content, which may be private."""
    if isinstance(answer, NetworkFailure):
        return str(answer)
    if isinstance(answer, Response):
        location = answer.headers.get("location", "") if answer.status in REDIRECTS else ""
        return f"HTTP {answer.status}" + (f" to {strip_query(location)}" if location else "")
    redirect_chain = " → ".join(map(strip_query, answer.redirects[-_LAST_REDIRECTS_SHOWN:]))
    if answer.loops:
        return f"a redirect loop: {redirect_chain}"
    return f"HTTP {answer.response.status}" + (
        f" after a redirect to {redirect_chain}" if redirect_chain else ""
    )
