"""Send every request of a scenario to the ingress of the throwaway cluster, without any DNS lookup."""

import contextlib
import errno
import re
import socket
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase
from pathlib import Path
from urllib.parse import urlsplit

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import resolve_target_port
from clusterspec.core.kube.routes import list_status_addresses
from clusterspec.core.kube.status import is_condition_true
from clusterspec.probes.browser.socks import SocksRelay
from clusterspec.probes.cluster.forwarding import Forwarded
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, LocalVantage

MIRROR_NAME = "clusterspec-ingress"
"""The Service whose address pods get for the cluster's hostnames."""
_INGRESS_PRODUCT = re.compile(r"ingress|traefik|envoy|gateway|contour|haproxy|kong|caddy")
_AUXILIARY = re.compile(r"admission|webhook|metrics|dashboard|default-?backend|cloudflared")
_WEB_PORTS = frozenset({80, 443})
_PROXY_AWARE_PROGRAMS = frozenset({"curl", "git"})
_GATEWAY_API = "/apis/gateway.networking.k8s.io/v1"


def name_of(item: JsonObject) -> str:
    """Return "NAMESPACE/NAME" of an object."""
    return f"{item['metadata'].get('namespace')}/{item['metadata']['name']}"


def rank_ingress_services(services: Iterable[JsonObject], configured: str | None) -> list[JsonObject]:
    """Return the Services that may be an ingress controller's, the most likely first."""
    if configured:
        return [service for service in services if name_of(service) == configured]
    return sorted(filter(_may_be_ingress, services), key=_rank_service)


def _may_be_ingress(service: JsonObject) -> bool:
    name, ports = name_of(service), _list_ports(service)
    if _AUXILIARY.search(name) or name.endswith(f"/{MIRROR_NAME}"):
        return False
    if not get_mapping(service, "spec", "selector") or ports.isdisjoint(_WEB_PORTS):
        return False
    return _is_known_product(service) or (_is_exposed(service) and ports >= _WEB_PORTS)


def _rank_service(service: JsonObject) -> tuple[bool, bool, bool, str]:
    has_both_ports = _list_ports(service) >= _WEB_PORTS
    return not _is_known_product(service), not _is_exposed(service), not has_both_ports, name_of(service)


def _list_ports(service: JsonObject) -> set[object]:
    return {port.get("port") for port in get_list(service, "spec", "ports")}


def _is_known_product(service: JsonObject) -> bool:
    selector_values = " ".join(get_mapping(service, "spec", "selector").values())
    return bool(_INGRESS_PRODUCT.search(f"{name_of(service)} {selector_values}"))


def _is_exposed(service: JsonObject) -> bool:
    return get_mapping(service, "spec").get("type") in {"LoadBalancer", "NodePort"}


@dataclass(frozen=True, slots=True)
class IngressVantage:
    """This machine, with a port-forward to the ingress controller in place of its network.

    Attributes:
        ingress: The value of `throwaway.ingress`.
        direct: The hosts that are reached without the ingress.

    """

    name: str
    kubeconfig: Path
    ingress: str | None
    direct: frozenset[str]

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """See `Vantage.dial`."""
        local = LocalVantage(self.name)
        api = Api(self.kubeconfig, local, recorded=False)
        server = urlsplit(api.server)
        if (host, port) == (server.hostname, server.port or 443) or host.lower() in self.direct:
            return local.dial(host, port, timeout=timeout)
        service = self._choose_service(api, host)
        ports = (
            entry for entry in get_list(service, "spec", "ports") if entry.get("protocol", "TCP") == "TCP"
        )
        target = next((entry.get("targetPort", port) for entry in ports if entry.get("port") == port), "")
        selector = ",".join(
            f"{key}={value}" for key, value in get_mapping(service, "spec", "selector").items()
        )
        namespace = service["metadata"]["namespace"]
        pods = api.list(
            "the pods of the ingress", f"/api/v1/namespaces/{namespace}/pods", labelSelector=selector
        )
        for pod in pods if target and selector else ():
            if is_condition_true(pod, "Ready") and (number := resolve_target_port(pod, target)):
                return Forwarded(api, namespace, pod["metadata"]["name"], recorded=False).dial(
                    host, number, timeout=timeout
                )
        raise ConnectionRefusedError(
            errno.ECONNREFUSED, f"Service {name_of(service)} has no ready pod for port {port}"
        )

    def _choose_service(self, api: Api, host: str) -> JsonObject:
        services = rank_ingress_services(api.list("the Services", "/api/v1/services"), self.ingress)
        if not services:
            reason = f"the throwaway cluster has no Service {self.ingress or 'of an ingress controller'}"
            raise CannotObserve(host, self.name, f"{reason}; set throwaway.ingress")
        addresses = _find_addresses(api, host) if len(services) > 1 else set[str]()
        serving = (service for service in services if addresses.intersection(list_status_addresses(service)))
        return next(serving, services[0])

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """Run kubectl, or a program whose connections a proxy can route to the ingress."""
        words = [word for word in argv if word != "env" and "=" not in word]
        program, local = Path(words[0] if words else "").name, LocalVantage(self.name)
        if program == "kubectl":
            return local.run(argv, timeout=timeout, stdin=stdin)
        if program not in _PROXY_AWARE_PROGRAMS:
            reason = (
                "its connections could reach production; a throwaway run starts only kubectl, curl and git"
            )
            raise CannotObserve(program, self.name, reason)
        with contextlib.closing(SocksRelay(self)) as relay:
            proxy = relay.server.replace("socks5://", "socks5h://")
            variables = [f"{name}={proxy}" for name in ("http_proxy", "https_proxy", "all_proxy")]
            variables += ["no_proxy=", "NO_PROXY=", "GIT_ALLOW_PROTOCOL=file:http:https"]
            completed = local.run(("env", *variables, *argv), timeout=timeout, stdin=stdin)
        return replace(completed, argv=tuple(argv))


def _find_addresses(api: Api, host: str) -> set[str]:
    """Return the load balancer addresses that the Ingresses or Gateways of a host report."""
    owners = [
        ingress
        for ingress in api.list("the Ingresses", "/apis/networking.k8s.io/v1/ingresses")
        if any(fnmatchcase(host, rule.get("host", "")) for rule in get_list(ingress, "spec", "rules"))
    ]
    with contextlib.suppress(CannotObserve):  # the Gateway API is optional
        parents = {
            f"{parent.get('namespace', route['metadata']['namespace'])}/{parent['name']}"
            for route in api.list("the HTTPRoutes", f"{_GATEWAY_API}/httproutes")
            if any(fnmatchcase(host, str(name)) for name in get_list(route, "spec", "hostnames"))
            for parent in get_list(route, "spec", "parentRefs")
        }
        owners += (
            gateway
            for gateway in api.list("the Gateways", f"{_GATEWAY_API}/gateways")
            if name_of(gateway) in parents
        )
    return {address for owner in owners for address in list_status_addresses(owner) if address}
