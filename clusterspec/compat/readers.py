"""Former functions of the modules that read Flux and rollouts."""

from __future__ import annotations

from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject
from clusterspec.kube import flux
from clusterspec.kube.rollouts import RolloutStatus


def applied(entry: str) -> tuple[str, str, str, str]:
    """Return the kind, group, namespace and name in a Flux inventory entry."""
    parsed_entry = flux.inventory_entry(entry)
    return parsed_entry.kind, parsed_entry.group, parsed_entry.namespace, parsed_entry.name


def read_ref(name: str) -> Ref:
    """Parse an object reference."""
    return Ref.read(name)


def source_of(kustomization: JsonObject) -> Ref:
    """Return the repository or artifact that a Kustomization applies."""
    return flux.Kustomization(kustomization).source


def ready_pods(item: JsonObject) -> int:
    """Return how many pods of a workload are ready; 0 for another object."""
    return RolloutStatus("Deployment", item).ready or RolloutStatus("DaemonSet", item).ready
