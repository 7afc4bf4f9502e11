"""Determines where a backup is stored: on the same node, in the cluster, or outside it.

The addresses in the backup's configuration are resolved to nodes and Services, and the Services to their servers' PVCs.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import NamedTuple

from clusterspec.check.health.backups import own_addresses, tools
from clusterspec.check.health.backups.cron_jobs import (
    extract_hostnames,
    find_service_backends,
    list_nfs_destinations,
)
from clusterspec.check.health.backups.model import PVC_KIND, Backup, Copied
from clusterspec.check.health.backups.objects import (
    PvcUsers,
    is_redacted,
    list_dependencies,
    text_at,
    texts_at,
)
from clusterspec.check.health.fields import get_containers, get_owner, get_pod_template
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.references.index import ROUTE_KINDS, ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

BACKS_UP_TO_ANNOTATION = "clusterspec/backs-up-to"
"""The annotation that declares a backup's destination URL when the real setting is in a Secret."""
# Matches variables such as RESTIC_REPOSITORY, BORG_REPO and S3_ENDPOINT, but not monitoring URLs.
_DESTINATION_VARIABLE = re.compile(
    r"(?i)repo(?!rt)|destination|(?:s3|aws|minio|store).*(?:endpoint|url|host)"
)


@dataclass(frozen=True, slots=True)
class Store:
    """A backup destination. All fields are empty if the destination is unknown.

    Attributes:
        is_snapshot: the destination is the source's own storage system.
        is_on_node: the destination is a directory of the node that runs the backup.
        claims: the PVCs that the backup writes to, or that the storage server mounts.
        nodes: the nodes that own the destination address.
        services: the Services at that address, or else the pod, Gateway or route. They may only be a proxy.
        is_elsewhere: the address is outside this cluster.
        hosts: the destination hosts in the backup's configuration.

    """

    is_snapshot: bool = False
    is_on_node: bool = False
    claims: tuple[Ref, ...] = ()
    nodes: tuple[Ref, ...] = ()
    services: tuple[Ref, ...] = ()
    is_elsewhere: bool = False
    hosts: tuple[str, ...] = ()

    @property
    def is_in_cluster(self) -> bool:
        """Whether the destination would be lost together with the cluster."""
        return self.is_snapshot or self.is_on_node or bool(self.claims or self.nodes or self.services)


class _Endpoint(NamedTuple):
    host: str
    port: int
    client_namespace: str


def locate_store(snapshot: Snapshot, backup: Backup, copied: Copied | None = None) -> Store:
    """Return the destination of the completed run that `copied` records, or else of the next run."""
    if copied and copied.store:
        config_objects = [copied.store, *(need.target for need in list_dependencies(snapshot, copied.store))]
    elif backup.is_snapshot:
        return Store(is_snapshot=True)
    else:
        databases = [ref for ref in backup.data if ref.kind != PVC_KIND and backup.plan.kind != "CronJob"]
        needs = (*backup.needs, *(need for ref in databases for need in list_dependencies(snapshot, ref)))
        config_objects = [backup.plan, *databases, *(need.target for need in needs)]
    endpoints = [*_list_endpoints(snapshot, backup, config_objects)]
    hosts = tuple(dict.fromkeys(endpoint.host for endpoint in endpoints))
    targets = dict.fromkeys(ref for endpoint in endpoints for ref in _resolve_endpoint(snapshot, endpoint))
    services = [target for target in targets if target.kind != "Node"]
    pvcs = [ref for ref in config_objects if ref.kind == PVC_KIND]
    pvcs += (pvc for service in services for pvc in _list_server_pvcs(snapshot, service))
    is_in_cluster = targets or pvcs or backup.writes_to_node
    has_external_host = any("." in host and not host.startswith("127.") for host in hosts)
    return Store(
        is_on_node=backup.writes_to_node and not pvcs,
        claims=tuple(dict.fromkeys(pvcs)),
        nodes=tuple(target for target in targets if target.kind == "Node"),
        services=tuple(services),
        is_elsewhere=not is_in_cluster
        and (has_external_host or any(_is_in_a_cloud(snapshot.get(ref)) for ref in config_objects)),
        hosts=hosts,
    )


def _list_endpoints(snapshot: Snapshot, backup: Backup, config_objects: list[Ref]) -> Iterator[_Endpoint]:
    for ref in config_objects:
        for host, port in _list_destination_hosts(snapshot, ref, backup):
            yield _Endpoint(host, port, ref.namespace)
    annotations = mapping_or_empty(snapshot.get(backup.plan), "metadata", "annotations")
    for host, port in _extract_hosts(annotations.get(BACKS_UP_TO_ANNOTATION)):
        yield _Endpoint(host, port, backup.plan.namespace)


def _extract_hosts(value: object) -> Sequence[tuple[str, int]]:
    """Return the (host, port) pairs in a value. The port is 0 if none is given."""
    return extract_addresses(str(value or ""))


def _list_destination_hosts(snapshot: Snapshot, ref: Ref, backup: Backup) -> Iterator[tuple[str, int]]:
    item = snapshot.get(ref)
    if entry := tools.load_kinds().get(tools.group_kind(item)):
        for text in texts_at(item, *entry.address):
            hosts = _extract_hosts(text) or ([] if is_redacted(text) else [(text, 0)])
            # Longhorn's s3://bucket@region/ has a region in place of the host. The endpoint is in a Secret.
            yield from ((host, port) for host, port in hosts if "." in host or entry.tool != "Longhorn")
    elif ref.kind == "CronJob":
        yield from ((server, 0) for server in list_nfs_destinations(snapshot, backup))
        for container in get_containers(get_pod_template(item)):
            for variable in filter_mappings(container.get("env")):
                if _DESTINATION_VARIABLE.search(str(variable.get("name"))):
                    yield from _extract_hosts(variable.get("value"))
        # Any in-cluster server that the CronJob calls but does not dump may be the destination.
        for host in extract_hostnames(item):
            for service in _resolve_host(snapshot, host, ref.namespace):
                pvcs = _list_server_pvcs(snapshot, service)
                if pvcs and not any(_is_source(snapshot, pvc, backup) for pvc in pvcs):
                    yield host, 0


def _is_source(snapshot: Snapshot, pvc: Ref, backup: Backup) -> bool:
    """Whether the backup reads this PVC, or dumps the operator-managed database that owns it."""
    return pvc in backup.data or get_owner(snapshot, pvc) in backup.data


def _is_in_a_cloud(item: JsonObject) -> bool:
    entry = tools.load_kinds().get(tools.group_kind(item))
    if entry is None or texts_at(item, *entry.address):
        return False
    return any(
        fnmatchcase(text, pattern)
        for path, patterns in entry.in_a_cloud.items()
        for text in texts_at(item, path)
        for pattern in patterns
    )


def _resolve_endpoint(snapshot: Snapshot, endpoint: _Endpoint) -> list[Ref]:
    """Return the objects behind a host and port, resolving NodePorts and shared Service addresses."""
    targets = _resolve_host(snapshot, endpoint.host, endpoint.client_namespace)
    nodes = [target for target in targets if target.kind == "Node"]
    services_on_port: list[Ref] = []
    for service in snapshot.of("Service") if nodes else targets:
        for port in filter_mappings(mapping_or_empty(snapshot.get(service), "spec").get("ports")):
            is_service_port = service in targets and port.get("port") == endpoint.port
            if is_service_port or (nodes and port.get("nodePort") == endpoint.port):
                services_on_port.append(service)
    return services_on_port or nodes or targets


def _resolve_host(snapshot: Snapshot, host: str, namespace: str) -> list[Ref]:
    if owners := _find_host_owners(snapshot, host.lower().rstrip(".")):
        return [target for host_owner in owners for target in _follow_external_name(snapshot, host_owner)]
    service = resolve_service(snapshot, host, namespace)
    # A name without dots may be a bucket, so it counts only if such a Service exists.
    if service is None or ("." not in host and service not in snapshot.objects):
        return []
    return _follow_external_name(snapshot, service)


def _follow_external_name(snapshot: Snapshot, ref: Ref) -> list[Ref]:
    """Follow an ExternalName Service; [] if it points outside the cluster."""
    if name := text_at(snapshot.get(ref), "spec.externalName"):
        target = resolve_service(snapshot, name, "")
        return [target] if target else []
    return [ref]


def _find_host_owners(snapshot: Snapshot, host: str) -> list[Ref]:
    """Return the nodes and Services that have this address, and the backends of routes with this hostname.

    If there are none, return the first other object that has the address, such as a pod.
    """
    owners = own_addresses.map_address_owners(snapshot).get(host, ())
    matching_routes = [
        ref
        for ref in owners
        if ref.kind in ROUTE_KINDS and host in own_addresses.list_hostnames(snapshot.get(ref))
    ]
    targets = (
        reference.target
        for ref in matching_routes
        for reference in snapshot.derived(ReferenceIndex).of.get(ref, ())
    )
    return [
        *(ref for ref in owners if ref.kind in {"Node", "Service"}),
        *(target for target in targets if target.kind == "Service"),
    ] or [*owners[:1]]


def _list_server_pvcs(snapshot: Snapshot, service: Ref) -> list[Ref]:
    parent = get_owner(snapshot, service)
    # The server of a ReplicationDestination runs only during a sync.
    owner_dependencies = (need.target for need in list_dependencies(snapshot, parent)) if parent else ()
    mounted = (
        pvc
        for server in find_service_backends(snapshot, service)
        for pvc in snapshot.derived(PvcUsers).claims(server)
    )
    return [*(ref for ref in owner_dependencies if ref.kind == PVC_KIND), *mounted]
