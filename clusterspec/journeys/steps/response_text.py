"""Apply a step's comparison to a part of an HTTP response: the body, a header, a JSON field or a regex match.

A negative comparison is strict: it must also hold for every "reading", the text with some of its escapes or markup
decoded, so that `%6fk` does not pass `is not "ok"`. A positive comparison is lenient: `contains` tolerates differences
in typography. If unread text could change the result, `require_complete` raises CannotObserve for a truncated body,
and `require_readable` also for a compressed one.
"""

from __future__ import annotations

from dataclasses import replace

from clusterspec.journeys.steps.field_filters import selects_other_spelling
from clusterspec.probes.web.body_text import body_contains, list_decodings, require_complete, require_readable
from clusterspec.probes.web.readings import decode_utf8, search_readings, simplify_typography
lazy from clusterspec.journeys.steps.comparisons import Comparison
lazy from clusterspec.probes.web.http import Response

_POSITIVE_VERBS = {"is not": "is", "does not contain": "contains", "does not match": "matches"}
"""The positive counterpart of each negative verb."""


def compare_part(
    response: Response, kind: str, selector: str, actual: object, comparison: Comparison
) -> bool:
    """Return whether the value of a part meets a comparison.

    Raises CannotObserve if that depends on text that was not read or is compressed.
    """
    if kind == "body":
        return _compare_body(response, actual, comparison)
    if comparison.holds(actual):
        # The literal value passes, but an expected absence must also hold for the decoded text.
        if kind == "text matching" and comparison.verb == "does not exist":
            return _lacks_pattern(response, selector)
        return not (kind == "field" and selects_other_spelling(selector, response.json, actual, comparison))
    if comparison.is_negative or not isinstance(actual, str):
        return False
    # A positive comparison has failed on the literal text, so try again leniently.
    text = decode_utf8(actual) if kind == "header" else actual
    expected_text = simplify_typography(comparison.operand or "")
    if comparison.verb == "contains" and any(map(str.isalnum, expected_text)):
        return expected_text in simplify_typography(text)
    return comparison.holds(text)


def _compare_body(response: Response, actual: object, comparison: Comparison) -> bool:
    """Compare the body. Finding a text settles `contains` and its negation; other results need the whole body."""
    operand = comparison.operand or ""
    if comparison.verb == "contains":
        if not (is_found := body_contains(response, operand)):
            require_complete(response)
        return is_found
    if comparison.verb != "does not contain":
        require_complete(response)
    # The three negative verbs continue below, and must hold in every character encoding of the body.
    if comparison.verb not in _POSITIVE_VERBS:
        return comparison.holds(actual)
    if not all(map(comparison.holds, list_decodings(response, operand))):
        return False
    if comparison.verb != "is not":
        require_readable(response)
    return True


def _lacks_pattern(response: Response, pattern: str) -> bool:
    """Return whether a pattern, or its first group, matches in no encoding and no reading of the body."""
    for text in list_decodings(response, pattern):
        if any(match[1 if match.re.groups else 0] is not None for match in search_readings(text, pattern)):
            return False
    require_readable(response)
    return True


def is_only_refuted_by_reading(actual: object, comparison: Comparison) -> bool:
    """Return whether a negative comparison failed only on decoded text, which the failure message then explains."""
    if verb := _POSITIVE_VERBS.get(comparison.verb):
        return isinstance(actual, str) and not replace(comparison, verb=verb).holds(actual)
    return comparison.is_negative and comparison.holds(actual)
