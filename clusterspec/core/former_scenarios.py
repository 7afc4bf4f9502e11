"""Translates the scenario ids of earlier releases to current ids, using ``former_scenarios.toml``.

Users' inventories, roadmaps and pins files may still contain old ids. An id may select a row of a Gherkin Examples
table in brackets, as in ``planned-service[Syncthing, *]``, where "*" matches any text.
"""

import tomllib
from collections.abc import Mapping
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path


@cache
def table() -> dict[str, str]:
    """Map each old scenario id to its current id, or to "" if the scenario has no replacement."""
    return tomllib.loads(Path(__file__).with_name("former_scenarios.toml").read_text(encoding="utf-8"))


def successors(word: str) -> list[str]:
    """Return the current ids that replace the old id `word`, or an empty list if it is not an old id.

    The list contains "" for a scenario that was removed without a replacement.
    """
    name, bracket, row = word.partition("[")
    current_ids: list[str] = []
    for old, new in table().items():
        old_name, old_bracket, old_row = old.partition("[")
        if old_name == name and (not (bracket and old_bracket) or _overlap(row, old_row)):
            keeps_row = new and not old_bracket and "[" not in new
            current_ids.append(f"{new}{bracket}{row}" if keeps_row else new)
    return current_ids


def renamed[T](pins: Mapping[str, T]) -> dict[str, T]:
    """Return the expected results in `pins` keyed by current scenario id, without removed scenarios.

    If a scenario is listed under both ids, the entry under the current id takes precedence.
    """
    former = {new: pin for name, pin in pins.items() for new in successors(name) if new and "*" not in new}
    return former | {name: pin for name, pin in pins.items() if not successors(name)}


def _overlap(one: str, other: str) -> bool:
    """Return whether either row selector, read as a glob pattern, matches the other."""
    return fnmatchcase(one, other) or fnmatchcase(other, one)
