"""What an anonymous client receives from a website: content, or a demand for a login."""

from __future__ import annotations

import re
from dataclasses import dataclass
from http import HTTPStatus
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web import anonymous, redirects
from clusterspec.probes.web.http import Response

if TYPE_CHECKING:
    from clusterspec.probes.vantage import Vantage

_HOPS = 5
_REJECTED = frozenset({HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN})
_PASSWORD = re.compile(rb"""<input\b[^>]*\btype\s*=\s*["']?password\b""", re.IGNORECASE)
_LOGIN = re.compile(r"/(?:log|sign)[-_]?in(?:/|$)", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Visit:
    """The answer to an anonymous request.

    host, path: as requested. status: of the last answer, after redirects within the host. asks: how it asked for a
    login; "" if it did not.
    """

    host: str
    path: str
    status: int
    asks: str = ""

    @property
    def served(self) -> bool:
        """Whether the application answered without a login. An error of a server shows nothing of it."""
        return not self.asks and self.status < HTTPStatus.INTERNAL_SERVER_ERROR

    def __str__(self) -> str:
        answer = f"HTTP {self.status}" + (f", {self.asks}" if self.asks else " without a login")
        return f"{self.host}{self.path}: {answer}"


def visit(vantage: Vantage, host: str, path: str) -> Visit | NetworkFailure:
    """Request a path of a website without cookies; take at most 25 s.

    A redirect to another host is a demand for a login: the identity provider's, or one that leads there. It shows
    nothing of the application.
    """
    last = redirects.follow(
        f"https://{host}{path}",
        lambda url: anonymous.get(vantage, url, timeout=5.0),
        lambda hop: urlsplit(hop.target).hostname == host,
        requests=_HOPS,
    )
    if isinstance(last, NetworkFailure):
        return last
    how = f"a redirect to {urlsplit(last.target).hostname}" if last.target else asks(last.url, last.answer)
    return Visit(host, path, last.answer.status, how)


def asks(url: str, answer: Response) -> str:
    """Return how the answer to a request for this URL asks for a login; "" if it does not."""
    if answer.status in _REJECTED:
        return "a rejection"
    page = answer.status == HTTPStatus.OK and (
        _LOGIN.search(urlsplit(url).path) or _PASSWORD.search(answer.body)
    )
    return "a login page" if page else ""
