"""Check whether a website serves content to an anonymous client or requires a login."""

from dataclasses import dataclass
from http import HTTPStatus
from urllib.parse import urlsplit

from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web import anonymous, barriers, redirects
lazy from clusterspec.probes.vantage import Vantage

_MAX_REQUESTS = 5


@dataclass(frozen=True, slots=True)
class Visit:
    """The outcome of an anonymous request.

    Attributes:
        status: The status of the final response, after following redirects within the host.
        asks: How the website required a login or denied access, such as "a login page", or "" if it did not.
        doubt: Why the response could be either a login page or the content, or "" if there is no ambiguity.

    """

    host: str
    path: str
    status: int
    asks: str = ""
    doubt: str = ""

    @property
    def served(self) -> bool:
        """Whether the application served content without a login. A server error does not count."""
        return not (self.asks or self.doubt) and self.status < HTTPStatus.INTERNAL_SERVER_ERROR

    def __str__(self) -> str:
        barrier = self.asks or self.doubt
        outcome = f"HTTP {self.status}" + (f", {barrier}" if barrier else " without a login")
        return f"{self.host}{self.path}: {outcome}"


def visit(vantage: Vantage, host: str, path: str) -> Visit | NetworkFailure:
    """Request a path without cookies from `vantage`. Takes at most 25 s.

    A redirect to another host is not followed. It counts as a login only if its target looks like a login URL.
    """
    final_exchange = redirects.follow(
        f"https://{host}{path}",
        lambda url: anonymous.get(vantage, url, timeout=5.0),
        lambda hop: urlsplit(hop.target).hostname == host,
        requests=_MAX_REQUESTS,
    )
    if isinstance(final_exchange, NetworkFailure):
        return final_exchange
    if final_exchange.target:
        barrier = barriers.classify_external_redirect(final_exchange.target)
    else:
        barrier = barriers.detect_barrier(
            final_exchange.first_url, final_exchange.locations, final_exchange.answer
        )
    return Visit(host, path, final_exchange.answer.status, barrier.evidence, barrier.doubt)
