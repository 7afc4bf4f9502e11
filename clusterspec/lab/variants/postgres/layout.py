"""The topology of one isolated network: the nodes, the object store and a workstation."""

from clusterspec.lab.topology import Host, Network, Nic, Route, Topology
from clusterspec.target.inventory import StrictInventory

STORE, STORE_ADDRESS = "store", "192.168.44.20"


def topology(inventory: StrictInventory) -> Topology:
    """Return the hosts and network. The gateway forwards nothing, but nodes need a default route to reach Services."""
    gateway = str(inventory.lab.gateway)
    routes = (Route("default", gateway),)
    nodes = (
        Host(
            node.name,
            node.role,
            (Nic(inventory.node.interface, "lan", str(node.address)),),
            routes,
            forwards=True,
        )
        for node in inventory.nodes
    )
    others = (
        Host("gateway", "gateway", (Nic("eth0", "lan", gateway),)),
        Host(STORE, "internet", (Nic("eth0", "lan", STORE_ADDRESS),)),
        Host("workstation", "workstation", (Nic("eth0", "lan", str(inventory.lab.workstation)),)),
    )
    return Topology((Network("lan", str(inventory.cluster.node_network)),), (*nodes, *others))
