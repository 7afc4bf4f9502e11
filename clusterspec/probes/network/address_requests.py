"""The Services of type LoadBalancer, with the addresses and pools that they requested from MetalLB."""

from dataclasses import dataclass

from clusterspec.core.jsonobjects import get_list, get_mapping
lazy from clusterspec.probes.cluster.kubeapi import Api

_ANNOTATION_PREFIXES = ("metallb.io", "metallb.universe.tf")


@dataclass(frozen=True, slots=True)
class Holder:
    """A Service of type LoadBalancer, with its assigned IPs and the pool names and IPs that it requests."""

    namespace: str
    name: str
    assigned: tuple[str, ...]
    requested: tuple[str, ...]

    def __str__(self) -> str:
        assigned, requested = ", ".join(self.assigned) or "no address", ", ".join(self.requested) or "none"
        return f"{self.namespace}/{self.name} has {assigned} and requested {requested}"


def list_load_balancers(api: Api) -> tuple[Holder, ...]:
    """Return the sorted LoadBalancer Services of all namespaces. Raises CannotObserve if the API request fails."""
    services: list[Holder] = []
    for item in api.list("the Services of all namespaces", "/api/v1/services"):
        metadata, spec = item["metadata"], item.get("spec", {})
        if spec.get("type") != "LoadBalancer":
            continue
        annotations = get_mapping(metadata, "annotations")
        requests = [
            annotations.get(f"{prefix}/{key}")
            for prefix in _ANNOTATION_PREFIXES
            for key in ("address-pool", "loadBalancerIPs")
        ]
        ingress = get_list(item, "status", "loadBalancer", "ingress")
        services.append(
            Holder(
                namespace=metadata["namespace"],
                name=metadata["name"],
                assigned=tuple(entry["ip"] for entry in ingress if "ip" in entry),
                requested=tuple(request for request in (*requests, spec.get("loadBalancerIP")) if request),
            )
        )
    return tuple(sorted(services, key=lambda holder: (holder.namespace, holder.name)))


def list_terminating_holders(api: Api) -> tuple[Holder, ...]:
    """Return the Services in terminating namespaces, whose addresses become free soon. Raises CannotObserve."""
    namespaces = api.list("the namespaces", "/api/v1/namespaces")
    names = {
        namespace["metadata"]["name"]
        for namespace in namespaces
        if namespace["metadata"].get("deletionTimestamp")
    }
    return tuple(holder for holder in list_load_balancers(api) if holder.namespace in names)
