"""Builds the messages that report a known cause of failure with its observed and expected values.

Each function reads a snapshot taken after a scenario failed, and returns "" if a required value was not recorded.
"""

from collections.abc import Callable

from clusterspec.check.diagnosis.chapters import dns, identity, nodes
from clusterspec.check.diagnosis.known_issue import Evidence
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.core.text import join_with_and


def _use_snapshot[T](kind: type[T]) -> Callable[[Callable[[T], str]], Callable[[Evidence], str]]:
    def decorate(describe: Callable[[T], str]) -> Callable[[Evidence], str]:
        return lambda evidence: "" if (snapshot := evidence.snapshot(kind)) is None else describe(snapshot)

    return decorate


@_use_snapshot(dns.Observations)
def describe_soa_refresh(snapshot: dns.Observations) -> str:
    """Compare the SOA refresh interval with the inventory."""
    soa, plan = snapshot.soa(dns.PRIMARY), value_or(snapshot.plan, None)
    if not soa or not plan:
        return ""
    return f"The SOA refresh interval is {soa.refresh} s; the inventory expects {plan.refresh:.0f} s."


@_use_snapshot(dns.Observations)
def describe_soa_expiry(snapshot: dns.Observations) -> str:
    """Compare the SOA expire and minimum values with the inventory."""
    soa, plan = snapshot.soa(dns.PRIMARY), value_or(snapshot.plan, None)
    if not soa or not plan:
        return ""
    return (
        f"The SOA has expire {soa.expire} s and minimum {soa.minimum} s; the inventory expects expire of at least "
        f"{plan.expire:.0f} s and minimum of at most {plan.minimum:.0f} s."
    )


@_use_snapshot(dns.Observations)
def describe_soa_primary(snapshot: dns.Observations) -> str:
    """Compare the primary in the SOA record with the inventory."""
    soa, plan = snapshot.soa(dns.PRIMARY), value_or(snapshot.plan, None)
    if not soa or not plan:
        return ""
    return f"The SOA names {soa.mname} as the primary; the inventory lists {join_with_and(sorted(plan.nameservers))}."


@_use_snapshot(dns.Observations)
def describe_serials(snapshot: dns.Observations) -> str:
    """Compare the zone serials of the primary and the VPS."""
    primary, vps = snapshot.soa(dns.PRIMARY), snapshot.soa(dns.VPS)
    if not primary or not vps:
        return ""
    return f"The zone serial is {primary.serial} on the primary, which is behind {vps.serial} on the VPS."


@_use_snapshot(dns.Observations)
def describe_forwarding(snapshot: dns.Observations) -> str:
    """Compare the forwarding target of CoreDNS with the DNS VIP."""
    target, plan = value_or(snapshot.forwarded, ""), value_or(snapshot.plan, None)
    if not target or not plan:
        return ""
    return f"CoreDNS forwards {plan.zone} to {target}; the DNS VIP is {plan.vip}."


@_use_snapshot(identity.Observations)
def describe_code_lifetime(snapshot: identity.Observations) -> str:
    """Compare the lifetime of authorization codes with the inventory."""
    realm, plan = value_or(snapshot.realm, None), value_or(snapshot.plan, None)
    if not realm or not plan:
        return ""
    return f"Authorization codes are valid for {realm.code_lifetime:.0f} s; the limit is {plan.code_lifetime:.0f} s."


@_use_snapshot(identity.Observations)
def describe_provider_clock(snapshot: identity.Observations) -> str:
    """Give the offset of the identity provider's clock."""
    offset = abs(value_or(snapshot.ahead, 0.0))
    return f"The identity provider's clock is off by {offset:.0f} s; the limit is 60 s." if offset else ""


@_use_snapshot(identity.Observations)
def describe_admin_groups(snapshot: identity.Observations) -> str:
    """Compare Gitea's admin groups with the inventory."""
    groups, plan = value_or(snapshot.gitea_groups, ()), value_or(snapshot.plan, None)
    if not groups or not plan:
        return ""
    actual = join_with_and([group or "not set" for group in groups])
    return (
        f"Gitea's admin group is {actual}; the inventory expects {plan.administrators.get('gitea', 'none')}."
    )


@_use_snapshot(nodes.Observations)
def describe_node_addresses(snapshot: nodes.Observations) -> str:
    """List the nodes whose addresses differ from the inventory."""
    return " ".join(
        f"Node {node.name} has {', '.join(node.ipv4) or 'no IPv4 address'}; the inventory expects {planned.address}."
        for planned, node in snapshot.pairs
        if node.ipv4 != (str(planned.address),)
    )


@_use_snapshot(nodes.Observations)
def describe_kubelet_versions(snapshot: nodes.Observations) -> str:
    """List the kubelets whose versions differ from the inventory."""
    plan = value_or(snapshot.plan, None)
    return " ".join(
        f"The kubelet on {node.name} is {node.kubelet_version}; the inventory expects {plan.version}."
        for node in value_or(snapshot.nodes, ())
        if plan and node.kubelet_version != plan.version
    )


@_use_snapshot(nodes.Observations)
def describe_node_names(snapshot: nodes.Observations) -> str:
    """List the nodes that only the cluster or only the inventory has."""
    actual, plan = {node.name for node in value_or(snapshot.nodes, ())}, value_or(snapshot.plan, None)
    if not actual or not plan:
        return ""
    return " ".join(
        f"Node {name} is missing from the {'inventory' if name in actual else 'cluster'}."
        for name in sorted(actual ^ {node.name for node in plan.nodes})
    )


@_use_snapshot(nodes.Observations)
def describe_node_conditions(snapshot: nodes.Observations) -> str:
    """List the conditions other than Ready that are True on Ready nodes."""
    return " ".join(
        f"Node {node.name} reports {condition.type}=True."
        for node in value_or(snapshot.nodes, ())
        for condition in node.conditions
        if nodes.get_ready_status(node) == nodes.READY
        and condition.type != "Ready"
        and condition.status == "True"
    )
