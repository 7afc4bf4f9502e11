"""The cluster's networks: routes between pods, the CNI, MetalLB, kube-proxy and cluster DNS."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from ipaddress import IPv4Network

from clusterspec.diagnosis.chapters.nodes import on_each_node
from clusterspec.diagnosis.snapshot import ON_NODE, Collector, Context, Unavailable
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.network import metallb, routes
from clusterspec.probes.network.metallb import AddressPool, Advertisement
from clusterspec.probes.network.pod_ranges import pod_ranges
from clusterspec.probes.network.routes import Hop, NoRoute

SPEAKERS = ("speaker", "metallb-speaker")
DNS = frozenset({"coredns", "kube-dns"})
CNI = frozenset({"calico", "calico-node", "cilium", "flannel", "kube-flannel", "kube-flannel-ds"})
"""The names of the agents of CNIs, as workloads or as services of a node."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The planned networks. route: the one advertised on the tailnet; interface: of the nodes."""

    pools: tuple[AddressPool, ...]
    route: IPv4Network
    interface: str
    controlplanes: frozenset[str]
    workers: frozenset[str]


@dataclass(frozen=True, slots=True)
class Observations:
    """The networks at one moment.

    hops: the first hop from each node to the pods of each other node, by both names, without the nodes that did not
    answer. workloads: the CNI's agents, MetalLB's speakers and cluster DNS.
    """

    plan: Plan | Unavailable
    pools: tuple[AddressPool, ...] | Unavailable
    advertisements: tuple[Advertisement, ...] | Unavailable
    hops: Mapping[str, Mapping[str, Hop | NoRoute]] | Unavailable
    workloads: tuple[Workload, ...] | Unavailable


def _plan(context: Context) -> Plan:
    inventory = context.inventory
    return Plan(
        pools=tuple(
            AddressPool(each.name, tuple(map(str, each.addresses)), each.auto_assign)
            for each in inventory.pools
        ),
        route=inventory.routes.advertised,
        interface=inventory.node.interface,
        controlplanes=frozenset(each.name for each in inventory.controlplanes),
        workers=frozenset(each.name for each in inventory.workers),
    )


def _hops(context: Context) -> Mapping[str, Mapping[str, Hop | NoRoute]]:
    ranges = context.ask(pod_ranges)
    names = {str(IPv4Network(own[0], strict=False)[1]): name for name, own in ranges.items() if own}
    hops = on_each_node(context, lambda name: routes.hops(context.on_node(name), names, timeout=ON_NODE))
    return {
        name: {names[address]: hop for address, hop in each.items() if names[address] != name}
        for name, each in hops.items()
    }


COLLECTORS: Mapping[str, Collector] = {
    "plan": _plan,
    "pools": lambda context: context.ask(metallb.address_pools),
    "advertisements": lambda context: context.ask(metallb.advertisements),
    "hops": _hops,
    "workloads": lambda context: context.workloads_called(*SPEAKERS, *DNS, *CNI),
}
