"""Captures the values that a failed assertion compared, before pytest truncates them."""

from collections.abc import Callable, Mapping
from collections.abc import Set as AbstractSet
from typing import Any, cast

import pytest

from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.describe import describe

_OPERATOR_PHRASES = {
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
COMPARED_VALUES = pytest.StashKey[tuple[str, str]]()
"""The last comparison that failed: what was observed, and what was expected."""


@pytest.hookimpl(tryfirst=True)
def pytest_assertrepr_compare(config: pytest.Config, op: str, left: object, right: object) -> None:
    """Store the operands of a failed assertion. Booleans are skipped: "False, expected True" explains nothing."""
    operands = cast("tuple[object, ...]", left) if isinstance(left, tuple) else (left,)
    if not any(isinstance(operand, bool) for operand in operands):
        config.stash[COMPARED_VALUES] = format_comparison(op, left, right)


def format_comparison(op: str, left: object, right: object) -> tuple[str, str]:
    """Format the observed and expected values. For two sets or mappings, show only the difference."""
    if op == "==" and isinstance(left, Mapping) and isinstance(right, Mapping):
        observed_mapping = cast("Mapping[Any, object]", left)
        expected_mapping = cast("Mapping[Any, object]", right)
        return _format_differing_entries(observed_mapping, expected_mapping), _format_differing_entries(
            expected_mapping, observed_mapping
        )
    if op == "==" and isinstance(left, AbstractSet) and isinstance(right, AbstractSet):
        observed_set, expected_set = cast("AbstractSet[object]", left), cast("AbstractSet[object]", right)
        return _format_value(observed_set - expected_set), _format_value(expected_set - observed_set)
    return _format_value(left), _OPERATOR_PHRASES.get(op, "") + _format_value(right)


def find_failing_elements(value: object, until: Callable[[Any], bool]) -> object:
    """Return the elements of a collection that individually fail the predicate ``until``.

    If ``value`` is not a collection, or no single element is responsible, return the whole value.
    """

    def passes(part: object) -> bool:
        try:
            return until(part)
        except Exception:  # noqa: BLE001 - the predicate only works on the whole collection
            return False

    if isinstance(value, Mapping):
        mapping = cast("Mapping[object, object]", value)
        return {key: element for key, element in mapping.items() if not passes({key: element})} or mapping
    if type(value) in {list, tuple, set, frozenset}:
        collection = cast("Any", value)
        failing_alone = [element for element in collection if not passes(type(collection)([element]))]
        # The condition may require that a certain element is present, so test again together with one that passes.
        passing_sample = next(
            ([element] for element in collection if passes(type(collection)([element]))), list[object]()
        )
        return (
            [element for element in failing_alone if not passes(type(collection)([*passing_sample, element]))]
            or failing_alone
            or collection
        )
    return value


def format_observation(value: object) -> str:
    """Format an observed value for a message, without Python's brackets and quotation marks."""
    if isinstance(value, Mapping):
        return _format_differing_entries(cast("Mapping[Any, object]", value), {})
    return _format_value(value)


def _format_differing_entries(mapping: Mapping[Any, object], other: Mapping[Any, object]) -> str:
    absent = object()
    different = {key: value for key, value in mapping.items() if other.get(key, absent) != value}
    return (
        _truncate("; ".join(f"{key}: {_format_value(value)}" for key, value in different.items()))
        or "nothing"
    )


def _format_value(value: object) -> str:
    """Return a value as text, each element of a collection without quotation marks."""
    if isinstance(value, str):
        return _truncate(value) or "nothing"
    if isinstance(value, AbstractSet):
        value = sorted(cast("AbstractSet[object]", value), key=str)
    if isinstance(value, list | tuple) and not hasattr(cast("object", value), "_fields"):
        return _truncate(", ".join(map(_format_value, cast("list[object]", value)))) or "nothing"
    return describe(value, LIMIT)


def _truncate(text: str) -> str:
    return text if len(text) <= LIMIT else f"{redact_and_truncate(text, LIMIT)} … ({len(text):,} characters)"
