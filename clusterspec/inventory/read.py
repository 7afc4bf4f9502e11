"""Validate a parsed TOML document against the annotations of `model.py`.

pydantic finds all errors at once. The invalid parts are then removed and the rest is read again, so that the checks
between sections (`checks.py`) still run on every valid part.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from typing import Any, cast, get_args

from pydantic import ValidationError
from pydantic_core import ErrorDetails

from clusterspec.inventory import misplaced
from clusterspec.inventory.errors import looks_secret, shown
from clusterspec.inventory.grammar import (
    REQUIRED,
    Place,
    adapter,
    bare,
    describe,
    hint_at,
    is_list,
    is_named,
    is_table,
    item,
    keys,
    names_at,
)
from clusterspec.inventory.kinds import Origin
from clusterspec.inventory.mistake import Mistake
from clusterspec.inventory.model import Inventory

_REFERENCE = "a reference in [credentials]: file, environment, kubernetes_secret or command"
MOST = 100
"""The maximum number of errors to report."""
UNKNOWN_KEY = "an unknown key"
_UNKNOWN = "unexpected_keyword_argument"
_NAME = "[key]"
"""The end of pydantic's location for a table whose name is not allowed."""
_NO_TABLE = frozenset({"dataclass_type", "dict_type", "tuple_type"})
"""pydantic's errors for a value where a table or a list belongs."""


def read(document: Mapping[str, Any], origin: Origin) -> tuple[dict[str, Any], list[Mistake]]:
    """Return every section that is at least partly valid, and all errors."""
    try:
        inventory = adapter(Inventory).validate_python(document, context=origin)
    except ValidationError as error:
        faults = error.errors(include_url=False)
    else:
        return {name: getattr(inventory, name) for name in keys(Inventory)}, [*_same_names(document)]
    if len(faults) > MOST:
        # Explaining them all would take minutes, and the cross-section checks would only add more.
        return {}, _explained(document, faults[: MOST + 1])[1]
    broken, mistakes = _explained(document, faults)
    return _sections(_without(document, broken), origin), [*mistakes, *_same_names(document)]


def slips(document: Mapping[str, Any], origin: Origin) -> list[Mistake]:
    """Return only the errors of keys that are misspelt or misplaced; values may be wrong or missing."""
    try:
        adapter(Inventory).validate_python(document, context=origin)
    except ValidationError as error:
        faults = [
            fault
            for fault in error.errors(include_url=False)
            if fault["type"] in {_UNKNOWN, *_NO_TABLE} or fault["loc"][-1] == _NAME
        ]
        return _explained(document, faults[: MOST + 1])[1]
    return []


def _sections(document: Mapping[str, Any], origin: Origin) -> dict[str, Any]:
    """Read each section by itself, since others may be missing."""
    read: dict[str, Any] = {}
    for name, (hint, default) in keys(Inventory).items():
        if name in document:
            with contextlib.suppress(ValidationError):  # already reported
                read[name] = adapter(hint).validate_python(document[name], context=origin)
        elif default is not REQUIRED:
            read[name] = default
    return read


def _explained(document: Mapping[str, Any], faults: list[ErrorDetails]) -> tuple[set[Place], list[Mistake]]:
    """Return the paths of invalid values, and the errors."""
    broken: set[Place] = set()
    settled: set[Place] = set()
    mistakes: list[Mistake] = []
    for fault in sorted(faults, key=lambda fault: fault["type"] != _UNKNOWN and fault["loc"][-1] != _NAME):
        place = fault["loc"][:-1] if fault["loc"][-1] == _NAME else fault["loc"]
        if any(place[: len(each)] == each for each in settled):
            continue
        if fault["type"] != _UNKNOWN and fault["loc"] == place:
            broken.add(item(place))
            mistakes.append(_wrong(document, fault))
            continue
        name, allowed = str(place[-1]), names_at(place[:-1])
        hint = misplaced.elsewhere(place, _at(document, place))
        near = [] if hint else misplaced.near(place)
        secret = looks_secret(name) and isinstance(_at(document, place), str)
        # A key that resembles no other does not invalidate the rest of its table.
        broken |= {place, *([item(place[:-1])] if place[1:] and (secret or near) else [])}
        settled |= {place, *((*place[:-1], each) for each in near if each not in _at(document, place[:-1]))}
        hint = f'did you mean "{near[0]}"?' if near else hint
        found = f"{UNKNOWN_KEY} ({hint})" if hint else UNKNOWN_KEY
        key = _key(document, place)
        mistakes.append(_literal(key) if secret else Mistake(key, found, ", ".join(allowed)))
    return broken, mistakes


def _wrong(document: Mapping[str, Any], fault: ErrorDetails) -> Mistake:
    key, raw, hint = _key(document, fault["loc"]), fault["input"], hint_at(fault["loc"])
    said: Mapping[str, str] = fault.get("ctx", {}) if fault["type"] == "wrong" else {}
    if fault["type"] == "missing":
        return Mistake(key, "nothing", describe(hint))
    if is_table(hint) and isinstance(raw, str) and looks_secret(key):
        return _literal(key)
    if key in {"rebuild.destroy", "rebuild.procedure"} and isinstance(raw, str):
        return Mistake(key, "a string (not shown, as it may hold a secret)", "a list of the command's arguments")
    if is_list(hint):
        tables = is_table(get_args(bare(hint))[0])
        return Mistake(key, shown(key, raw), f"tables, each under [[{key}]]" if tables else "a list")
    if is_named(hint):
        return Mistake(key, shown(key, raw), f"a table, under [{key}]")
    return Mistake(key, said.get("found") or shown(key, raw), said.get("allowed") or describe(hint))


def _literal(key: str) -> Mistake:
    return Mistake(key, "a literal secret (not shown)", _REFERENCE)


def _same_names(document: Mapping[str, Any]) -> Iterator[Mistake]:
    for section in ("nodes", "pools"):
        firsts: dict[str, int] = {}
        for number, name in enumerate(_names(document.get(section))):
            if name and firsts.setdefault(name, number) != number:
                first = f"{section}[{firsts[name]}]"
                yield Mistake(
                    f"{section}[{number}].name", f'"{name}", which {first} has too', "a unique name"
                )


def _names(tables: object) -> list[str]:
    """The names of the tables of a list; "" for a table without a name."""
    return [_name(each) for each in cast("list[object]", tables)] if isinstance(tables, list) else []


def _name(table: object) -> str:
    name = cast("dict[str, object]", table).get("name") if isinstance(table, dict) else None
    return name if isinstance(name, str) else ""


def _at(document: Mapping[str, Any], place: Place) -> Any:
    value: Any = document
    for step in place:
        value = value[step]
    return value


def _key(document: Mapping[str, Any], place: Place) -> str:
    """Format a key path. List items are identified by name if it is unique, otherwise by index."""
    key = ""
    for depth, step in enumerate(place):
        if isinstance(step, int):
            names = _names(_at(document, place[:depth]))
            key += f"[{names[step] if names[step] and names.count(names[step]) == 1 else step}]"
        else:
            key += f".{step}" if key else step
    return key


def _without(value: Any, broken: set[Place], place: Place = ()) -> Any:
    if isinstance(value, dict):
        tables = cast("dict[str, Any]", value).items()
        return {
            name: _without(each, broken, (*place, name))
            for name, each in tables
            if (*place, name) not in broken
        }
    if isinstance(value, list):
        items = enumerate(cast("list[Any]", value))
        return [
            _without(each, broken, (*place, number))
            for number, each in items
            if (*place, number) not in broken
        ]
    return value
