"""Find NetworkPolicies that forbid a connection.

The findings are only possible causes (`suspect`), because the CNI plugin may not enforce the policies.
"""

from collections.abc import Iterator, Sequence
from ipaddress import ip_address, ip_network

from clusterspec.check.health.fields import PodIndex, get_containers
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.core.text import join_with_and

BLOCKS_TRAFFIC = Rule(
    "BlocksTraffic",
    summary="A connection failed, and a NetworkPolicy denies it (if the CNI plugin enforces NetworkPolicies).",
    remediation="If this traffic is intended, allow it in a NetworkPolicy.",
    failing="A website fails, and a NetworkPolicy denies all ingress to its pods.",
    harmless="The NetworkPolicy allows traffic to the port from every namespace.",
    level="warning",
    needs=("NetworkPolicy", "Pod"),
)


def find_blocking_policies(
    snapshot: Snapshot, client: Ref | None, service: Ref, port: int | str = 0
) -> Iterator[Finding]:
    """Report NetworkPolicies that block a workload from a Service port (0 means all ports).

    `client` is the calling workload, or None for an unknown client in another namespace.
    """
    server = next(iter(Service(snapshot, service).pods().values()), None)
    if server is None or not snapshot.of("NetworkPolicy"):
        return
    source = next((pod for _, pod in snapshot.derived(PodIndex).alive(client)), None) if client else None
    ports = [
        service_port
        for service_port in get_list(snapshot.get(service), "spec", "ports")
        if port in {0, service_port["port"], service_port.get("name")}
    ]
    for direction, pod, peer in (("Egress", source, server), ("Ingress", server, source)):
        if pod is None or get_mapping(pod, "spec").get("hostNetwork") or not ports:
            continue
        rules_by_policy = _get_policy_rules(snapshot, pod, direction)
        allowed = any(
            _admits_peer(snapshot, policy, rule, peer) and _opens_port(rule, ports, server)
            for policy, rules in rules_by_policy.items()
            for rule in rules
        )
        if rules_by_policy and not allowed:
            # A policy with rules was meant to allow something, so it is the likelier mistake.
            first, *others = sorted(rules_by_policy, key=lambda policy: (not rules_by_policy[policy], policy))
            numbers = join_with_and(
                [str(service_port.get("targetPort") or service_port["port"]) for service_port in ports]
            )
            client_name = client or "other namespaces"
            message = f"no {direction.lower()} rule lets {client_name} reach port {numbers} of the pods of {service}"
            related = (*others, service, *filter(None, [client]))
            yield Finding.of(BLOCKS_TRAFFIC, first, message, related=related, suspect=True)


def _get_policy_rules(snapshot: Snapshot, pod: JsonObject, direction: str) -> dict[Ref, list[JsonObject]]:
    """Return the policies that select a pod for "Ingress" or "Egress", each with its rules."""
    return {
        policy: get_list(spec, direction.lower())
        for policy, item in snapshot.of("NetworkPolicy", pod["metadata"]["namespace"]).items()
        if direction in ((spec := get_mapping(item, "spec")).get("policyTypes") or ["Ingress"])
        and selector_matches(get_mapping(spec, "podSelector"), labels_of(pod))
    }


def _admits_peer(snapshot: Snapshot, policy: Ref, rule: JsonObject, pod: JsonObject | None) -> bool:
    peers = get_list(rule, "from") or get_list(rule, "to")
    if not peers:
        return True
    if pod is None or get_mapping(pod, "spec").get("hostNetwork"):
        return any(peer.keys() & {"ipBlock", "namespaceSelector"} for peer in peers)
    return any(_matches_peer(snapshot, policy, peer, pod) for peer in peers)


def _matches_peer(snapshot: Snapshot, policy: Ref, peer: JsonObject, pod: JsonObject) -> bool:
    if block := get_mapping(peer, "ipBlock"):
        address = get_mapping(pod, "status").get("podIP")
        return not address or (
            _is_within(address, [block["cidr"]]) and not _is_within(address, block.get("except") or [])
        )
    namespace = pod["metadata"]["namespace"]
    if "namespaceSelector" in peer:
        namespace_labels = labels_of(snapshot.get(Ref("Namespace", "", namespace)))
        in_namespace = selector_matches(
            peer["namespaceSelector"] or {}, {"kubernetes.io/metadata.name": namespace, **namespace_labels}
        )
    else:
        in_namespace = namespace == policy.namespace
    return in_namespace and selector_matches(get_mapping(peer, "podSelector"), labels_of(pod))


def _is_within(address: str, networks: Sequence[str]) -> bool:
    return any(ip_address(address) in ip_network(network, strict=False) for network in networks)


def _opens_port(rule: JsonObject, service_ports: Sequence[JsonObject], server: JsonObject) -> bool:
    numbers = {
        port.get("name"): port["containerPort"]
        for container in get_containers(server)
        for port in get_list(container, "ports")
    }
    # Prefer UDP ports, because DNS queries use UDP.
    for port in [port for port in service_ports if port.get("protocol") == "UDP"] or service_ports:
        target = port.get("targetPort") or port["port"]
        number = numbers.get(target, target)
        protocol = port.get("protocol", "TCP")
        for allowed_port in get_list(rule, "ports") or [{"protocol": protocol}]:
            first = allowed_port.get("port", target)
            first = numbers.get(first, first)
            is_numeric = isinstance(first, int) and isinstance(number, int)
            in_range = is_numeric and first <= number <= allowed_port.get("endPort", first)
            if allowed_port.get("protocol", "TCP") == protocol and (first == number or in_range):
                return True
    return False
