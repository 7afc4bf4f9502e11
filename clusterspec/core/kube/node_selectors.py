"""Selects nodes by name, label or taint, as `cluster.optional_nodes` does."""

import re
from collections.abc import Iterable, Mapping
from fnmatch import fnmatchcase

from clusterspec.core.jsonobjects import JsonObject, get_list
from clusterspec.core.kube.fields import labels_of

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
