"""Discover nodes, networks, VIPs and MetalLB address pools."""

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Network
from urllib.parse import urlsplit

from clusterspec.check.health.nodes.roles import is_control_plane
from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster, is_ipv4
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.target.inventory import CONTROLPLANE, WORKER

_SAFE_SYSCTLS = frozenset(
    {
        "kernel.shm_rmid_forced",
        "net.ipv4.ip_local_port_range",
        "net.ipv4.ip_local_reserved_ports",
        "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ping_group_range",
        "net.ipv4.tcp_fin_timeout",
        "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes",
        "net.ipv4.tcp_keepalive_time",
        "net.ipv4.tcp_rmem",
        "net.ipv4.tcp_syncookies",
        "net.ipv4.tcp_wmem",
    }
)
"""The sysctls that every kubelet allows."""
_COMMON_PREFIX_LENGTHS = (24, 16, 12, 8)
"""Usual lengths of a network's prefix."""
_KEY_BY_FLAG = {"--cluster-cidr": "pod_network", "--service-cluster-ip-range": "service_network"}
"""Maps command-line flags of the control plane's static pods to keys of the inventory's `[cluster]` table."""
_IPV4 = r'"?(?:[0-9a-fA-F:]+/\d+, ?)?(\d+\.[\d./]+)'
"""Captures an IPv4 CIDR, which may follow an IPv6 CIDR on a dual-stack cluster."""
_NETWORK_PATTERNS = {
    "pod_network": re.compile(rf"(?:podSubnet|clusterCIDR|native-routing-cidr|pool-ipv4-cidr)\"?: {_IPV4}"),
    "service_network": re.compile(f"serviceSubnet: {_IPV4}"),
}
"""Patterns that find each network in the ConfigMaps of kubeadm, kube-proxy and Cilium."""


def list_node_addresses(known: DiscoveredCluster) -> tuple[str, ...]:
    """Return the address of each node, those of the control plane first."""
    return tuple(filter(None, map(get_internal_ip, _sort_nodes(known))))


def _sort_nodes(known: DiscoveredCluster) -> list[JsonObject]:
    return sorted(
        known.snapshot.all("Node"), key=lambda node: (not is_control_plane(node), namespace_and_name(node)[1])
    )


def discover_nodes(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the nodes with their roles and addresses, and their service manager, sysctls and interface."""
    sorted_nodes = _sort_nodes(known)
    tables = [
        {
            "name": namespace_and_name(node)[1],
            "role": CONTROLPLANE if is_control_plane(node) else WORKER,
            "address": get_internal_ip(node),
        }
        for node in sorted_nodes
    ]
    if tables:
        yield Fact("nodes", tables, "the Node objects")
    if runs_talos(known):
        yield Fact("node.services", "talos", _get_os_image(sorted_nodes[0]))
    pods = known.snapshot.all("Pod")
    sysctls = (
        str(sysctl["name"]) for pod in pods for sysctl in get_list(pod, "spec", "securityContext", "sysctls")
    )
    if unsafe := sorted(set(sysctls) - _SAFE_SYSCTLS):
        yield Fact("node.unsafe_sysctls", unsafe, "the pods that set these sysctls")
    interfaces = {
        str(name)
        for advertisement in known.snapshot.all("L2Advertisement")
        for name in get_mapping(advertisement, "spec").get("interfaces") or ()
    }
    if len(interfaces) == 1:
        yield Fact("node.interface", interfaces.pop(), "MetalLB's L2Advertisement")


def runs_talos(known: DiscoveredCluster) -> bool:
    """Return whether every node runs Talos."""
    return 0 < len(list_talos_nodes(known)) == len(known.snapshot.all("Node"))


def list_talos_nodes(known: DiscoveredCluster) -> list[JsonObject]:
    """Return the nodes that run Talos."""
    return [node for node in known.snapshot.all("Node") if _get_os_image(node).startswith("Talos")]


def discover_optional_nodes(known: DiscoveredCluster) -> Iterator[Fact]:
    """Suggest unreachable workers as optional nodes. Only the user knows whether they are broken."""
    workers = (node for node in _sort_nodes(known) if not is_control_plane(node))
    unreachable = [node for node in workers if get_condition(node, "Ready").get("status") == "Unknown"]
    if unreachable:
        yield Fact(
            "cluster.optional_nodes",
            [namespace_and_name(node)[1] for node in unreachable],
            "these nodes are unreachable; list them only if they may be offline, like laptops",
            guess=True,
        )


def _get_os_image(node: JsonObject) -> str:
    return str(get_mapping(node, "status", "nodeInfo").get("osImage", ""))


def discover_pools(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the MetalLB address pools that have IPv4 addresses."""
    sorted_pools = sorted(known.snapshot.all("IPAddressPool"), key=namespace_and_name)
    tables = [
        {
            "name": namespace_and_name(pool)[1],
            "addresses": addresses,
            "auto_assign": get_mapping(pool, "spec").get("autoAssign", True),
        }
        for pool in sorted_pools
        if (addresses := _list_ipv4_ranges(pool))
    ]
    if tables:
        yield Fact("pools", tables, "the IPAddressPools")


def discover_vips(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the API, ingress and DNS VIPs, and a guess for the advertised route to them."""
    node_addresses = {get_internal_ip(node) for node in known.snapshot.all("Node")}
    api = urlsplit(known.cluster.server).hostname or ""
    kubeadm_config = known.cluster.configmap("kube-system", "kubeadm-config").get("ClusterConfiguration", "")
    endpoint = re.search(r"controlPlaneEndpoint:\s*\"?([\d.]+)", kubeadm_config)
    routed_addresses = [*_list_pool_bounds(known)]
    for address, source in (
        (api, "the kubeconfig's server"),
        (endpoint[1] if endpoint else "", "kubeadm-config"),
    ):
        if is_ipv4(address) and address not in node_addresses and not IPv4Address(address).is_loopback:
            yield Fact("vips.api", address, source)
            routed_addresses.append(IPv4Address(address))
            break
    for key, product in (("ingress", "ingress"), ("dns", "powerdns")):
        for service, address in known.balancers(product):
            yield Fact(f"vips.{key}", address, f"the Service {'/'.join(namespace_and_name(service))}")
    if routed_addresses:
        yield Fact(
            "routes.advertised",
            str(find_enclosing_network(routed_addresses)),
            "the smallest network that contains the load balancer addresses",
            guess=True,
        )


def discover_cidrs(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the node, pod and Service networks.

    The pod network is not inferred from per-node CIDRs, because capacity checks would then rely on a guess.
    """
    cluster = known.cluster
    node_addresses = [
        IPv4Address(get_internal_ip(node)) for node in cluster.snapshot.all("Node") if get_internal_ip(node)
    ]
    if node_addresses:
        lan = widen_to_common_prefix(find_enclosing_network([*node_addresses, *_list_pool_bounds(known)]))
        yield Fact(
            "cluster.node_network",
            str(lan),
            "a common subnet size that covers all nodes and address pools",
            guess=True,
        )
    yield from (fact for fact in _discover_configured_networks(known) if _matches_pod_ips(known, fact))
    for service_cidr in cluster.snapshot.all("ServiceCIDR"):
        for cidr in get_mapping(service_cidr, "spec").get("cidrs") or ():
            yield from _make_network_fact(
                "service_network", cidr, f"the ServiceCIDR {namespace_and_name(service_cidr)[1]}"
            )


def _matches_pod_ips(known: DiscoveredCluster, fact: Fact) -> bool:
    """Check a pod CIDR against actual pod IPs: Calico, Cilium and cloud CNI plugins may ignore it."""
    if fact.key != "cluster.pod_network":
        return True
    running = (pod for pod in known.snapshot.all("Pod") if not get_mapping(pod, "spec").get("hostNetwork"))
    addresses = filter(is_ipv4, (str(get_mapping(pod, "status").get("podIP")) for pod in running))
    try:
        network = IPv4Network(str(fact.value), strict=False)
    except ValueError:
        return True  # inventory validation reports the malformed CIDR later
    return all(IPv4Address(address) in network for address in addresses)


def _discover_configured_networks(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield the networks in the configuration of the control plane, of kube-proxy and of the CNI."""
    for pod in known.snapshot.all("Pod", "kube-system"):
        words = (
            str(word)
            for container in get_list(pod, "spec", "containers")
            for word in container.get("command") or ()
        )
        for option, _, value in (word.partition("=") for word in words):
            if option in _KEY_BY_FLAG:
                for cidr in value.split(","):
                    yield from _make_network_fact(
                        _KEY_BY_FLAG[option], cidr, f"{option} of {namespace_and_name(pod)[1]}"
                    )
    for configmap in known.snapshot.all("ConfigMap", "kube-system"):
        text = "\n".join(f"{key}: {value}" for key, value in get_mapping(configmap, "data").items())
        for key, pattern in _NETWORK_PATTERNS.items():
            for cidr in pattern.findall(text):
                yield from _make_network_fact(
                    key, cidr, f"the ConfigMap {'/'.join(namespace_and_name(configmap))}"
                )


def _make_network_fact(key: str, network: str, source: str) -> Iterator[Fact]:
    if ":" not in network:
        yield Fact(f"cluster.{key}", network, source)


def find_enclosing_network(addresses: Iterable[IPv4Address]) -> IPv4Network:
    """Return the smallest network with all these addresses."""
    ordered = sorted(addresses)
    network = IPv4Network(ordered[0])
    while ordered[-1] not in network:
        network = network.supernet()
    return network


def widen_to_common_prefix(network: IPv4Network) -> IPv4Network:
    """Widen a network to the nearest common prefix length: /24, /16, /12 or /8."""
    for length in _COMMON_PREFIX_LENGTHS:
        if length <= network.prefixlen:
            return network.supernet(new_prefix=length)
    return network


def _list_pool_bounds(known: DiscoveredCluster) -> Iterator[IPv4Address]:
    """Yield the first and the last address of each address range in MetalLB's pools."""
    for pool in known.snapshot.all("IPAddressPool"):
        for address_range in _list_ipv4_ranges(pool):
            first, _, last = address_range.partition("-")
            if last:
                yield from (IPv4Address(first.strip()), IPv4Address(last.strip()))
            else:
                yield from (IPv4Network(first)[0], IPv4Network(first)[-1])


def _list_ipv4_ranges(pool: JsonObject) -> list[str]:
    """Return the IPv4 address ranges of a pool. MetalLB ignores the host bits of a network."""
    ipv4_ranges = list[str]()
    for address_range in get_mapping(pool, "spec").get("addresses") or ():
        first, dash, last = (word.strip() for word in str(address_range).partition("-"))
        with suppress(ValueError):  # IPv6
            explicit_range = f"{IPv4Address(first)}-{IPv4Address(last)}" if dash else ""
            ipv4_ranges.append(explicit_range or str(IPv4Network(first, strict=False)))
    return ipv4_ranges


def get_internal_ip(node: JsonObject) -> str:
    """Return the first internal IPv4 address of a Node; "" without one."""
    internal_ips = (
        address["address"]
        for address in get_list(node, "status", "addresses")
        if address.get("type") == "InternalIP"
    )
    return next((str(address) for address in internal_ips if is_ipv4(str(address))), "")
