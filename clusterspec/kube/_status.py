"""Reads conditions and timestamps in the status of any object. See also `kube.conditions`."""

from __future__ import annotations

from clusterspec.jsonobjects import JsonObject
from clusterspec.kube.conditions import get_condition


def is_condition_true(item: JsonObject, name: str) -> bool:
    """Whether an object has this condition with the status "True"."""
    return get_condition(item, name).get("status") == "True"


def read_readiness(item: JsonObject) -> tuple[bool, str]:
    """Return whether the Ready condition is "True", and its reason and message."""
    if not (ready := get_condition(item, "Ready")):
        return False, "no Ready condition"
    return ready.get("status") == "True", ": ".join(filter(None, (ready.get("reason"), ready.get("message"))))
