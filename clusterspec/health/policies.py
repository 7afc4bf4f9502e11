"""NetworkPolicies that forbid a connection. They are only suspects: the network plugin may not enforce them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from ipaddress import ip_address, ip_network

from clusterspec.health.model import Defect, Ref
from clusterspec.health.reading import Pods, containers, labels, selects
from clusterspec.health.services import Service
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import JsonObject, part, parts
from clusterspec.text import listed


def between(snapshot: Snapshot, client: Ref | None, service: Ref, port: int | str = 0) -> Iterator[Defect]:
    """Yield the policies that keep a workload from a port of a Service (0: from all of them).

    client: None for one in another namespace that is not known.
    """
    server = next(iter(Service(snapshot, service).pods().values()), None)
    if server is None or not snapshot.of("NetworkPolicy"):
        return
    source = next((pod for _, pod in snapshot.derived(Pods).alive(client)), None) if client else None
    ports = [
        one
        for one in parts(snapshot.get(service), "spec", "ports")
        if port in {0, one["port"], one.get("name")}
    ]
    for direction, subject, peer in (("Egress", source, server), ("Ingress", server, source)):
        if subject is None or part(subject, "spec").get("hostNetwork") or not ports:
            continue
        policies = {
            ref: spec
            for ref, item in snapshot.of("NetworkPolicy", subject["metadata"]["namespace"]).items()
            if direction in ((spec := part(item, "spec")).get("policyTypes") or ["Ingress"])
            and selects(part(spec, "podSelector"), labels(subject))
        }
        rules = [(ref, rule) for ref, spec in policies.items() for rule in parts(spec, direction.lower())]
        if policies and not any(
            _admits(snapshot, ref, rule, peer) and _opens(rule, ports, server) for ref, rule in rules
        ):
            # One with rules was meant to allow something, and is the likelier mistake.
            first, *others = sorted(policies, key=lambda ref: (not any(one == ref for one, _ in rules), ref))
            numbers = listed([str(one.get("targetPort") or one["port"]) for one in ports])
            who = client or "other namespaces"
            message = f"no {direction.lower()} rule lets {who} reach port {numbers} of the pods of {service}"
            related = (*others, service, *filter(None, [client]))
            yield Defect(
                first, "BlocksTraffic", message, (), "Allow this traffic.", related=related, suspect=True
            )


def _admits(snapshot: Snapshot, policy: Ref, rule: JsonObject, pod: JsonObject | None) -> bool:
    peers = parts(rule, "from") or parts(rule, "to")
    if not peers:
        return True
    if pod is None or part(pod, "spec").get("hostNetwork"):
        return any(one.keys() & {"ipBlock", "namespaceSelector"} for one in peers)
    namespace = pod["metadata"]["namespace"]
    marks = {
        "kubernetes.io/metadata.name": namespace,
        **labels(snapshot.get(Ref("Namespace", "", namespace))),
    }
    for one in peers:
        if block := part(one, "ipBlock"):
            address = part(pod, "status").get("podIP")
            if not address or (
                _within(address, [block["cidr"]]) and not _within(address, block.get("except") or [])
            ):
                return True
            continue
        there = (
            selects(one["namespaceSelector"] or {}, marks)
            if "namespaceSelector" in one
            else namespace == policy.namespace
        )
        if there and selects(part(one, "podSelector"), labels(pod)):
            return True
    return False


def _within(address: str, networks: Sequence[str]) -> bool:
    return any(ip_address(address) in ip_network(one, strict=False) for one in networks)


def _opens(rule: JsonObject, ports: Sequence[JsonObject], server: JsonObject) -> bool:
    numbers = {
        one.get("name"): one["containerPort"] for each in containers(server) for one in parts(each, "ports")
    }
    # A resolver is asked by UDP.
    for port in [one for one in ports if one.get("protocol") == "UDP"] or ports:
        target = port.get("targetPort") or port["port"]
        number = numbers.get(target, target)
        for one in parts(rule, "ports") or [{"protocol": port.get("protocol", "TCP")}]:
            first = numbers.get(one["port"], one["port"]) if "port" in one else number
            ranged = (
                isinstance(first, int)
                and isinstance(number, int)
                and first <= number <= one.get("endPort", first)
            )
            if one.get("protocol", "TCP") == port.get("protocol", "TCP") and (first == number or ranged):
                return True
    return False
