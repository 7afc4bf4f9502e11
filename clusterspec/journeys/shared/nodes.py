"""Select the nodes to check in scenarios that apply to every node."""

from clusterspec.check.health.nodes.optional_nodes import is_optional
from clusterspec.core.kube.fields import name_of
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeobjects import Node
from clusterspec.probes.kubernetes import Api
from clusterspec.target.inventory import Inventory


def present_nodes(api: Api, inventory: Inventory) -> tuple[Node, ...]:
    """Return the cluster's nodes, except optional nodes that the scenario's inventory does not list.

    An optional node matches `cluster.optional_nodes` and is allowed to be offline.
    """
    selectors, inventory_names = inventory.cluster.optional_nodes, {node.name for node in inventory.nodes}
    node_objects = api.list("the nodes", "/api/v1/nodes") if selectors else []
    excluded_names = {
        name_of(node) for node in node_objects if is_optional(selectors, name_of(node), node)
    } - inventory_names
    return tuple(node for node in kubernetes.nodes(api) if node.name not in excluded_names)
