"""Limits that the API alone shows: quotas, pods of a node, addresses, ports, and the size of a ConfigMap."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from ipaddress import IPv4Network, ip_address, ip_network

from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.findings.rules import (
    OBJECT_NEARLY_TOO_LARGE,
    POD_RANGE_NEARLY_FULL,
    POOL_NEARLY_FULL,
    QUOTA_NEARLY_FULL,
    TOO_MANY_PODS,
)
from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.kube.fields import name_of
from clusterspec.kube.objects import Objects, ref_of, running_pods
from clusterspec.kube.quantities import quantity
from clusterspec.probes.capacity.levels import BYTES, Level
from clusterspec.probes.cluster.etcd import Status
from clusterspec.probes.network.metallb import AddressPool
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure

ETCD_NEARLY_FULL = Rule(
    "EtcdNearlyFull",
    summary="An etcd member's database uses 80% of its quota, or will reach the quota soon.",
    remediation="Find the kind of object that grows, then compact and defragment; or raise --quota-backend-bytes.",
    failing="The database uses 1.8 GiB of a 2 GiB quota.",
    harmless="The database uses 1.8 GiB, and the quota was raised to 8 GiB.",
)

_RESERVED = 3
"""Addresses of a node's range that no pod gets: the network, the gateway and the broadcast address."""
_NODE_PORTS = 32767 - 30000 + 1
_LARGEST = 2**20
SIZE_FIELD = "bytesInData"
"""Where a snapshot keeps the `notable_size` of a ConfigMap, whose values it drops."""
_ETCD_QUOTA = 2 * 2**30
"""The default etcd quota. etcd reports its actual quota since version 3.6."""


def quotas(objects: Objects) -> Iterator[Level]:
    """Yield each resource of each ResourceQuota."""
    for item in objects.all("ResourceQuota"):
        for key, hard in part(item, "status", "hard").items():
            used, unit = (
                quantity(part(item, "status", "used").get(key)),
                BYTES * key.endswith(("memory", "storage")),
            )
            yield Level(ref_of(item), key, used, quantity(hard), QUOTA_NEARLY_FULL, "Raise the quota.", unit)


Ranges = Mapping[str, Sequence[str]]
"""Pod CIDRs by node, from `probes.network.pod_ranges`. If omitted, each Node's podCIDR is used."""


def _of_each(objects: Objects, ranges: Ranges | None) -> Ranges:
    if ranges is not None:
        return ranges
    return {
        name_of(node): [own] for node in objects.all("Node") if (own := part(node, "spec").get("podCIDR"))
    }


def of_nodes(objects: Objects, ranges: Ranges | None = None) -> Iterator[Level]:
    """Yield each node's pod count and pod CIDR usage."""
    ranges = _of_each(objects, ranges)
    pods = Counter(pod["spec"]["nodeName"] for pod in running_pods(objects))
    addressed = Counter(
        pod["spec"]["nodeName"] for pod in running_pods(objects) if not pod["spec"].get("hostNetwork")
    )
    for node in objects.all("Node"):
        most, name = quantity(part(node, "status", "allocatable").get("pods")), name_of(node)
        yield Level(ref_of(node), "pods", pods[name], most, TOO_MANY_PODS, "Raise maxPods, or add a node.")
        if written := ", ".join(ranges.get(name, ())):
            size, advice = (
                sum(ip_network(each).num_addresses - _RESERVED for each in ranges[name]),
                "Give nodes larger ranges, or add a node.",
            )
            yield Level(
                ref_of(node), f"addresses of {written}", addressed[name], size, POD_RANGE_NEARLY_FULL, advice
            )


def of_networks(
    objects: Objects, pods: IPv4Network | None, services: IPv4Network | None, ranges: Ranges | None = None
) -> Iterator[Level]:
    """Yield the ranges of the pod network, the addresses of the Service network, and the node ports."""
    given = [ip_network(each) for own in _of_each(objects, ranges).values() for each in own]
    if pods is not None and (inside := [each.num_addresses for each in given if each[0] in pods]):
        used, most = len(inside), pods.num_addresses // max(inside)
        yield Level(
            Ref("Network", "", str(pods)),
            "ranges for nodes",
            used,
            most,
            POD_RANGE_NEARLY_FULL,
            "Widen the network.",
        )
    every = [part(each, "spec") for each in objects.all("Service")]
    if services is not None:
        used, advice = sum(each.get("clusterIP", "None") != "None" for each in every), "Add a ServiceCIDR."
        yield Level(
            Ref("Network", "", str(services)),
            "addresses",
            used,
            services.num_addresses - 2,
            POOL_NEARLY_FULL,
            advice,
        )
    ports = {port.get("nodePort") for each in every for port in parts(each, "ports")} - {None}
    advice = "Widen --service-node-port-range."
    yield Level(Ref("Network", "", "nodes"), "node ports", len(ports), _NODE_PORTS, POOL_NEARLY_FULL, advice)


def of_pools(objects: Objects) -> Iterator[Level]:
    """Yield MetalLB's pools that assign addresses by themselves; one with a single address is meant to be full."""
    given = (
        one for each in objects.all("Service") for one in parts(each, "status", "loadBalancer", "ingress")
    )
    taken = {ip_address(each["ip"]) for each in given if each.get("ip")}
    for item in objects.all("IPAddressPool"):
        spec = part(item, "spec")
        try:
            ends = AddressPool(name_of(item), tuple(spec.get("addresses") or ())).ranges
        except ValueError:
            continue  # MetalLB assigns nothing from it
        numbers = [(first.version, range(int(first), int(last) + 1)) for first, last in ends]
        size = sum(each.stop - each.start for _, each in numbers)
        if spec.get("autoAssign", True) and size > 1:
            used = sum(
                one.version == version and int(one) in each for one in taken for version, each in numbers
            )
            yield Level(ref_of(item), "addresses", used, size, POOL_NEARLY_FULL, "Add addresses to the pool.")


def notable_size(config_map: JsonObject) -> int:
    """Return the bytes of a ConfigMap's values; 0 up to a quarter of the size that the API accepts."""
    size = sum(len(str(value).encode(errors="replace")) for value in part(config_map, "data").values())
    size += sum(len(str(encoded).rstrip("=")) * 3 // 4 for encoded in part(config_map, "binaryData").values())
    return size if size > _LARGEST // 4 else 0


def of_config_maps(objects: Objects) -> Iterator[Level]:
    """Yield the ConfigMaps that have more than a quarter of the size that the API accepts."""
    for item in objects.all("ConfigMap"):
        if size := item.get(SIZE_FIELD) or notable_size(item):
            yield Level(ref_of(item), "size", size, _LARGEST, OBJECT_NEARLY_TOO_LARGE, "Split the ConfigMap.", BYTES)


def of_etcd(states: Mapping[str, Status | NetworkFailure], vantage: str) -> Iterator[Level]:
    """Yield the database size of each etcd member. Raises CannotObserve if a member has no status."""
    for node, one in states.items():
        if isinstance(one, NetworkFailure) or not one.database_bytes:
            raise CannotObserve(f"the size of etcd on {node}", vantage, str(one))
        quota = one.quota_bytes or _ETCD_QUOTA
        yield Level(
            Ref("etcd", "", f"member {node}"),
            "database",
            one.database_bytes,
            quota,
            ETCD_NEARLY_FULL,
            ETCD_NEARLY_FULL.remediation,
            BYTES,
            0.8,
        )
