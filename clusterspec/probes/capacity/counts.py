"""Measures usage against limits: quotas, pods per node, IP addresses, node ports, ConfigMaps and etcd."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from ipaddress import IPv4Network, ip_address, ip_network

from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import (
    OBJECT_NEARLY_TOO_LARGE,
    POD_RANGE_NEARLY_FULL,
    POOL_NEARLY_FULL,
    QUOTA_NEARLY_FULL,
    TOO_MANY_PODS,
)
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import name_of
from clusterspec.core.kube.objects import Objects, ref_of, running_pods
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.probes.capacity.levels import BYTES_UNIT, Level
from clusterspec.probes.network.metallb import AddressPool
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
lazy from clusterspec.probes.cluster.etcd import Status

ETCD_NEARLY_FULL = Rule(
    "EtcdNearlyFull",
    summary="An etcd member's database uses 80% of its quota, or will reach the quota soon.",
    remediation="Find the resource type that is growing, then compact and defragment etcd; or raise "
    "--quota-backend-bytes.",
    failing="The database uses 1.8 GiB of a 2 GiB quota.",
    harmless="The database uses 1.8 GiB, and the quota was raised to 8 GiB.",
)

_RESERVED_ADDRESS_COUNT = 3
"""Addresses of a node's range that no pod gets: the network, the gateway and the broadcast address."""
_NODE_PORT_COUNT = 32767 - 30000 + 1
_MAX_CONFIG_MAP_BYTES = 2**20
SIZE_FIELD = "bytesInData"
"""The snapshot key that stores a ConfigMap's `data_size_if_large`, since snapshots omit its values."""
_ETCD_QUOTA = 2 * 2**30
"""The default etcd quota. etcd reports its actual quota since version 3.6."""


def measure_quotas(objects: Objects) -> Iterator[Level]:
    """Yield the usage of each resource of each ResourceQuota."""
    for item in objects.all("ResourceQuota"):
        for key, hard in get_mapping(item, "status", "hard").items():
            used = parse_quantity(get_mapping(item, "status", "used").get(key))
            unit = BYTES_UNIT if key.endswith(("memory", "storage")) else ""
            yield Level(
                ref_of(item), key, used, parse_quantity(hard), QUOTA_NEARLY_FULL, "Raise the quota.", unit
            )


PodCidrsByNode = Mapping[str, Sequence[str]]
"""Pod CIDRs by node, from `probes.network.pod_ranges`. If omitted, each Node's podCIDR is used."""


def _resolve_pod_cidrs(objects: Objects, ranges: PodCidrsByNode | None) -> PodCidrsByNode:
    if ranges is not None:
        return ranges
    return {
        name_of(node): [cidr]
        for node in objects.all("Node")
        if (cidr := get_mapping(node, "spec").get("podCIDR"))
    }


def measure_nodes(objects: Objects, ranges: PodCidrsByNode | None = None) -> Iterator[Level]:
    """Yield each node's pod count and pod CIDR usage."""
    ranges = _resolve_pod_cidrs(objects, ranges)
    pods = Counter(pod["spec"]["nodeName"] for pod in running_pods(objects))
    pod_ip_counts = Counter(
        pod["spec"]["nodeName"] for pod in running_pods(objects) if not pod["spec"].get("hostNetwork")
    )
    for node in objects.all("Node"):
        max_pods, name = parse_quantity(get_mapping(node, "status", "allocatable").get("pods")), name_of(node)
        yield Level(
            ref_of(node), "pods", pods[name], max_pods, TOO_MANY_PODS, "Raise maxPods, or add a node."
        )
        if cidrs := ", ".join(ranges.get(name, ())):
            size = sum(ip_network(cidr).num_addresses - _RESERVED_ADDRESS_COUNT for cidr in ranges[name])
            used, advice = pod_ip_counts[name], "Give nodes larger pod CIDRs, or add a node."
            yield Level(ref_of(node), f"addresses of {cidrs}", used, size, POD_RANGE_NEARLY_FULL, advice)


def measure_networks(
    objects: Objects,
    pods: IPv4Network | None,
    services: IPv4Network | None,
    ranges: PodCidrsByNode | None = None,
) -> Iterator[Level]:
    """Yield the usage of node CIDRs in the pod network, of Service IPs, and of node ports."""
    node_cidrs = [
        ip_network(cidr) for cidrs in _resolve_pod_cidrs(objects, ranges).values() for cidr in cidrs
    ]
    if pods is not None and (cidr_sizes := [cidr.num_addresses for cidr in node_cidrs if cidr[0] in pods]):
        used, limit = len(cidr_sizes), pods.num_addresses // max(cidr_sizes)
        network = Ref("Network", "", str(pods))
        yield Level(network, "ranges for nodes", used, limit, POD_RANGE_NEARLY_FULL, "Widen the network.")
    specs = [get_mapping(service, "spec") for service in objects.all("Service")]
    if services is not None:
        used = sum(spec.get("clusterIP", "None") != "None" for spec in specs)
        network, limit = Ref("Network", "", str(services)), services.num_addresses - 2
        yield Level(network, "addresses", used, limit, POOL_NEARLY_FULL, "Add a ServiceCIDR.")
    ports = {port.get("nodePort") for spec in specs for port in get_list(spec, "ports")} - {None}
    advice = "Widen --service-node-port-range."
    yield Level(
        Ref("Network", "", "nodes"), "node ports", len(ports), _NODE_PORT_COUNT, POOL_NEARLY_FULL, advice
    )


def measure_pools(objects: Objects) -> Iterator[Level]:
    """Yield the usage of MetalLB pools with `autoAssign`. Single-address pools are meant to be full and are skipped."""
    ingresses = (
        ingress
        for service in objects.all("Service")
        for ingress in get_list(service, "status", "loadBalancer", "ingress")
    )
    assigned_addresses = {ip_address(ingress["ip"]) for ingress in ingresses if ingress.get("ip")}
    for pool in objects.all("IPAddressPool"):
        spec = get_mapping(pool, "spec")
        try:
            address_ranges = AddressPool(name_of(pool), tuple(spec.get("addresses") or ())).ranges
        except ValueError:
            continue  # MetalLB assigns no addresses from an invalid pool
        integer_ranges = [(first.version, range(int(first), int(last) + 1)) for first, last in address_ranges]
        size = sum(block.stop - block.start for _, block in integer_ranges)
        if spec.get("autoAssign", True) and size > 1:
            used = sum(
                address.version == version and int(address) in block
                for address in assigned_addresses
                for version, block in integer_ranges
            )
            yield Level(ref_of(pool), "addresses", used, size, POOL_NEARLY_FULL, "Add addresses to the pool.")


def data_size_if_large(config_map: JsonObject) -> int:
    """Return a ConfigMap's data size in bytes, or 0 if that is at most a quarter of the API limit."""
    size = sum(len(str(value).encode(errors="replace")) for value in get_mapping(config_map, "data").values())
    size += sum(
        len(str(encoded).rstrip("=")) * 3 // 4 for encoded in get_mapping(config_map, "binaryData").values()
    )
    return size if size > _MAX_CONFIG_MAP_BYTES // 4 else 0


def measure_config_maps(objects: Objects) -> Iterator[Level]:
    """Yield the size of each ConfigMap that exceeds a quarter of the API's size limit."""
    for item in objects.all("ConfigMap"):
        if size := item.get(SIZE_FIELD) or data_size_if_large(item):
            yield Level(
                ref_of(item),
                "size",
                size,
                _MAX_CONFIG_MAP_BYTES,
                OBJECT_NEARLY_TOO_LARGE,
                "Split the ConfigMap.",
                BYTES_UNIT,
            )


def measure_etcd(states: Mapping[str, Status | NetworkFailure], vantage: str) -> Iterator[Level]:
    """Yield the database size of each etcd member, from its status by node name.

    Raises CannotObserve if a member has no status. `vantage` names the machine that queried etcd, for that error.
    """
    for node, status in states.items():
        if isinstance(status, NetworkFailure) or not status.database_bytes:
            raise CannotObserve(f"the size of etcd on {node}", vantage, str(status))
        quota = status.quota_bytes or _ETCD_QUOTA
        yield Level(
            Ref("etcd", "", f"member {node}"),
            "database",
            status.database_bytes,
            quota,
            ETCD_NEARLY_FULL,
            ETCD_NEARLY_FULL.remediation,
            BYTES_UNIT,
            0.8,
        )
