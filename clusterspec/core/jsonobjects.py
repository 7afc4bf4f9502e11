"""Access to nested JSON objects whose fields may be missing or null.

`get_mapping` returns a nested object and `get_list` a nested list; both assume that existing values have the right
type. `mapping_or_empty`, `list_or_empty` and `filter_mappings` also tolerate values of the wrong type.
"""

import json
from collections.abc import Iterator
from types import UnionType
from typing import Any, cast

JsonObject = dict[str, Any]
JsonShape = type | UnionType | list[Any] | dict[Any, Any]
"""The expected structure of a JSON value.

A shape is a type; `[item]` for a list; `{"key": shape, …}` for an object, where a missing key counts as None; or
`{str: shape}` for a non-empty object with arbitrary keys.
"""
ANY_SHAPE: JsonShape = object


def parse_json(data: str | bytes) -> object:
    """Return the JSON value; None if the data is not JSON, or too deeply nested to parse."""
    try:
        return json.loads(data)
    except ValueError, RecursionError:
        return None


def parse_json_object(data: bytes) -> JsonObject | None:
    """Return the JSON object in these bytes; None if they are anything else, or too deeply nested to parse."""
    value = parse_json(data)
    return cast("JsonObject", value) if isinstance(value, dict) else None


def require_object_list(value: object) -> list[JsonObject]:
    """Return parsed JSON that is a list of objects. Raises ValueError for anything else."""
    items = cast("list[object]", value) if isinstance(value, list) else [None]
    if not all(isinstance(item, dict) for item in items):
        raise ValueError(f"not a list of JSON objects: {str(items)[:100]}")
    return cast("list[JsonObject]", items)


def require_shape(value: object, shape: JsonShape) -> Any:
    """Return the value if it has this shape.

    Otherwise raise ValueError with the path of the mismatch, but without the value, which may be secret.
    """
    if mismatch := next(_find_mismatches(value, shape, "the response"), ""):
        raise ValueError(mismatch)
    return value


def _find_mismatches(value: Any, shape: JsonShape, path: str) -> Iterator[str]:
    expected_type = list if isinstance(shape, list) else dict if isinstance(shape, dict) else shape
    if not isinstance(value, expected_type):
        actual_type = "missing" if value is None else type(value).__name__
        yield (
            f"{path} is {actual_type}, where "
            f"{expected_type.__name__ if isinstance(expected_type, type) else expected_type} is expected"
        )
    elif isinstance(shape, list):
        for number, item in enumerate(cast("list[Any]", value)):
            yield from _find_mismatches(item, shape[0], f"{path}[{number}]")
    elif isinstance(shape, dict):
        mapping = cast("JsonObject", value)
        shapes_by_key: dict[str, Any] = dict.fromkeys(mapping, shape[str]) if str in shape else shape
        if not shapes_by_key:
            yield f"{path} is empty"
        for key, child_shape in shapes_by_key.items():
            yield from _find_mismatches(mapping.get(key), child_shape, f"{path}[{key!r}]")


def get_mapping(item: JsonObject, *keys: str) -> JsonObject:
    """Return the nested object at this key path, or {} if a key is missing or null."""
    for key in keys:
        item = item.get(key) or {}
    return item


def get_list(item: JsonObject, *keys: str) -> list[JsonObject]:
    """Return the nested list at this key path, or [] if a key is missing or null."""
    return get_mapping(item, *keys[:-1]).get(keys[-1]) or []


def filter_mappings(value: object) -> list[JsonObject]:
    """Return the objects in a list and ignore anything else, since custom resources may hold any type."""
    return [cast("JsonObject", entry) for entry in list_or_empty(value) if isinstance(entry, dict)]


def list_or_empty(value: object) -> list[Any]:
    """Return the value if it is a list, or else an empty list."""
    return cast("list[Any]", value) if isinstance(value, list) else []


def mapping_or_empty(value: object, *keys: str) -> JsonObject:
    """Like `get_mapping`, but tolerate values of the wrong type, which custom resources may have."""
    for key in keys:
        value = cast("JsonObject", value).get(key) if isinstance(value, dict) else None
    return cast("JsonObject", value) if isinstance(value, dict) else {}


def walk_values(value: Any, path: tuple[str | int, ...] = ()) -> Iterator[tuple[tuple[str | int, ...], Any]]:
    """Yield every nested value with its path, depth-first and in file order."""
    # A stack is faster than nested generators, and rules walk through everything.
    stack: list[tuple[tuple[str | int, ...], Any]] = [(path, value)]
    while stack:
        current_path, inner = entry = stack.pop()
        yield entry
        if isinstance(inner, dict):
            stack += [
                ((*current_path, key), child) for key, child in reversed(cast("JsonObject", inner).items())
            ]
        elif isinstance(inner, list):
            items = cast("list[Any]", inner)
            stack += [((*current_path, index), items[index]) for index in range(len(items) - 1, -1, -1)]


def walk_strings(
    value: object, path: tuple[str | int, ...] = ()
) -> Iterator[tuple[tuple[str | int, ...], str]]:
    """Yield every nested string with its path of keys and list indexes, in document order."""
    return ((at, inner) for at, inner in walk_values(value, path) if isinstance(inner, str))


def format_json_excerpt(document: object) -> str:
    """Return the start of a parsed response body for an error message."""
    return "no JSON body" if document is None else json.dumps(document, ensure_ascii=False)[:200]


def get_string(holder: JsonObject, *keys: str) -> str:
    """Return the value at this key path as a string; "" if it is missing."""
    return str(mapping_or_empty(holder, *keys[:-1]).get(keys[-1]) or "")
