"""Fetch a page as an anonymous user, following redirects within its host."""

import html
from dataclasses import dataclass, field
from email.message import Message
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlsplit

from requests.cookies import RequestsCookieJar

from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web import barriers, http
from clusterspec.probes.web.bodies import MAX_BODY_BYTES
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.redirects import Hop, last_hop
lazy from clusterspec.probes.vantage import Vantage

MAX_REDIRECTS = 10


@dataclass(frozen=True, slots=True)
class Page:
    """The final response of a redirect chain, and its URL.

    `redirects` has every redirect target, including a last one that was not followed. `repeats` means that a redirect
    loop was detected.
    """

    url: str
    response: Response
    redirects: tuple[str, ...] = ()
    repeats: bool = False
    requested_url: str = field(default="", repr=False, compare=False)

    @classmethod
    def at(cls, hop: Hop[Response]) -> Page:
        """Return the page for one hop of a redirect chain."""
        return cls(hop.url, hop.answer, hop.locations, requested_url=hop.first_url)

    @property
    def served(self) -> bool:
        """Whether the status is 2xx."""
        return HTTPStatus.OK <= self.response.status < HTTPStatus.MULTIPLE_CHOICES

    @property
    def loops(self) -> bool:
        """Whether the redirects loop or exceed the limit."""
        return self.repeats or len(self.redirects) > MAX_REDIRECTS

    @property
    def dead_end(self) -> bool:
        """Whether the redirects loop or end in a server error."""
        return self.loops or self.response.status >= HTTPStatus.INTERNAL_SERVER_ERROR

    def has(self, text: str) -> bool:
        """Whether the body has a text, even inside a word, literally or after decoding HTML entities."""
        header = Message()
        header["content-type"] = self.response.headers.get("content-type", "")
        try:
            body = self.response.body.decode(header.get_content_charset() or "utf-8", "replace")
        except LookupError:
            body = self.response.text
        return text in body or text in html.unescape(body)

    @property
    def barrier(self) -> barriers.Barrier:
        """The evidence of an authentication barrier."""
        first_url = self.requested_url or ("" if self.redirects else self.url)
        return barriers.detect_barrier(first_url, self.redirects, self.response)

    @property
    def interception(self) -> barriers.Barrier:
        """The barrier that responded instead of the requested page. A request for the login page itself has none."""
        is_requested_page = not self.redirects or barriers.is_same_page(self.requested_url, self.url)
        return (
            barriers.NO_BARRIER
            if is_requested_page and barriers.is_login_endpoint(self.url)
            else self.barrier
        )

    @property
    def asks(self) -> str:
        """How the page asks for a login or denies access; "" if it does not, or if that is unclear."""
        return self.barrier.evidence

    def __str__(self) -> str:
        if self.loops:
            return f"HTTP {self.response.status} in a loop of redirects, to {self.url.partition('?')[0]}"
        # Omit query strings, which may contain an OAuth state or authorization code.
        chain = "".join(f" → {location.partition('?')[0]}" for location in self.redirects)
        barrier = self.barrier.description
        return f"{self.response}{f', after{chain}' if chain else ''}{f' ({barrier})' if barrier else ''}"


def visit(
    vantage: Vantage, url: str, roots: Path | None = None, *, abroad: bool = False
) -> Page | NetworkFailure:
    """Request a URL and follow its redirects, keeping cookies between requests. Takes at most 110 s.

    With `abroad`, redirects to other hosts are followed too, except login redirects to an identity provider. Raises
    CannotObserve if `vantage` is unusable.
    """
    page = follow(vantage, url, roots, abroad=abroad)
    return (
        Malformed(f"more than {MAX_REDIRECTS} redirects") if isinstance(page, Page) and page.loops else page
    )


def follow(
    vantage: Vantage, url: str, roots: Path | None = None, *, timeout: float = 10.0, abroad: bool = False
) -> Page | NetworkFailure:
    """Like `visit`, but return a redirect loop as a page. Takes at most 11 timeouts."""
    jar, host = RequestsCookieJar(), urlsplit(url).hostname

    def fetch(url: str) -> Response | NetworkFailure:
        return http.request(
            vantage, "GET", url, verify=roots, jar=jar, timeout=timeout, max_bytes=MAX_BODY_BYTES
        )

    def may_follow(hop: Hop[Response]) -> bool:
        target = urlsplit(hop.target)
        is_permitted = target.hostname == host or (abroad and not Page.at(hop).asks)
        return is_permitted and target.scheme in {"http", "https"}

    final_hop = last_hop(url, fetch, may_follow, requests=MAX_REDIRECTS + 1)
    return Page.at(final_hop) if isinstance(final_hop, Hop) else final_hop
