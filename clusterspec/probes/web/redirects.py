"""Follow a chain of HTTP redirects.

The caller supplies the function that sends each request, with its own cookies, and decides which redirects to
follow.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Generic, Protocol, TypeVar
from urllib.parse import urljoin, urlsplit

from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web.http import REDIRECTS


class _Answer(Protocol):
    @property
    def status(self) -> int: ...
    @property
    def headers(self) -> Mapping[str, str]: ...


A = TypeVar("A", bound=_Answer)
INVALID_REDIRECT = Malformed("it redirects to an invalid URL")


@dataclass(frozen=True, slots=True)
class Hop(Generic[A]):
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


def resolve_location(url: str, answer: _Answer) -> str:
    """Return the absolute URL to which the answer for a URL redirects; "" if it does not. Raises ValueError."""
    is_redirect = answer.status in REDIRECTS and "location" in answer.headers
    return urljoin(url, answer.headers["location"]) if is_redirect else ""


def last_hop(
    url: str,
    ask: Callable[[str], A | NetworkFailure],
    may_follow: Callable[[Hop[A]], bool],
    *,
    requests: int,
    target: Callable[[str, A], str] = resolve_location,
) -> Hop[A] | NetworkFailure:
    """Request a URL, follow its redirects, and return the last hop.

    Args:
        url: The URL of the first request.
        ask: Sends a request to a URL and returns the response.
        may_follow: Returns whether to follow the redirect of a hop.
        requests: The maximum number of requests.
        target: Returns a response's redirect target, or "". Override it to recognise more than HTTP redirects.

    """
    locations: tuple[str, ...] = ()
    first_url = url
    while True:
        answer = ask(url)
        if isinstance(answer, NetworkFailure):
            return answer
        try:
            next_url = target(url, answer)
            _ = urlsplit(next_url).port
        except ValueError:
            return INVALID_REDIRECT
        if not next_url:
            return Hop(url, answer, "", locations, first_url=first_url)
        locations = (*locations, next_url)
        hop = Hop(url, answer, next_url, locations, first_url=first_url)
        if not may_follow(hop):
            return hop
        if len(locations) >= requests:
            return replace(hop, is_endless=True)
        url = next_url


def follow(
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
