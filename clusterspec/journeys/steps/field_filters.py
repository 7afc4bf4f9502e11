"""Detect a JMESPath filter that selects nothing only because the document encodes the text differently.

For example, `[?name=='a&b']` finds nothing in `[{"name": "a&amp;b"}]`, and would wrongly pass `does not exist`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, cast

import jmespath
from jmespath.exceptions import JMESPathTypeError
from jmespath.visitor import TreeInterpreter

from clusterspec.probes.web.readings import decode_fully
lazy from clusterspec.journeys.steps.comparisons import Comparison

OTHER_SPELLING = "the text is there in another spelling"


class _DecodingInterpreter(TreeInterpreter):
    """Evaluates JMESPath so that a filter compares decoded texts."""

    def visit(self, node: Any, *args: Any, **kwargs: Any) -> Any:
        value: object = cast("Any", TreeInterpreter).visit(self, node, *args, **kwargs)
        if node["type"] not in {"field", "literal", "current"}:
            return value
        if isinstance(value, list):
            return list(map(_decode_text, cast("list[object]", value)))
        return _decode_text(value)


def _decode_text(value: object) -> object:
    return decode_fully(value) if isinstance(value, str) else value


def selects_other_spelling(
    expression: str, read_document: Callable[[], object], actual: object, comparison: Comparison
) -> bool:
    """Return whether a filter such as `[?name=='a']` should select nothing, but matches once texts are decoded."""
    expects_nothing = comparison.verb in {"does not exist", "is empty"} or (
        comparison.verb == "is" and comparison.operand in {"0", "false", "[]"}
    )
    has_literal = "'" in expression or "`" in expression
    if actual or not (expects_nothing and has_literal):
        return False
    parsed: Any = cast("Any", jmespath.compile(expression)).parsed
    try:
        return bool(_DecodingInterpreter().visit(parsed, read_document()))
    except JMESPathTypeError, TypeError:  # Only a newly selected element can have another type.
        return True
