"""Derives the keys of the inventory's TOML tables, and their allowed values, from type annotations.

In this module, a `hint` is a type annotation, and a `place` is the path to a value, such as `("nodes", 0, "name")`.
"""

import collections.abc
import dataclasses
import functools
import types
from typing import Annotated, Any, Literal, NamedTuple, Union, get_args, get_origin, get_type_hints

from pydantic import TypeAdapter
from pydantic.fields import FieldInfo

from clusterspec.target.inventory.cluster import Table
from clusterspec.target.inventory.model import ParsedInventory

KeyPath = tuple[int | str, ...]
"""The path to a value in a document: keys and list indices."""

REQUIRED = dataclasses.MISSING


class Key(NamedTuple):
    """A table key's type annotation (`hint`) and default value, which is `REQUIRED` if there is none."""

    hint: Any
    default: Any


@functools.cache
def get_type_adapter(hint: Any) -> TypeAdapter[Any]:
    """Return the pydantic adapter that validates and serializes a type."""
    return TypeAdapter(hint)


@functools.cache
def get_table_keys(table: type[Any]) -> dict[str, Key]:
    """Return the keys of a table, in the order of their declaration."""
    hints = get_type_hints(table, include_extras=True)
    keys: dict[str, Key] = {}
    for field in dataclasses.fields(table):
        default = field.default if field.default_factory is dataclasses.MISSING else field.default_factory()
        keys[field.name] = Key(hints[field.name], default)
    return keys


def unwrap_type(hint: Any) -> Any:
    """The type without its annotations and without None."""
    while get_origin(hint) in (Annotated, Union, types.UnionType):
        hint = _unwrap_once(hint)
    return hint


def _unwrap_once(hint: Any) -> Any:
    return next(argument for argument in get_args(hint) if argument is not types.NoneType)


def is_table(hint: Any) -> bool:
    """Whether the type is a table with fixed keys."""
    bare_type = unwrap_type(hint)
    return isinstance(bare_type, type) and issubclass(bare_type, Table)


def is_list(hint: Any) -> bool:
    """Whether the type is a list."""
    return get_origin(unwrap_type(hint)) is tuple


def is_named(hint: Any) -> bool:
    """Whether the type is a mapping with user-chosen keys, such as `[services]`."""
    return get_origin(unwrap_type(hint)) is collections.abc.Mapping


def get_type_at(place: KeyPath) -> Any:
    """The type of the value at a path of a document."""
    hint: Any = ParsedInventory
    for step in place:
        bare_type = unwrap_type(hint)
        if is_table(bare_type):
            hint = get_table_keys(bare_type)[str(step)].hint
        elif is_named(bare_type):
            _key_type, hint = get_args(bare_type)
        else:
            hint = get_args(bare_type)[0]
    return hint


def list_keys_at(place: KeyPath) -> list[str]:
    """Return the allowed keys of the table at a path."""
    return _list_keys(unwrap_type(get_type_at(place)))


def _list_keys(bare_type: Any) -> list[str]:
    """Return the keys of a table or mapping. The list is empty for a mapping that accepts any key."""
    if is_named(bare_type):
        key_type, _value_type = get_args(bare_type)
        return list(get_args(key_type))
    return list(get_table_keys(bare_type))


def find_enclosing_item(place: KeyPath) -> KeyPath:
    """Return the path of the nearest enclosing list item, named table or section."""
    item_path_lengths = [number for number in range(1, len(place) + 1) if _is_collection(place[: number - 1])]
    return place[: max(item_path_lengths, default=1)]


def _is_collection(place: KeyPath) -> bool:
    hint = get_type_at(place)
    return is_list(hint) or is_named(hint)


def describe(hint: Any) -> str:
    """The allowed values of a type, as the end of the sentence "allowed: …"."""
    if get_origin(hint) is Annotated:
        fields = [annotation for annotation in get_args(hint) if isinstance(annotation, FieldInfo)]
        if fields:
            return fields[-1].description or ""
    if unwrap_type(hint) is not hint:
        return describe(_unwrap_once(hint))
    if get_origin(hint) is Literal:
        return " or ".join(f'"{word}"' for word in get_args(hint))
    if is_list(hint):
        return f"a list, each item {describe(get_args(hint)[0])}"
    names = _list_keys(hint)
    return f"a table with {', '.join(names)}" if names else "a table"
