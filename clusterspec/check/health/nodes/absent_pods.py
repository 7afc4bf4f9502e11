"""Identify pods that cannot run because an optional node is offline. These pods are not reported.

A pod is "excused" if it can run only on optional nodes and they are offline.
"""

from clusterspec.check.health.fields import (
    WORKLOAD_KINDS,
    PodIndex,
    get_desired_replicas,
    get_pod_template,
    is_ready,
)
from clusterspec.check.health.nodes.optional_nodes import is_offline_optional_node
from clusterspec.check.health.scheduling import node_fit
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_mapping


def is_excused(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether a pod is tied to an offline optional node, as a DaemonSet pod or by scheduling constraints."""
    if not snapshot.expectations.optional_nodes:
        return False
    pod, workload = snapshot.get(ref), snapshot.derived(PodIndex).top(ref)
    node = node_fit.node_of(pod)
    if node.name and not is_offline_optional_node(snapshot, node):
        return False
    # A pod without a controller, such as a static pod, is never rescheduled.
    if node.name and workload.kind in {"DaemonSet", "Pod"}:
        return True
    # Only a nodeName in the template pins the pod. The pod's own nodeName may come from the scheduler.
    pinned_node = get_mapping(get_pod_template(snapshot.get(workload)), "spec").get("nodeName")
    return _is_pinned_to_offline_node(
        snapshot, ref.namespace, {**get_mapping(pod, "spec"), "nodeName": pinned_node}
    )


def _is_pinned_to_offline_node(snapshot: Snapshot, namespace: str, spec: JsonObject) -> bool:
    # A node that has left the cluster is known only by its name.
    if is_offline_optional_node(
        snapshot, spec.get("nodeName") or get_mapping(spec, "nodeSelector").get("kubernetes.io/hostname", "")
    ):
        return True
    nodes = [
        node
        for node in node_fit.find_eligible_nodes(snapshot, namespace, spec)
        if not node_fit.list_blocking_admin_taints(snapshot.get(node), spec)
    ]
    return (
        not spec.get("nodeName")
        and bool(nodes)
        and all(is_offline_optional_node(snapshot, node) for node in nodes)
    )


def count_offline_pods(snapshot: Snapshot, workload: Ref) -> int:
    """Return how many of a workload's desired pods are missing only because optional nodes are offline."""
    if not snapshot.expectations.optional_nodes:
        return 0
    item = snapshot.get(workload)
    pods = [ref for ref in snapshot.derived(PodIndex).of.get(workload, ()) if is_excused(snapshot, ref)]
    if workload.kind == "DaemonSet":
        spec = get_mapping(get_pod_template(item), "spec")
        nodes = {node_fit.node_of(snapshot.get(ref)) for ref in pods} - {Ref("Node", "", "")}
        nodes |= {
            node
            for node in node_fit.find_selected_nodes(snapshot, spec)
            if is_offline_optional_node(snapshot, node)
            and not node_fit.list_blocking_admin_taints(snapshot.get(node), spec)
        }
        # A DaemonSet that does not tolerate unreachable nodes counts a pod there as misscheduled, not as desired.
        return max(0, len(nodes) - get_mapping(item, "status").get("numberMisscheduled", 0))
    if _is_template_pinned_to_offline_node(snapshot, workload):
        return get_desired_replicas(workload, item)
    # A Deployment has already replaced a Terminating pod; a StatefulSet waits until the pod is gone.
    return sum(
        workload.kind == "StatefulSet" or "deletionTimestamp" not in snapshot.get(ref)["metadata"]
        for ref in pods
    )


def _is_template_pinned_to_offline_node(snapshot: Snapshot, workload: Ref) -> bool:
    spec = get_mapping(get_pod_template(snapshot.get(workload)), "spec")
    return bool(spec) and _is_pinned_to_offline_node(snapshot, workload.namespace, spec)


def is_offline_with_nodes(snapshot: Snapshot, workload: Ref) -> bool:
    """Whether a workload has no ready pod only because optional nodes are offline.

    The workload's Service is then not reported either.
    """
    if not snapshot.expectations.optional_nodes:
        return False
    alive = dict(snapshot.derived(PodIndex).alive(workload))
    if any(is_ready(pod) or not is_excused(snapshot, ref) for ref, pod in alive.items()):
        return False
    if workload.kind not in WORKLOAD_KINDS:
        return bool(alive) or _is_template_pinned_to_offline_node(snapshot, workload)
    excused = count_offline_pods(snapshot, workload)
    return bool(alive or excused) and excused >= get_desired_replicas(workload, snapshot.get(workload))
