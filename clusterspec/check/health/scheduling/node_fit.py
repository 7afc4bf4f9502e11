"""Determines which nodes a pod may run on, from its selectors, tolerations, requests and volumes.

In this module, `spec` is always a pod spec.
"""

import re
from contextlib import suppress

from clusterspec.check.health.nodes.roles import is_reservation_marker
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.pods import list_pvc_names
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.probes.recovery.scheduler import explain_node_mismatch

STATE_TAINTS = (
    "node.kubernetes.io/",
    "node.cilium.io/",
    "node.cloudprovider.kubernetes.io/",
    "karpenter.sh/",
    "ToBeDeletedByClusterAutoscaler",
)
"""Prefixes of taints that reflect a node's state rather than an administrator's decision."""
# ebs.csi.aws.com/agent-not-ready
_NOT_STARTED = re.compile(r"(?i)not-?ready$|uninitialized$")
_CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}


def node_of(pod: JsonObject) -> Ref:
    """Return the node of a pod; its name is "" if the pod has none."""
    return Ref("Node", "", get_mapping(pod, "spec").get("nodeName", ""))


def list_pvcs(namespace: str, spec: JsonObject) -> list[Ref]:
    """Return the PVCs among the volumes of a pod spec."""
    return [Ref("PersistentVolumeClaim", namespace, name) for name in list_pvc_names(spec)]


def get_bound_pv(snapshot: Snapshot, claim: Ref) -> Ref:
    """Return a PVC's PersistentVolume; its name is "" if the PVC is unbound."""
    return Ref("PersistentVolume", "", get_mapping(snapshot.get(claim), "spec").get("volumeName", ""))


def find_volume_nodes(snapshot: Snapshot, volume: Ref) -> list[Ref]:
    """Return the nodes from which a volume can be used."""
    required = get_mapping(snapshot.get(volume), "spec", "nodeAffinity", "required")
    return find_selected_nodes(
        snapshot, {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}}}
    )


def find_selected_nodes(snapshot: Snapshot, spec: JsonObject) -> list[Ref]:
    """Return the nodes that match the nodeSelector and the node affinity of a pod, whatever their taints."""
    constraints = {field: get_mapping(spec, field) for field in ("nodeSelector", "affinity")}
    return [
        ref
        for ref, node in snapshot.of("Node").items()
        if not any(explain_node_mismatch(constraints, {"metadata": node["metadata"]}))
    ]


def find_eligible_nodes(snapshot: Snapshot, namespace: str, spec: JsonObject) -> list[Ref]:
    """Return the selected nodes from which all volumes of a pod can be used."""
    nodes_per_volume = [
        set(find_volume_nodes(snapshot, get_bound_pv(snapshot, pvc))) for pvc in list_pvcs(namespace, spec)
    ]
    return [
        node
        for node in find_selected_nodes(snapshot, spec)
        if all(node in nodes for nodes in nodes_per_volume)
    ]


def can_host_pod(node: JsonObject, spec: JsonObject) -> bool:
    """Whether the taints and the size of a node would let a pod run there, if the node were schedulable and empty."""
    return not list_blocking_admin_taints(node, spec) and has_room(node, spec)


def tolerates_all(node: JsonObject, spec: JsonObject) -> bool:
    """Whether a pod tolerates all of a node's taints, including state taints."""
    return not _list_untolerated_taints(node, spec)


def list_blocking_admin_taints(node: JsonObject, spec: JsonObject) -> list[JsonObject]:
    """Return the administrator-set taints that keep a pod off a node."""
    return [taint for taint in _list_untolerated_taints(node, spec) if not is_state_taint(taint["key"])]


def list_blocking_state_taints(node: JsonObject, spec: JsonObject) -> list[JsonObject]:
    """Return the state taints, such as not-ready, that keep a pod off a node."""
    return [taint for taint in _list_untolerated_taints(node, spec) if is_state_taint(taint["key"])]


def is_state_taint(key: str) -> bool:
    """Whether a taint reflects a temporary node state, such as not-ready.

    Controllers set these taints while a node cannot run pods, so adding a toleration is not a fix.
    """
    return (key.startswith(STATE_TAINTS) or bool(_NOT_STARTED.search(key))) and not is_reservation_marker(key)


def get_unschedulable_since(node: JsonObject, spec: JsonObject) -> str | None:
    """Return since when a cordon or node state has excluded a pod: "" if unknown, None if schedulable."""
    ready = get_condition(node, "Ready")
    times = [taint.get("timeAdded") or "" for taint in list_blocking_state_taints(node, spec)]
    if ready.get("status") != "True":
        times.append(ready.get("lastTransitionTime") or "")
    if get_mapping(node, "spec").get("unschedulable") and not _is_tolerated(_CORDON, spec):
        times.append("")
    return min(filter(None, times), default="") if times else None


def _list_untolerated_taints(node: JsonObject, spec: JsonObject) -> list[JsonObject]:
    return [taint for taint in get_list(node, "spec", "taints") if not _is_tolerated(taint, spec)]


def _is_tolerated(taint: JsonObject, spec: JsonObject) -> bool:
    node = {"metadata": {"name": ""}, "spec": {"taints": [taint]}}
    return not any(explain_node_mismatch({"tolerations": get_list(spec, "tolerations")}, node))


def has_room(node: JsonObject, spec: JsonObject) -> bool:
    """Whether a node is large enough for a pod, if it were empty."""
    return not list_insufficient_resources(node, spec)


def list_insufficient_resources(node: JsonObject, spec: JsonObject) -> list[str]:
    """Return the resources of which a container requests more than a node has."""
    allocatable = get_mapping(node, "status", "allocatable")
    requests = (get_mapping(container, "resources", "requests") for container in get_list(spec, "containers"))
    with suppress(ValueError):
        return [
            resource
            for request in requests
            for resource, amount in request.items()
            if allocatable and parse_quantity(amount) > parse_quantity(allocatable.get(resource, 0))
        ]
    return []
