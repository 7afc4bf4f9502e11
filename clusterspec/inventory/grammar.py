"""Derives the keys of the inventory's TOML tables, and their allowed values, from type annotations.

In this module, a `hint` is a type annotation, and a `place` is the path to a value, such as `("nodes", 0, "name")`.
"""

from __future__ import annotations

import collections.abc
import dataclasses
import functools
import types
from typing import Annotated, Any, Literal, NamedTuple, Union, get_args, get_origin, get_type_hints

from pydantic import TypeAdapter
from pydantic.fields import FieldInfo

from clusterspec.inventory.cluster import Table
from clusterspec.inventory.model import Inventory

Place = tuple[int | str, ...]
"""The path to a value in a document: keys and list indices."""

REQUIRED = dataclasses.MISSING


class Key(NamedTuple):
    """A table key's type annotation (`hint`) and default value, which is `REQUIRED` if there is none."""

    hint: Any
    default: Any


@functools.cache
def adapter(hint: Any) -> TypeAdapter[Any]:
    """Return the pydantic adapter that validates and serializes a type."""
    return TypeAdapter(hint)


@functools.cache
def keys(table: type[Any]) -> dict[str, Key]:
    """Return the keys of a table, in the order of their declaration."""
    hints = get_type_hints(table, include_extras=True)
    return {
        field.name: Key(
            hints[field.name], field.default if field.default_factory is REQUIRED else field.default_factory()
        )
        for field in dataclasses.fields(table)
    }


def unwrap_type(hint: Any) -> Any:
    """The type without its annotations and without None."""
    while get_origin(hint) in (Annotated, Union, types.UnionType):
        hint = next(arm for arm in get_args(hint) if arm is not types.NoneType)
    return hint


def is_table(hint: Any) -> bool:
    """Whether the type is a table with fixed keys."""
    kind = unwrap_type(hint)
    return isinstance(kind, type) and issubclass(kind, Table)


def is_list(hint: Any) -> bool:
    """Whether the type is a list."""
    return get_origin(unwrap_type(hint)) is tuple


def is_named(hint: Any) -> bool:
    """Whether the type is a mapping with user-chosen keys, such as `[services]`."""
    return get_origin(unwrap_type(hint)) is collections.abc.Mapping


def hint_at(place: Place) -> Any:
    """The type of the value at a path of a document."""
    hint: Any = Inventory
    for step in place:
        kind = unwrap_type(hint)
        hint = keys(kind)[str(step)].hint if is_table(kind) else get_args(kind)[-is_named(kind)]
    return hint


def names_at(place: Place) -> list[str]:
    """Return the allowed keys of the table at a path."""
    kind = unwrap_type(hint_at(place))
    return list(get_args(get_args(kind)[0])) if is_named(kind) else list(keys(kind))


def find_enclosing_item(place: Place) -> Place:
    """Return the path of the nearest enclosing list item, named table or section."""
    ends = [number for number in range(1, len(place) + 1) if _is_collection(place[: number - 1])]
    return place[: max(ends, default=1)]


def _is_collection(place: Place) -> bool:
    hint = hint_at(place)
    return is_list(hint) or is_named(hint)


def describe(hint: Any) -> str:
    """The allowed values of a type, as the end of the sentence "allowed: …"."""
    if get_origin(hint) is Annotated:
        descriptions = [
            annotation.description for annotation in get_args(hint) if isinstance(annotation, FieldInfo)
        ]
        return descriptions[-1] or "" if descriptions else describe(get_args(hint)[0])
    kind = unwrap_type(hint)
    if kind is not hint:
        return describe(next(arm for arm in get_args(hint) if arm is not types.NoneType))
    if get_origin(kind) is Literal:
        return " or ".join(f'"{word}"' for word in get_args(kind))
    if is_list(kind):
        return f"a list, each item {describe(get_args(kind)[0])}"
    names = get_args(get_args(kind)[0]) if is_named(kind) else keys(kind)
    return f"a table with {', '.join(names)}" if names else "a table"
