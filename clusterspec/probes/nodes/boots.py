"""Read the boot ID that a node's kubelet last reported."""

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.cluster.kubeapi import Api


def boot_id(api: Api, node: str) -> str:
    """Return the ID that the node's kernel generates at each boot. Raises CannotObserve, also if there is none."""
    nodes = api.list(f"the Node {node}", "/api/v1/nodes", fieldSelector=f"metadata.name={node}")
    if not (boot := nodes and get_mapping(nodes[0], "status", "nodeInfo").get("bootID")):
        raise CannotObserve(f"the boot of {node}", api.vantage.name, "the Node status has no bootID")
    return str(boot)
