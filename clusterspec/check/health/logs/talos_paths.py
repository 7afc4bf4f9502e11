"""Matches the log files of a `talosctl support` bundle to containers.

The layout is NODE/kubernetes-logs/NAMESPACE/NAME.log, with NAME-exited.log for a container that has exited. NODE is
the node's address or name. Depending on the collector, NAME is the name of the container or of the pod.
"""

import re
from collections.abc import Iterable, Sequence

from clusterspec.check.health.fields import is_alive
from clusterspec.check.health.logs.sources import Run
from clusterspec.check.health.pods.restarts import get_last_termination
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.objects import ref_of
from clusterspec.core.kube.pods import list_container_statuses

LOG_PATH_PATTERN = re.compile(
    r"(?:^|(?P<node>[^/]+)/)kubernetes-logs/(?P<namespace>[^/]+)/(?P<name>[^/]+?)(?P<exited>-exited)?\.log$"
)


def match_log(
    path: re.Match[str], pods: Iterable[JsonObject], nodes: Sequence[JsonObject]
) -> tuple[Run, bool] | None:
    """Return the log that a path holds, and whether the path fits other containers too; None if it is unclear.

    `path` is a match of `LOG_PATH_PATTERN`. Among several containers, a failing one is chosen if all failing ones are
    replicas.
    """
    candidates = [
        (pod, status)
        for pod in _select_node_pods(path["node"] or "", list(pods), nodes)
        if ref_of(pod).namespace == path["namespace"]
        for status in list_container_statuses(pod)
        if path["name"] == ref_of(pod).name or (path["name"] == status.get("name") and is_alive(pod))
        if get_last_termination(status)
        or (not path["exited"] and "running" in mapping_or_empty(status, "state"))
    ]
    if not path["exited"]:
        # A crash-looping container may have restarted after the pods were listed.
        candidates = [
            (pod, status) for pod, status in candidates if "running" in mapping_or_empty(status, "state")
        ] or candidates
    is_ambiguous = len(candidates) > 1
    if is_ambiguous:
        candidates = [(pod, status) for pod, status in candidates if not status.get("ready")] or candidates
    if len({_identify_replica(pod, status) for pod, status in candidates}) != 1:
        return None
    pod, status = candidates[0]
    is_previous = bool(path["exited"] and status.get("restartCount"))
    return Run(ref_of(pod), status["name"], is_previous), is_ambiguous


def _select_node_pods(folder: str, pods: list[JsonObject], nodes: Sequence[JsonObject]) -> list[JsonObject]:
    """Return the pods on the node that a folder is named after. In a single-node cluster, any name matches."""
    node_names = {
        ref_of(node).name
        for node in nodes
        if ref_of(node).name in {folder, folder.partition(".")[0]}
        or any(
            entry.get("address") == folder
            for entry in filter_mappings(mapping_or_empty(node, "status").get("addresses"))
        )
    }
    node_pods = [
        pod
        for pod in pods
        if mapping_or_empty(pod, "spec").get("nodeName") in {folder, *node_names}
        or mapping_or_empty(pod, "status").get("hostIP") == folder
    ]
    if node_pods or node_names:
        return node_pods
    return pods if len({mapping_or_empty(pod, "spec").get("nodeName") for pod in pods} - {None}) == 1 else []


def _identify_replica(pod: JsonObject, status: JsonObject) -> tuple[object, object]:
    owners = filter_mappings(mapping_or_empty(pod, "metadata").get("ownerReferences"))
    return owners[0].get("name") if owners else ref_of(pod), status.get("name")
