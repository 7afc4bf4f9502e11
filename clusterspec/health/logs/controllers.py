"""Finds errors about other objects in the logs of cluster-wide controllers."""

from __future__ import annotations

import re
from collections import defaultdict

from clusterspec.findings.finding import Evidence
from clusterspec.findings.ref import Ref
from clusterspec.health.fields import PodIndex, to_single_line
from clusterspec.health.logs import lines
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import filter_mappings, mapping_or_empty

_OBJECT_KEYS = (
    # "key"="shop/web"
    re.compile(r"[\"' =](?P<namespace>[a-z0-9-]+)/(?P<name>[a-z0-9.-]+)"),
    # "Widget": {"name": "chat", "namespace": "shop"}
    re.compile(r'"name": ?"(?P<name>[^"]+)", ?"namespace": ?"(?P<namespace>[^"]+)"'),
)


def is_cluster_controller(snapshot: Snapshot, pod: Ref) -> bool:
    """Whether a pod's ServiceAccount has a ClusterRoleBinding."""
    service_account = mapping_or_empty(snapshot.get(pod), "spec").get("serviceAccountName") or "default"
    return (pod.namespace, service_account) in snapshot.derived(_list_cluster_service_accounts)


def _list_cluster_service_accounts(snapshot: Snapshot) -> set[tuple[str, str]]:
    return {
        (subject.get("namespace", ""), subject["name"])
        for binding in snapshot.of("ClusterRoleBinding").values()
        for subject in filter_mappings(binding.get("subjects"))
    }


def find_errors_about(snapshot: Snapshot, ref: Ref) -> tuple[Evidence, ...]:
    """Return the last controller error that mentions this object's namespace, name and kind, if any."""
    errors = snapshot.derived(_index_errors).get((ref.namespace, ref.name), ())
    return tuple(error for error in errors if ref.kind.lower() in error.text.lower())[-1:]


def _index_errors(snapshot: Snapshot) -> dict[tuple[str, str], list[Evidence]]:
    by_object = defaultdict[tuple[str, str], list[Evidence]](list)
    for log in (log for log in snapshot.logs if log.errors and is_cluster_controller(snapshot, log.pod)):
        source = f"error of {snapshot.derived(PodIndex).top(log.pod)}"
        for error in lines.parse_timestamped(log.errors):
            for key in (key for pattern in _OBJECT_KEYS for key in pattern.finditer(error.text)):
                by_object[key["namespace"], key["name"]].append(Evidence(source, to_single_line(error.text)))
    return by_object
