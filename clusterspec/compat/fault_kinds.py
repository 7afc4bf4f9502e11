"""Support for custom fault kinds that override or call `FaultKind` methods by their former names."""

from __future__ import annotations

from typing import Any

from clusterspec.compat import members

_METHODS = {"_harm": "_inject", "_undo": "_revert", "_undone": "_is_reverted", "_look": "_save"}


def with_both_names(hook: Any) -> Any:
    """Return the ``__init_subclass__`` of `FaultKind`. hook: the one that it has inherited."""
    base = hook.__self__
    members.add_former_names(base, _METHODS)
    return members.find_attribute(base, "__init_subclass__")
