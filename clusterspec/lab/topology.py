"""The lab's network as frozen values. Nothing here changes the machine.

A *network* is one Ethernet segment (a bridge in a namespace of its own); a *host* has one interface on each of its
segments. `network.py` creates the links from these values, `machine.py` the hosts.
"""

import ipaddress
from collections.abc import Iterator
from dataclasses import dataclass, replace

from clusterspec.target.inventory import ParsedInventory, StrictInventory

LAN_MTU = 1500
TAILNET_MTU = 1280
"""The MTU of a WireGuard tailnet, the cause of the platform's path MTU incidents."""


@dataclass(frozen=True, slots=True)
class Network:
    """One Ethernet segment. `name` is also the suffix of its namespace; `prefix` is the IPv4 network on it."""

    name: str
    prefix: str
    mtu: int = LAN_MTU


@dataclass(frozen=True, slots=True)
class Nic:
    """One interface of a host: `device` on segment `network` with `address` (without prefix length).

    `ipv6` is an optional additional IPv6 address in a /64.
    """

    device: str
    network: str
    address: str
    ipv6: str = ""


@dataclass(frozen=True, slots=True)
class Route:
    """A static route: `to` is `default` or a network, `via` a next hop.

    `advmss` is the largest TCP segment, in bytes, that the other side may send; 0 uses the interface's default.
    """

    to: str
    via: str
    advmss: int = 0


@dataclass(frozen=True, slots=True)
class Host:
    """One host in the lab's network.

    Attributes:
        role: A node role from the inventory, or `gateway`, `router` (a gateway that runs programs), `vps`,
            `internet` (public clients and services), `parent` (the server of the parent DNS zones) or
            `workstation`.
        forwards: Whether IP forwarding is enabled.
        hides_behind: The interface on which the host masquerades (NAT) and drops new incoming connections, if any.
        open_ports: The TCP ports that accept connections on that interface nevertheless.

    """

    name: str
    role: str
    nics: tuple[Nic, ...]
    routes: tuple[Route, ...] = ()
    forwards: bool = False
    hides_behind: str = ""
    open_ports: tuple[int, ...] = ()

    @property
    def address(self) -> str:
        """The address of the host's first interface, by which other hosts reach it."""
        return self.nics[0].address


@dataclass(frozen=True, slots=True)
class Topology:
    """All networks and hosts of one lab; names and addresses are checked on construction."""

    networks: tuple[Network, ...]
    hosts: tuple[Host, ...]

    def __post_init__(self) -> None:
        """Raise ValueError for an unknown network, an address outside its network, or a duplicate address or name."""
        segments = {network.name: ipaddress.ip_network(network.prefix) for network in self.networks}
        host_by_address: dict[str, str] = {}
        for host, nic in self._iter_nics():
            if nic.network not in segments:
                msg = f"host {host.name}: interface {nic.device} is on the unknown network {nic.network!r}"
                raise ValueError(msg)
            if ipaddress.ip_address(nic.address) not in segments[nic.network]:
                msg = f"host {host.name}: {nic.address} is outside {nic.network} ({segments[nic.network]})"
                raise ValueError(msg)
            if nic.address in host_by_address:
                msg = f"hosts {host_by_address[nic.address]} and {host.name} both have the address {nic.address}"
                raise ValueError(msg)
            host_by_address[nic.address] = host.name
        names = [host.name for host in self.hosts] + [network.name for network in self.networks]
        duplicates = {name for name in names if names.count(name) > 1}
        if duplicates:
            msg = f"names used twice in the lab: {', '.join(sorted(duplicates))}"
            raise ValueError(msg)

    def _iter_nics(self) -> Iterator[tuple[Host, Nic]]:
        for host in self.hosts:
            for nic in host.nics:
                yield host, nic

    def host(self, name: str) -> Host:
        """Return the host called `name`, or raise KeyError."""
        for host in self.hosts:
            if host.name == name:
                return host
        raise KeyError(name)

    def network(self, name: str) -> Network:
        """Return the network called `name`, or raise KeyError."""
        for network in self.networks:
            if network.name == name:
                return network
        raise KeyError(name)

    def with_role(self, *roles: str) -> tuple[Host, ...]:
        """Return the hosts of these roles, in the inventory's order."""
        return tuple(host for host in self.hosts if host.role in roles)


GATEWAY_TAILNET_IP = "100.64.0.1"
GATEWAY_PUBLIC_IP = "203.0.113.1"
TAILNET_CIDR = "100.64.0.0/24"
PUBLIC_CIDR = "203.0.113.0/24"
"""The documentation range of RFC 5737, which stands for the public internet."""
ETHERNET_MSS = LAN_MTU - 40
"""The TCP payload of a packet with the standard MTU (minus 20 bytes each for IPv4 and TCP)."""


def from_inventory(inventory: ParsedInventory) -> Topology:
    """Derive the lab's hosts and networks from the inventory: nodes, gateway, VPS, internet, parent, workstation."""
    inventory = StrictInventory.of(inventory)
    lan = inventory.cluster.node_network
    gateway = inventory.lab.gateway
    vps_tailnet, vps_public = inventory.lab.vps_tailnet, inventory.lab.vps_public
    default_routes = (Route("default", str(gateway)),)
    nodes = tuple(
        Host(
            node.name,
            node.role,
            (Nic(inventory.node.interface, "lan", str(node.address)),),
            default_routes,
            forwards=True,
        )
        for node in inventory.nodes
    )
    # The VPS announces TCP segments that are too large for the tailnet, and ICMP corrects that. Cilium passes no
    # such message for a load balancer's address on to the pod, so with it every TLS handshake would stall.
    advertised_mss = 0 if inventory.cni.cilium else ETHERNET_MSS
    topology = Topology(
        networks=(
            Network("lan", str(lan)),
            Network("tailnet", TAILNET_CIDR, TAILNET_MTU),
            Network("public", PUBLIC_CIDR),
        ),
        hosts=(
            *nodes,
            Host(
                "gateway",
                "gateway",
                (
                    Nic("eth0", "lan", str(gateway)),
                    Nic("tailnet0", "tailnet", GATEWAY_TAILNET_IP),
                    Nic("wan0", "public", GATEWAY_PUBLIC_IP),
                ),
                forwards=True,
                hides_behind="wan0",
            ),
            Host(
                "vps",
                "vps",
                (Nic("eth0", "public", str(vps_public)), Nic("tailnet0", "tailnet", str(vps_tailnet))),
                # The tailnet's subnet router advertises this route and the VPS accepts it.
                (Route(str(inventory.routes.advertised), GATEWAY_TAILNET_IP, advertised_mss),),
            ),
            Host("internet", "internet", (Nic("eth0", "public", str(inventory.lab.internet)),)),
            Host("parent", "parent", (Nic("eth0", "public", str(inventory.lab.parent)),)),
            Host(
                "workstation",
                "workstation",
                (Nic("eth0", "lan", str(inventory.lab.workstation)),),
                default_routes,
            ),
        ),
    )
    return _without_tailnet_link(topology) if inventory.tailnet else topology


def _without_tailnet_link(topology: Topology) -> Topology:
    """Remove the simulated tailnet link. With real Tailscale, nodes reach the VPS only through the gateway's NAT."""
    hosts = (
        replace(
            host,
            nics=tuple(nic for nic in host.nics if nic.network != "tailnet"),
            routes=tuple(route for route in host.routes if route.via != GATEWAY_TAILNET_IP),
        )
        for host in topology.hosts
    )
    return Topology(
        tuple(network for network in topology.networks if network.name != "tailnet"), tuple(hosts)
    )
