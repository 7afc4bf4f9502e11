"""Collects a snapshot of the Node objects and of each node's kubelet, services, interfaces and clock."""

import contextlib
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from ipaddress import IPv4Network

from clusterspec.check.diagnosis.snapshot import (
    NODE_TIMEOUT_SECONDS,
    REQUEST_TIMEOUT_SECONDS,
    UNRECORDED,
    Collector,
    Context,
    Unavailable,
    value_or,
)
from clusterspec.check.health.nodes.optional_nodes import is_optional
from clusterspec.core.kube.ports import KUBELET_PORT
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeobjects import Node
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.nodes import hosts, node
from clusterspec.probes.nodes.node import ClockOffset, Interface
from clusterspec.probes.nodes.supervised import NodeService
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TimedOut, Unreachable
from clusterspec.probes.secret_stores import printed
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.web import anonymous
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Node as InventoryNode

READY = "True"
UNKNOWN = "Unknown"
KubeletProbeResult = Response | Connected | NetworkFailure


@dataclass(frozen=True, slots=True)
class Plan:
    """The nodes as the inventory specifies them.

    Attributes:
        version: The Kubernetes version.
        vip: The virtual IP address of the Kubernetes API.
        sysctls: The unsafe sysctls that pods may set.
        own: The cluster's own networks, whose addresses respond only while the cluster is running.

    """

    nodes: tuple[InventoryNode, ...]
    version: str
    vip: str
    pod_network: IPv4Network
    sysctls: frozenset[str]
    own: tuple[IPv4Network, ...] = ()


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of the nodes. Mappings are keyed by node name and omit nodes that did not respond.

    Attributes:
        kubelets: Each kubelet's response to an unauthenticated request for /pods, without the body. The value is
            `Connected` if the kubelet accepts the connection but does not respond.
        programs: The services that each node's init system supervises.
        optional: The names of the nodes that the inventory allows to be offline.

    """

    plan: Plan | Unavailable
    nodes: tuple[Node, ...] | Unavailable
    kubelets: Mapping[str, Response | Connected | NetworkFailure] | Unavailable
    programs: Mapping[str, tuple[NodeService, ...]] | Unavailable
    interfaces: Mapping[str, tuple[Interface, ...]] | Unavailable
    clocks: Mapping[str, ClockOffset] | Unavailable
    optional: frozenset[str] | Unavailable = UNRECORDED

    @property
    def pairs(self) -> tuple[tuple[InventoryNode, Node], ...]:
        """Each inventory node that exists in the cluster, paired with its Node object."""
        plan = value_or(self.plan, None)
        if plan is None:
            return ()
        actual = {cluster_node.name: cluster_node for cluster_node in value_or(self.nodes, ())}
        return tuple((planned, actual[planned.name]) for planned in plan.nodes if planned.name in actual)

    @property
    def complete(self) -> bool:
        """Whether the cluster has exactly the nodes in the inventory."""
        plan = value_or(self.plan, None)
        names = {cluster_node.name for cluster_node in value_or(self.nodes, ())}
        return plan is not None and names == {planned_node.name for planned_node in plan.nodes}

    @property
    def off(self) -> frozenset[str]:
        """The nodes that have stopped reporting and are unreachable. A node that reports NotReady is still on."""
        kubelets = value_or(self.kubelets, {})
        nodes_without_status = (
            cluster_node.name
            for cluster_node in value_or(self.nodes, ())
            if get_ready_status(cluster_node) == UNKNOWN
        )
        return frozenset(
            name for name in nodes_without_status if isinstance(kubelets.get(name), TimedOut | Unreachable)
        )

    def program(self, host: str, name: str) -> NodeService | None:
        """Return the service `name` on the node `host`, or None if the snapshot does not have that service."""
        return next(
            (service for service in value_or(self.programs, {}).get(host, ()) if service.name == name), None
        )


def get_ready_status(cluster_node: Node) -> str:
    """Return the status of a node's Ready condition, or `UNKNOWN` if the node has no such condition."""
    return next(
        (condition.status for condition in cluster_node.conditions if condition.type == "Ready"), UNKNOWN
    )


def get_pod_cidr(cluster_node: Node) -> IPv4Network | None:
    """Return the IPv4 pod CIDR of a node; None without one."""
    with contextlib.suppress(ValueError):
        return IPv4Network(cluster_node.pod_cidr)
    return None


def probe_each_node[T](context: Context, probe: Callable[[str], T]) -> Mapping[str, T]:
    """Call a probe concurrently for every inventory node. Nodes that do not respond are omitted."""

    def try_probe(name: str) -> tuple[T, ...]:
        with contextlib.suppress(CannotObserve, LookupError, OSError):
            return (probe(name),)
        return ()

    values_by_node = map_concurrently(
        try_probe, [planned_node.name for planned_node in context.inventory.nodes]
    )
    return {name: value for name, values in values_by_node.items() for value in values}


def _read_plan(context: Context) -> Plan:
    inventory = context.inventory
    return Plan(
        nodes=tuple(inventory.nodes),
        version=inventory.cluster.kubernetes_version,
        vip=str(inventory.vips.api),
        pod_network=inventory.cluster.pod_network,
        sysctls=frozenset(inventory.node.unsafe_sysctls),
        own=inventory.own_networks,
    )


def _probe_kubelets(context: Context) -> Mapping[str, KubeletProbeResult]:
    workstation = context.vantages["workstation"]
    addresses = {planned_node.name: str(planned_node.address) for planned_node in context.inventory.nodes}

    def probe_kubelet(name: str) -> KubeletProbeResult:
        address = addresses[name]
        reply = anonymous.get(
            workstation, f"https://{address}:{KUBELET_PORT}/pods", timeout=REQUEST_TIMEOUT_SECONDS
        )
        if isinstance(reply, Response):
            return replace(reply, body=b"", headers={})
        # For a process that hangs, the kernel still accepts connections; a machine that is off does not.
        return tcp.connect(workstation, address, KUBELET_PORT, REQUEST_TIMEOUT_SECONDS)

    return map_concurrently(probe_kubelet, addresses)


def _collect_node_services(context: Context) -> Mapping[str, tuple[NodeService, ...]]:
    planned = {planned_node.name: str(planned_node.address) for planned_node in context.inventory.nodes}
    if context.programs is not None:
        return {name: services for name, services in context.programs().items() if name in planned}
    configuration = context.inventory.credentials.get("talosconfig")
    file = configuration.file if configuration else None
    if configuration and configuration.command:
        file = printed.capture_to_file("talosconfig", configuration.command)
    if file is None:
        raise LookupError("the inventory has no file for the credential talosconfig")
    host = hosts.shell_host(context.vantages["workstation"], timeout=NODE_TIMEOUT_SECONDS)

    def read_services(name: str) -> tuple[NodeService, ...]:
        with contextlib.suppress(CannotObserve):
            return node.list_services(host, "talos", node=planned[name], talosconfig=file)
        return ()

    return {name: services for name, services in map_concurrently(read_services, planned).items() if services}


def _find_optional_nodes(context: Context) -> frozenset[str]:
    selectors = context.inventory.cluster.optional_nodes
    items = context.api().list("the nodes", "/api/v1/nodes") if selectors else ()
    by_name = {str(item["metadata"]["name"]): item for item in items}
    return frozenset(name for name, item in by_name.items() if is_optional(selectors, name, item))


COLLECTORS: Mapping[str, Collector] = {
    "plan": _read_plan,
    "nodes": lambda context: context.ask(kubernetes.nodes),
    "kubelets": _probe_kubelets,
    "programs": _collect_node_services,
    "interfaces": lambda context: probe_each_node(
        context,
        lambda name: node.list_interfaces(
            hosts.shell_host(context.on_node(name), timeout=NODE_TIMEOUT_SECONDS)
        ),
    ),
    "clocks": lambda context: probe_each_node(context, partial(node.estimate_clock_offset, context.api())),
    "optional": _find_optional_nodes,
}
