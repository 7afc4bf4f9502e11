"""Detect node and pod status in the API that predates a power cut."""

from __future__ import annotations

from datetime import datetime
from typing import TYPE_CHECKING

from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.probes.cluster import leadership

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api

_LEASES = "kube-node-lease"


def of(api: Api, node: str, cut: datetime) -> tuple[str, ...]:
    """Describe a node's lease and pod statuses that have not been updated since the power cut (UTC).

    A node that returns quickly never becomes NotReady, nor do its pods: until its kubelet reports them again, they are
    Ready with containers from before the cut. The clocks of the nodes and of this machine must differ by less than the
    length of the outage.

    Raises:
        CannotObserve: as every reader of `probes.kubernetes`.

    """
    lease = leadership.of(api, node, _LEASES)
    renewed = lease.renewed if lease else None
    silent = () if renewed and renewed > cut else (f"{node} has not renewed its lease since {cut:%H:%M:%S}",)
    found = api.list(f"the pods of {node}", "/api/v1/pods", fieldSelector=f"spec.nodeName={node}")
    names = (
        f"{one['metadata']['namespace']}/{one['metadata']['name']}" for one in found if _is_old(one, cut)
    )
    return (*silent, *(f"{name} has a status from before {cut:%H:%M:%S}" for name in sorted(names)))


def ready_since(api: Api) -> dict[str, datetime]:
    """Return for each namespace when (UTC) the last of its ready pods became ready with its present containers.

    Raises:
        CannotObserve: as every reader of `probes.kubernetes`.

    """
    found = (
        (
            max([datetime.fromisoformat(ready["lastTransitionTime"]), *_starts(pod)]),
            pod["metadata"]["namespace"],
        )
        for pod in api.list("the pods of all namespaces", "/api/v1/pods")
        for ready in _ready(pod)
    )
    return {namespace: since for since, namespace in sorted(found)}


def _is_old(pod: JsonObject, cut: datetime) -> bool:
    return bool(_ready(pod)) and any(one <= cut for one in _starts(pod))


def _ready(pod: JsonObject) -> list[JsonObject]:
    conditions = parts(pod, "status", "conditions")
    return [one for one in conditions if (one.get("type"), one.get("status")) == ("Ready", "True")]


def _starts(pod: JsonObject) -> list[datetime]:
    running = (part(one, "state", "running") for one in parts(pod, "status", "containerStatuses"))
    return [datetime.fromisoformat(one["startedAt"]) for one in running if one.get("startedAt")]
