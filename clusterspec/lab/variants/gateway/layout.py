"""The topology of a home network: nodes and a workstation behind a router, and a few machines on the internet."""

from clusterspec.lab.topology import GATEWAY_PUBLIC_IP, PUBLIC_CIDR, Host, Network, Nic, Route, Topology
from clusterspec.target.inventory import StrictInventory

# The hostnames of the home router and of the DNS hosting provider's server.
ROUTER, DNS_PROVIDER = "router", "hoster"
PUBLIC_IPV4, PUBLIC_IPV6 = GATEWAY_PUBLIC_IP, "2001:db8:113::1"
"""The router's addresses on the internet, in the documentation ranges."""
DNS_PROVIDER_ADDRESS = "203.0.113.30"
GATEWAYS = {"public": "192.168.42.80", "internal": "192.168.42.81"}
"""The address of each Gateway. The router forwards `WEB_PORTS` to the public one."""
WEB_PORTS = (80, 443)
_ROUTER_LAN_IPV6 = "2001:db8:42::1"


def topology(inventory: StrictInventory) -> Topology:
    """Return the hosts and networks. Only the router, the workstation and the internet client have IPv6."""
    addresses = inventory.lab
    default_route = Route("default", str(addresses.gateway))
    nodes = (
        Host(
            node.name,
            node.role,
            (Nic(inventory.node.interface, "lan", str(node.address)),),
            (default_route,),
            forwards=True,
        )
        for node in inventory.nodes
    )
    router = Host(
        ROUTER,
        "router",
        (
            Nic("eth0", "lan", str(addresses.gateway), _ROUTER_LAN_IPV6),
            Nic("wan0", "public", PUBLIC_IPV4, PUBLIC_IPV6),
        ),
        forwards=True,
        hides_behind="wan0",
        open_ports=WEB_PORTS,
    )
    workstation = Host(
        "workstation",
        "workstation",
        (Nic("eth0", "lan", str(addresses.workstation), "2001:db8:42::10"),),
        (default_route, Route("default", _ROUTER_LAN_IPV6)),
    )
    outside = (
        Host("internet", "internet", (Nic("eth0", "public", str(addresses.internet), "2001:db8:113::10"),)),
        Host("parent", "parent", (Nic("eth0", "public", str(addresses.parent)),)),
        Host(DNS_PROVIDER, "internet", (Nic("eth0", "public", DNS_PROVIDER_ADDRESS),)),
    )
    networks = (Network("lan", str(inventory.cluster.node_network)), Network("public", PUBLIC_CIDR))
    return Topology(networks, (*nodes, router, workstation, *outside))
