"""Access to nested JSON objects whose parts may be missing or null."""

from __future__ import annotations

import json
import re
from datetime import timedelta
from typing import Any, cast

JsonObject = dict[str, Any]

_SPAN = re.compile(r"(\d+(?:\.\d+)?)(ms|h|m|s)")
_SECONDS = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}


def parsed(data: bytes) -> JsonObject | None:
    """Return the JSON object in these bytes; None if they are anything else."""
    try:
        found = json.loads(data)
    except ValueError:
        return None
    return cast("JsonObject", found) if isinstance(found, dict) else None


def listed(found: object) -> list[JsonObject]:
    """Return parsed JSON that is a list of objects. Raises ValueError for anything else."""
    items = cast("list[object]", found) if isinstance(found, list) else [None]
    if not all(isinstance(one, dict) for one in items):
        raise ValueError(f"not a list of JSON objects: {str(items)[:100]}")
    return cast("list[JsonObject]", items)


def part(item: JsonObject, *keys: str) -> JsonObject:
    """Return the nested object at these keys; empty where one is missing or null."""
    for key in keys:
        item = item.get(key) or {}
    return item


def parts(item: JsonObject, *keys: str) -> list[JsonObject]:
    """Return the nested list at these keys; empty where one is missing or null."""
    return part(item, *keys[:-1]).get(keys[-1]) or []


def duration(text: object) -> timedelta:
    """Return a duration in Go's form ("1m30s"); nothing is zero."""
    return timedelta(seconds=sum(float(n) * _SECONDS[unit] for n, unit in _SPAN.findall(str(text or ""))))
