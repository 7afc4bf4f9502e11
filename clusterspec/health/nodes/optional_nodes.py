"""Optional nodes, such as laptops, which may be offline without causing a finding."""
# ruff: noqa: PLC0415 - slow imports wait until they are needed

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from fnmatch import fnmatchcase
from typing import TYPE_CHECKING

from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject, get_list
from clusterspec.kube._status import is_condition_true
from clusterspec.kube.fields import labels_of

if TYPE_CHECKING:
    from clusterspec.health.snapshot import Snapshot

_FORMS = 'a name such as "laptop-*", "label:KEY[=VALUE]" or "taint:KEY[=VALUE]"'
# laptop-*, worker-[12].example.org
_NAME_PATTERN = re.compile(r"[a-z0-9.*?\[\]!-]+")
# example.org/roaming=true
_KEY_AND_VALUE = re.compile(r"([a-z0-9][a-z0-9.-]*/)?[A-Za-z0-9][\w.-]*(=[\w.-]*)?", re.ASCII)


def validate(selector: str) -> str:
    """Return a selector of optional nodes unchanged. Raises ValueError if it can match no node."""
    kind, colon, rest = selector.partition(":")
    if colon:
        valid = kind in {"label", "taint"} and _KEY_AND_VALUE.fullmatch(rest)
    else:
        valid = _NAME_PATTERN.fullmatch(selector)
    if not valid:
        raise ValueError(f"{selector!r} is not {_FORMS}")
    return selector


def is_optional(selectors: Iterable[str], name: str, node: JsonObject) -> bool:
    """Whether any selector matches a node. `node` is the Node object, or empty if it does not exist."""
    return any(_matches(selector, name, node) for selector in selectors)


def _matches(selector: str, name: str, node: JsonObject) -> bool:
    kind, colon, rest = selector.partition(":")
    if not colon:
        return fnmatchcase(name, selector)

    key, equals, value = rest.partition("=")
    pairs: list[Mapping[str, str]] = [labels_of(node)]
    if kind == "taint":
        pairs = [{taint["key"]: taint.get("value") or ""} for taint in get_list(node, "spec", "taints")]
    return any(key in pair and (not equals or pair[key] == value) for pair in pairs)


def is_optional_node(snapshot: Snapshot, node: Ref | str) -> bool:
    """Whether a node, given by reference or name, is configured as optional."""
    ref = _to_node_ref(node)
    return bool(ref.name) and is_optional(snapshot.expectations.optional_nodes, ref.name, snapshot.get(ref))


def is_offline_optional_node(snapshot: Snapshot, node: Ref | str) -> bool:
    """Whether an optional node is not Ready, or is known to have left the cluster."""
    ref = _to_node_ref(node)
    if not is_optional_node(snapshot, ref):
        return False
    if ref not in snapshot.objects:
        return snapshot.lacks(ref)

    return not is_condition_true(snapshot.get(ref), "Ready")


def build_node_remediation(snapshot: Snapshot, node: Ref, otherwise: str) -> str:
    """Return the remediation for an unhealthy node; `otherwise` is the default advice.

    An unresponsive worker may be switched off on purpose, so its advice also mentions `optional_nodes`.
    """
    from clusterspec.health.nodes.roles import is_control_plane
    from clusterspec.kube.conditions import get_condition

    item = snapshot.get(node)
    if get_condition(item, "Ready").get("status") != "Unknown" or is_control_plane(item):
        return otherwise
    return (
        "If the node is allowed to be offline, add it to optional_nodes. If not, "
        f"{otherwise[0].lower()}{otherwise[1:]}"
    )


def _to_node_ref(node: Ref | str) -> Ref:
    return node if isinstance(node, Ref) else Ref("Node", "", node)
