"""Parse YAML into ``Map`` and ``Seq`` values that keep line numbers, with size and depth limits.

The values are built directly from the events of PyYAML's C parser. PyYAML's composer is unsuitable: it recurses
without a limit, rejects repeated anchors, and cannot count the values that aliases expand to.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any

import yaml
from yaml.composer import ComposerError

from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.values import Document, FileLocation, Map, Seq, UnreadFile

_TEMPLATE = re.compile(r"\{\{|\{%|<%|#%|#\{")
"""Opening delimiters of Go and Jinja templates, including the custom ones commonly used in YAML."""
_CRD_MARKER = "\nkind: CustomResourceDefinition\n"
_SCHEMA = re.compile(r"^( {1,12})openAPIV3Schema:\n((?:\1 .*\n|\n)++)", re.MULTILINE)
_ANCHOR = re.compile(r"[:-] &\w")
_NON_STRING_TAGS = {f"tag:yaml.org,2002:{name}" for name in ("bool", "float", "int", "null")}
_MAX_NUMBER_LENGTH = 64
_CHARS_PER_VALUE = 100
"""Number of string characters that count as one value towards the size limit."""
_TOO_DEEP = f"it is nested too deeply: above the limit of {limits.MAX_DEPTH} levels"
_NO_KEY, _MERGE = object(), object()
_SCALAR_LOADER = yaml.SafeLoader("")


class _LimitError(yaml.MarkedYAMLError):
    """The YAML text exceeds a size or depth limit."""


def parse_documents(file: str, text: str) -> tuple[tuple[Document, ...], tuple[UnreadFile, ...]]:
    """Parse a file. Return the documents before the first error, and that error (if any) as an ``UnreadFile``."""
    parsed: list[Document] = []
    try:
        for line, body in parse(text):
            parsed.append(Document(file, line, body))
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        place = FileLocation(file, mark.line + 1 if mark else 1)
        return tuple(parsed), (UnreadFile(place, "yaml", describe_error(text, error), text=text),)
    return tuple(parsed), ()


def parse(text: str) -> Iterator[tuple[int, Any]]:
    """Yield the starting line number and value of each non-empty document. Raises ``yaml.YAMLError``."""
    try:
        loader = yaml.CSafeLoader(_without_schemas(text))
    except UnicodeEncodeError:
        raise yaml.YAMLError("it has a character that is not valid Unicode") from None
    try:
        yield from _build_documents(loader.get_event)
    except UnicodeDecodeError:
        raise yaml.YAMLError("it has an escape sequence that is not valid Unicode") from None
    finally:
        loader.dispose()


def _without_schemas(text: str) -> str:
    """Replace CRD schemas with blank lines. No rule reads them, and they make up most of the text."""
    if _CRD_MARKER not in text:
        return text

    def blank(match: re.Match[str]) -> str:
        lines = "\n" * match[2].count("\n")
        return match[0] if _ANCHOR.search(match[2]) else f"{match[1]}openAPIV3Schema:\n{lines}"

    parts = re.split(r"(?m)^(?=---)", text)
    return "".join(_SCHEMA.sub(blank, part) if _CRD_MARKER in part else part for part in parts)


def _build_documents(next_event: Any) -> Iterator[tuple[int, Any]]:  # noqa: C901, PLR0912, PLR0915 - one loop, for speed
    """Yield the line and value of each document. `container` is the open mapping or list, and `key` its pending key.

    `stack` saves the state of the enclosing containers. For the limits, `count` is the number of values with aliases
    expanded, `aliased_count` the part from aliases, and `deepest` the greatest depth reached in `container`.
    """
    anchors: dict[str, tuple[Any, int, int]] = {}  # (value, number of nested values, nesting depth)
    stack: list[tuple[Any, ...]] = []
    container: Any = None
    key: Any = _NO_KEY
    key_line = count = aliased_count = deepest = 0
    while (event := next_event()) is not None:
        kind = type(event)
        line = event.start_mark.line + 1
        if kind is yaml.ScalarEvent:
            value = event.value
            count += 1 + len(value) // _CHARS_PER_VALUE
            is_key = key is _NO_KEY and type(container) is Map
            if event.implicit[0] and not is_key:
                value = _parse_plain_scalar(value) if len(value) <= _MAX_NUMBER_LENGTH else value
            elif event.tag in _NON_STRING_TAGS and not is_key:
                value = _convert_scalar(event.tag, value)
            if event.anchor:
                anchors[event.anchor] = value, 1 + len(event.value) // _CHARS_PER_VALUE, 0
            if is_key:
                key, key_line = _MERGE if value == "<<" and event.implicit[0] else value, line
                continue
        elif kind is yaml.MappingStartEvent or kind is yaml.SequenceStartEvent:
            stack.append((container, key, key_line, event.anchor, count, deepest))
            container, key = (Map if kind is yaml.MappingStartEvent else Seq)(line), _NO_KEY
            count += 1
            deepest = len(stack)
            if deepest > limits.MAX_DEPTH:
                raise _limit_error(_TOO_DEEP, event)
            continue
        elif kind is yaml.MappingEndEvent or kind is yaml.SequenceEndEvent:
            value, line = container, getattr(container, "line", line)
            container, key, key_line, anchor, count_at_start, outer_depth = stack.pop()
            if anchor:
                anchors[anchor] = value, count - count_at_start, deepest - len(stack)
            deepest = max(deepest, outer_depth)
        elif kind is yaml.AliasEvent:
            if event.anchor not in anchors:
                raise ComposerError(
                    None, None, "an alias refers to an undefined or enclosing anchor", event.start_mark
                )
            value, size, height = anchors[event.anchor]
            count, aliased_count, deepest = (
                count + size,
                aliased_count + size,
                max(deepest, len(stack) + height),
            )
            if aliased_count > limits.MAX_ALIASED_VALUES:
                raise _limit_error(
                    f"its aliases are above the limit of {limits.MAX_ALIASED_VALUES:,} values", event
                )
            if deepest > limits.MAX_DEPTH:
                raise _limit_error(_TOO_DEEP, event)
        else:
            continue
        if count > limits.MAX_VALUES:
            raise _limit_error(f"it is above the limit of {limits.MAX_VALUES:,} values", event)
        if container is None:  # `value` is complete: it is a document, a list item, a key or a mapping value
            if value is not None:
                yield line, value
        elif isinstance(container, Seq):
            container.append(value)
            container.lines.append(line)
        elif key is _NO_KEY:
            if isinstance(value, Map | Seq):
                # YAML parses the template expression "{{ name }}" as a mapping whose key is a mapping.
                problem = "a mapping or a list is used as a key"
                raise ComposerError(None, None, problem, event.start_mark)
            # Kubernetes supports only string keys.
            key, key_line = str(value), line
        else:
            if key is _MERGE:
                _merge(container, value, event)
            else:
                container[key] = value
                container.lines[key] = key_line
            key = _NO_KEY


def _limit_error(problem: str, event: Any) -> _LimitError:
    return _LimitError(None, None, problem, event.start_mark)


def _merge(into: Map, value: Any, event: Any) -> None:
    for other in value if isinstance(value, Seq) else (value,):
        if not isinstance(other, Map):
            raise ComposerError(None, None, "<< takes a mapping, or a list of them", event.start_mark)
        for key, inner in other.items():
            if key not in into:
                into[key] = inner
                into.lines[key] = other.lines[key]


@lru_cache(maxsize=8192)
def _parse_plain_scalar(text: str) -> Any:
    """Parse an unquoted scalar. Timestamps and base-60 numbers such as 12:30 stay strings, as in Kubernetes."""
    tag = _SCALAR_LOADER.resolve(yaml.ScalarNode, text, (True, False))
    return _convert_scalar(tag, text) if tag in _NON_STRING_TAGS and ":" not in text else text


def _convert_scalar(tag: str, text: str) -> Any:
    try:
        return _SCALAR_LOADER.yaml_constructors[tag](
            _SCALAR_LOADER, yaml.ScalarNode(tag, text[:_MAX_NUMBER_LENGTH])
        )
    except LookupError, ValueError:
        return text


def describe_error(text: str, error: yaml.YAMLError) -> str:
    """Describe a parse error without quoting the text, which may contain secrets."""
    problem = str(getattr(error, "problem", "") or error).partition("\n")[0]
    if isinstance(error, _LimitError):
        return problem
    if "nesting depth" in problem:  # The scanner looks ahead, and has a limit of its own.
        return _TOO_DEEP
    if _TEMPLATE.search(text):
        return f"it is a template rather than YAML ({problem})"
    return f"it is not YAML: {problem}"
