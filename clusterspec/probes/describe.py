"""Format observations as readable text."""

from collections.abc import Collection, Mapping
from collections.abc import Set as AbstractSet
from typing import cast

from urllib3 import BaseHTTPResponse

from clusterspec.core.findings.finding import Evidence
from clusterspec.core.findings.ref import Ref
from clusterspec.core.redaction import excerpts


def describe(value: object, limit: int = 2000) -> str:
    """Return a value as readable text, truncated to `limit` characters.

    A string is quoted. A collection is written without Python's brackets and quotes, and nested ones in parentheses.
    """
    is_text = isinstance(value, str) and not isinstance(value, Ref | Evidence)
    text = repr(value) if is_text else _format_value(value, is_nested=False)
    return text if len(text) <= limit else f"{excerpts.redact_and_truncate(text, limit - 4)} ..."


def describe_current(observed: object, limit: int = 2000) -> str:
    """Return the end of a progress line: "; now: " and the observation.

    An empty observation is omitted. It usually means "no problems", but "now: nothing" reads like a failure.
    """
    is_empty = observed is None or (isinstance(observed, Collection) and not observed)
    return "" if is_empty else f"; now: {describe(cast('object', observed), limit)}"


def _format_value(value: object, *, is_nested: bool = True) -> str:
    match value:
        case None:
            return "none"
        case bool():
            return "true" if value else "false"
        case str() if not isinstance(value, Ref | Evidence):
            # `repr` escapes control characters.
            return repr(str(value))[1:-1] or '""'
        case Mapping():
            pairs = cast("Mapping[object, object]", value).items()
            parts = [f"{_format_value(key)}: {_format_value(element)}" for key, element in pairs]
        case AbstractSet():
            parts = sorted(map(_format_value, cast("AbstractSet[object]", value)))
        case list() | tuple():
            parts = list(map(_format_value, cast("list[object]", value)))
        case BaseHTTPResponse():
            return f"HTTP {value.status}"
        case _:
            return str(value)
    text = ("; " if any(", " in part for part in parts) else ", ").join(parts)
    return f"({text})" if is_nested and len(parts) > 1 else text or "nothing"
