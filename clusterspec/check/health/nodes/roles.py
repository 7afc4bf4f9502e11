"""Identify control-plane nodes, and advise on nodes that accept no pods."""

import re

from clusterspec.check.health.fields import PodIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of

_ROLE = r"(?:control-?plane|master)"
_STANDARD_ROLE_MARKER = re.compile(
    # kubeadm, k3s and Talos; `controlplane` in RKE; `microk8s-controlplane`
    rf"(?:node-role|node)\.kubernetes\.io/(?:\w+-)?{_ROLE}=(?!false$).*"
    # kops and kubeasz, as `kubectl get nodes` reads it; k0s
    rf"|(?:kubernetes\.io|node\.k0sproject\.io)/role={_ROLE}"
)
_ANY_ROLE = rf"(?:{_ROLE}|etcd|controller)"
_CUSTOM_ROLE_MARKER = re.compile(
    rf"(?i)(?:[\w.-]*(?:kubernetes|k8s)\.io/)?{_ANY_ROLE}=(?!false$).*"
    rf"|(?:[\w.-]+/)?(?:dedicated|(?:node[-_]?)?(?:role|type))={_ANY_ROLE}"
)
"""Custom labels and taints that suggest a control-plane node.

A match prevents the advice to schedule workloads on the node, but the node does not count toward etcd quorum.
"""
_SYSTEM_PODS_TAINT = "CriticalAddonsOnly"
_COMPONENTS = ("kube-apiserver", "etcd")


def is_control_plane(node: JsonObject) -> bool:
    """Whether a node has its distribution's control-plane label or taint."""
    return any(map(_STANDARD_ROLE_MARKER.fullmatch, _list_labels_and_taints(node)))


def is_reservation_marker(key: str, value: str = "") -> bool:
    """Whether a label or taint reserves a node for system components."""
    mark = f"{key}={value}"
    return key == _SYSTEM_PODS_TAINT or bool(
        _STANDARD_ROLE_MARKER.fullmatch(mark) or _CUSTOM_ROLE_MARKER.fullmatch(mark)
    )


def get_reserved_nodes(snapshot: Snapshot) -> frozenset[Ref]:
    """Return the nodes that labels, taints or static pods reserve for system components.

    Remediation advice must never suggest running ordinary workloads on these nodes.
    """
    return snapshot.derived(_find_reserved_nodes)


def _find_reserved_nodes(snapshot: Snapshot) -> frozenset[Ref]:
    marked = (
        ref
        for ref, node in snapshot.of("Node").items()
        if any(is_reservation_marker(*mark.split("=", 1)) for mark in _list_labels_and_taints(node))
    )
    hosting = (
        Ref("Node", "", get_mapping(snapshot.get(pod), "spec").get("nodeName", ""))
        for component in _COMPONENTS
        for pod in snapshot.derived(PodIndex).labelled("kube-system", {"component": component})
    )
    return frozenset((*marked, *hosting))


def _list_labels_and_taints(node: JsonObject) -> list[str]:
    taints = ((taint["key"], taint.get("value")) for taint in get_list(node, "spec", "taints"))
    return [f"{key}={value or ''}" for key, value in (*labels_of(node).items(), *taints)]


def advice_on_cordon(snapshot: Snapshot, node: Ref) -> str:
    """Return the advice for a cordoned node."""
    return (
        _advise_if_reserved(snapshot, node)
        or f"If maintenance is finished, uncordon the node: `kubectl uncordon {node.name}`"
    )


def advice_on_taint(snapshot: Snapshot, node: Ref) -> str:
    """Return the advice for a taint that keeps pods off the only node that otherwise fits them."""
    return (
        _advise_if_reserved(snapshot, node)
        or "If the pods should run on this node, add a toleration for its taint."
    )


def _advise_if_reserved(snapshot: Snapshot, node: Ref) -> str:
    advice = (
        f"A control-plane node may be unschedulable on purpose. Find out why: `{node.kubectl('describe')}`"
    )
    return advice if node in get_reserved_nodes(snapshot) else ""
