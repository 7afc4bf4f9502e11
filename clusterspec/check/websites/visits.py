"""The first requests to a host: a DNS lookup, then a TLS handshake and one page per IP address."""

import socket
from collections.abc import Mapping
from dataclasses import dataclass, replace
from http import HTTPStatus
from ipaddress import ip_network
from urllib.parse import urlsplit

from clusterspec.check.health.ingress.authentication import Guard
from clusterspec.check.health.ingress.hosts import Path, PublishedHost
from clusterspec.check.health.ingress.listeners import HTTP_PORT, HTTPS_PORT
from clusterspec.check.websites.browser import PageResult, ResolveHost, browse, is_unusable
from clusterspec.check.websites.visitor import WebsiteClient, is_private
from clusterspec.probes.nameservers import lookup
from clusterspec.probes.network import namespaces, tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import CannotResolve, NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import DatagramVantage, LocalVantage, Vantage
from clusterspec.probes.waiting import pause
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.probes.web.pages import Page

CONNECT_SECONDS = 4.0
_RETRY_SECONDS = 1.0


@dataclass(frozen=True, slots=True)
class DnsResult:
    """The result of resolving a hostname.

    `addresses` is empty if the lookup failed. `denied` means that the resolver reported that there is no record, as
    opposed to failing temporarily.
    """

    vantage: Vantage
    addresses: tuple[str, ...]
    denied: bool = False


@dataclass(frozen=True, slots=True)
class Visit:
    """The result of contacting one IP address of a host.

    Attributes:
        endpoint: The address and port that a browser uses after any redirect to HTTPS.
        no_connection: The connection error, if no port accepted a connection.
        handshake: The result of the TLS handshake; None without TLS.
        answer: The HTTP response or error; None if the host serves no HTTP or has no known path.
        earlier: The failure of the first attempt, if this visit is a retry.

    """

    endpoint: Endpoint
    no_connection: NetworkFailure | None = None
    handshake: Handshake | NetworkFailure | None = None
    answer: PageResult | None = None
    earlier: PageResult | None = None

    @property
    def failure(self) -> PageResult | None:
        """The failure that makes this address unusable for visitors, if any."""
        if self.answer is None:
            return self.no_connection or (
                self.handshake if isinstance(self.handshake, NetworkFailure) else None
            )
        return self.answer if is_unusable(self.answer) else None


def is_internal_only(host: PublishedHost) -> bool:
    """Whether a host is internal, or admits only private addresses at every path."""
    return host.internal or all(any(map(_admits_only_private, path.guards)) for path in host.served)


def _admits_only_private(guard: Guard) -> bool:
    """Whether an allowlist has only private ranges, rather than the public addresses of a CDN or office."""
    networks = map(ip_network, guard.ranges)
    return bool(guard.ranges) and all(
        is_private(str(network[end])) for network in networks for end in (0, -1)
    )


def resolve(host: PublishedHost, visitor: WebsiteClient) -> DnsResult:
    """Resolve a host from the internet, or from the workstation if the host is not public."""
    if visitor.internet and not is_internal_only(host):
        resolution = _resolve_at(visitor.internet, host.name)
        is_public = bool(host.listeners) and all(listener.public for listener in host.listeners)
        if is_public or not all(map(is_private, resolution.addresses)):
            return resolution
    return _resolve_at(visitor.workstation, host.name)


def _resolve_at(vantage: Vantage, name: str) -> DnsResult:
    if not isinstance(vantage, LocalVantage):
        addresses = lookup.addresses(vantage, name) or lookup.addresses(vantage, name)
        return DnsResult(vantage, addresses, denied=not addresses)
    try:
        return DnsResult(vantage, tuple(sorted(namespaces.resolve_host(None, name, 3 * CONNECT_SECONDS, ()))))
    except CannotResolve as error:
        cause = error.__cause__
        return DnsResult(vantage, (), isinstance(cause, socket.gaierror) and cause.errno != socket.EAI_AGAIN)


def has_route(vantage: Vantage, address: str) -> bool:
    """Whether a vantage point could reach an address at all: many have no IPv6. No packet is sent."""
    if not isinstance(vantage, DatagramVantage):
        # The routes of a machine reached over SSH are known only to its own `ip` command.
        script = '! command -v ip >/dev/null || ip route get "$1"'
        return ":" not in address or not vantage.run(("sh", "-c", script, "sh", address)).returncode
    try:
        with vantage.dial_udp(address, HTTPS_PORT) as udp_socket:
            source = str(udp_socket.getsockname()[0])
    except OSError:
        return False
    return ":" not in address or is_private(address) or not is_private(source.partition("%")[0])


def front_page(host: PublishedHost) -> tuple[Path | None, str]:
    """Return the rule and the path at which a host is requested first: "/", or else its shortest path."""
    samples = sorted(
        (path.sample for path in host.served if path.protocol == "http" and path.sample), key=len
    )
    return (host.path_for(samples[0]), samples[0]) if samples else (None, "")


def visit_all(
    host: PublishedHost, name: DnsResult, visitor: WebsiteClient, address_of: ResolveHost
) -> Mapping[str, Visit]:
    """Visit each routable address of a host, retrying once on failure."""

    def visit_with_retry(address: str) -> Visit:
        first = visit(host, Endpoint(name.vantage, host.name, address, 0, tls=False), visitor, address_of)
        if first.failure is None:
            return first
        pause(_RETRY_SECONDS)
        return replace(visit(host, first.endpoint, visitor, address_of), earlier=first.failure)

    return map_concurrently(
        visit_with_retry, (address for address in name.addresses if has_route(name.vantage, address))
    )


def visit(host: PublishedHost, at: Endpoint, visitor: WebsiteClient, address_of: ResolveHost) -> Visit:
    """Visit a host at an endpoint's address, using the first port that accepts a connection."""
    endpoints = [replace(at, port=port, tls=secure) for port, secure in _list_candidate_ports(host)]
    connection_errors: list[NetworkFailure] = []
    untrusted_visit: Visit | None = None
    for endpoint in endpoints:
        connection = tcp.connect(at.vantage, at.address, endpoint.port, CONNECT_SECONDS)
        if not isinstance(connection, Connected):
            connection_errors.append(connection)
            continue
        attempt = _visit_at(host, endpoint, visitor, address_of)
        is_trusted = isinstance(attempt.handshake, Handshake) and attempt.handshake.verified
        if host.tls or is_trusted:
            return attempt
        if endpoint.tls:
            # A proxy shows its default certificate for a host that is meant to be plain HTTP.
            untrusted_visit = attempt
        elif untrusted_visit and _is_served(untrusted_visit) and not _is_served(attempt):
            return untrusted_visit
        else:
            return attempt
    return untrusted_visit or Visit(endpoints[0], connection_errors[0])


def _is_served(attempt: Visit) -> bool:
    return isinstance(attempt.answer, Page) and attempt.answer.response.status != HTTPStatus.NOT_FOUND


def _list_candidate_ports(host: PublishedHost) -> list[tuple[int, bool]]:
    """Return the (port, uses TLS) pairs to try.

    A proxy in front of the cluster uses the standard ports, and may add TLS to a host that declares none.
    """
    declared = sorted({listener.port for listener in host.listeners if listener.tls == host.tls})
    if host.tls:
        ports = [HTTPS_PORT] if HTTPS_PORT in declared else [*declared, HTTPS_PORT]
        return [(port, True) for port in ports]
    plain = [(port, False) for port in declared if port != HTTP_PORT]
    return [*plain, (HTTPS_PORT, True), (HTTP_PORT, False)]


def _visit_at(
    host: PublishedHost, endpoint: Endpoint, visitor: WebsiteClient, address_of: ResolveHost
) -> Visit:
    rule, path = front_page(host)
    page = browse(endpoint, path, address_of) if rule else None
    if isinstance(page, Page) and not endpoint.tls:
        final_url = urlsplit(page.url)
        if final_url.scheme == "https" and final_url.hostname == host.name:
            endpoint = replace(endpoint, port=final_url.port or HTTPS_PORT, tls=True)
    handshake = None
    if endpoint.tls:
        handshake = tls.handshake(endpoint.vantage, endpoint.address, endpoint.port, host.name, visitor.roots)
    return Visit(endpoint, None, handshake, page)
