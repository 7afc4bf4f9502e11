"""The ranges from which the pods of each node get their addresses."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.jsonobjects import part
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import rights

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api

_GROUP = "/apis/cilium.io"
_CILIUM = f"{_GROUP}/v2/ciliumnodes"


def pod_ranges(api: Api) -> dict[str, tuple[str, ...]]:
    """Return the IPv4 ranges by node. Raises CannotObserve.

    Cilium has a pool of its own by default, and then ignores the podCIDR of a Node.
    """
    found: dict[str, tuple[str, ...]] = {
        one.name: (one.pod_cidr,) if "." in one.pod_cidr else () for one in kubernetes.nodes(api)
    }
    # Always record this permission, because roles are derived from lab runs, which may have no Cilium.
    rights.need(*rights.of_request("GET", _CILIUM, {}))
    if api.get("the API of Cilium", _GROUP, optional=True):
        for item in api.list("the nodes of Cilium", _CILIUM):
            own = tuple(str(one) for one in part(item, "spec", "ipam").get("podCIDRs") or () if "." in one)
            if own and item["metadata"]["name"] in found:
                found[item["metadata"]["name"]] = own
    return found
