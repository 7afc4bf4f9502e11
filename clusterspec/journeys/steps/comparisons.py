"""The comparisons that library steps share, such as `is "ok"`, `contains "admin"` and `is at least 3`.

A step's pattern captures the text with `COMPARISON`, `parse_comparison` splits it into a verb and an operand, and
`Comparison.holds` applies it to a value.
"""

import json
import operator
import re
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, cast

import jmespath

from clusterspec.journeys.steps.declaration import QUOTED_TEXT, unescape_quotes
from clusterspec.journeys.steps.placeholders import Lookup, expand_text, format_value
from clusterspec.probes.web.readings import compose, equals_reading, has_reading, search_readings

_BOUNDS: Mapping[str, Callable[[Decimal, Decimal], bool]] = {
    "is at least": operator.ge,
    "is at most": operator.le,
    "is more than": operator.gt,
    "is less than": operator.lt,
}
_NEGATIONS = {
    "is not": "is",
    "does not contain": "contains",
    "does not match": "matches",
    "is not empty": "is empty",
}
_BINARY = "|".join((*_BOUNDS, "is not", "is", "contains", "does not contain", "matches", "does not match"))
_NUMBER = r"-?\d+(?:\.\d+)?(?:[eE][-+]?\d{1,3})?"
_OPERAND = rf'"{QUOTED_TEXT}"|{_NUMBER}|true|false'
COMPARISON = rf"(?P<comparison>(?:{_BINARY}) (?:{_OPERAND})|exists|does not exist|is empty|is not empty)"
"""Captures a comparison in the group `comparison`."""


class _Selection(list[object]):
    """The result of a JMESPath filter or wildcard. Unlike an empty list in the document, an empty one is missing."""


def search_field(expression: str, document: object) -> object:
    """Evaluate a JMESPath expression for a comparison."""
    compiled: Any = jmespath.compile(expression)
    value, node = compiled.search(document), compiled.parsed
    while node["type"] in {"pipe", "subexpression"}:
        node = node["children"][-1]
    return _Selection(value) if value is not None and node["type"].endswith("projection") else value


@dataclass(frozen=True, slots=True)
class Comparison:
    """A condition on a value. A quoted operand is compared as text, so "1.10" differs from "1.1"."""

    verb: str
    operand: str | None = None
    is_quoted: bool = False

    @property
    def is_negative(self) -> bool:
        """Whether the comparison asserts an absence, which an error message would also meet."""
        return self.verb in {"is not", "is empty"} or self.verb.startswith("does not")

    def holds(self, actual: object) -> bool:
        """Return whether a value meets the condition.

        None is a missing value. It only meets `does not exist`, so that a mistyped field does not pass `is not`.
        In a list, one element must meet `matches`, but all must meet a bound, or `is` with a single value.
        A negative comparison of texts must also hold for every decoded form (reading): `%6fk` fails `is not "ok"`.
        """
        if actual is None or self.verb in {"exists", "does not exist"}:
            is_missing = actual is None or (isinstance(actual, _Selection) and not actual)
            return is_missing == (self.verb == "does not exist")
        if (elements := self._list_compared_elements(actual)) is not None:
            # "All elements" would be trivially true for an empty list, so only `does not match` passes.
            if not elements:
                return self.verb == "does not match"
            results = map(self.holds, elements)
            return any(results) if self.verb == "matches" else all(results)
        if self.verb in _BOUNDS:
            number = _parse_number(actual)
            return number is not None and _BOUNDS[self.verb](number, Decimal(self.operand or ""))
        if self.verb in _NEGATIONS:
            return not (
                self._apply_positive_verb(_NEGATIONS[self.verb], actual) or self._fails_when_decoded(actual)
            )
        return self._apply_positive_verb(self.verb, actual)

    def _fails_when_decoded(self, actual: object) -> bool:
        if self.operand is None:
            return False
        if self.verb == "does not match":
            return any(search_readings(format_value(actual), self.operand))
        if self.verb == "is not":
            return equals_reading(format_value(actual), self.operand)
        if isinstance(actual, list | tuple | dict):
            elements = cast("Collection[object]", actual)
            return any(
                isinstance(element, str) and equals_reading(element, self.operand) for element in elements
            )
        return has_reading(format_value(actual), self.operand)

    def _list_compared_elements(self, actual: object) -> Collection[object] | None:
        """Return the elements of a list that is compared with one value, so that ["a"] fails `is not "a"`."""
        is_single_value = self.verb in {"is", "is not"} and not _is_json_list(self.operand or "")
        is_per_element = is_single_value or self.verb in {*_BOUNDS, "matches", "does not match"}
        if is_per_element and isinstance(actual, list | tuple):
            return cast("Collection[object]", actual)
        return None

    def _apply_positive_verb(self, verb: str, actual: object) -> bool:
        """Apply a positive verb. For a list or a mapping, `contains` requires an equal element or key."""
        text, operand = _normalize(actual), _normalize(self.operand or "")
        if verb == "is empty":
            return actual in ("", [], (), {})
        if verb == "is":
            return self._equals(actual)
        if verb == "matches":
            return re.search(operand, text) is not None
        if isinstance(actual, list | tuple | dict):
            return any(map(self._equals, cast("Collection[object]", actual)))
        return operand in text

    def _equals(self, actual: object) -> bool:
        if not self.is_quoted and (number := _parse_number(self.operand)) is not None:
            return _parse_number(actual) == number
        text, operand = _normalize(actual), _normalize(self.operand or "")
        if isinstance(actual, list | tuple | dict):
            try:
                return json.loads(text) == json.loads(operand)
            except ValueError:
                return False
        return (text if self.is_quoted else text.lower()) == operand

    def __str__(self) -> str:
        if self.operand is None:
            return self.verb
        return f'{self.verb} "{self.operand}"' if self.is_quoted else f"{self.verb} {self.operand}"


def _is_json_list(text: str) -> bool:
    try:
        return isinstance(json.loads(text), list)
    except ValueError:
        return False


def _normalize(value: object) -> str:
    """Return a value as text with composed accents, because macOS may store an accented letter as two characters."""
    return compose(format_value(value))


def _parse_number(value: object) -> Decimal | None:
    text = format_value(value).strip()
    return Decimal(text) if re.fullmatch(_NUMBER, text) else None


def parse_comparison(written: str, lookup: Lookup) -> Comparison:
    """Parse the text that `COMPARISON` captured. Raises ValueError for an operand that does not suit the verb."""
    if not (match := re.fullmatch(rf"({_BINARY}) ({_OPERAND})", written)):
        return Comparison(written)
    verb, operand = match.groups()
    is_pattern = verb in {"matches", "does not match"}
    if is_quoted := operand.startswith('"'):
        operand = expand_text(unescape_quotes(operand[1:-1]), lookup, re.escape if is_pattern else str)
    if verb in _BOUNDS and _parse_number(operand) is None:
        raise ValueError(f'`{verb}` needs a number, not "{operand}"')
    if not operand and verb not in {"is", "is not"}:
        raise ValueError(f"`{verb}` needs a text that is not empty")
    if is_pattern:
        try:
            re.compile(operand)
        except re.error as error:
            raise ValueError(f'"{operand}" is not a regular expression: {error}') from None
    return Comparison(verb, operand, is_quoted)
