"""Determines whether a host is part of the cluster, using cluster objects, the inventory and local DNS.

`clusterspec rebuild` uses this to detect servers, such as a Git server, that would be destroyed with the cluster.
"""

import socket
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache, cached_property
from ipaddress import IPv4Address, IPv6Address, ip_network
from typing import Literal
from urllib.parse import urlsplit

from clusterspec.check.health.backups import own_addresses
from clusterspec.check.health.backups.objects import text_at
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.kube import routes
from clusterspec.core.text import parse_ip_address
from clusterspec.probes.network import namespaces
from clusterspec.target.inventory import ParsedInventory

_DNS_TIMEOUT_SECONDS = 10.0


@dataclass(frozen=True, slots=True)
class HostLocation:
    """The location of a host relative to the cluster.

    `side` is "doubt" if the location is uncertain. `why` is the evidence, worded to follow a subject in a message,
    such as "is on this machine".
    """

    side: Literal["inside", "doubt", "outside"]
    why: str


@dataclass(frozen=True)
class AddressMap:
    """Maps hostnames and IP addresses to the parts of one cluster. `server` is the URL of its API server."""

    snapshot: Snapshot
    inventory: ParsedInventory
    server: str

    def place(self, host: str, namespace: str = "") -> HostLocation:
        """Return whether a host is inside or outside the cluster.

        `namespace` is the namespace of the pod that resolves the hostname, or "" if this machine resolves it.
        """
        if not host:
            return HostLocation("doubt", "has an address that cannot be read")
        service = resolve_service(self.snapshot, host, namespace)
        if service and (external_name := text_at(self.snapshot.get(service), "spec.externalName")):
            host = external_name.lower().rstrip(".")
            service = resolve_service(self.snapshot, external_name, "")
        if service and (service in self.snapshot.objects or "svc" in host.split(".")[2:]):
            return HostLocation("inside", f"is at {host}, which is the {service}")
        addresses = [] if host in self._owners else _resolve_host(host)
        for address in (host, *addresses):
            if owner := self._owners.get(address):
                return HostLocation("inside", f"is at {host}, which leads to {owner}")
        if doubt := next(self._list_doubts(host, addresses), ""):
            return HostLocation("doubt", f"is at {host}, {doubt}")
        return HostLocation("outside", f"is at {host}")

    @property
    def is_local(self) -> bool:
        """Whether this machine is the operator's workstation, so that local DNS lookups apply to the cluster."""
        return self.inventory.vantages["workstation"].kind not in {"namespace", "ssh"}

    def find_owner(self, host: str, namespace: str = "") -> str:
        """Return the part of the cluster that serves a host; "" if none is known to."""
        service = resolve_service(self.snapshot, host, namespace)
        if service and service in self.snapshot.objects:
            host = text_at(self.snapshot.get(service), "spec.externalName").lower().rstrip(".")
            if not host:
                return f"the {service}"
        if host in self._owners:
            return self._owners[host]
        if self.is_local and (addresses := self._resolve_cached(host)):
            owned_addresses = self._owners.keys() & addresses
            return self._owners[min(owned_addresses)] if owned_addresses else ""
        return next(self._find_wildcard_owners(host), "")

    def _find_wildcard_owners(self, host: str) -> Iterator[str]:
        for pattern, owner in self._owners.items():
            if pattern.startswith("*.") and routes.matches_gateway_hostname(pattern, host):
                yield owner

    @cached_property
    def _resolve_cached(self) -> Callable[[str], list[str]]:
        return cache(_resolve_host)

    def this_machine(self) -> HostLocation:
        """Locate this machine, which holds the journal, the checkout and local states."""
        for address, owner in self._owners.items():
            if (ip := parse_ip_address(address)) and not ip.is_loopback and _is_local(ip):
                return HostLocation("doubt", f"has the address of {owner}")
        return HostLocation("outside", "has none of the cluster's IP addresses")

    @cached_property
    def _owners(self) -> dict[str, str]:
        """The cluster component behind each address. Cluster objects take precedence over the inventory."""
        vips = self.inventory.vips
        return {
            **{str(vip): "a virtual IP" for vip in (vips.api, vips.ingress, vips.dns) if vip},
            **{str(node.address): f"the Node {node.name}" for node in self.inventory.nodes},
            **{
                host: f"the {refs[0]}"
                for host, refs in own_addresses.map_address_owners(self.snapshot).items()
            },
        }

    def _list_doubts(self, host: str, addresses: list[str]) -> Iterator[str]:
        """Yield the reasons why a host with these IP addresses might be part of the cluster."""
        inventory, ips = self.inventory, [*filter(None, map(parse_ip_address, addresses))]
        if not addresses:
            yield "which this machine cannot resolve"
        if any(address.is_loopback or address.is_unspecified for address in ips):
            yield "which may be a tunnel into the cluster"
        for owner in self._find_wildcard_owners(host):
            yield f"which {owner} matches"
        networks = filter(None, (inventory.cluster.pod_network, inventory.cluster.service_network))
        if any(address in ip_network(network) for network in networks for address in ips):
            yield "which is in the cluster's pod or Service network"
        if inventory.dns and f".{host}".endswith(f".{inventory.cluster.domain}"):
            yield "which is in the DNS zone that the cluster serves"
        vps = inventory.vantages.get("vps")
        if vps and str(vps.address) in addresses:
            yield "which is the VPS in front of the cluster"
        if not set(addresses).isdisjoint(self._api_addresses):
            yield "which has the address of the API server"

    @cached_property
    def _api_addresses(self) -> list[str]:
        return _resolve_host(urlsplit(self.server).hostname or "")


def _resolve_host(host: str) -> list[str]:
    try:
        return namespaces.resolve_host(None, host, _DNS_TIMEOUT_SECONDS, ())
    except OSError, UnicodeError:
        return []


def _is_local(address: IPv4Address | IPv6Address) -> bool:
    """Whether an address belongs to this machine, tested by binding to it. No packet is sent."""
    family = socket.AF_INET if isinstance(address, IPv4Address) else socket.AF_INET6
    try:
        with socket.socket(family, socket.SOCK_DGRAM) as unused:
            unused.bind((str(address), 0))
    except OSError:
        return False
    return True
