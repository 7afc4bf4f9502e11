"""Validates the IP addresses, MetalLB pools and networks of an inventory file."""

from collections.abc import Iterator, Mapping
from ipaddress import IPv4Address
from itertools import combinations

from clusterspec.target.inventory.cluster import Cluster, Node, Pool, Routes, VantageName, VantageSpec, Vips
from clusterspec.target.inventory.mistake import Check, Mistake


def _check_addresses(
    cluster: Cluster, nodes: tuple[Node, ...], vips: Vips, vantages: Mapping[VantageName, VantageSpec]
) -> Iterator[Mistake]:
    """Check that addresses are unique, and that nodes, VIPs and the gateway are in the node network."""
    lan: list[tuple[str, IPv4Address]] = [
        *((f"nodes[{node.name}].address", node.address) for node in nodes),
        *((f"vips.{name}", getattr(vips, name)) for name in vips.__slots__ if getattr(vips, name)),
    ]
    if cluster.gateway is not None:
        lan.append(("cluster.gateway", cluster.gateway))
    for key, address in lan:
        if cluster.node_network and address not in cluster.node_network:
            yield Mistake(key, f'"{address}"', f"an address of cluster.node_network, {cluster.node_network}")
    owners: dict[IPv4Address, str] = {}
    for key, address in [*lan, *_vantage_addresses(vantages)]:
        first = owners.setdefault(address, key)
        if first != key:
            yield Mistake(key, f'"{address}", which {first} has too', "a unique address")


def _vantage_addresses(vantages: Mapping[VantageName, VantageSpec]) -> Iterator[tuple[str, IPv4Address]]:
    for name, vantage in vantages.items():
        for key in ("address", "tailnet_address"):
            address = getattr(vantage, key)
            if address is not None:
                yield f"vantages.{name}.{key}", address


def _check_network_overlap(cluster: Cluster) -> Iterator[Mistake]:
    networks = {key: getattr(cluster, key) for key in ("node_network", "pod_network", "service_network")}
    for (first, first_network), (second, second_network) in combinations(networks.items(), 2):
        if first_network and second_network and first_network.overlaps(second_network):
            yield Mistake(
                f"cluster.{second}",
                f'"{second_network}", which overlaps cluster.{first} ({first_network})',
                "a network that overlaps no other",
            )


def _check_route(cluster: Cluster, routes: Routes) -> Iterator[Mistake]:
    if routes.advertised and cluster.node_network and not routes.advertised.subnet_of(cluster.node_network):
        yield Mistake(
            "routes.advertised",
            f'"{routes.advertised}"',
            f"a subnet of cluster.node_network, {cluster.node_network}",
        )


def _check_pools_in_route(pools: tuple[Pool, ...], routes: Routes) -> Iterator[Mistake]:
    for pool in pools:
        for addresses in pool.addresses:
            if routes.advertised and not addresses.within(routes.advertised):
                yield Mistake(
                    f"pools[{pool.name}].addresses",
                    f'"{addresses}"',
                    f"addresses within routes.advertised, {routes.advertised}: the VPS reaches no others",
                )


def _check_pool_overlap(pools: tuple[Pool, ...]) -> Iterator[Mistake]:
    ranges = [(pool.name, addresses) for pool in pools for addresses in pool.addresses]
    for (first, first_range), (second, second_range) in combinations(ranges, 2):
        if first_range.overlaps(second_range):
            yield Mistake(
                f"pools[{second}].addresses",
                f'"{second_range}", which overlaps "{first_range}" of pools[{first}]',
                "addresses that are in no other pool",
            )


def _check_pools_not_empty(pools: tuple[Pool, ...]) -> Iterator[Mistake]:
    for pool in pools:
        if not pool.addresses:
            yield Mistake(f"pools[{pool.name}].addresses", "an empty list", "at least one network or range")


def _check_nodes_outside_pools(
    cluster: Cluster, nodes: tuple[Node, ...], pools: tuple[Pool, ...]
) -> Iterator[Mistake]:
    machine_addresses = [(f"nodes[{node.name}].address", node.address) for node in nodes]
    if cluster.gateway is not None:
        machine_addresses.append(("cluster.gateway", cluster.gateway))
    for key, address in machine_addresses:
        for pool in pools:
            if any(address in addresses for addresses in pool.addresses):
                yield Mistake(
                    key,
                    f'"{address}", which pools[{pool.name}] may assign to a Service',
                    "an address in no pool",
                )


def _check_vip_pools(vips: Vips, pools: tuple[Pool, ...]) -> Iterator[Mistake]:
    """MetalLB assigns the ingress and DNS addresses; the API VIP belongs to the control-plane nodes."""

    def pool_of(address: IPv4Address) -> Pool | None:
        return next((pool for pool in pools if any(address in part for part in pool.addresses)), None)

    for name in ("ingress", "dns"):
        address: IPv4Address | None = getattr(vips, name)
        # Without pools, another load balancer assigns them.
        if address and pools and pool_of(address) is None:
            yield Mistake(
                f"vips.{name}", f'"{address}"', f"an address of one of the pools: {_format_ranges(pools)}"
            )
    pool = pool_of(vips.api) if vips.api else None
    if pool is not None:
        yield Mistake(
            "vips.api",
            f'"{vips.api}", which pools[{pool.name}] may assign to a Service',
            "an address in no pool",
        )


def _format_ranges(pools: tuple[Pool, ...]) -> str:
    return ", ".join(str(part) for pool in pools for part in pool.addresses)


CHECKS = (
    Check(_check_network_overlap, ("cluster",)),
    Check(_check_addresses, ("cluster", "nodes", "vips", "vantages")),
    Check(_check_vip_pools, ("vips", "pools"), whole=("pools",)),
    Check(_check_pool_overlap, ("pools",)),
    Check(_check_pools_not_empty, ("pools",), whole=("pools",)),
    Check(_check_nodes_outside_pools, ("cluster", "nodes", "pools")),
    Check(_check_pools_in_route, ("pools", "routes")),
    Check(_check_route, ("cluster", "routes")),
)
