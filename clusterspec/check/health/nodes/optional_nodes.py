"""Optional nodes, such as laptops, which may be offline without causing a finding."""

from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube.node_selectors import is_optional
from clusterspec.core.kube.status import is_condition_true
lazy from clusterspec.check.health.nodes.roles import is_control_plane
lazy from clusterspec.check.health.snapshot import Snapshot
lazy from clusterspec.core.kube.conditions import get_condition


def is_optional_node(snapshot: Snapshot, node: Ref | str) -> bool:
    """Whether a node, given by reference or name, is configured as optional."""
    ref = _to_node_ref(node)
    return bool(ref.name) and is_optional(snapshot.expectations.optional_nodes, ref.name, snapshot.get(ref))


def is_offline_optional_node(snapshot: Snapshot, node: Ref | str) -> bool:
    """Whether an optional node is not Ready, or is known to have left the cluster."""
    ref = _to_node_ref(node)
    if not is_optional_node(snapshot, ref):
        return False
    if ref not in snapshot.objects:
        return snapshot.lacks(ref)

    return not is_condition_true(snapshot.get(ref), "Ready")


def build_node_remediation(snapshot: Snapshot, node: Ref, otherwise: str) -> str:
    """Return the remediation for an unhealthy node; `otherwise` is the default advice.

    An unresponsive worker may be switched off on purpose, so its advice also mentions `optional_nodes`.
    """
    item = snapshot.get(node)
    if get_condition(item, "Ready").get("status") != "Unknown" or is_control_plane(item):
        return otherwise
    return (
        "If the node is allowed to be offline, add it to optional_nodes. If not, "
        f"{otherwise[0].lower()}{otherwise[1:]}"
    )


def _to_node_ref(node: Ref | str) -> Ref:
    return node if isinstance(node, Ref) else Ref("Node", "", node)
