"""Discover the node network and gateway, and with talosctl the DNS resolvers and registry mirrors.

The output format follows Talos 1.9: `pkg/machinery/resources/network`, `cmd/talosctl/cmd/talos/output`.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path
from typing import Any

from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import is_ipv4
from clusterspec.core.json_limits import load_first_json, load_json
from clusterspec.core.jsonobjects import JsonObject, get_mapping, require_object_list
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage

_MIRROR_CONFIG_DIR = "/etc/cri/conf.d/hosts"
_TIMEOUT_SECONDS = 10.0
_REGISTRY_HOSTNAME = re.compile(r"^[a-z0-9-]+(\.[a-z0-9-]+)+$")


def discover_local_network(workstation: Vantage, node: str) -> Iterator[Fact]:
    """Yield the node network and gateway, if this machine shares a network with the address `node`."""
    try:
        process = workstation.run(["ip", "-4", "-json", "route"], timeout=_TIMEOUT_SECONDS)
    except CannotObserve:  # not every workstation has iproute2
        return
    routes = [
        Route("" if route.get("dst") == "default" else str(route.get("dst")), str(route.get("gateway") or ""))
        for route in parse_json_array(process.stdout)
    ]
    yield from discover_node_network(routes, node, "the routes of this machine")


def discover_talos_settings(workstation: Vantage, talosconfig: Path, node: str) -> Iterator[Fact]:
    """Yield the settings of the Talos node at the address `node`, assuming that all nodes are alike.

    Raises CannotObserve if the node does not respond.
    """
    source = f"talosctl, at {node}"
    yield Fact("credentials.talosconfig.file", str(talosconfig.absolute()))
    talosctl = partial(_run_talosctl, workstation, talosconfig, node)
    for resource in parse_json_stream(talosctl("get", "resolvers", "-o", "json")):
        addresses = map(str, get_mapping(resource, "spec").get("dnsServers") or ())
        if resolvers := list(filter(is_ipv4, addresses)):
            yield Fact("node.resolvers", resolvers, source)
    specs = [
        get_mapping(route, "spec") for route in parse_json_stream(talosctl("get", "routes", "-o", "json"))
    ]
    routes = [
        Route(str(spec.get("dst") or ""), str(spec.get("gateway") or ""), str(spec.get("outLinkName") or ""))
        for spec in specs
    ]
    yield from discover_node_network(routes, node, source)
    listing = talosctl("list", _MIRROR_CONFIG_DIR)
    names = (line.split()[-1] for line in listing.splitlines() if line.split())
    if registries := sorted(name for name in names if _REGISTRY_HOSTNAME.match(name)):
        yield Fact("registry.mirrored", registries, f"{_MIRROR_CONFIG_DIR}, {source}")


@dataclass(frozen=True, slots=True)
class Route:
    """An IP route. `target` is "" for the default route; `gateway` is "" for a directly connected one."""

    target: str
    gateway: str = ""
    interface: str = ""


def discover_node_network(routes: Iterable[Route], node: str, source: str) -> Iterator[Fact]:
    """Yield the network, default gateway and interface that a routing table gives for the address `node`."""
    ipv4_routes = tuple(route for route in routes if ":" not in route.target)
    for route in ipv4_routes:
        network = IPv4Network(route.target or "0.0.0.0/0", strict=False)
        if route.gateway or network.prefixlen in {0, 32} or IPv4Address(node) not in network:
            continue
        yield Fact("cluster.node_network", str(network), source)
        if route.interface:
            yield Fact("node.interface", route.interface, source)
        for other in ipv4_routes:
            if not other.target and is_ipv4(other.gateway) and IPv4Address(other.gateway) in network:
                yield Fact("cluster.gateway", other.gateway, source)


def parse_json_array(text: str) -> list[JsonObject]:
    """Parse a JSON array of objects. Return an empty list for any other text."""
    try:
        return require_object_list(load_json(text))
    except ValueError:
        return []


def parse_json_stream(text: str) -> list[JsonObject]:
    """Parse a stream of concatenated JSON objects."""
    documents, offset = list[Any](), 0
    while offset < len(text.rstrip()):
        offset += len(text[offset:]) - len(text[offset:].lstrip())
        try:
            document, offset = load_first_json(text, offset)
        except ValueError:
            break
        documents.append(document)
    return [document for document in documents if isinstance(document, dict)]


def _run_talosctl(workstation: Vantage, talosconfig: Path, node: str, *arguments: str) -> str:
    command = ("talosctl", f"--talosconfig={talosconfig}", f"--nodes={node}", *arguments)
    process = workstation.run(command, timeout=_TIMEOUT_SECONDS)
    if process.returncode:
        raise CannotObserve(f"the settings of {node}", workstation.name, str(process))
    return process.stdout
