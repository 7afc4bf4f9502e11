"""The path from the public internet to the cluster: the VPS, its proxy and name server, its route to the VIPs."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.diagnosis.look import QUICK, Sight, Subject, Unseen, seen
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import ApiHealth
from clusterspec.probes.network import routes, tcp
from clusterspec.probes.network.routes import NetworkPath, NoRoute
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.web import http, ingresses
from clusterspec.probes.web.http import Response

NAME_SERVER, PROXY, WEB = "name server", "proxy", "web"
VPS, INGRESS = "VPS", "ingress"
_PORTS = {NAME_SERVER: 53, PROXY: 443, WEB: 80}
_API, _DNS, _HTTPS = 6443, 53, 443
_UNKNOWN = "unknown.invalid"


@dataclass(frozen=True, slots=True)
class Look:
    """The public path at one moment.

    ports: connections from the public internet to the services of the VPS. unknown_sni: TLS handshakes with an unknown
    SNI, at the `VPS` and at the `INGRESS` VIP. plain_http: the VPS' answer to plain HTTP for a website of the cluster.
    tailnet: the VPS' planned address in the tailnet. route: from the VPS to the API VIP. api: the health of the API at
    its VIP. exposed: connections from the public internet to the VIPs, by their names.
    """

    ports: Mapping[str, Connected | NetworkFailure] | Unseen
    unknown_sni: Mapping[str, Handshake | NetworkFailure] | Unseen
    plain_http: Response | NetworkFailure | Unseen
    tailnet: str | Unseen
    route: NetworkPath | NoRoute | Unseen
    api: ApiHealth | Unseen
    exposed: Mapping[str, Connected | NetworkFailure] | Unseen


def _public(subject: Subject) -> str:
    return str(subject.inventory.vantages["vps"].address)


def _ports(subject: Subject) -> Mapping[str, Connected | NetworkFailure]:
    outside, public = subject.vantages["internet"], _public(subject)
    return {name: tcp.connect(outside, public, port, QUICK) for name, port in _PORTS.items()}


def unknown_sni(subject: Subject) -> Mapping[str, Handshake | NetworkFailure]:
    """Shake hands with an unknown SNI, at the VPS and at the ingress VIP."""
    inside, outside = subject.vantages["workstation"], subject.vantages["internet"]
    vip = str(subject.inventory.vips.ingress)
    return {
        VPS: tls.handshake(outside, _public(subject), _HTTPS, _UNKNOWN, timeout=QUICK),
        INGRESS: tls.handshake(inside, vip, _HTTPS, _UNKNOWN, timeout=QUICK),
    }


def forwarded(shown: Mapping[str, Handshake | NetworkFailure]) -> bool:
    """Return whether the VPS and the ingress VIP answered with the same certificate, or one of the same issuer."""
    at_vps, at_vip = shown.get(VPS), shown.get(INGRESS)
    if not isinstance(at_vps, Handshake) or not isinstance(at_vip, Handshake):
        return False
    # Each ingress pod generates its own default certificate; the issuer is the same.
    return at_vps.issuer == at_vip.issuer or at_vps.fingerprints == at_vip.fingerprints


def closed(look: Look, service: str) -> bool:
    """Return whether a service of the VPS accepted no connection."""
    connection = seen(look.ports, {}).get(service)
    return connection is not None and not isinstance(connection, Connected)


def _plain_http(subject: Subject) -> Response | NetworkFailure:
    hosts = sorted(host for each in subject.ask(ingresses.ingresses) for host in each.tls)
    if not hosts:
        raise LookupError("there is no website")
    place, headers = f"http://{_public(subject)}/", {"Host": hosts[0]}
    return http.get(subject.vantages["internet"], place, headers=headers, timeout=QUICK)


def _route(subject: Subject) -> NetworkPath | NoRoute:
    return routes.path_to(subject.vantages["vps"], str(subject.inventory.vips.api))


def _api(subject: Subject) -> ApiHealth:
    vip = str(subject.inventory.vips.api)
    return kubernetes.api_health(subject.vantages["workstation"], subject.kubeconfig, vip, timeout=QUICK)


def _exposed(subject: Subject) -> Mapping[str, Connected | NetworkFailure]:
    vips, outside = subject.inventory.vips, subject.stranger()
    places = {"api": (vips.api, _API), "dns": (vips.dns, _DNS), "ingress": (vips.ingress, _HTTPS)}
    return {name: tcp.connect(outside, str(vip), port, QUICK) for name, (vip, port) in places.items()}


SIGHTS: Mapping[str, Sight] = {
    "ports": _ports,
    "unknown_sni": unknown_sni,
    "plain_http": _plain_http,
    "tailnet": lambda subject: str(subject.inventory.vantages["vps"].tailnet_address),
    "route": _route,
    "api": _api,
    "exposed": _exposed,
}
