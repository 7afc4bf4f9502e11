"""Parse a kubeconfig file. Errors never quote the file, because it contains credentials."""

import os
from collections.abc import Iterable
from pathlib import Path
from typing import Any, cast

import yaml

from clusterspec.core import userfiles
from clusterspec.core.jsonobjects import JsonObject, get_mapping

MAX_FILE_BYTES = 16 * 2**20
"""The maximum file size in bytes."""
_MAX_VALUES = 1_000_000
"""The maximum number of YAML values in a file after expanding aliases."""
SECTIONS = {"clusters": "cluster", "contexts": "context", "users": "user"}
_FILE_PATH_KEYS = ("certificate-authority", "client-certificate", "client-key", "tokenFile")


class Unusable(Exception):
    """The kubeconfig is unusable. `says` states the problem and `change` the fix; neither contains credentials."""

    def __init__(self, says: str, change: str) -> None:
        super().__init__(f"{says}: {change}")
        self.says, self.change = says, change


def parse_section(file: Path, document: JsonObject, section: str) -> dict[str, JsonObject]:
    """Return the entries of a section by their names, with absolute paths. Raises Unusable."""
    key = SECTIONS[section]
    format_error = build_invalid_file_error(
        file, f"{section} must be a list, each item with a name and a {key}"
    )
    raw_entries: Any = document.get(section) or []
    entries_by_name: dict[str, JsonObject] = {}
    try:
        for entry in raw_entries:
            name = str(entry["name"])
            if name in entries_by_name:
                raise build_invalid_file_error(file, f'it has two {section} with the name "{name}"')
            entries_by_name[name] = _resolve_paths(dict(entry.get(key) or {}), file.parent)
    except AttributeError, KeyError, TypeError, ValueError:
        raise format_error from None
    return entries_by_name


def _resolve_paths(entry: dict[str, Any], folder: Path) -> JsonObject:
    paths = {key: str(folder / entry[key]) for key in _FILE_PATH_KEYS if entry.get(key)}
    plugin = get_mapping(entry, "exec")
    # A command without a slash is searched in PATH.
    if os.sep in str(plugin.get("command")):
        return {**entry, **paths, "exec": {**plugin, "command": str(folder / plugin["command"])}}
    return {**entry, **paths}


def parse_file(file: Path) -> JsonObject:
    """Parse a kubeconfig file as YAML; an empty file gives {}. Raises Unusable."""
    text = ""
    try:
        text = userfiles.read_text(file, limit=MAX_FILE_BYTES)
        _check_yaml_limits(text)
        # Use the C parser: the Kubernetes client's pure-Python parser takes longer than an API request.
        document: object = yaml.load(text, Loader=yaml.CSafeLoader)
    except OSError as error:
        message = f"kubeconfig {file} cannot be read: {error.strerror}"
        raise Unusable(message, "correct the path or the permissions") from None
    except userfiles.Unreadable as error:
        raise build_invalid_file_error(file, f"it is {error}") from None
    except (yaml.YAMLError, ValueError) as error:
        # Omit the parser's message, because it quotes the file, which contains credentials.
        mark: Any = getattr(error, "problem_mark", None)
        position = f" at line {mark.line + 1}, column {mark.column + 1}" if mark else ""
        line = "".join(text.split("\n")[mark.line : mark.line + 1]) if mark else ""
        tab = " (a tab, where YAML needs spaces)" if "\t" in line else ""
        raise build_invalid_file_error(file, f"it is not YAML{position}{tab}") from None
    if not isinstance(document, dict | None):
        raise build_invalid_file_error(file)
    return cast("JsonObject", document or {})


def _check_yaml_limits(text: str) -> None:
    """Raise Unreadable for YAML that would overflow the parser's stack, or whose aliases would fill the memory."""
    size_by_anchor: dict[str | None, int] = {}
    open_collections: list[tuple[str | None, int]] = []
    value_count = 0
    for event in cast("Iterable[Any]", cast("Any", yaml).parse(text, Loader=yaml.CSafeLoader)):
        if isinstance(event, yaml.CollectionStartEvent):
            open_collections.append((event.anchor, value_count))
            size_by_anchor[event.anchor] = _MAX_VALUES  # a recursive alias then exceeds the limit
        elif isinstance(event, yaml.CollectionEndEvent):
            anchor, count_at_start = open_collections.pop()
            size_by_anchor[anchor] = value_count - count_at_start
        value_count += size_by_anchor.get(event.anchor, 1) if isinstance(event, yaml.AliasEvent) else 1
        if len(open_collections) > userfiles.MAX_NESTING_DEPTH:
            raise userfiles.Unreadable(f"nested too deeply (more than {userfiles.MAX_NESTING_DEPTH} levels)")
        if value_count > _MAX_VALUES:
            raise userfiles.Unreadable(
                f"above the limit of {_MAX_VALUES:,} values, after expanding YAML aliases"
            )


def build_invalid_file_error(
    file: object, why: str = "it needs clusters, contexts, current-context, users"
) -> Unusable:
    """Return the error for a file that is not a kubeconfig."""
    return Unusable(f"{file} is not a kubeconfig", f"correct it, or name another file: {why}")
