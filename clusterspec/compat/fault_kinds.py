"""Users' kinds of faults, which override and call the methods of `FaultKind` by their former names."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

_METHODS = {"_harm": "_inject", "_undo": "_revert", "_undone": "_is_reverted", "_look": "_save"}


def with_both_names(hook: Any) -> Any:
    """Return the ``__init_subclass__`` of `FaultKind`. hook: the one that it has inherited."""
    base = hook.__self__
    for kind in (base, *base.__subclasses__()):
        _alias(kind)
    return classmethod(_alias)


def _alias(kind: Any) -> None:
    own: Mapping[str, object] = kind.__dict__
    for former, present in _METHODS.items():
        if method := own.get(former) or own.get(present):
            setattr(kind, present, method)
            setattr(kind, former, method)
