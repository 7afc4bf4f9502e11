"""Apply Flux ``postBuild`` variable substitution, using the values that are in the repository.

The syntax follows Flux's envsubst, which differs from a shell: ``$NAME`` without braces is not expanded, ``$$``
becomes ``$``, and the operators ``:+`` and ``:?`` supply a default value like ``:=``.
"""

import fnmatch
import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from clusterspec.bootstrap.repository.reading import limits

VARIABLE = re.compile(r"(\$?)\$\{([A-Za-z_][A-Za-z0-9_]*)(?:(:?[-=])([^}]*))?\}")
"""Matches a simple variable reference: ``${NAME}``, optionally with a default value."""
_ESCAPE_OR_VARIABLE = re.compile(r"\$[${]")
_NAME_AND_OPERATOR = re.compile(r"\$\{(#?)(\w+)(:[-=?+]|=|:|##?|%%?|/[/#%]?|[,^]{1,2}|(?=\}))")
_DEFAULT_VALUE_OPERATORS = {":-", ":=", ":?", ":+", "="}
_MAX_TRIM_LENGTH = 4096


class BadSubstitution(ValueError):
    """Flux would reject this substitution, which fails the whole Kustomization."""


@dataclass(frozen=True, slots=True)
class Variables:
    """The variables of one Kustomization.

    ``complete`` is False if some variables are defined only in the cluster, so a name that is not in ``known`` may
    still exist. ``hidden`` lists variables with encrypted values. ``unset`` collects undefined variables that are
    used without a default.
    """

    known: Mapping[str, str] = field(default_factory=dict[str, str])
    complete: bool = True
    hidden: frozenset[str] = frozenset()
    unset: set[str] = field(default_factory=set[str], compare=False)

    def substitute(self, text: str, *, strict: bool = False) -> str:
        """Substitute the known variables, and leave the others as written.

        Invalid syntax is also left as written, or raises ``BadSubstitution`` with ``strict``.
        """
        parts: list[str] = []
        offset = size = 0
        while match := _ESCAPE_OR_VARIABLE.search(text, offset):
            parts.append(text[offset : match.start()])
            value, offset = "$", match.end()
            if match[0] == "${":
                try:
                    value, offset = self._expand_variable(text, match.start(), 0)
                except BadSubstitution:
                    if strict:
                        raise
                    # Skip to the closing brace. If there is none, no later variable can be valid either.
                    offset = text.find("}", offset) + 1 or len(text)
                    value = None
            parts.append(text[match.start() : offset] if value is None else value)
            size += len(parts[-1])
            if size > limits.MAX_RENDER_BYTES:
                raise BadSubstitution(
                    "variable substitution grows the output above the limit for rendered manifests"
                )
        return "".join(parts) + text[offset:]

    def _expand_variable(self, text: str, offset: int, depth: int) -> tuple[str | None, int]:
        """Evaluate the variable at an offset. Return its value (None if unknown) and its end offset."""
        head = _NAME_AND_OPERATOR.match(text, offset)
        if head is None or depth > limits.MAX_DEPTH or (head[1] and head[3]):
            raise BadSubstitution("a ${ does not start a valid Flux variable; write $${ to escape it")
        length_sign, name, operator = head.groups()  # the "#" of ${#NAME}
        arguments: list[str | None] = []
        offset = head.end()
        if operator[:1] == "/" or operator == ":":  # two arguments: ${NAME/OLD/NEW}, ${NAME:START:LENGTH}
            terminators = ":}" if operator == ":" else "/"
            first, offset = self._parse_argument(text, offset, depth, terminators, operator)
            arguments.append(first)
            if text[offset] != "}":
                offset += 1  # skip the separator
        last, offset = self._parse_argument(text, offset, depth, "}", operator)
        arguments.append(last)
        if operator not in _DEFAULT_VALUE_OPERATORS and name not in self.known and name not in self.hidden:
            self.unset.add(name)
        value = self.known.get(name, "" if self.complete and name not in self.hidden else None)
        if value is not None and operator in _DEFAULT_VALUE_OPERATORS:
            return value or last, offset + 1
        if value is None or None in arguments:
            return None, offset + 1
        if length_sign:
            return str(len(value.encode())), offset + 1
        return _apply_operator(operator, value, [argument or "" for argument in arguments]), offset + 1

    def _parse_argument(
        self, text: str, offset: int, depth: int, terminators: str, operator: str
    ) -> tuple[str | None, int]:
        """Expand an argument up to a terminator, skipping escapes. Return it (None if unknown) and its end offset."""
        parts: list[str | None] = []
        while offset < len(text) and text[offset] not in terminators:
            if text.startswith("${", offset):
                inner, offset = self._expand_variable(text, offset, depth + 1)
                parts.append(inner)
                continue
            if operator[:1] == "/" and text.startswith(("\\/", "\\\\", "$$"), offset):
                offset += 1
            parts.append(text[offset])
            offset += 1
        if offset == len(text):
            raise BadSubstitution("a ${ is not closed")
        return None if None in parts else "".join(filter(None, parts)), offset


def _apply_operator(operator: str, value: str, arguments: list[str]) -> str:
    match operator[:1]:
        case "," | "^":
            change = str.lower if operator[0] == "," else str.upper
            return change(value) if operator[1:] else change(value[:1]) + value[1:]
        case ":":
            return _take_substring(value, *arguments)
        case "#" | "%":
            return _trim_pattern(operator, value, arguments[0])
        case "/":
            return _replace_text(operator, value, *arguments)
        case _:
            return value


def _take_substring(value: str, position: str, length: str) -> str:
    try:
        rest = value[int(position) :]
        return rest[: int(length)] if length else rest
    except ValueError:
        return value


def _trim_pattern(operator: str, value: str, pattern: str) -> str:
    if len(value) + len(pattern) > _MAX_TRIM_LENGTH:
        raise BadSubstitution(f"a variable is too long to trim; the limit is {_MAX_TRIM_LENGTH} characters")
    sizes = range(1, len(value) + 1)
    for size in reversed(sizes) if operator[1:] else sizes:
        cut, rest = (value[:size], value[size:]) if operator[0] == "#" else (value[-size:], value[:-size])
        if fnmatch.fnmatchcase(cut, pattern):
            return rest
    return value


def _replace_text(operator: str, value: str, old: str, new: str) -> str:
    if operator == "/#":
        return new + value.removeprefix(old) if new and value.startswith(old) else value
    if operator == "/%":
        return value.removesuffix(old) + new if new and value.endswith(old) else value
    if value.count(old) * len(new) > limits.MAX_SOURCE_BYTES:
        raise BadSubstitution("a variable grows above the limit of 1 MiB")
    return value.replace(old, new, -1 if operator == "//" else 1)
