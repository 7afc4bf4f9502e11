"""Parse MetalLB and Cilium load balancer address pools."""

from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import IPv4Address

from clusterspec.bootstrap.repository.analysis import words
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject
from clusterspec.core.jsonobjects import filter_mappings, list_or_empty


@dataclass(frozen=True, slots=True)
class AddressRange:
    """One address range of a pool.

    Attributes:
        said: The range as text, such as "192.0.2.10-192.0.2.20" or a CIDR.
        ends: The first and last address, or None if the text is not a valid IPv4 range.
    """

    pool: RenderedObject
    said: str
    place: FileLocation
    ends: tuple[IPv4Address, IPv4Address] | None

    @property
    def is_other(self) -> bool:
        """Whether the range is IPv6 or contains a variable, and so cannot be checked."""
        return ":" in self.said or "${" in self.said

    @property
    def single(self) -> bool:
        """Whether the range is a single address."""
        return self.ends is not None and self.ends[0] == self.ends[1]


def list_pools(objects: tuple[RenderedObject, ...]) -> tuple[RenderedObject, ...]:
    """Return the MetalLB and Cilium address pools among the objects."""
    return tuple(
        obj
        for obj in objects
        if (obj.kind == "IPAddressPool" and obj.group == "metallb.io")
        or (obj.kind == "CiliumLoadBalancerIPPool" and obj.group == "cilium.io")
    )


def list_ranges(pool: RenderedObject) -> Iterator[AddressRange]:
    """Yield the address ranges of a pool."""
    if pool.kind == "IPAddressPool":
        addresses = pool.get("spec", "addresses")
        # The field is a string if a Flux variable supplies the whole list.
        for number, text in enumerate(
            [addresses] if isinstance(addresses, str) else list_or_empty(addresses)
        ):
            yield AddressRange(
                pool, str(text), pool.at("spec", "addresses", number), words.parse_address_range(str(text))
            )
        return
    for key in ("blocks", "cidrs"):
        for number, block in enumerate(filter_mappings(pool.get("spec", key, default=[]))):
            first, last = block.get("start"), block.get("stop")
            text = f"{first}-{last or first}" if first else str(block.get("cidr"))
            yield AddressRange(pool, text, pool.at("spec", key, number), words.parse_address_range(text))


def why_not_applicable(repo: Repository) -> str:
    """Why a rule about pools does not apply; an empty string when it does."""
    return (
        ""
        if any(list_pools(cluster.objects) for cluster in repo.clusters)
        else "this repository deploys no load balancer address pool"
    )


def group_by_cluster(repo: Repository) -> Iterator[tuple[Cluster, tuple[RenderedObject, ...]]]:
    """Yield each cluster that has pools, together with its pools."""
    return (
        (cluster, cluster_pools)
        for cluster in repo.clusters
        if (cluster_pools := list_pools(cluster.objects))
    )
