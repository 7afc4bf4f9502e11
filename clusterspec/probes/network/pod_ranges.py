"""The ranges from which the pods of each node get their addresses."""

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import rights
from clusterspec.probes.cluster.kubeapi import Api

_GROUP = "/apis/cilium.io"
_CILIUM = f"{_GROUP}/v2/ciliumnodes"


def read_pod_cidrs(api: Api) -> dict[str, tuple[str, ...]]:
    """Return the IPv4 ranges by node. Raises CannotObserve.

    Cilium has a pool of its own by default, and then ignores the podCIDR of a Node.
    """
    ranges_by_node: dict[str, tuple[str, ...]] = {
        node.name: (node.pod_cidr,) if "." in node.pod_cidr else () for node in kubernetes.nodes(api)
    }
    # Record this permission even without Cilium: clusterspec's RBAC roles are generated from the permissions recorded
    # on test clusters, which may use another CNI plugin.
    rights.record_permissions(*rights.list_request_permissions("GET", _CILIUM, {}))
    if api.get("the API of Cilium", _GROUP, optional=True):
        for item in api.list("the nodes of Cilium", _CILIUM):
            cilium_ranges = tuple(
                str(cidr) for cidr in get_mapping(item, "spec", "ipam").get("podCIDRs") or () if "." in cidr
            )
            if cilium_ranges and item["metadata"]["name"] in ranges_by_node:
                ranges_by_node[item["metadata"]["name"]] = cilium_ranges
    return ranges_by_node
