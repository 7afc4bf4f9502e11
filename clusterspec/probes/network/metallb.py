"""MetalLB's address pools, L2Advertisements and announcements (versions 0.13 to 0.15)."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.cluster.kubestate import events
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.cluster.kubeobjects import Service

_NODE_LABEL = "metallb.io/node"
_GROUP = "/apis/metallb.io/v1beta1"
_ANNOUNCING = re.compile(r'announcing from node "([^"]+)"')


@dataclass(frozen=True, slots=True)
class AddressPool:
    """A MetalLB IPAddressPool.

    Attributes:
        addresses: CIDRs, or ranges in the form "FIRST-LAST".
        auto_assign: Whether Services that do not request this pool can get addresses from it.

    """

    name: str
    addresses: tuple[str, ...]
    auto_assign: bool = True

    @property
    def ranges(self) -> frozenset[tuple[IPv4Address | IPv6Address, IPv4Address | IPv6Address]]:
        """The first and the last address of each range, adjacent ones joined. Raises ValueError for an invalid one."""
        joined: list[tuple[IPv4Address | IPv6Address, IPv4Address | IPv6Address]] = []
        for first, last in sorted(
            map(_parse_range, self.addresses), key=lambda ends: (ends[0].version, int(ends[0]))
        ):
            if joined and joined[-1][1] + 1 == first:
                joined[-1] = joined[-1][0], last
            else:
                joined.append((first, last))
        return frozenset(joined)

    def __str__(self) -> str:
        return f"{self.name}: {', '.join(self.addresses)}" + (
            "" if self.auto_assign else " (on request only)"
        )


@dataclass(frozen=True, slots=True)
class Advertisement:
    """An L2Advertisement. `interfaces` lists the network interfaces to announce on; empty means all."""

    name: str
    interfaces: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.name}: {', '.join(self.interfaces) or 'all interfaces'}"


def address_pools(api: Api) -> tuple[AddressPool, ...]:
    """Return the address pools, sorted by name. Raises CannotObserve if, for example, the CRD is missing."""
    manifests = api.list("MetalLB's address pools", f"{_GROUP}/ipaddresspools")
    return tuple(sorted(map(_parse_pool, manifests), key=lambda pool: pool.name))


def advertisements(api: Api) -> tuple[Advertisement, ...]:
    """Return the L2Advertisements, sorted by name. Raises CannotObserve if, for example, the CRD is missing."""
    manifests = api.list("MetalLB's advertisements", f"{_GROUP}/l2advertisements")
    l2_advertisements = (
        Advertisement(
            manifest["metadata"]["name"], tuple(get_mapping(manifest, "spec").get("interfaces") or ())
        )
        for manifest in manifests
    )
    return tuple(sorted(l2_advertisements, key=lambda advertisement: advertisement.name))


def l2_announcer(api: Api, service: Service) -> str | None:
    """Return the node that announces a Service's address on the LAN, as its speaker reported; None without a report.

    A failed node stays in the report until another one takes over. The source is the newer of ServiceL2Status (since
    MetalLB 0.14) and the Service's events: a speaker that takes over while etcd has no quorum retries the event, but
    not the status.
    """
    what = f"the announcer of {service.namespace}/{service.name}"
    announcements = [
        *(_read_status_announcements(api, what, service) if _serves_l2_status(api, what) else ()),
        *_read_event_announcements(api, service),
    ]
    return max(announcements, key=lambda announcement: announcement[0])[1] if announcements else None


def _read_status_announcements(api: Api, what: str, service: Service) -> Iterator[tuple[datetime, str]]:
    """Yield the time and the node of each status of a Service: two of them while a node takes over."""
    for manifest in api.list(what, f"{_GROUP}/servicel2statuses"):
        metadata, status = get_mapping(manifest, "metadata"), get_mapping(manifest, "status")
        status_service = (status.get("serviceNamespace"), status.get("serviceName"))
        if status_service == (service.namespace, service.name) and status.get("node"):
            update_times = [
                str(entry["time"]) for entry in get_list(metadata, "managedFields") if "time" in entry
            ]
            # After a takeover MetalLB 0.15 updates the object's label, but leaves the failed node in the status.
            node = get_mapping(metadata, "labels").get(_NODE_LABEL) or status["node"]
            yield datetime.fromisoformat(max([metadata["creationTimestamp"], *update_times])), str(node)


def _read_event_announcements(api: Api, service: Service) -> Iterator[tuple[datetime, str]]:
    """Yield the time and the node of each event for an announcement, the oldest first."""
    for event in events(api, service.namespace):
        match = _ANNOUNCING.search(event.message)
        if event.subject == f"Service/{service.name}" and event.reason == "nodeAssigned" and match:
            yield event.last, match[1]


def _serves_l2_status(api: Api, what: str) -> bool:
    api_group = api.get(what, _GROUP) or {}
    return any(resource.get("name") == "servicel2statuses" for resource in get_list(api_group, "resources"))


def _parse_pool(item: JsonObject) -> AddressPool:
    spec = get_mapping(item, "spec")
    return AddressPool(
        item["metadata"]["name"], tuple(spec.get("addresses") or ()), spec.get("autoAssign", True)
    )


def _parse_range(address_range: str) -> tuple[IPv4Address | IPv6Address, IPv4Address | IPv6Address]:
    first, dash, last = address_range.partition("-")
    if dash:
        return ip_address(first.strip()), ip_address(last.strip())
    network = ip_network(first, strict=False)  # MetalLB ignores host bits
    return network[0], network[-1]
