"""Parse JSON from servers, pods and programs with a depth limit, so that no input can exhaust the stack."""

import json
from typing import Any, cast

MAX_JSON_DEPTH = 100
"""Far below Python's recursion limit, because the code that compares and redacts values is recursive too."""


class JsonTooDeep(ValueError):
    """A JSON document has more than `MAX_JSON_DEPTH` levels."""

    def __str__(self) -> str:
        return f"its JSON is nested deeper than the limit of {MAX_JSON_DEPTH} levels"


def load_json(text: str | bytes) -> Any:
    """Parse JSON. Raises ValueError if it is invalid, and its subclass JsonTooDeep if it is nested too deeply."""
    try:
        return _check_depth(json.loads(text))
    except RecursionError:
        raise JsonTooDeep from None


def load_first_json(text: str, start: int = 0) -> tuple[Any, int]:
    """Like `load_json`, for concatenated documents. Return the document at `start`, and the index of its end."""
    try:
        document, end = json.JSONDecoder().raw_decode(text, start)
    except RecursionError:
        raise JsonTooDeep from None
    return _check_depth(document), end


def _check_depth(document: Any) -> Any:
    level: list[Any] = [[document]]
    for _ in range(MAX_JSON_DEPTH + 1):
        level = [
            child
            for parent in level
            for child in (cast("dict[str, Any]", parent).values() if isinstance(parent, dict) else parent)
            if isinstance(child, dict | list)
        ]
        if not level:
            return document
    raise JsonTooDeep
