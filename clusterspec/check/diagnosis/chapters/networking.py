"""Collects a snapshot of pod routes, the CNI plugin, MetalLB and cluster DNS."""

from collections.abc import Mapping
from dataclasses import dataclass
from ipaddress import IPv4Network

from clusterspec.check.diagnosis.chapters.nodes import probe_each_node
from clusterspec.check.diagnosis.snapshot import NODE_TIMEOUT_SECONDS, Collector, Context, Unavailable
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.network import metallb, routes
from clusterspec.probes.network.metallb import AddressPool, Advertisement
from clusterspec.probes.network.pod_ranges import read_pod_cidrs
from clusterspec.probes.network.routes import Hop, NoRoute

METALLB_SPEAKER_NAMES = ("speaker", "metallb-speaker")
CLUSTER_DNS_NAMES = frozenset({"coredns", "kube-dns"})
CNI_NAMES = frozenset({"calico", "calico-node", "cilium", "flannel", "kube-flannel", "kube-flannel-ds"})
"""Names of CNI agents, which run as workloads or as node services."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The network configuration that the inventory expects.

    `route` is the network that the cluster advertises on the tailnet. `controlplanes` and `workers` are node names.
    """

    pools: tuple[AddressPool, ...]
    route: IPv4Network
    interface: str
    controlplanes: frozenset[str]
    workers: frozenset[str]


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of the cluster networks.

    Attributes:
        hops: The next hop of the route from each node to the pods of every other node, keyed by source node and then
            by destination node. Nodes that did not respond are omitted.
        workloads: The CNI agents, the MetalLB speakers and the cluster DNS.

    """

    plan: Plan | Unavailable
    pools: tuple[AddressPool, ...] | Unavailable
    advertisements: tuple[Advertisement, ...] | Unavailable
    hops: Mapping[str, Mapping[str, Hop | NoRoute]] | Unavailable
    workloads: tuple[Workload, ...] | Unavailable


def _read_plan(context: Context) -> Plan:
    inventory = context.inventory
    return Plan(
        pools=tuple(
            AddressPool(pool.name, tuple(map(str, pool.addresses)), pool.auto_assign)
            for pool in inventory.pools
        ),
        route=inventory.routes.advertised,
        interface=inventory.node.interface,
        controlplanes=frozenset(node.name for node in inventory.controlplanes),
        workers=frozenset(node.name for node in inventory.workers),
    )


def _probe_pod_routes(context: Context) -> Mapping[str, Mapping[str, Hop | NoRoute]]:
    ranges = context.ask(read_pod_cidrs)
    node_by_address = {
        str(IPv4Network(cidrs[0], strict=False)[1]): name for name, cidrs in ranges.items() if cidrs
    }
    hops = probe_each_node(
        context,
        lambda name: routes.get_first_hops(
            context.on_node(name), node_by_address, timeout=NODE_TIMEOUT_SECONDS
        ),
    )
    return {
        name: {
            node_by_address[address]: hop
            for address, hop in node_hops.items()
            if node_by_address[address] != name
        }
        for name, node_hops in hops.items()
    }


COLLECTORS: Mapping[str, Collector] = {
    "plan": _read_plan,
    "pools": lambda context: context.ask(metallb.address_pools),
    "advertisements": lambda context: context.ask(metallb.advertisements),
    "hops": _probe_pod_routes,
    "workloads": lambda context: context.workloads_called(
        *METALLB_SPEAKER_NAMES, *CLUSTER_DNS_NAMES, *CNI_NAMES
    ),
}
