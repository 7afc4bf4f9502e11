"""List the Ingresses, routes and related objects through which a cluster publishes hosts."""

from collections.abc import Mapping
from dataclasses import dataclass

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.cluster import rights
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api, is_forbidden
from clusterspec.probes.outcomes import CannotObserve

PLURALS: Mapping[str, Mapping[str, str]] = {
    "networking.k8s.io": {"Ingress": "ingresses", "IngressClass": "ingressclasses"},
    "gateway.networking.k8s.io": {
        "Gateway": "gateways",
        "GRPCRoute": "grpcroutes",
        "HTTPRoute": "httproutes",
        "ListenerSet": "listenersets",
        "TLSRoute": "tlsroutes",
    },
    "traefik.io": {"IngressRoute": "ingressroutes", "Middleware": "middlewares"},
    "gateway.envoyproxy.io": {"SecurityPolicy": "securitypolicies"},
    "gateway.kgateway.dev": {"TrafficPolicy": "trafficpolicies"},
}
"""Plural resource names by API group and kind."""


@dataclass(frozen=True, slots=True)
class Routing:
    """A cluster's routing objects, except those of test scenarios, and the kinds that RBAC did not allow listing."""

    items: tuple[JsonObject, ...]
    forbidden: tuple[str, ...] = ()


def record_list_permissions(groups: Mapping[str, Mapping[str, str]] = PLURALS) -> None:
    """Record that this run needs permission to list all these kinds, even those that are not installed.

    RBAC roles are generated from the recorded permissions, and must also work on clusters with more CRDs.
    """
    names = (f"{plural}.{group}" for group, plurals in groups.items() for plural in plurals.values())
    rights.record_permissions(*(rights.Right("list", name) for name in names))


def read_routing(api: Api, groups: Mapping[str, Mapping[str, str]] = PLURALS) -> Routing:
    """List the objects of every kind in `groups` that the cluster serves. May raise CannotObserve."""
    record_list_permissions(groups)
    items: list[JsonObject] = []
    forbidden: list[str] = []
    for group, plurals in groups.items():
        for kind, version in _find_served_versions(api, group, plurals).items():
            path = f"/apis/{version}/{plurals[kind]}"
            try:
                manifests = api.list(f"the {plurals[kind]}", path, labelSelector=NON_TEST_SELECTOR)
            except CannotObserve as error:
                if kind == "Ingress" or not is_forbidden(error):
                    raise
                forbidden.append(kind)
            else:
                items += ({**item, "kind": kind, "apiVersion": version} for item in manifests)
    return Routing(tuple(items), tuple(forbidden))


def list_routing_objects(api: Api) -> list[JsonObject]:
    """Return the objects of `read_routing`."""
    return list(read_routing(api).items)


def _find_served_versions(api: Api, group: str, plurals: Mapping[str, str]) -> dict[str, str]:
    """Return the API version of each kind that the cluster serves.

    This uses API discovery, because RBAC can reject a list request with 403 even if the kind does not exist.
    """
    api_group = api.get(f"the API group {group}", f"/apis/{group}", optional=True) or {}
    entries = (
        [get_mapping(api_group, "preferredVersion"), *get_list(api_group, "versions")] if api_group else []
    )
    served: dict[str, str] = {}
    for version in dict.fromkeys(entry["groupVersion"] for entry in entries):
        for resource in get_list(api.get(f"the kinds of {version}", f"/apis/{version}") or {}, "resources"):
            if plurals.get(resource.get("kind", "")) == resource["name"]:
                served.setdefault(resource["kind"], version)
    # The server lists custom kinds in no fixed order.
    return {kind: served[kind] for kind in plurals if kind in served}
