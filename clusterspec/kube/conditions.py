"""Reads the status conditions of any object."""

from __future__ import annotations

from typing import Any

from clusterspec.jsonobjects import JsonObject, table, tables


def conditions(item: JsonObject) -> list[JsonObject]:
    """Return the conditions of an object."""
    return tables(table(item, "status").get("conditions"))


def condition(item: JsonObject, name: str) -> JsonObject:
    """Return a condition; empty if the object lacks it."""
    return next((entry for entry in conditions(item) if entry.get("type") == name), dict[str, Any]())


def is_observed(item: JsonObject) -> bool:
    """Whether an object's status reflects its latest generation."""
    observed = table(item, "status").get("observedGeneration") or 0
    return observed >= (table(item, "metadata").get("generation") or 0)
