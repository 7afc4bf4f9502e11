"""The former ids of scenarios, which pins, inventories and roadmaps may still have: ``former_scenarios.toml``."""

from __future__ import annotations

import tomllib
from collections.abc import Mapping
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import TypeVar

T = TypeVar("T")


@cache
def table() -> dict[str, str]:
    """Return the present id of each former one; "" if there is none."""
    return tomllib.loads(Path(__file__).with_name("former_scenarios.toml").read_text(encoding="utf-8"))


def successors(word: str) -> list[str]:
    """Return the current ids for a former scenario selector; "" for a scenario without a replacement."""
    name, bracket, row = word.partition("[")
    current_ids: list[str] = []
    for old, new in table().items():
        old_name, old_bracket, old_row = old.partition("[")
        if old_name == name and (not (bracket and old_bracket) or _overlap(row, old_row)):
            keeps_row = new and not old_bracket and "[" not in new
            current_ids.append(f"{new}{bracket}{row}" if keeps_row else new)
    return current_ids


def renamed(pins: Mapping[str, T]) -> dict[str, T]:
    """Re-key pins by current scenario id and drop removed scenarios. A pin under a current id wins."""
    former = {new: pin for name, pin in pins.items() for new in successors(name) if new and "*" not in new}
    return former | {name: pin for name, pin in pins.items() if not successors(name)}


def _overlap(one: str, other: str) -> bool:
    return fnmatchcase(one, other) or fnmatchcase(other, one)
