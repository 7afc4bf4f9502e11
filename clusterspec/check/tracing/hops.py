"""Finds the network component (the hop) at which a request to one of the cluster's websites fails.

A request from the internet passes these hops: the DNS resolver, the VPS, the tunnel from the VPS to the cluster's
network, the ingress VIP and the ingress controller.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlsplit

from clusterspec.check.diagnosis import request_rules as rules
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import AFFECTED, BROKEN, OK, UNKNOWN, Link, Symptom
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.probes.nameservers import lookup
from clusterspec.probes.network import tcp
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TimedOut, TlsFailed, Untrusted
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http, pages
from clusterspec.probes.web.bodies import MAX_BODY_BYTES, fail_if_stalled
from clusterspec.probes.web.http import Response

ATTEMPT_TIMEOUT_SECONDS = 4.0
"""Time limit of each attempt."""
_DOCUMENTATION_ADDRESS = "192.0.2.1"
_RESOLVER = Ref("Resolver", "", "")
_SECONDARY = Ref("NameServer", "", "vps")
_TUNNEL = Ref("Tunnel", "", "vps")
_CONTROLLER = Ref("Ingress", "", "controller")


@dataclass(frozen=True, slots=True)
class Way:
    """The expected network path to a cluster's websites. Fields for absent components are empty.

    Attributes:
        client: The machine from which requests start.
        home: A machine in the cluster's local network.
        vps: The VPS, as a machine from which the tunnel can be tested.
        public: The public address of the VPS.
        vip: The address of the ingress controller.
        primary: The address of the primary DNS server.
        domain: The DNS domain whose hosts use this path.
        outside: Whether the client is outside the cluster's network.

    """

    client: Vantage
    home: Vantage
    roots: Path | None = None
    vps: Vantage | None = None
    public: str = ""
    vip: str = ""
    primary: str = ""
    domain: str = ""
    outside: bool = False


@dataclass(frozen=True, slots=True)
class Trace:
    """The result of tracing one request.

    Attributes:
        hops: The hops that the request reached, each with its state.
        cause: The finding for the first failing hop; None if the request reaches the ingress controller.
        symptom: The type of failure, such as "dns", "tls", "http" or "timeout".
        inside: Whether objects inside the cluster may explain the failure.
        works: Whether the host responds correctly now.
        status: The HTTP status, or 0 without a response.
        url: The URL at which a chain of redirects fails, if any.

    """

    hops: tuple[Link, ...]
    cause: Finding | None = None
    symptom: Symptom = ""
    inside: bool = True
    works: bool = False
    status: int = 0
    url: str = ""


def trace(url: str, way: Way, *, name_only: bool = False, from_vip: bool = False) -> Trace:
    """Trace a request, which takes up to about 30 s. Raises CannotObserve if the client is unreachable.

    `name_only` stops after DNS resolution. `from_vip` skips DNS and the VPS, and requests the VIP from the local
    network.
    """
    host = urlsplit(url).hostname or ""
    configured_path = way
    is_outside_domain = not f".{host}".endswith(f".{way.domain}")
    if is_outside_domain:
        way = Way(way.client, way.home, way.roots)
    if from_vip and way.vip:
        return _request_at(url, way.home, way.vip, way, ())
    addresses = lookup.addresses(way.client, host)
    if not addresses:
        outside_zone = _check_outside_zone(host, configured_path) if is_outside_domain else None
        return outside_zone or _find_missing_record(host, way)
    resolver = Link(_RESOLVER, OK, f"{host} is {', '.join(addresses)}")
    if way.outside and way.public and way.public not in addresses:
        message = f"it resolves to {', '.join(addresses)}, but the VPS address is {way.public}"
        if not isinstance(_connect(way.client, addresses[0], url), Connected):
            return _build_failed_trace((), Ref("Name", "", host), rules.WRONG_ADDRESS, message)
    if name_only:
        return Trace((resolver,), inside=False, works=True)
    if way.public in addresses and way.vip:
        return _follow_redirects(_trace_through_vps(url, way, (resolver,)), url, way.public, way)
    direct_trace = _request_at(url, way.client, addresses[0], way, (resolver,))
    return _follow_redirects(direct_trace, url, addresses[0], way)


def _follow_redirects(request_trace: Trace, url: str, address: str, way: Way) -> Trace:
    """Return a failed trace if the website's redirects loop or end in an error; otherwise `request_trace`."""
    if request_trace.status not in http.REDIRECTS:
        return request_trace
    final_page = pages.follow(Pinned(way.client, address), url, way.roots, timeout=ATTEMPT_TIMEOUT_SECONDS)
    if not isinstance(final_page, pages.Page) or not final_page.dead_end:
        return request_trace
    last = replace(request_trace.hops[-1], state=AFFECTED, note=str(final_page))
    return Trace(
        (*request_trace.hops[:-1], last),
        symptom="http",
        status=final_page.response.status,
        url=final_page.url.partition("?")[0],
    )


def _check_outside_zone(host: str, way: Way) -> Trace | None:
    """Report a host outside the cluster's DNS zone.

    The cluster may serve additional zones, so its DNS server must confirm that it has no record for the host.
    """
    queries = ((way.home, way.primary), (way.client, way.public))
    answers = [lookup.resolve_at_server(vantage, host, server) for vantage, server in queries if server]
    # An empty tuple means "no record". One server must say so, and none may return an address.
    if not way.domain or () not in answers or any(isinstance(answer, tuple) and answer for answer in answers):
        return None
    message = (
        f"{host} does not resolve: it is outside the zone {way.domain}, and the cluster has no record for it"
    )
    hops = (
        Link(_RESOLVER, AFFECTED, f"{host} does not resolve from {way.client.name}"),
        Link(Ref("Name", "", host), BROKEN, message),
    )
    remediation = f"Use a hostname under {way.domain}, or add a DNS record to the hostname's own zone."
    finding = Finding.of(rules.HOST_OUTSIDE_ZONE, Ref("Name", "", host), message, remediation=remediation)
    return Trace(hops, replace(finding, path=hops), "dns", inside=False)


def _find_missing_record(host: str, way: Way) -> Trace:
    """Query the VPS, then the primary DNS server, to find where a hostname's record is missing."""
    name, message = Ref("Name", "", host), f"{host} does not resolve from {way.client.name}"
    if not (way.public and way.primary):
        failed = _build_failed_trace((), name, rules.NAME_NOT_RESOLVED, message)
        return replace(failed, symptom="dns", inside=True)

    hops = (Link(_RESOLVER, AFFECTED, message),)
    secondary = lookup.resolve_at_server(way.client, host, way.public)
    if isinstance(secondary, NetworkFailure):
        return _build_failed_trace(hops, _SECONDARY, rules.NAME_SERVER_SILENT, f"{way.public}: {secondary}")
    if secondary:
        message += ", although the VPS resolves it"
        return _build_failed_trace((), name, rules.NAME_NOT_RESOLVED, message)

    primary = lookup.resolve_at_server(way.home, host, way.primary)
    if isinstance(primary, tuple) and primary:
        message = f"it has no record for {host}, although the primary DNS server has one"
        return _build_failed_trace(hops, _SECONDARY, rules.ZONE_OUTDATED, message)
    hops = (*hops, Link(_SECONDARY, AFFECTED, "it has no record for the hostname"))
    if isinstance(primary, NetworkFailure):
        message = f"the primary: {primary}"
        failed = _build_failed_trace(hops, Ref("VIP", "", way.primary), rules.NAME_SERVER_SILENT, message)
    else:
        message = "the primary DNS server has no record for the hostname either"
        failed = _build_failed_trace(hops, name, rules.NAME_NOT_PUBLISHED, message)
    return replace(failed, symptom="dns", inside=True)


def _trace_through_vps(url: str, way: Way, previous_hops: tuple[Link, ...]) -> Trace:
    """Request a URL through the VPS. On failure, repeat the request at the VIP from the local network.

    If the VIP responds locally but not to the VPS, the tunnel is at fault. Otherwise, if the website works locally,
    the VPS is at fault. In all other cases, the local trace shows the cause.
    """
    hop_ref = Ref("VPS", "", way.public)
    if not isinstance(connection := _connect(way.client, way.public, url), Connected):
        return _build_failed_trace(
            previous_hops, hop_ref, rules.NO_CONNECTION, f"from {way.client.name}: {connection}"
        )
    vps = Link(hop_ref, OK, str(connection))
    vps_response = _get(way.client, way.public, url, way)
    tunnel = _try_observe(lambda: _connect(way.vps, way.vip, url) if way.vps else None)
    state = OK if isinstance(tunnel, Connected) or _is_served(vps_response) else UNKNOWN
    passed_hops = (*previous_hops, vps, Link(_TUNNEL, state, str(tunnel or "")))
    if _is_served(vps_response):
        return _evaluate_response((*passed_hops, Link(Ref("VIP", "", way.vip), OK)), vps_response)
    local_trace = _try_observe(lambda: _request_at(url, way.home, way.vip, way, passed_hops))
    if local_trace is None:
        return _evaluate_response((*passed_hops, Link(Ref("VIP", "", way.vip), UNKNOWN)), vps_response)
    if local_trace.cause is None and isinstance(tunnel, NetworkFailure):
        message = f"the VPS cannot reach {way.vip}, which responds on the local network: {tunnel}"
        return replace(
            _build_failed_trace((*previous_hops, vps), _TUNNEL, rules.TUNNEL_BROKEN, message),
            inside=not local_trace.works,
        )
    if local_trace.works:
        # Only a second failure rules out that the website has just recovered.
        retry = _get(way.client, way.public, url, way)
        if not _is_served(retry):
            return _build_failed_trace(
                previous_hops, hop_ref, rules.NOT_FORWARDED, f"{retry}, although {way.vip} serves the host"
            )
    return local_trace


def _request_at(url: str, client: Vantage, address: str, way: Way, previous_hops: tuple[Link, ...]) -> Trace:
    hop_ref = Ref("VIP", "", address) if address == way.vip else Ref("Address", "", address)
    if not isinstance(connection := _connect(client, address, url), Connected):
        message = f"from {client.name}: {connection}"
        return replace(_build_failed_trace(previous_hops, hop_ref, rules.NO_CONNECTION, message), inside=True)
    hops = (*previous_hops, Link(hop_ref, OK, str(connection)))
    return _evaluate_response(hops, _get(client, address, url, way))


def _evaluate_response(previous_hops: tuple[Link, ...], response: Response | NetworkFailure) -> Trace:
    symptom: Symptom = "http"
    if isinstance(response, Untrusted | TlsFailed):
        symptom = "tls"
    elif isinstance(response, TimedOut) or getattr(response, "status", 0) == HTTPStatus.GATEWAY_TIMEOUT:
        symptom = "timeout"
    works = _is_served(response)
    hop = Link(_CONTROLLER, OK if works else AFFECTED, str(response))
    return Trace(
        (*previous_hops, hop),
        symptom="" if works else symptom,
        works=works,
        status=getattr(response, "status", 0),
    )


def _build_failed_trace(previous_hops: tuple[Link, ...], hop_ref: Ref, rule: Rule, message: str) -> Trace:
    hops = (*previous_hops, Link(hop_ref, BROKEN, message))
    return Trace(hops, replace(Finding.of(rule, hop_ref, message), path=hops), inside=False)


def _is_served(response: Response | NetworkFailure) -> bool:
    """Whether a response shows that the host is served. Ingress controllers return 404 for unknown hosts."""
    status = response.status if isinstance(response, Response) else HTTPStatus.NOT_FOUND
    return status != HTTPStatus.NOT_FOUND and status < HTTPStatus.INTERNAL_SERVER_ERROR


def _connect(client: Vantage, address: str, url: str) -> Connected | NetworkFailure:
    parts = urlsplit(url)
    return tcp.connect(
        client, address, parts.port or (80 if parts.scheme == "http" else 443), ATTEMPT_TIMEOUT_SECONDS
    )


def _get(client: Vantage, address: str, url: str, way: Way) -> Response | NetworkFailure:
    # An MTU black hole lets the headers through, and drops the full-size packets of the body.
    return fail_if_stalled(
        http.get(
            Pinned(client, address),
            url,
            verify=way.roots,
            timeout=ATTEMPT_TIMEOUT_SECONDS,
            max_bytes=MAX_BODY_BYTES,
        )
    )


def request_as_proxy(node: Vantage, address: str, port: int, url: str) -> Response | NetworkFailure:
    """Request a URL at a pod, with the headers of an ingress controller."""
    parts = urlsplit(url)
    pod_url = parts._replace(netloc=f"{parts.hostname}:{port}").geturl()
    headers = {"Host": parts.netloc, "X-Forwarded-Host": parts.netloc, "X-Forwarded-Proto": "https"}
    # A server that does not trust its proxy rejects only requests that have a forwarded client address.
    headers |= dict.fromkeys(("X-Forwarded-For", "X-Real-IP"), _DOCUMENTATION_ADDRESS)
    return fail_if_stalled(
        http.get(
            Pinned(node, address),
            pod_url,
            verify=False,
            headers=headers,
            timeout=ATTEMPT_TIMEOUT_SECONDS,
            max_bytes=MAX_BODY_BYTES,
        )
    )


def _try_observe[T](observe: Callable[[], T]) -> T | None:
    try:
        return observe()
    except CannotObserve:
        return None
