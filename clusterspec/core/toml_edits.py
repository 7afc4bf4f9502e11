"""Add keys and tables to TOML text. Text is only inserted, so the user's comments and layout are kept.

tomlkit would move the separated entries of a list of tables together, away from their comments.
"""

import json
import re
import tomllib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any, cast

from clusterspec.core.jsonobjects import mapping_or_empty

KeyPath = tuple[str, ...]
_KEY = re.compile(r"""(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^="'])+=\s*""")
_CAN_END_VALUE = re.compile(r"""[\]}]|"{3}|'{3}""")


@dataclass(frozen=True, slots=True)
class Statement:
    """A table header, whose `key` is empty, or an assignment. `start` and `end` are offsets in the text."""

    table: KeyPath
    key: KeyPath
    start: int
    end: int

    @property
    def path(self) -> KeyPath:
        """The path from the document's root."""
        return (*self.table, *self.key)


def parse_statements(text: str) -> Iterator[Statement]:
    """Yield the statements of valid TOML text that ends with a line feed."""
    table: KeyPath = ()
    start = 0
    # tomllib reports no positions, so lines are added to a statement until it can be parsed on its own.
    for line in re.finditer(r".*\n", text):
        if line.start() > start and not _CAN_END_VALUE.search(line[0]):
            continue  # within a multi-line value, parse again only at a line that could end it
        source = text[start : line.end()]
        try:
            parsed = tomllib.loads(source)
        except tomllib.TOMLDecodeError:
            continue  # the value continues on the next line
        if source.lstrip().startswith("["):
            table = _get_single_key_path(parsed)
            yield Statement(table, (), start, line.end())
        elif parsed and (key := _KEY.match(source)):
            # Parse "KEY = 0" instead of the statement, so that the keys of an inline table do not extend the path.
            yield Statement(table, _get_single_key_path(tomllib.loads(f"{key[0]}0")), start, line.end())
        start = line.end()


def _get_single_key_path(value: object) -> KeyPath:
    if not (isinstance(value, dict) and value):
        return ()
    ((name, inner),) = cast("dict[str, object]", value).items()
    return (name, *_get_single_key_path(inner))


def value_at(document: dict[str, Any], path: KeyPath) -> Any:
    """Return the value at a path, or None."""
    return mapping_or_empty(document, *path[:-1]).get(path[-1]) if path else document


def add_table(text: str, path: KeyPath, source: str) -> str:
    """Return `text` with a new table at `path`. `source` is the table's TOML: header, keys and comments."""
    value = value_at(tomllib.loads(source), path)
    return _extend_inline_table(text, list(parse_statements(text)), path, value) or f"{text}\n{source}"


def add_key(text: str, path: KeyPath, source: str) -> str:
    """Return `text` with a new key in an existing table.

    `source` is the TOML to insert: optional comment lines, followed by a one-line assignment.
    """
    statements, table = list(parse_statements(text)), path[:-1]
    if extended := _extend_inline_table(text, statements, path, tomllib.loads(source)[path[-1]]):
        return extended
    for sibling in reversed(statements):  # insert after the table's last statement, ignoring subtables
        if sibling.path[: len(table)] == table and len(sibling.table) <= len(table):
            *comments, assignment = source.rstrip("\n").split("\n")
            dotted_assignment = ".".join((*table[len(sibling.table) :], assignment))
            return text[: sibling.end] + "\n".join((*comments, dotted_assignment, text[sibling.end :]))
    return f"{text}\n[{'.'.join(table)}]\n{source}"  # the table had no header, only subtables


def _extend_inline_table(text: str, statements: Sequence[Statement], path: KeyPath, value: object) -> str:
    """Insert the value into the inline table that encloses its path. Return "" if there is none."""
    for statement in statements:
        depth = len(statement.path)
        if statement.key and path[:depth] == statement.path and (key := _KEY.match(text, statement.start)):
            before, after = text[: key.end() + 1], text[key.end() + 1 :]
            comma = "" if after.lstrip().startswith("}") else ","
            return f"{before} {'.'.join(path[depth:])} = {format_inline_toml(value)}{comma}{after}"
    return ""


def format_inline_toml(value: object) -> str:
    """Return a value as TOML in one line."""
    if isinstance(value, dict):
        items = cast("dict[str, object]", value).items()
        return f"{{ {', '.join(f'{key} = {format_inline_toml(element)}' for key, element in items)} }}"
    if isinstance(value, list):
        return f"[{', '.join(map(format_inline_toml, cast('list[object]', value)))}]"
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")  # TOML allows no DEL
