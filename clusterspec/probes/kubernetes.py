"""Re-exports the functions that read Kubernetes objects as small dataclasses.

Every function raises CannotObserve if the API is unreachable or returns an error, so an empty tuple means that
there are no objects. `api_health` and `can_write` observe the API itself, and return its failures as values.
"""

from clusterspec.probes.cluster.apiserver import (
    ApiHealth,
    HttpStatus,
    WriteRefused,
    Written,
    api_health,
    can_write,
)
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.kubeobjects import (
    Condition,
    Node,
    Pod,
    Port,
    Service,
    Workload,
    daemonset,
    deployment,
    nodes,
    pods,
    service,
    services,
    statefulset,
    workloads,
)
from clusterspec.probes.cluster.kubestate import (
    Event,
    NodeMetrics,
    events,
    identity,
    lease_holder,
    node_metrics,
)
from clusterspec.probes.network.metallb import AddressPool, address_pools, l2_announcer

__all__ = [
    "AddressPool",
    "Api",
    "ApiHealth",
    "Condition",
    "Event",
    "HttpStatus",
    "Node",
    "NodeMetrics",
    "Pod",
    "Port",
    "Service",
    "Workload",
    "WriteRefused",
    "Written",
    "address_pools",
    "api_health",
    "can_write",
    "daemonset",
    "deployment",
    "events",
    "identity",
    "l2_announcer",
    "lease_holder",
    "node_metrics",
    "nodes",
    "pods",
    "service",
    "services",
    "statefulset",
    "workloads",
]
