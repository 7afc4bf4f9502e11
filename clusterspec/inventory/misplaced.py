"""Suggestions for an unknown key: a similar key in the same table, or a key of another table."""

from __future__ import annotations

import functools
from collections.abc import Iterator, Sequence
from difflib import get_close_matches
from typing import Any, cast, get_args

from clusterspec.inventory.grammar import Place, bare, is_list, is_named, is_table, keys, names_at
from clusterspec.inventory.model import Inventory
from clusterspec.inventory.spellings import FIELD, TIMEOUTS

_LONGEST = 100
_VERY_SIMILAR = 0.8
_MOST_HOMES = 3
"""A key that occurs in more tables than this, such as `name`, is too ambiguous for a suggestion."""
_OF_OTHER_FILES = {"operator": "it belongs in a separate file, listed in cluster.operators"}


def near(place: Place, cutoff: float = 0.6) -> list[str]:
    """Return the most similar key of the same table, if there is one."""
    allowed = names_at(place[:-1])
    return _similar(str(place[-1]), allowed if place[1:] else [*allowed, TIMEOUTS], cutoff)


def elsewhere(place: Place, value: object) -> str:
    """Suggest another table for a key; return "" if none fits or a typo is more likely."""
    name = str(place[-1])
    if name in _OF_OTHER_FILES and isinstance(value, list) and _keys_of(cast("object", value)):
        return _OF_OTHER_FILES[name]
    if near(place, _VERY_SIMILAR) and name not in _homes():
        return ""
    # In quotes, a key with dots is one key.
    own = name.rpartition(".")[2]
    found = [home for each in _similar(own, [*_homes()], _VERY_SIMILAR) for home in _homes()[each]]
    if own not in _homes() and near(place):
        found = []
    found = found or _with_the_keys_of(cast("object", value))
    if not 0 < len(found) <= _MOST_HOMES:
        return ""
    written = (f'"{home}"' if "." in home else f'"{home}" at the top level' for home in found)
    return f"did you mean {' or '.join(written)}?"


def _similar(name: str, known: Sequence[str], cutoff: float) -> list[str]:
    return get_close_matches(name[:_LONGEST].lower().replace("-", "_"), known, n=1, cutoff=cutoff)


def _keys_of(value: object) -> set[str]:
    """Return the keys of a table, or of the first table in a list."""
    first = next(iter(cast("list[object]", value)), None) if isinstance(value, list) else value
    return {*cast("dict[str, object]", first)} if isinstance(first, dict) else set()


def _with_the_keys_of(value: object) -> list[str]:
    """Return the paths of the schema tables that have exactly the same keys as `value`."""
    written = _keys_of(value)
    return [path for path, table in _tables(Inventory) if written and written == keys(table).keys()]


@functools.cache
def _homes() -> dict[str, list[str]]:
    """Return the paths of each key."""
    homes: dict[str, list[str]] = {}
    for path, table in _tables(Inventory):
        for name in keys(table):
            written = TIMEOUTS if (path, name) == ("", FIELD) else name
            homes.setdefault(written, []).append(f"{path}.{written}".lstrip("."))
    return homes


def _tables(hint: Any, path: str = "") -> Iterator[tuple[str, type[Any]]]:
    kind = bare(hint)
    if is_table(kind):
        yield path, kind
        for name, key in keys(kind).items():
            yield from _tables(key.hint, f"{path}.{name}".lstrip("."))
    elif is_list(kind):
        yield from _tables(get_args(kind)[0], path)
    elif is_named(kind):
        yield from _tables(get_args(kind)[1], f"{TIMEOUTS if path == FIELD else path}.NAME")
