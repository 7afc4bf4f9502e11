"""Resolve host selectors such as "first worker", "every control-plane node" or "vps".

Fault definitions use selectors instead of hostnames, so that they work with any target.
"""

from clusterspec.lab.faults import target_access
from clusterspec.target.target import Target

_ORDINALS = ("first", "second", "third")
NON_CLUSTER_HOSTS = ("gateway", "vps", "internet", "parent", "workstation")
"""The lab's hosts that are not cluster nodes. "parent" is the name server of the parent DNS zone."""


def select(target: Target, selector: str) -> tuple[str, ...]:
    """Return the names of the hosts that match a selector. Raises LookupError if there are none."""
    control_plane = tuple(node.name for node in target.inventory.controlplanes)
    workers = tuple(node.name for node in target.inventory.workers)
    if selector in NON_CLUSTER_HOSTS:
        return (selector,)
    groups = {"control-plane node": control_plane, "worker": workers, "node": (*control_plane, *workers)}
    ordinal, _, role = selector.partition(" ")
    group = groups.get(role, ())
    if ordinal == "every" and group:
        return group
    if ordinal == "last" and group:
        return (group[-1],)
    if ordinal in _ORDINALS and _ORDINALS.index(ordinal) < len(group):
        return (group[_ORDINALS.index(ordinal)],)
    raise LookupError(f"{target.name} has no host {selector!r}")


def select_one(target: Target, selector: str) -> str:
    """Return the name of the single host that matches a selector. Raises LookupError otherwise."""
    names = select(target, selector)
    if len(names) != 1:
        raise LookupError(f"the selector {selector!r} means {len(names)} hosts; expected exactly one")
    return names[0]


def get_node_address(target: Target, name: str) -> str:
    """Return a node's address from the inventory. Raises LookupError if the host is not a node."""
    for node in target.inventory.nodes:
        if node.name == name:
            return str(node.address)
    raise LookupError(f"{target.name} has no node {name!r}")


def find_vip_holder(target: Target) -> str:
    """Return the control-plane node that holds the API VIP. Raises LookupError unless exactly one does."""
    vip = f" {target.inventory.vips.api}/"
    holders = [
        node.name
        for node in target.inventory.controlplanes
        if vip in target_access.run_in_netns(target, node.name, "ip", "-4", "-oneline", "address")
    ]
    if len(holders) != 1:
        raise LookupError(f"the API VIP is held by {', '.join(holders) or 'no node'}")
    return holders[0]
