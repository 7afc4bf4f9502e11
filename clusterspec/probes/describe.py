"""Format observations as readable text."""

from __future__ import annotations

from collections.abc import Mapping
from collections.abc import Set as AbstractSet
from typing import cast

from urllib3 import BaseHTTPResponse

from clusterspec.findings.finding import Evidence
from clusterspec.findings.ref import Ref


def describe(value: object, limit: int = 2000) -> str:
    """Return a value as readable text, with the `str` of each element, truncated to `limit` characters."""
    text = _format_value(value)
    return text if len(text) <= limit else f"{text[: limit - 4]} ..."


def _format_value(value: object) -> str:
    match value:
        case str() if not isinstance(value, Ref | Evidence):
            return repr(value)
        case Mapping():
            pairs = cast("Mapping[object, object]", value).items()
            return "{" + ", ".join(f"{key}: {_format_value(element)}" for key, element in pairs) + "}"
        case AbstractSet():
            return _format_list(
                sorted(_format_value(element) for element in cast("AbstractSet[object]", value))
            )
        case list() | tuple():
            return _format_list([_format_value(element) for element in cast("list[object]", value)])
        case BaseHTTPResponse():
            return f"HTTP {value.status}"
        case _:
            return str(value)


def _format_list(parts: list[str]) -> str:
    return f"[{', '.join(parts)}]" if parts else "nothing"
