"""Support for custom fault kinds that override or call `FaultKind` methods by their former names."""

from typing import Any

from clusterspec.compat import members

# Maps each old method name to the current name.
_METHODS = {"_harm": "_inject", "_undo": "_revert", "_undone": "_is_reverted", "_look": "_save"}


def with_both_names(hook: Any) -> Any:
    """Add the old method names to `FaultKind`, and return a replacement for its bound ``__init_subclass__`` (`hook`).

    The new hook makes a subclass's override take effect under both the old and the current name.
    """
    base = hook.__self__
    members.add_former_names(base, _METHODS)
    return members.find_attribute(base, "__init_subclass__")
