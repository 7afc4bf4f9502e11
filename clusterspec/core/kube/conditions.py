"""Reads the status conditions of any object."""

from typing import Any

from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty


def list_conditions(item: JsonObject) -> list[JsonObject]:
    """Return the conditions of an object."""
    return filter_mappings(mapping_or_empty(item, "status").get("conditions"))


def get_condition(item: JsonObject, name: str) -> JsonObject:
    """Return a condition; empty if the object lacks it."""
    return next((entry for entry in list_conditions(item) if entry.get("type") == name), dict[str, Any]())


def is_observed(item: JsonObject) -> bool:
    """Whether an object's status reflects its latest generation."""
    observed = mapping_or_empty(item, "status").get("observedGeneration") or 0
    return observed >= (mapping_or_empty(item, "metadata").get("generation") or 0)
