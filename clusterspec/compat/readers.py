"""Backward compatibility: removed helpers that parse Flux objects, object references and rollout status."""

from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject
from clusterspec.kube import flux
from clusterspec.kube.rollouts import RolloutStatus


def applied(entry: str) -> tuple[str, str, str, str]:
    """Parse an id from a Flux Kustomization's ``status.inventory`` into kind, group, namespace and name."""
    parsed_entry = flux.parse_inventory_entry(entry)
    return parsed_entry.kind, parsed_entry.group, parsed_entry.namespace, parsed_entry.name


def read_ref(name: str) -> Ref:
    """Parse an object reference."""
    return Ref.read(name)


def source_of(kustomization: JsonObject) -> Ref:
    """Return the repository or artifact that a Kustomization applies."""
    return flux.Kustomization(kustomization).source


def ready_pods(item: JsonObject) -> int:
    """Return the number of ready pods of a workload, or 0 if the object is not a workload."""
    return RolloutStatus("Deployment", item).ready or RolloutStatus("DaemonSet", item).ready
