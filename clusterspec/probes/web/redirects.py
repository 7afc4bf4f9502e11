"""Follow a chain of HTTP redirects.

The caller supplies the function that sends each request, with its own cookies, and decides which redirects to
follow.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Protocol
from urllib.parse import urljoin, urlsplit

from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web.http import REDIRECTS


class _HttpResponse(Protocol):
    @property
    def status(self) -> int: ...
    @property
    def headers(self) -> Mapping[str, str]: ...


INVALID_REDIRECT = Malformed("it redirects to an invalid URL")


@dataclass(frozen=True, slots=True)
class Hop[A: _HttpResponse]:
    """A response and the redirects that led to it. URLs may hold codes and tokens, and are not shown.

    Attributes:
        target: the redirect target; "" if the response is not a redirect.
        locations: all redirect locations so far, including the target.
        is_endless: whether the chain stopped here only because the request limit was reached.

    """

    url: str = field(repr=False)
    answer: A = field(repr=False)
    target: str = field(default="", repr=False)
    locations: tuple[str, ...] = field(default=(), repr=False)
    is_endless: bool = False
    first_url: str = field(default="", repr=False)


def resolve_location(url: str, answer: _HttpResponse) -> str:
    """Return a response's absolute redirect target, or "" if it is not a redirect. Raises ValueError."""
    is_redirect = answer.status in REDIRECTS and "location" in answer.headers
    return urljoin(url, answer.headers["location"]) if is_redirect else ""


def last_hop[A: _HttpResponse](
    url: str,
    ask: Callable[[str], A | NetworkFailure],
    may_follow: Callable[[Hop[A]], bool],
    *,
    requests: int,
    target: Callable[[str, A], str] = resolve_location,
) -> Hop[A] | NetworkFailure:
    """Request a URL, follow its redirects, and return the last hop.

    `ask` sends a request to a URL, at most `requests` times. `target` returns a response's redirect target, or "";
    override it to recognise more than HTTP redirects.
    """
    locations: tuple[str, ...] = ()
    first_url = url
    while True:
        response = ask(url)
        if isinstance(response, NetworkFailure):
            return response
        try:
            next_url = target(url, response)
            _ = urlsplit(next_url).port
        except ValueError:
            return INVALID_REDIRECT
        if not next_url:
            return Hop(url, response, "", locations, first_url=first_url)
        locations = (*locations, next_url)
        hop = Hop(url, response, next_url, locations, first_url=first_url)
        if not may_follow(hop):
            return hop
        if len(locations) >= requests:
            return replace(hop, is_endless=True)
        url = next_url


def follow[A: _HttpResponse](
    url: str,
    ask: Callable[[str], A | NetworkFailure],
    may_follow: Callable[[Hop[A]], bool],
    *,
    requests: int,
    target: Callable[[str, A], str] = resolve_location,
) -> Hop[A] | NetworkFailure:
    """Like `last_hop`, but return a failure if the redirects exceed the request limit."""
    hop = last_hop(url, ask, may_follow, requests=requests, target=target)
    return Malformed(f"more than {requests} redirects") if isinstance(hop, Hop) and hop.is_endless else hop
