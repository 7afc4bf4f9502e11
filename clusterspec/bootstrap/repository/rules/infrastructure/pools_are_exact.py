"""Repository rule: load balancer address pools (MetalLB and Cilium) are valid and do not overlap."""

import re
from collections.abc import Iterator
from ipaddress import IPv4Network
from itertools import combinations

from clusterspec.bootstrap.repository.analysis import address_pools, words
from clusterspec.bootstrap.repository.analysis.address_pools import AddressRange
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject
from clusterspec.core.jsonobjects import walk_values

ADDRESSES = {
    "metallb.universe.tf/loadBalancerIPs",
    "metallb.io/loadBalancerIPs",
    "io.cilium/lb-ipam-ips",
    "lbipam.cilium.io/ips",
}
"""The Service annotations that request specific addresses."""
POOL = {"metallb.universe.tf/address-pool", "metallb.io/address-pool"}
"""The Service annotations that request a pool by name."""
_RANGES, _AUTO_ASSIGN = "ranges", "auto-assign"
"""The values of ``Violation.aspect`` for this rule."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report invalid or overlapping ranges, auto-assigned reserved addresses, and requests outside all pools."""
    for cluster, pools in address_pools.group_by_cluster(repo):
        pool_ranges = [
            pool_range
            for pool in pools
            for pool_range in address_pools.list_ranges(pool)
            if not pool_range.is_other
        ]
        for pool_range in pool_ranges:
            yield from _check_range(pool_range)
        yield from _check_overlaps(pool_ranges)
        yield from _check_auto_assign(repo, cluster, pool_ranges)
        yield from _check_services(repo, cluster, pool_ranges)


def _check_range(pool_range: AddressRange) -> Iterator[Violation]:
    if pool_range.ends is None:
        message = _describe_invalid_range(pool_range.said)
        yield Violation(
            pool_range.place,
            str(pool_range.pool),
            message,
            "a network without host bits, or FIRST-LAST",
            _RANGES,
        )
    elif pool_range.ends[0] > pool_range.ends[1]:
        yield Violation(
            pool_range.place,
            str(pool_range.pool),
            f"{pool_range.said} ends before it begins",
            "FIRST-LAST",
            _RANGES,
        )


def _describe_invalid_range(text: str) -> str:
    if "/" not in text:
        return f"{text} is not a valid IP address or range"
    try:
        IPv4Network(text.replace(" ", ""), strict=False)
    except ValueError:
        return f"{text} is not a valid CIDR"
    return f"{text} has host bits set"


def _check_overlaps(pool_ranges: list[AddressRange]) -> Iterator[Violation]:
    ranges = [(address_range, address_range.ends) for address_range in pool_ranges if address_range.ends]
    for (earlier, (first, last)), (other, (begin, end)) in combinations(ranges, 2):
        # A pool that two Kustomizations apply is reported by the one-owner rule.
        is_same = earlier.pool is not other.pool and earlier.pool.key == other.pool.key
        if first <= end and begin <= last and not is_same:
            message = f"{other.said} overlaps {earlier.said} of {earlier.pool} ({earlier.place})"
            yield Violation(other.place, str(other.pool), message, "pools without a common address", _RANGES)


def _check_auto_assign(
    repo: Repository, cluster: Cluster, pool_ranges: list[AddressRange]
) -> Iterator[Violation]:
    """Report single-address pools that one Service requests explicitly but that are auto-assigned to any Service."""
    if not any(obj.kind == "IPAddressPool" for obj in address_pools.list_pools(cluster.objects)):
        return
    requested_ips = {str(ip) for _, _, ip, _ in _list_requests(repo, cluster) if ip}
    for pool_range in pool_ranges:
        pool = pool_range.pool
        is_only_range = len(pool.get("spec", "addresses", default=[])) == 1
        is_auto_assigned = pool.get("spec", "autoAssign", default=True) is True
        if (
            pool_range.single
            and is_only_range
            and is_auto_assigned
            and pool_range.said.partition("-")[0].partition("/")[0] in requested_ips
        ):
            message = (
                f"its only address, {pool_range.said}, is requested explicitly, but autoAssign can give it "
                "to any Service"
            )
            yield Violation(
                pool.at("spec", "autoAssign"), str(pool), message, "autoAssign: false", _AUTO_ASSIGN
            )


def _check_services(
    repo: Repository, cluster: Cluster, pool_ranges: list[AddressRange]
) -> Iterator[Violation]:
    names = {address_range.pool.name for address_range in pool_ranges}
    has_all_ranges = not any(
        pool_range.is_other
        for pool in address_pools.list_pools(cluster.objects)
        for pool_range in address_pools.list_ranges(pool)
    )
    for requester, place, ip, pool in _list_requests(repo, cluster):
        if pool and pool not in names and "${" not in pool:
            yield Violation(
                place,
                requester,
                f"it requests the pool {pool}, which is not defined",
                "the name of a pool",
                _RANGES,
            )
        for address in words.find_ipv4_addresses(ip):
            containing_ranges = [
                address_range
                for address_range in pool_ranges
                if address_range.ends and address_range.ends[0] <= address <= address_range.ends[1]
            ]
            if not containing_ranges and has_all_ranges:
                yield Violation(
                    place,
                    requester,
                    f"it requests {address}, which is not in any pool",
                    "an address of a pool",
                    _RANGES,
                )


def _list_requests(repo: Repository, cluster: Cluster) -> Iterator[tuple[str, FileLocation, str, str]]:
    """Yield (requester, location, address, pool name) for each Service or release that requests an address or pool.

    Either the address or the pool name is "".
    """
    for obj in cluster.kinds("Service"):
        yield from _find_requests_in(obj, str(obj), ())
    for release in repo.releases_in(cluster):
        yield from _find_requests_in(release.object, str(release), ("spec", "values"))


def _find_requests_in(
    obj: RenderedObject, requester: str, prefix: tuple[str, ...]
) -> Iterator[tuple[str, FileLocation, str, str]]:
    for path, value in walk_values(obj.get(*prefix, default={})):
        key = str(path[-1]) if path else ""
        if isinstance(value, str) and not re.search(r"\$\{", value):
            if key in ADDRESSES or (key == "loadBalancerIP" and value):
                yield requester, obj.at(*prefix, *path), value, ""
            elif key in POOL:
                yield requester, obj.at(*prefix, *path), "", value


DECISION = Decision(
    slug="pools-are-exact",
    of_flux=True,  # Checks only objects that Flux applies.
    signs=r"(?i)IPAddressPool|IPPool|loadBalancerIP|address-pool|lb-?ipam",
    incident="address-pool-drift",
    applies=address_pools.why_not_applicable,
    check=check,
)
