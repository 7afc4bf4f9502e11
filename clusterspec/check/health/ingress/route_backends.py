"""Find the backend Services of product-specific route kinds."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.operators import descriptions
from clusterspec.check.health.references.model import Reference
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty


@dataclass(frozen=True, slots=True)
class _BackendLayout:
    """The field `paths` of a route kind's backend entries, and the keys of the Service `name` and `port` in an entry.

    `port` is "" if the entries have no port.
    """

    paths: tuple[str, ...]
    name: str = "name"
    port: str = "port"


_TRAEFIK_LAYOUT = _BackendLayout(("spec.routes.services",))
_BY_GROUP_AND_KIND: Mapping[tuple[str, str], _BackendLayout] = {
    # A Route's `port.targetPort` is a pod port, not a Service port.
    ("route.openshift.io", "Route"): _BackendLayout(("spec.to", "spec.alternateBackends"), port=""),
    ("projectcontour.io", "HTTPProxy"): _BackendLayout(("spec.routes.services", "spec.tcpproxy.services")),
    ("traefik.io", "IngressRouteTCP"): _TRAEFIK_LAYOUT,
    ("traefik.io", "IngressRouteUDP"): _TRAEFIK_LAYOUT,
    ("traefik.containo.us", "IngressRouteTCP"): _TRAEFIK_LAYOUT,
    ("traefik.containo.us", "IngressRouteUDP"): _TRAEFIK_LAYOUT,
    ("apisix.apache.org", "ApisixRoute"): _BackendLayout(
        ("spec.http.backends", "spec.stream.backend"), "serviceName", "servicePort"
    ),
}
_FIELD_DESCRIPTION = "its backend"


def list_route_backends(snapshot: Snapshot, ref: Ref, item: JsonObject) -> Iterator[Reference]:
    """Yield the backends of a product-specific route; nothing for any other object."""
    kind = (str(item.get("apiVersion")).rpartition("/")[0], item["kind"])
    if kind == ("networking.istio.io", "VirtualService"):
        yield from _list_istio_backends(snapshot, ref, item)
    elif layout := _BY_GROUP_AND_KIND.get(kind):
        for backend in (
            mapping_or_empty(entry) for path in layout.paths for entry in descriptions.values_at(item, path)
        ):
            name, port = backend.get(layout.name), backend.get(layout.port)
            # A Traefik name such as database@file is not a Kubernetes object.
            if isinstance(name, str) and name and "@" not in name:
                yield Reference(
                    Ref("Service", str(backend.get("namespace") or ref.namespace), name),
                    _FIELD_DESCRIPTION,
                    "perhaps" if backend.get("weight") == 0 else "now",
                    port=port if isinstance(port, int | str) else 0,
                )


def _list_istio_backends(snapshot: Snapshot, ref: Ref, item: JsonObject) -> Iterator[Reference]:
    """Yield a VirtualService's destinations as optional references.

    A mesh also resolves hosts from other clusters and ServiceEntries, so a missing Service may be harmless.
    """
    for protocol in ("http", "tcp", "tls"):
        for host in descriptions.values_at(item, f"spec.{protocol}.route.destination.host"):
            if service := resolve_service(snapshot, str(host), ref.namespace):
                yield Reference(service, _FIELD_DESCRIPTION, "perhaps")
