"""Access to nested JSON objects whose parts may be missing or null."""

from __future__ import annotations

import json
from collections.abc import Iterator
from types import UnionType
from typing import Any, cast

JsonObject = dict[str, Any]
Shape = type | UnionType | list[Any] | dict[Any, Any]
"""The expected structure of a JSON value.

A shape is a type; `[item]` for a list; `{"key": shape, …}` for an object, where a missing key counts as None; or
`{str: shape}` for a non-empty object with arbitrary keys.
"""
ANY: Shape = object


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


def shaped(found: object, shape: Shape) -> Any:
    """Return the value if it has this shape.

    Otherwise raise ValueError with the path of the mismatch, but without the value, which may be secret.
    """
    if wrong := next(_misfits(found, shape, "the response"), ""):
        raise ValueError(wrong)
    return found


def _misfits(found: Any, shape: Shape, place: str) -> Iterator[str]:
    kind = list if isinstance(shape, list) else dict if isinstance(shape, dict) else shape
    if not isinstance(found, kind):
        seen = "missing" if found is None else type(found).__name__
        yield f"{place} is {seen}, where {kind.__name__ if isinstance(kind, type) else kind} is expected"
    elif isinstance(shape, list):
        for number, item in enumerate(cast("list[Any]", found)):
            yield from _misfits(item, shape[0], f"{place}[{number}]")
    elif isinstance(shape, dict):
        given = cast("JsonObject", found)
        keys: dict[str, Any] = dict.fromkeys(given, shape[str]) if str in shape else shape
        if not keys:
            yield f"{place} is empty"
        for key, inner in keys.items():
            yield from _misfits(given.get(key), inner, f"{place}[{key!r}]")


def part(item: JsonObject, *keys: str) -> JsonObject:
    """Return the nested object at these keys; empty where one is missing or null."""
    for key in keys:
        item = item.get(key) or {}
    return item


def parts(item: JsonObject, *keys: str) -> list[JsonObject]:
    """Return the nested list at these keys; empty where one is missing or null."""
    return part(item, *keys[:-1]).get(keys[-1]) or []


def tables(found: object) -> list[JsonObject]:
    """Return the objects in a list and ignore anything else, since custom resources may hold any type."""
    every = cast("list[Any]", found) if isinstance(found, list) else []
    return [cast("JsonObject", entry) for entry in every if isinstance(entry, dict)]


def table(found: object, *keys: str) -> JsonObject:
    """Like `part`, but tolerate values of the wrong type, which custom resources may have."""
    for key in keys:
        found = cast("JsonObject", found).get(key) if isinstance(found, dict) else None
    return cast("JsonObject", found) if isinstance(found, dict) else {}
