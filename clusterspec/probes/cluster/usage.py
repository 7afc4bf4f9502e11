"""Read pod resource usage from metrics-server."""

from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any, cast
lazy from pathlib import Path

import kubernetes.utils

from clusterspec.probes.cluster.rights import Right, record_permissions
lazy from clusterspec.core.jsonobjects import JsonObject
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import Vantage


@dataclass(frozen=True, slots=True)
class PodUsage:
    """The resource use of all containers of a pod, in cores and in bytes."""

    namespace: str
    name: str
    cpu_cores: float = field(compare=False)
    memory_bytes: int = field(compare=False)

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name} uses {self.memory_bytes / 2**20:.1f} MiB"


def list_pod_usage(api: Api, namespace: str) -> tuple[PodUsage, ...]:
    """Return the resource use of the pods of a namespace, sorted; pods without metrics are missing.

    Raises CannotObserve if the request fails, for example because metrics-server is missing (HTTP 404 or 503).
    """
    path = f"/apis/metrics.k8s.io/v1beta1/namespaces/{namespace}/pods"
    metrics = api.list(f"the metrics of the pods of {namespace}", path)
    return tuple(sorted(map(_parse_usage, metrics), key=lambda usage: usage.name))


def top_nodes(workstation: Vantage, kubeconfig: Path) -> tuple[str, ...]:
    """Return the names of the nodes that `kubectl top nodes` lists, in its order; none if it fails."""
    record_permissions(Right("list", "nodes"), Right("list", "nodes.metrics.k8s.io"))
    process = workstation.run(("kubectl", f"--kubeconfig={kubeconfig}", "top", "nodes", "--no-headers"))
    return tuple(line.split()[0] for line in process.stdout.splitlines())


def _parse_usage(item: JsonObject) -> PodUsage:
    return PodUsage(
        namespace=item["metadata"]["namespace"],
        name=item["metadata"]["name"],
        cpu_cores=float(_sum_usage(item, "cpu")),
        memory_bytes=int(_sum_usage(item, "memory")),
    )


def _sum_usage(item: JsonObject, resource: str) -> Decimal:
    parse = cast("Any", kubernetes.utils).parse_quantity
    return Decimal(sum(parse(container["usage"][resource]) for container in item["containers"]))
