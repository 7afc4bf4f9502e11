"""Detect the endpoints that the workstation cannot reach, and the programs that it does not have.

`clusterspec init` lists them in the inventory's `[out_of_reach]` table, so that scenarios do not report them as cluster
failures. Each endpoint is probed once, in parallel, in the same way as scenarios access it.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from http import HTTPStatus
from ipaddress import IPv4Address
from itertools import product
from pathlib import Path
from urllib.parse import urlsplit

from clusterspec.check.health.nodes.roles import is_control_plane
from clusterspec.cli.discovery import gitops, networks
from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.core import extras
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.core.kube.ports import KUBELET_PORT
from clusterspec.core.kube.status import is_condition_true
from clusterspec.probes.cluster.apiserver import HttpStatus, api_health
from clusterspec.probes.cluster.etcd import ETCD_PORT
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.network import tcp
from clusterspec.probes.nodes import talos_api
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory.reach import EndpointName, Program

PLACES_KEY, PROGRAMS_KEY = "out_of_reach.places", "out_of_reach.programs"
_TIMEOUT_SECONDS = 3.0
_MAX_NODES, _MAX_HOSTS = 32, 32
_TALOS_PORT, _HTTPS_PORT, _HTTP_PORT = 50000, 443, 80
_DENIED = (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN)
_GIT_PORTS = {"http": 80, "https": 443, "ssh": 22}
_FIND_PROGRAM_SCRIPT = 'for name; do command -v "$name" >/dev/null && exit; done; exit 1'
_SCP_STYLE = re.compile(r"([^/:]+):(?!//)")
"""The beginning of "git@host:path"."""


@dataclass(frozen=True, slots=True)
class Workstation:
    """The machine that will run the scenarios, and its credentials. `vantage` runs commands on that machine."""

    vantage: Vantage
    kubeconfig: Path
    talosconfig: Path | None = None

    def connects(self, port: int, host: str) -> bool:
        """Return whether a port accepts a connection."""
        return isinstance(tcp.connect(self.vantage, host, port, _TIMEOUT_SECONDS), tcp.Connected)

    def can_reach_api(self, address: str) -> bool:
        """Return whether the API server at this address accepts the kubeconfig, even if it is not ready."""
        outcome = api_health(self.vantage, self.kubeconfig, address, _TIMEOUT_SECONDS).outcome
        return isinstance(outcome, HttpStatus) and outcome.status not in _DENIED

    def kubelet_status(self, node: str) -> int | None:
        """Return the status of a kubelet's health page through the API server; None without a response."""
        api = Api(self.kubeconfig, self.vantage, timeout=_TIMEOUT_SECONDS)
        reply = api.request("GET", f"/api/v1/nodes/{node}/proxy/healthz", what=f"the kubelet of {node}")
        return None if isinstance(reply, NetworkFailure) else reply.status

    def has(self, *names: str) -> bool:
        """Return whether one of these programs is installed."""
        return not self.vantage.run(
            ("sh", "-c", _FIND_PROGRAM_SCRIPT, "sh", *names), timeout=10 * _TIMEOUT_SECONDS
        ).returncode

    def can_reach_talos(self, address: str) -> bool:
        """Return whether talosctl is installed, and gets a response from a node."""
        with suppress(CannotObserve):
            return isinstance(
                talos_api.version(self.vantage, address, self.talosconfig, 2 * _TIMEOUT_SECONDS), str
            )
        return False


def discover_unreachable_endpoints(known: DiscoveredCluster, workstation: Workstation) -> Iterator[Fact]:
    """Yield the unreachable endpoints. NotReady nodes are skipped, so they do not look like a firewall."""
    probes = dict(_list_probes(known, workstation))
    unreachable: set[EndpointName] = {
        name for name, works in map_concurrently(lambda name: probes[name](), probes).items() if not works
    }
    # If the node network is reachable, an unresponsive VIP or website is a cluster failure.
    if "kubelets" not in unreachable:
        unreachable -= {"ingress-vip", "websites"}
    if unreachable:
        yield Fact(
            PLACES_KEY,
            sorted(unreachable),
            "unreachable from this machine; remove an endpoint from this list if it should be reachable",
        )


def _list_probes(
    known: DiscoveredCluster, workstation: Workstation
) -> Iterator[tuple[EndpointName, Callable[[], bool]]]:
    nodes = _ready_nodes(known)
    node_addresses = _addresses(nodes)
    control_plane_addresses = _addresses(filter(is_control_plane, nodes))
    vips = {fact.key: [str(fact.value)] for fact in networks.discover_vips(known)}
    direct_probes: dict[EndpointName, tuple[Callable[[str], bool], list[str]]] = {
        "api-servers": (workstation.can_reach_api, control_plane_addresses),
        "api-vip": (workstation.can_reach_api, vips.get("vips.api", [])),
        "etcd": (partial(workstation.connects, ETCD_PORT), control_plane_addresses),
        "ingress-vip": (partial(workstation.connects, _HTTPS_PORT), vips.get("vips.ingress", [])),
        "kubelets": (partial(workstation.connects, KUBELET_PORT), node_addresses),
        "talos": (
            partial(workstation.connects, _TALOS_PORT),
            node_addresses if networks.runs_talos(known) else [],
        ),
    }
    for name, (probe, addresses) in direct_probes.items():
        yield name, partial(_can_reach_all, probe, addresses)
    if names := [namespace_and_name(node)[1] for node in nodes]:
        # One responding kubelet is enough: if others fail, the cluster is at fault. For "pods", HTTP 403 also counts,
        # because a user without the nodes/proxy permission may still be allowed to exec into pods.
        yield "node-proxy", partial(_has_kubelet_status, workstation, names, {HTTPStatus.OK})
        yield "pods", partial(_has_kubelet_status, workstation, names, {HTTPStatus.OK, HTTPStatus.FORBIDDEN})
    if hosts := [name for name, host in known.published.items() if not host.is_wildcard][:_MAX_HOSTS]:
        yield "websites", partial(_can_reach_any_website, workstation, hosts)
    if server := parse_git_server(gitops.find_repository_url(known)):
        yield "git-server", partial(workstation.connects, server[1], server[0])


def _addresses(nodes: Iterable[JsonObject]) -> list[str]:
    return [address for node in nodes if (address := networks.get_internal_ip(node))]


def _can_reach_all(probe: Callable[[str], bool], addresses: Iterable[str]) -> bool:
    """Return whether all addresses respond. Loopback does not count: it is the workstation itself."""
    reachable_by_address = map_concurrently(
        lambda address: not IPv4Address(address).is_loopback and probe(address), addresses
    )
    return all(reachable_by_address.values())


def _can_reach_any_website(workstation: Workstation, hosts: Iterable[str]) -> bool:
    endpoints = product((_HTTPS_PORT, _HTTP_PORT), hosts)
    return any(map_concurrently(lambda endpoint: workstation.connects(*endpoint), endpoints).values())


def _has_kubelet_status(workstation: Workstation, nodes: Iterable[str], statuses: Iterable[int]) -> bool:
    return not set(statuses).isdisjoint(map_concurrently(workstation.kubelet_status, nodes).values())


def _ready_nodes(known: DiscoveredCluster) -> list[JsonObject]:
    ready = (node for node in known.snapshot.all("Node") if is_condition_true(node, "Ready"))
    return sorted(ready, key=lambda node: not is_control_plane(node))[:_MAX_NODES]


def parse_git_server(url: str) -> tuple[str, int] | None:
    """Return the host and the port of a repository's address; None if it names none."""
    with suppress(ValueError):
        address = urlsplit(_SCP_STYLE.sub(r"ssh://\1/", url, count=1) if _SCP_STYLE.match(url) else url)
        if address.hostname and address.scheme in _GIT_PORTS:
            return address.hostname, address.port or _GIT_PORTS[address.scheme]
    return None


def discover_missing_programs(known: DiscoveredCluster, workstation: Workstation) -> Iterator[Fact]:
    """Yield the programs that are not usable on the workstation.

    talosctl also counts as missing if it reaches no node, and Chromium if the "browser" package extra is not
    installed.
    """
    probes: dict[Program, Callable[[], bool]] = {
        "certutil": partial(workstation.has, "certutil"),
        "chromium": lambda: (
            not extras.describe_missing("browser") and workstation.has("chromium-headless-shell", "chromium")
        ),
        "git": partial(workstation.has, "git"),
        "kubectl": partial(workstation.has, "kubectl"),
    }
    if networks.runs_talos(known):
        addresses = _addresses(_ready_nodes(known)[:3])
        probes["talosctl"] = lambda: any(map_concurrently(workstation.can_reach_talos, addresses).values())
    availability = map_concurrently(lambda name: probes[name](), probes)
    if missing := sorted(name for name, works in availability.items() if not works):
        yield Fact(
            PROGRAMS_KEY,
            missing,
            "not usable on this machine; remove a program from this list once you install it",
        )
