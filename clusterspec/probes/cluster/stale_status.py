"""Detect node and pod status in the API that predates a power cut."""

from datetime import datetime

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.pods import list_start_times
from clusterspec.core.kube.status import is_condition_true
from clusterspec.probes.cluster import leadership
lazy from clusterspec.probes.cluster.kubeapi import Api

_NODE_LEASE_NAMESPACE = "kube-node-lease"


def find_stale_status(api: Api, node: str, cut: datetime) -> tuple[str, ...]:
    """Describe a node's lease and pod statuses that have not been updated since the power cut at `cut` (UTC).

    A node that returns quickly never becomes NotReady, nor do its pods: until its kubelet reports them again, they are
    Ready with containers from before the cut. The clocks of the nodes and of this machine must differ by less than the
    length of the outage.

    Raises:
        CannotObserve: The API is unreachable or returned an error.

    """
    lease = leadership.get_leadership(api, node, _NODE_LEASE_NAMESPACE)
    renewed = lease.renewed if lease else None
    stale_lease = (
        () if renewed and renewed > cut else (f"{node} has not renewed its lease since {cut:%H:%M:%S}",)
    )
    pods = api.list(f"the pods of {node}", "/api/v1/pods", fieldSelector=f"spec.nodeName={node}")
    names = (
        f"{pod['metadata']['namespace']}/{pod['metadata']['name']}" for pod in pods if _is_stale(pod, cut)
    )
    return (*stale_lease, *(f"{name} has a status from before {cut:%H:%M:%S}" for name in sorted(names)))


def ready_since(api: Api) -> dict[str, datetime]:
    """Return, for each namespace, when (UTC) its last ready pod became ready with its current containers.

    Raises CannotObserve if the API is unreachable or returns an error.
    """
    ready_times: list[tuple[datetime, str]] = []
    for pod in api.list("the pods of all namespaces", "/api/v1/pods"):
        ready = get_condition(pod, "Ready")
        if ready.get("status") == "True":
            since = max([datetime.fromisoformat(ready["lastTransitionTime"]), *list_start_times(pod)])
            ready_times.append((since, pod["metadata"]["namespace"]))
    return {namespace: since for since, namespace in sorted(ready_times)}


def _is_stale(pod: JsonObject, power_cut_at: datetime) -> bool:
    return is_condition_true(pod, "Ready") and any(
        started_at <= power_cut_at for started_at in list_start_times(pod)
    )
