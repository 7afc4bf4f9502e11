"""Collects a snapshot of the network path from the public internet to the cluster.

The VPS runs a name server and a proxy, and reaches the cluster's VIPs through the tailnet.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.check.diagnosis.snapshot import (
    REQUEST_TIMEOUT_SECONDS,
    Collector,
    Context,
    Unavailable,
    value_or,
)
from clusterspec.core.kube.ports import API_PORT
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import ApiHealth
from clusterspec.probes.network import routes, tcp
from clusterspec.probes.network.routes import NetworkPath, NoRoute
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import NetworkFailure, Refused
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.web import http, ingresses
from clusterspec.probes.web.bodies import fail_if_stalled
from clusterspec.probes.web.http import Response

NAME_SERVER, PROXY, WEB = "name server", "proxy", "web"
VPS, INGRESS = "VPS", "ingress"
_PORTS = {NAME_SERVER: 53, PROXY: 443, WEB: 80}
_DNS_PORT, _HTTPS_PORT = 53, 443
_UNKNOWN_HOST = "unknown.invalid"


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of the path from the public internet to the cluster.

    Attributes:
        ports: The result of connecting from the internet to each service on the VPS.
        unknown_sni: TLS handshakes for a hostname that nobody serves, keyed by target (`VPS` or `INGRESS`).
        plain_http: The response of the VPS to a plain HTTP request for one of the cluster's websites.
        tailnet: The tailnet address of the VPS, from the inventory.
        route: The route from the VPS to the API VIP.
        api: The health of the Kubernetes API at its VIP.
        exposed: The result of connecting from the internet to each VIP, keyed by VIP name.

    """

    ports: Mapping[str, Connected | NetworkFailure] | Unavailable
    unknown_sni: Mapping[str, Handshake | NetworkFailure] | Unavailable
    plain_http: Response | NetworkFailure | Unavailable
    tailnet: str | Unavailable
    route: NetworkPath | NoRoute | Unavailable
    api: ApiHealth | Unavailable
    exposed: Mapping[str, Connected | NetworkFailure] | Unavailable


def _get_vps_address(context: Context) -> str:
    return str(context.inventory.vantages["vps"].address)


def _probe_vps_ports(context: Context) -> Mapping[str, Connected | NetworkFailure]:
    internet, vps_address = context.vantages["internet"], _get_vps_address(context)
    return {
        name: tcp.connect(internet, vps_address, port, REQUEST_TIMEOUT_SECONDS)
        for name, port in _PORTS.items()
    }


def probe_unknown_sni(context: Context) -> Mapping[str, Handshake | NetworkFailure]:
    """Perform a TLS handshake with an unknown SNI at the VPS and at the ingress VIP."""
    workstation, internet = context.vantages["workstation"], context.vantages["internet"]
    vip = str(context.inventory.vips.ingress)
    return {
        VPS: tls.handshake(
            internet, _get_vps_address(context), _HTTPS_PORT, _UNKNOWN_HOST, timeout=REQUEST_TIMEOUT_SECONDS
        ),
        INGRESS: tls.handshake(workstation, vip, _HTTPS_PORT, _UNKNOWN_HOST, timeout=REQUEST_TIMEOUT_SECONDS),
    }


def is_forwarded_to_ingress(handshakes: Mapping[str, Handshake | NetworkFailure]) -> bool:
    """Return whether the VPS and the ingress VIP presented the same certificate or the same issuer."""
    at_vps, at_vip = handshakes.get(VPS), handshakes.get(INGRESS)
    if not isinstance(at_vps, Handshake) or not isinstance(at_vip, Handshake):
        return False
    # Each ingress pod generates its own default certificate; the issuer is the same.
    return at_vps.issuer == at_vip.issuer or at_vps.fingerprints == at_vip.fingerprints


def is_port_closed(snapshot: Observations, service: str) -> bool:
    """Return whether a service of the VPS accepted no connection."""
    connection = value_or(snapshot.ports, {}).get(service)
    return connection is not None and not isinstance(connection, Connected)


def is_vps_reachable(snapshot: Observations) -> bool:
    """Return whether the VPS responds on any port. If not, a closed port does not show that a service is down."""
    return any(isinstance(outcome, Connected | Refused) for outcome in value_or(snapshot.ports, {}).values())


def _probe_plain_http(context: Context) -> Response | NetworkFailure:
    hosts = sorted(host for ingress in context.ask(ingresses.list_ingresses) for host in ingress.tls)
    if not hosts:
        raise LookupError("no Ingress has a TLS host")
    url, headers = f"http://{_get_vps_address(context)}/", {"Host": hosts[0]}
    return fail_if_stalled(
        http.get(context.vantages["internet"], url, headers=headers, timeout=REQUEST_TIMEOUT_SECONDS)
    )


def _probe_api_route(context: Context) -> NetworkPath | NoRoute:
    return routes.get_route(context.vantages["vps"], str(context.inventory.vips.api))


def _probe_api_health(context: Context) -> ApiHealth:
    vip = str(context.inventory.vips.api)
    return kubernetes.api_health(
        context.vantages["workstation"], context.kubeconfig, vip, timeout=REQUEST_TIMEOUT_SECONDS
    )


def _probe_vips_from_internet(context: Context) -> Mapping[str, Connected | NetworkFailure]:
    vips, internet = context.inventory.vips, context.require_internet_vantage()
    endpoints = {
        "api": (vips.api, API_PORT),
        "dns": (vips.dns, _DNS_PORT),
        "ingress": (vips.ingress, _HTTPS_PORT),
    }
    return {
        name: tcp.connect(internet, str(vip), port, REQUEST_TIMEOUT_SECONDS)
        for name, (vip, port) in endpoints.items()
    }


COLLECTORS: Mapping[str, Collector] = {
    "ports": _probe_vps_ports,
    "unknown_sni": probe_unknown_sni,
    "plain_http": _probe_plain_http,
    "tailnet": lambda context: str(context.inventory.vantages["vps"].tailnet_address),
    "route": _probe_api_route,
    "api": _probe_api_health,
    "exposed": _probe_vips_from_internet,
}
