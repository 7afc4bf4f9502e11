"""Indexes the IP addresses and hostnames that point into the cluster."""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from clusterspec.check.health.backups.objects import texts_at
from clusterspec.check.health.references.index import ROUTE_KINDS
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube import routes

KINDS = ("Node", "Service", "Pod", "Gateway", *ROUTE_KINDS)
"""Kinds that have an address, by priority: a hostNetwork pod shares the address of its node."""
_PATHS = ("status.podIPs.ip", "spec.clusterIPs", "spec.externalIPs", "status.addresses.address")
_HOSTNAME_ANNOTATION = "external-dns.alpha.kubernetes.io/hostname"


def map_address_owners(snapshot: Snapshot) -> Mapping[str, Sequence[Ref]]:
    """Map each IP address, hostname or wildcard to the objects that have it, in the order of `KINDS`."""
    return snapshot.derived(_index_owners)


def _index_owners(snapshot: Snapshot) -> dict[str, list[Ref]]:
    owners_by_host = defaultdict[str, list[Ref]](list)
    for kind in KINDS:
        for ref, item in snapshot.of(kind).items():
            addresses = map(_normalize_host, (*texts_at(item, *_PATHS), *routes.list_status_addresses(item)))
            for host in {*addresses, *list_hostnames(item)} - {"", "none"}:  # "None" marks a headless Service
                owners_by_host[host].append(ref)
    return dict(owners_by_host)


def list_hostnames(item: JsonObject) -> list[str]:
    """Return the hostnames that an object requests. Unlike IP addresses, these identify the object."""
    published = str(mapping_or_empty(item, "metadata", "annotations").get(_HOSTNAME_ANNOTATION) or "")
    return [*map(_normalize_host, (*routes.list_hostnames(item), *published.replace(",", " ").split()))]


def _normalize_host(host: str) -> str:
    return host.lower().rstrip(".")
