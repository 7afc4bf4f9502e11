"""A page as a visitor without a login gets it, after the redirects within its host."""

from __future__ import annotations

import html
from dataclasses import dataclass
from email.message import Message
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import parse_qs, urlsplit

from requests.cookies import RequestsCookieJar

from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web import exposure, http
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.redirects import Hop, last_hop

if TYPE_CHECKING:
    from clusterspec.probes.vantage import Vantage

MOST_REDIRECTS = 10
_SIGN_IN = ({"client_id", "response_type"}, {"SAMLRequest"})
"""The parameters of a request to an identity provider: OAuth 2.0 and OpenID Connect, SAML."""


@dataclass(frozen=True, slots=True)
class Page:
    """The last answer, and its URL.

    redirects: all locations on the way, also one that was not followed. repeats: they were seen to go round.
    """

    url: str
    response: Response
    redirects: tuple[str, ...] = ()
    repeats: bool = False

    @classmethod
    def at(cls, hop: Hop[Response]) -> Page:
        """Return the page of a visitor who has come so far."""
        return cls(hop.url, hop.answer, hop.locations)

    @property
    def served(self) -> bool:
        """Whether its status is one of success."""
        return HTTPStatus.OK <= self.response.status < HTTPStatus.MULTIPLE_CHOICES

    @property
    def loops(self) -> bool:
        """Whether its redirects do not end."""
        return self.repeats or len(self.redirects) > MOST_REDIRECTS

    @property
    def dead_end(self) -> bool:
        """Whether its redirects loop, or end at a server's error."""
        return self.loops or self.response.status >= HTTPStatus.INTERNAL_SERVER_ERROR

    def has(self, text: str) -> bool:
        """Whether the body has a text, as it is or as a browser shows its entities."""
        header = Message()
        header["content-type"] = self.response.headers.get("content-type", "")
        try:
            body = self.response.body.decode(header.get_content_charset() or "utf-8", "replace")
        except LookupError:
            body = self.response.text
        return text in body or text in html.unescape(body)

    @property
    def asks(self) -> str:
        """How it asks for a login; "" if it does not."""
        for each in self.redirects:
            if any(wanted <= parse_qs(urlsplit(each).query).keys() for wanted in _SIGN_IN):
                return f"a sign-in at {urlsplit(each).hostname}"
        return exposure.asks(self.url, self.response)

    def __str__(self) -> str:
        if self.loops:
            return f"HTTP {self.response.status} in a loop of redirects, to {self.url.partition('?')[0]}"
        # A query may have a state or a code in it.
        way = "".join(f" → {each.partition('?')[0]}" for each in self.redirects)
        return f"{self.response}{f', after{way}' if way else ''}{f' ({self.asks})' if self.asks else ''}"


def visit(
    vantage: Vantage, url: str, roots: Path | None = None, *, abroad: bool = False
) -> Page | NetworkFailure:
    """Request a URL with the cookies that it sets, in at most 110 s. Raises CannotObserve as `Vantage.dial`.

    roots: the trusted CA certificates; None for those of the machine. abroad: also follow redirects to other hosts,
    but not a request to an identity provider.
    """
    page = follow(vantage, url, roots, abroad=abroad)
    return (
        Malformed(f"more than {MOST_REDIRECTS} redirects") if isinstance(page, Page) and page.loops else page
    )


def follow(
    vantage: Vantage, url: str, roots: Path | None = None, *, timeout: float = 10.0, abroad: bool = False
) -> Page | NetworkFailure:
    """As `visit`, in 11 timeouts at most, but a loop of redirects is a page too."""
    jar, host = RequestsCookieJar(), urlsplit(url).hostname

    def ask(url: str) -> Response | NetworkFailure:
        return http.request(vantage, "GET", url, verify=roots, jar=jar, timeout=timeout)

    def may_follow(hop: Hop[Response]) -> bool:
        target = urlsplit(hop.target)
        is_permitted = target.hostname == host or (abroad and not Page.at(hop).asks)
        return is_permitted and target.scheme in {"http", "https"}

    last = last_hop(url, ask, may_follow, requests=MOST_REDIRECTS + 1)
    return Page.at(last) if isinstance(last, Hop) else last
