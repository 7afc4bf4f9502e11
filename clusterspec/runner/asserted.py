"""Captures the values that a failed assertion compared, before pytest truncates them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from collections.abc import Set as AbstractSet
from typing import Any, cast

import pytest

from clusterspec.probes.describe import describe

_WORDS = {
    "!=": "other than ",
    "is not": "other than ",
    "in": "one of ",
    "not in": "none of ",
    "<": "less than ",
    "<=": "at most ",
    ">": "more than ",
    ">=": "at least ",
}
LIMIT = 8000
"""Maximum length of a formatted value, in characters."""
COMPARED = pytest.StashKey[tuple[str, str]]()
"""The last comparison that failed: what was observed, and what was expected."""


@pytest.hookimpl(tryfirst=True)
def pytest_assertrepr_compare(config: pytest.Config, op: str, left: object, right: object) -> None:
    """Keep the compared values of a failed assertion, except truth values, which say nothing alone."""
    alone = cast("tuple[object, ...]", left) if isinstance(left, tuple) else (left,)
    if not any(isinstance(each, bool) for each in alone):
        config.stash[COMPARED] = compared(op, left, right)


def compared(op: str, left: object, right: object) -> tuple[str, str]:
    """Format the observed and expected values. For two sets or mappings, show only the difference."""
    if op == "==" and isinstance(left, Mapping) and isinstance(right, Mapping):
        ours, theirs = cast("Mapping[Any, object]", left), cast("Mapping[Any, object]", right)
        return _entries(ours, theirs), _entries(theirs, ours)
    if op == "==" and isinstance(left, AbstractSet) and isinstance(right, AbstractSet):
        found, wanted = cast("AbstractSet[object]", left), cast("AbstractSet[object]", right)
        return _listed(found - wanted), _listed(wanted - found)
    return _listed(left), _WORDS.get(op, "") + _listed(right)


def failing(value: object, until: Callable[[Any], bool]) -> object:
    """Return the elements of a collection that individually fail a condition, or else the whole value."""

    def meets(part: object) -> bool:
        try:
            return until(part)
        except Exception:  # noqa: BLE001 - the condition needs the whole
            return False

    if isinstance(value, Mapping):
        held = cast("Mapping[object, object]", value)
        return {key: each for key, each in held.items() if not meets({key: each})} or held
    if type(value) in {list, tuple, set, frozenset}:
        whole = cast("Any", value)
        alone = [each for each in whole if not meets(type(whole)([each]))]
        # The condition may require that a certain element is present, so test again together with one that passes.
        witness = next(([each] for each in whole if meets(type(whole)([each]))), list[object]())
        return [each for each in alone if not meets(type(whole)([*witness, each]))] or alone or whole
    return value


def in_words(value: object) -> str:
    """Format an observed value for a message, without Python's brackets and quotation marks."""
    if isinstance(value, Mapping):
        return _entries(cast("Mapping[Any, object]", value), {})
    return _listed(value)


def _entries(one: Mapping[Any, object], other: Mapping[Any, object]) -> str:
    absent = object()
    different = {key: value for key, value in one.items() if other.get(key, absent) != value}
    return _cut("; ".join(f"{key}: {_listed(value)}" for key, value in different.items())) or "nothing"


def _listed(value: object) -> str:
    """Return a value as text, each element of a collection without quotation marks."""
    if isinstance(value, str):
        return _cut(value) or "nothing"
    if isinstance(value, AbstractSet):
        value = sorted(cast("AbstractSet[object]", value), key=str)
    if isinstance(value, list | tuple) and not hasattr(cast("object", value), "_fields"):
        return _cut(", ".join(map(_listed, cast("list[object]", value)))) or "nothing"
    return describe(value, LIMIT)


def _cut(text: str) -> str:
    return text if len(text) <= LIMIT else f"{text[:LIMIT]} … ({len(text):,} characters)"
