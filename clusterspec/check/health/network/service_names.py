"""Resolve hostnames and IP addresses to Services."""

from collections.abc import Iterator

from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.references.model import Reference
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.routes import list_status_addresses


def resolve_service(snapshot: Snapshot, host: str, namespace: str) -> Ref | None:
    """Return the Service that a hostname or IP address refers to from a namespace. It may not exist."""
    if host in snapshot.derived(_index_by_address):
        return snapshot.derived(_index_by_address)[host]
    labels = host.rstrip(".").split(".")
    # db.shop.svc.cluster.local, db-0.db.shop.svc
    if "svc" in labels[2:]:
        end = labels.index("svc", 2)
        return Ref("Service", labels[end - 1], labels[end - 2])
    match labels:
        case [name] if namespace and name[:1].isalpha() and name != "localhost":
            return Ref("Service", namespace, host)
        # db.shop
        case [name, other] if Ref("Namespace", "", other) in snapshot.objects or snapshot.of(
            "Service", other
        ):
            return Ref("Service", other, name)
        # db-0.db
        case [_pod, name] if Ref("Service", namespace, name) in snapshot.objects:
            return Ref("Service", namespace, name)
        case _:
            return None


def _index_by_address(snapshot: Snapshot) -> dict[str, Ref]:
    return {
        address: service
        for service, item in snapshot.of("Service").items()
        for address in (*list_status_addresses(item), get_mapping(item, "spec").get("clusterIP"))
        if address and address != "None"
    }


def find_service_references(
    snapshot: Snapshot, namespace: str, value: object, where: str
) -> Iterator[Reference]:
    """Yield the Services that the setting `value` mentions. `where` describes the setting in messages.

    The references are optional ("perhaps"), because the setting may be unused.
    """
    # In a snapshot, settings are redacted down to their addresses, each written as "//host:port".
    if isinstance(value, str) and "//" in value:
        for host, port in extract_addresses(value):
            if service := resolve_service(snapshot, host, namespace):
                yield Reference(service, where, "perhaps", port=port)
