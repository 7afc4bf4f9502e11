"""A page as a browser without a session gets it, after the redirects among the published hosts."""

from __future__ import annotations

import difflib
import re
from collections.abc import Callable
from dataclasses import replace
from http import HTTPStatus
from urllib.parse import urljoin, urlsplit

from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web import exchange
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.http import REDIRECTS, Response
from clusterspec.probes.web.pages import Page

Answer = Page | NetworkFailure
AddressOf = Callable[[str], str]
"""Returns an address of another published host; "" for any other name."""
_MOST_REDIRECTS = 10
_COOKIE = re.compile(r"(?m)^([!-:<>-~]+)=([ -:<-~]*)")
_OWN_PAGE = re.compile(
    rb"\A(?:404 page not found\n|default backend - 404|response 404 \(backend NotFound\).*|)\Z"
    rb"|<hr><center>(?:nginx|openresty)|<title>Welcome to nginx!|no Route matched with those values"
)
"""What Traefik, ingress-nginx, Google's load balancer, Envoy, nginx and Kong answer for a host without a route."""
_LAST_REDIRECTS_SHOWN = 3
_WORD = re.compile(rb"\w+")
_MOST_WORDS = 300
_LEAST_SIMILARITY = 0.4


def browse(endpoint: Endpoint, path: str, address_of: AddressOf) -> Answer:
    """Request a path, and follow its redirects up to a sign-in, a foreign host, or a request that was made before."""
    cookies: dict[str, dict[str, str]] = {}
    requests = set[tuple[str, str]]()
    redirects: tuple[str, ...] = ()
    page: Page | None = None
    while True:
        url, own = endpoint.url(path), cookies.setdefault(endpoint.name, {})
        sent = "; ".join(f"{name}={value}" for name, value in own.items())
        is_repeated = (url, sent) in requests
        requests.add((url, sent))
        response = exchange.ask(endpoint, path, {"Cookie": sent} if sent else {})
        if not isinstance(response, Response):
            # Another host that does not answer is judged by itself.
            if page and urlsplit(page.url).hostname != endpoint.name:
                return page
            return Malformed(f"it redirects to {bare(url)}: {response}") if redirects else response
        if response.status not in REDIRECTS or "location" not in response.headers:
            return Page(url, response, redirects)
        own.update(_COOKIE.findall(response.headers.get("set-cookie", "")))
        try:
            location = urlsplit(urljoin(url, response.headers["location"]))
            port = location.port or (443 if location.scheme == "https" else 80)
        except ValueError:
            return Malformed("it redirects to something that is no URL")
        redirects = (*redirects, location.geturl())
        page, name = Page(url, response, redirects), location.hostname or ""
        if is_repeated or len(redirects) > _MOST_REDIRECTS:
            return replace(page, repeats=True)
        address = endpoint.address if name == endpoint.name else "" if page.asks else address_of(name)
        if not address or location.scheme not in {"http", "https"}:
            return page
        endpoint = Endpoint(endpoint.vantage, name, address, port, tls=location.scheme == "https")
        path = location._replace(scheme="", netloc="", fragment="", path=location.path or "/").geturl()


def bare(url: str) -> str:
    """Return a URL without its query, which may have a state or a code in it."""
    return url.partition("?")[0]


def leads_inside(page: Page) -> bool:
    """Whether it ends with a redirect to a name that only a pod can use."""
    location = urlsplit(page.redirects[-1] if page.response.status in REDIRECTS and page.redirects else "")
    name = location.hostname or ""
    is_inner = "." not in name or name.endswith((".svc", ".cluster.local")) or name.startswith("127.")
    return location.scheme in {"http", "https"} and is_inner and ":" not in name


def fails(answer: Answer) -> bool:
    """Whether no visitor could use it, whoever has answered."""
    return not isinstance(answer, Page) or answer.dead_end or leads_inside(answer)


def looks_like_a_proxy(response: Response) -> bool:
    """Whether it may be a proxy's own page. Applications in Go or behind nginx have the same."""
    if response.status == HTTPStatus.OK:
        return bool(response.body) and _OWN_PAGE.search(response.body) is not None
    return response.status == HTTPStatus.NOT_FOUND and _OWN_PAGE.search(response.body) is not None


def alike(first: Response, second: Response) -> bool:
    """Whether two responses may be the same page: it has nonces and times, and a CDN may add a script."""
    words = [_WORD.findall(response.body)[:_MOST_WORDS] for response in (first, second)]
    similarity = difflib.SequenceMatcher(None, *words, autojunk=False).ratio()
    return first.status == second.status and similarity >= _LEAST_SIMILARITY


def described(answer: Answer | Response) -> str:
    """Return an answer in words, without its content, which may be private."""
    if isinstance(answer, NetworkFailure):
        return str(answer)
    if isinstance(answer, Response):
        location = answer.headers.get("location", "") if answer.status in REDIRECTS else ""
        return f"HTTP {answer.status}" + (f" to {bare(location)}" if location else "")
    way = " → ".join(map(bare, answer.redirects[-_LAST_REDIRECTS_SHOWN:]))
    if answer.loops:
        return f"a loop of redirects: {way}"
    return f"HTTP {answer.response.status}" + (f" after a redirect to {way}" if way else "")
