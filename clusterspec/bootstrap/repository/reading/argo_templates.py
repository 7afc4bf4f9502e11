"""Evaluate ApplicationSet templates, with support for parameters and common Go template functions.

An action is one ``{{ … }}`` expression. An unsupported action, or one with an unknown parameter, is left as written.
"""

import json
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of
from clusterspec.bootstrap.repository.values import Map, get

TEMPLATE_OPEN = "{{"
PARTIAL_MARKER = "\0partial"
"""Marker key in a parameter set: a generator that could not be expanded may add more parameters."""
Parameters = Mapping[str, Any]

_ACTION = re.compile(r"\{\{-?\s*+([^{}]{1,500}?)\s*-?\}\}")
_TOKEN = re.compile(r'"[^"\\]*"|`[^`]*`|[()|]|[^\s()|]+')
_FIELD = re.compile(r"\$?(?:\.[\w-]+)+|\.")
_FLAT_PARAMETER = re.compile(r"[\w.-]+(?:\[\d+\])?")
_MAX_NAME_LENGTH = 253
_MAX_INDENT = 100


class _Unknown(Exception):
    """The repository does not determine the value of a template action."""


def normalize_name(name: str) -> str:
    """Convert a name to a valid Kubernetes name, as Argo CD does."""
    return re.sub(r"[^-a-z0-9.]", "-", name.lower())[:_MAX_NAME_LENGTH].strip("-.")


def _replace_text(old: str, new: str, text: str) -> str:
    if text.count(old) * len(new) > limits.MAX_SOURCE_BYTES:
        raise _Unknown
    return text.replace(old, new)


def _as_json(value: Any) -> str:
    if len(text := json.dumps(value, default=str)) > limits.MAX_SOURCE_BYTES:
        raise _Unknown
    return text


def _as_yaml(value: Any) -> str:
    """Implement ``toYaml``. Each key of a mapping gets its own line, so that the template can append more keys."""
    if not isinstance(value, dict) or not value:
        return _as_json(value)
    return "\n".join(f"{_as_json(str(key))}: {_as_json(inner)}" for key, inner in value.items())


def _indent_text(width: int, text: str) -> str:
    margin = " " * min(width, _MAX_INDENT)
    return margin + _replace_text("\n", f"\n{margin}", text)


_FUNCTIONS: Mapping[str, Callable[..., Any]] = {
    "base": file_name_of,
    "default": lambda fallback, value=None: value or fallback,
    "dig": lambda *args: get(args[-1], *args[:-2]) or args[-2],
    "dir": lambda path: folder_of(path) or ".",
    "indent": _indent_text,
    "index": get,
    "lower": str.lower,
    "nindent": lambda width, text: f"\n{_indent_text(width, text)}",
    "normalize": normalize_name,
    "or": lambda *values: next(filter(None, values), values[-1]),
    "replace": _replace_text,
    "toJson": _as_json,
    "toString": str,
    "toYaml": _as_yaml,
    "trim": str.strip,
    "trimPrefix": lambda prefix, text: text.removeprefix(prefix),
    "trimSuffix": lambda suffix, text: text.removesuffix(suffix),
    "upper": str.upper,
}


def fill_template(value: Any, parameters: Parameters) -> Any:
    """Substitute the parameters into every string of a value."""
    if not parameters:
        return value
    if isinstance(value, dict):
        mapping = Map()
        mapping.update({key: fill_template(inner, parameters) for key, inner in value.items()})
        return mapping
    if isinstance(value, list):
        return [fill_template(inner, parameters) for inner in value]
    if isinstance(value, str) and TEMPLATE_OPEN in value:
        return _ACTION.sub(lambda action: _render_action(action, parameters), value)
    return value


def _render_action(action: re.Match[str], parameters: Parameters) -> str:
    try:
        if _FLAT_PARAMETER.fullmatch(action[1]) and not action[1].startswith("."):
            value = _get_flat_parameter(action[1], parameters)
        else:
            value = _evaluate_pipeline(iter(_TOKEN.findall(action[1])), parameters)
    except _Unknown, TypeError, AttributeError, IndexError:
        return action[0]
    if value is None or isinstance(value, dict | list):
        return action[0]
    return str(value).lower() if isinstance(value, bool) else str(value)


def _get_flat_parameter(name: str, parameters: Parameters) -> Any:
    """Look up a parameter in the syntax used without ``goTemplate``: ``path``, ``path[1]``, ``cluster.name``."""
    key, _, segment = name.removesuffix("]").partition("[")
    value = parameters.get(key, get(parameters, *key.split(".")))
    if segment:
        return get(value, "segments", int(segment))
    return value.get("path") if isinstance(value, dict) and "segments" in value else value


def _evaluate_pipeline(tokens: Iterator[str], parameters: Parameters) -> Any:
    """Evaluate a Go template pipeline, consuming tokens up to the closing parenthesis or the end."""
    commands: list[list[Any]] = [[]]
    for word in tokens:
        if word == ")":
            break
        if word == "|":
            commands.append([])
        else:
            commands[-1].append(
                _evaluate_pipeline(tokens, parameters) if word == "(" else _evaluate_operand(word, parameters)
            )
    piped: list[Any] = []
    for first, *arguments in filter(None, commands):
        if not callable(first) and (arguments or piped):
            raise _Unknown
        piped = [first(*arguments, *piped) if callable(first) else first]
    return piped[0]


def _evaluate_operand(word: str, parameters: Parameters) -> Any:
    if word[0] in '"`':
        return word[1:-1]
    if word.isdecimal():
        return int(word)
    if word in _FUNCTIONS:
        return _FUNCTIONS[word]
    if not _FIELD.fullmatch(word):
        raise _Unknown
    value = get(parameters, *filter(None, word.removeprefix("$").split(".")))
    if PARTIAL_MARKER in parameters and (value is None or word == "."):
        raise _Unknown
    return value
