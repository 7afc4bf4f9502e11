"""Reads Events, Leases, node metrics and the cluster's unique id. See also `probes.kubernetes`."""

from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any, cast
lazy from decimal import Decimal

lazy from kubernetes import utils as kubernetes_utils

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.status import count_occurrences, parse_timestamp
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.cluster.kubeapi import Api

_NEVER = datetime.min.replace(tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class Event:
    """A core/v1 Event. `subject` is the involved object as "KIND/NAME", and `last` the last occurrence in UTC."""

    type: str
    reason: str
    subject: str
    message: str
    count: int = 1
    last: datetime = field(default=_NEVER, compare=False)

    def __str__(self) -> str:
        times = f" (x{self.count})" if self.count > 1 else ""
        return f"{self.last:%H:%M:%S} {self.type} {self.subject} {self.reason}{times}: {self.message}"


@dataclass(frozen=True, slots=True)
class NodeMetrics:
    """A node's CPU and memory usage according to metrics-server. `measured` is the sample time in UTC."""

    name: str
    cpu_cores: float
    memory_bytes: int
    measured: datetime | None = field(default=None, compare=False)

    def __str__(self) -> str:
        return f"{self.name} uses {self.cpu_cores:.3f} cores and {self.memory_bytes / 2**20:.0f} MiB"


def events(api: Api, namespace: str = "") -> tuple[Event, ...]:
    """Return the events of one namespace, or by default of all namespaces, oldest first.

    The API server deletes events after an hour.
    """
    path = f"/api/v1/namespaces/{namespace}/events" if namespace else "/api/v1/events"
    all_events = map(_parse_event, api.list(f"the events of {namespace or 'all namespaces'}", path))
    return tuple(sorted(all_events, key=lambda event: event.last))


def identity(api: Api) -> str:
    """Return the UID of the namespace kube-system, which is unique to a cluster; a rebuilt one has a new UID."""
    description = "the identity of the cluster"
    namespace = api.get(description, "/api/v1/namespaces/kube-system") or {}
    uid = get_mapping(namespace, "metadata").get("uid")
    if not uid:
        reason = "the namespace kube-system has no UID in the response"
        raise CannotObserve(description, api.vantage.name, reason)
    return str(uid)


def lease_holder(api: Api, namespace: str, name: str) -> str | None:
    """Return the holder of a Lease: "" if it has no holder, or None if the Lease does not exist.

    A Lease still names a holder that has died; it is just no longer renewed.
    """
    path = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/{name}"
    lease = api.get(f"lease {namespace}/{name}", path, optional=True)
    return None if lease is None else str(get_mapping(lease, "spec").get("holderIdentity") or "")


def node_metrics(api: Api) -> tuple[NodeMetrics, ...]:
    """Return the resource use of the nodes, sorted by name; nodes without metrics are missing.

    Raises CannotObserve if the request fails, for example because metrics-server is unavailable (404 or 503).
    """
    items = api.list("the metrics of the nodes", "/apis/metrics.k8s.io/v1beta1/nodes")
    return tuple(sorted(map(_parse_node_metrics, items), key=lambda metrics: metrics.name))


def _parse_node_metrics(item: JsonObject) -> NodeMetrics:
    usage = item["usage"]
    return NodeMetrics(
        name=item["metadata"]["name"],
        cpu_cores=float(_parse_quantity(usage["cpu"])),
        memory_bytes=int(_parse_quantity(usage["memory"])),
        measured=parse_timestamp(item.get("timestamp")),
    )


def _parse_quantity(text: str) -> Decimal:
    return cast("Any", kubernetes_utils).parse_quantity(text)


def _parse_event(item: JsonObject) -> Event:
    series, involved_object = get_mapping(item, "series"), get_mapping(item, "involvedObject")
    timestamp: str | None = (
        series.get("lastObservedTime")
        or item.get("lastTimestamp")
        or item.get("eventTime")
        or item.get("firstTimestamp")
        or get_mapping(item, "metadata").get("creationTimestamp")
    )
    return Event(
        type=item.get("type", ""),
        reason=item.get("reason", ""),
        subject=f"{involved_object.get('kind', '')}/{involved_object.get('name', '')}",
        message=item.get("message", ""),
        count=count_occurrences(item),
        last=datetime.fromisoformat(timestamp) if timestamp else _NEVER,
    )
