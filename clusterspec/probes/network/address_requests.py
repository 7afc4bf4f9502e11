"""The Services of type LoadBalancer, with the addresses and pools that they requested from MetalLB."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from clusterspec.jsonobjects import part, parts

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api

_PREFIXES = ("metallb.io", "metallb.universe.tf")


@dataclass(frozen=True, slots=True)
class Holder:
    """A Service of type LoadBalancer. assigned: its addresses; requested: the pools and addresses it asked for."""

    namespace: str
    name: str
    assigned: tuple[str, ...]
    requested: tuple[str, ...]

    def __str__(self) -> str:
        assigned, requested = ", ".join(self.assigned) or "no address", ", ".join(self.requested) or "none"
        return f"{self.namespace}/{self.name} has {assigned} and requested {requested}"


def holders(api: Api) -> tuple[Holder, ...]:
    """Return the Services of all namespaces, sorted. Raises CannotObserve as `probes.kubernetes.services`."""
    found: list[Holder] = []
    for item in api.list("the Services of all namespaces", "/api/v1/services"):
        metadata, spec = item["metadata"], item.get("spec", {})
        if spec.get("type") != "LoadBalancer":
            continue
        annotations = part(metadata, "annotations")
        requests = [
            annotations.get(f"{prefix}/{key}")
            for prefix in _PREFIXES
            for key in ("address-pool", "loadBalancerIPs")
        ]
        ingress = parts(item, "status", "loadBalancer", "ingress")
        found.append(
            Holder(
                namespace=metadata["namespace"],
                name=metadata["name"],
                assigned=tuple(one["ip"] for one in ingress if "ip" in one),
                requested=tuple(each for each in (*requests, spec.get("loadBalancerIP")) if each),
            )
        )
    return tuple(sorted(found, key=lambda one: (one.namespace, one.name)))


def terminating(api: Api) -> tuple[Holder, ...]:
    """Return the Services in terminating namespaces, whose addresses become free soon. Raises as `holders`."""
    namespaces = api.list("the namespaces", "/api/v1/namespaces")
    names = {one["metadata"]["name"] for one in namespaces if one["metadata"].get("deletionTimestamp")}
    return tuple(holder for holder in holders(api) if holder.namespace in names)
