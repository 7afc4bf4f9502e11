"""Builds "did you mean" suggestions for an unknown key in an inventory file.

A suggestion is a similar key in the same TOML table, or a key of another table. A `place` is the path to the unknown
key, such as `("cluster", "domain_name")`.
"""

import functools
from collections.abc import Iterator, Sequence
from difflib import get_close_matches
from typing import Any, cast, get_args

from clusterspec.target.inventory.grammar import (
    KeyPath,
    get_table_keys,
    is_list,
    is_named,
    is_table,
    list_keys_at,
    unwrap_type,
)
from clusterspec.target.inventory.model import ParsedInventory
from clusterspec.target.inventory.spellings import TIMEOUTS

_MAX_KEY_LENGTH = 100
_VERY_SIMILAR = 0.8
_MAX_SUGGESTIONS = 3
"""A key that occurs in more tables than this, such as `name`, is too ambiguous for a suggestion."""
_OTHER_FILE_HINTS = {"operator": "it belongs in a separate file, listed in cluster.operators"}


def suggest_similar_key(place: KeyPath, cutoff: float = 0.6) -> list[str]:
    """Return the most similar key of the same table, if there is one."""
    allowed = list_keys_at(place[:-1])
    return _find_closest(str(place[-1]), allowed if place[1:] else [*allowed, TIMEOUTS], cutoff)


def suggest_other_table(place: KeyPath, value: object) -> str:
    """Suggest where an unknown key belongs; return "" if no table fits, or to let the caller report a typo.

    The first match wins: this exact key in another table; a very similar key in this table (a typo); a very similar key
    in another table, unless this table has a fairly similar one; a table with exactly the keys that `value` has.
    """
    name = str(place[-1])
    if name in _OTHER_FILE_HINTS and isinstance(value, list) and _keys_of(cast("object", value)):
        return _OTHER_FILE_HINTS[name]
    paths_by_key = _index_key_paths()
    if suggest_similar_key(place, _VERY_SIMILAR) and name not in paths_by_key:
        return ""
    # A quoted TOML key, such as "cluster.name", can contain dots. Match only its last segment.
    last_segment = name.rpartition(".")[2]
    candidates: list[str] = []
    if last_segment in paths_by_key or not suggest_similar_key(place):
        for similar_key in _find_closest(last_segment, [*paths_by_key], _VERY_SIMILAR):
            candidates += paths_by_key[similar_key]
    candidates = candidates or _find_tables_by_keys(cast("object", value))
    if not 0 < len(candidates) <= _MAX_SUGGESTIONS:
        return ""
    suggestions = (f'"{path}"' if "." in path else f'"{path}" at the top level' for path in candidates)
    return f"did you mean {' or '.join(suggestions)}?"


def _find_closest(name: str, known: Sequence[str], cutoff: float) -> list[str]:
    return get_close_matches(name[:_MAX_KEY_LENGTH].lower().replace("-", "_"), known, n=1, cutoff=cutoff)


def _keys_of(value: object) -> set[str]:
    """Return the keys of a table, or of the first table in a list."""
    first = next(iter(cast("list[object]", value)), None) if isinstance(value, list) else value
    return {*cast("dict[str, object]", first)} if isinstance(first, dict) else set()


def _find_tables_by_keys(value: object) -> list[str]:
    """Return the paths of the schema tables that have exactly the same keys as `value`."""
    value_keys = _keys_of(value)
    return [
        path
        for path, table in walk_tables(ParsedInventory)
        if value_keys and value_keys == get_table_keys(table).keys()
    ]


@functools.cache
def _index_key_paths() -> dict[str, list[str]]:
    """Map each key name to the dotted paths at which the inventory allows it."""
    paths: dict[str, list[str]] = {}
    for path, table in walk_tables(ParsedInventory):
        for name in get_table_keys(table):
            paths.setdefault(name, []).append(f"{path}.{name}".lstrip("."))
    return paths


def walk_tables(hint: Any, path: str = "") -> Iterator[tuple[str, type[Any]]]:
    """Yield the dotted path and the dataclass of every table within a type, outermost first."""
    kind = unwrap_type(hint)
    if is_table(kind):
        yield path, kind
        for name, key in get_table_keys(kind).items():
            yield from walk_tables(key.hint, f"{path}.{name}".lstrip("."))
    elif is_list(kind):
        yield from walk_tables(get_args(kind)[0], path)
    elif is_named(kind):
        yield from walk_tables(get_args(kind)[1], f"{path}.NAME")
