"""Validates a parsed inventory file (TOML) against the type annotations of `model.py`.

pydantic finds all errors at once. The invalid parts are then removed and the rest is read again, so that the
cross-section checks (`checks.py`) still run on every valid part.
"""

import contextlib
from collections.abc import Iterator, Mapping
from typing import Any, cast, get_args

from pydantic import ValidationError
from pydantic_core import ErrorDetails

from clusterspec.core.jsonobjects import list_or_empty, mapping_or_empty
from clusterspec.target.inventory import misplaced
from clusterspec.target.inventory.errors import format_value, looks_secret
from clusterspec.target.inventory.grammar import (
    REQUIRED,
    KeyPath,
    describe,
    find_enclosing_item,
    get_table_keys,
    get_type_adapter,
    get_type_at,
    is_list,
    is_named,
    is_table,
    list_keys_at,
    unwrap_type,
)
from clusterspec.target.inventory.kinds import Origin
from clusterspec.target.inventory.mistake import Mistake
from clusterspec.target.inventory.model import ParsedInventory

_ALLOWED_CREDENTIAL_SOURCES = "a reference in [credentials]: file, environment, kubernetes_secret or command"
MAX_ERRORS = 100
"""The maximum number of errors to report."""
UNKNOWN_KEY = "an unknown key"
_UNKNOWN_KEY_ERROR = "unexpected_keyword_argument"
_INVALID_NAME_MARKER = "[key]"
"""The last element of a pydantic error location if a table's name, rather than its content, is invalid."""
_CONTAINER_TYPE_ERRORS = frozenset({"dataclass_type", "dict_type", "tuple_type"})
"""The pydantic error types for a value of another type where a table or a list is expected."""


def read(document: Mapping[str, Any], origin: Origin) -> tuple[dict[str, Any], list[Mistake]]:
    """Return every section that is at least partly valid, and all errors."""
    try:
        inventory = get_type_adapter(ParsedInventory).validate_python(document, context=origin)
    except ValidationError as error:
        details = error.errors(include_url=False)
    else:
        sections = {name: getattr(inventory, name) for name in get_table_keys(ParsedInventory)}
        return sections, list(_find_duplicate_names(document))
    if len(details) > MAX_ERRORS:
        # Explaining them all would take minutes, and the cross-section checks would only add more.
        return {}, _ErrorReport(document, details[: MAX_ERRORS + 1]).mistakes
    report = _ErrorReport(document, details)
    sections = _read_sections(_remove_paths(document, report.invalid_paths), origin)
    return sections, [*report.mistakes, *_find_duplicate_names(document)]


def find_key_errors(document: Mapping[str, Any], origin: Origin) -> list[Mistake]:
    """Return only the errors of keys that are misspelt or misplaced; values may be wrong or missing."""
    try:
        get_type_adapter(ParsedInventory).validate_python(document, context=origin)
    except ValidationError as error:
        details = [
            detail
            for detail in error.errors(include_url=False)
            if _is_unknown_key(detail) or detail["type"] in _CONTAINER_TYPE_ERRORS
        ]
        return _ErrorReport(document, details[: MAX_ERRORS + 1]).mistakes
    return []


def _read_sections(document: Mapping[str, Any], origin: Origin) -> dict[str, Any]:
    """Read each section by itself, since others may be missing."""
    sections: dict[str, Any] = {}
    for name, (hint, default) in get_table_keys(ParsedInventory).items():
        if name in document:
            with contextlib.suppress(ValidationError):  # already reported
                sections[name] = get_type_adapter(hint).validate_python(document[name], context=origin)
        elif default is not REQUIRED:
            sections[name] = default
    return sections


class _ErrorReport:
    """Converts pydantic's errors to `mistakes`, and collects the `invalid_paths` to remove from the document."""

    def __init__(self, document: Mapping[str, Any], details: list[ErrorDetails]) -> None:
        self.mistakes: list[Mistake] = []
        self.invalid_paths: set[KeyPath] = set()
        self._reported_paths: set[KeyPath] = set()
        # Unknown keys come first, so that the correct spelling of a misspelt key is not also reported as missing.
        for detail in sorted(details, key=_is_unknown_key, reverse=True):
            key_path = detail["loc"][:-1] if detail["loc"][-1] == _INVALID_NAME_MARKER else detail["loc"]
            if any(key_path[: len(prefix)] == prefix for prefix in self._reported_paths):
                continue
            if _is_unknown_key(detail):
                self._add_unknown_key(document, key_path)
            else:
                self.invalid_paths.add(find_enclosing_item(key_path))
                self.mistakes.append(_explain_invalid_value(document, detail))

    def _add_unknown_key(self, document: Mapping[str, Any], key_path: KeyPath) -> None:
        table_path, value = key_path[:-1], _get_value(document, key_path)
        self.invalid_paths.add(key_path)
        self._reported_paths.add(key_path)
        hint = misplaced.suggest_other_table(key_path, value)
        similar_keys = [] if hint else misplaced.suggest_similar_key(key_path)
        if similar_keys:
            hint = f'did you mean "{similar_keys[0]}"?'
            if similar_keys[0] not in _get_value(document, table_path):
                self._reported_paths.add((*table_path, similar_keys[0]))
        # An unknown key invalidates its whole table only if it looks like a misspelling or a literal secret.
        is_secret = looks_secret(str(key_path[-1])) and isinstance(value, str)
        if table_path and (is_secret or similar_keys):
            self.invalid_paths.add(find_enclosing_item(table_path))
        key = _format_key(document, key_path)
        if is_secret:
            self.mistakes.append(_report_literal_secret(key))
        else:
            description = f"{UNKNOWN_KEY} ({hint})" if hint else UNKNOWN_KEY
            self.mistakes.append(Mistake(key, description, ", ".join(list_keys_at(table_path))))


def _is_unknown_key(detail: ErrorDetails) -> bool:
    return detail["type"] == _UNKNOWN_KEY_ERROR or detail["loc"][-1] == _INVALID_NAME_MARKER


def _explain_invalid_value(document: Mapping[str, Any], detail: ErrorDetails) -> Mistake:
    key, raw_value = _format_key(document, detail["loc"]), detail["input"]
    type_hint = get_type_at(detail["loc"])
    context: Mapping[str, str] = detail.get("ctx", {}) if detail["type"] == "wrong" else {}
    if detail["type"] == "missing":
        return Mistake(key, "nothing", describe(type_hint))
    if is_table(type_hint) and isinstance(raw_value, str) and looks_secret(key):
        return _report_literal_secret(key)
    if key in {"rebuild.destroy", "rebuild.procedure"} and isinstance(raw_value, str):
        return Mistake(
            key, "a string (not shown, as it may hold a secret)", "a list of the command's arguments"
        )
    if is_list(type_hint):
        is_table_list = is_table(get_args(unwrap_type(type_hint))[0])
        allowed = f"tables, each under [[{key}]]" if is_table_list else "a list"
        return Mistake(key, format_value(key, raw_value), allowed)
    if is_named(type_hint):
        return Mistake(key, format_value(key, raw_value), f"a table, under [{key}]")
    actual = context.get("found") or format_value(key, raw_value)
    return Mistake(key, actual, context.get("allowed") or describe(type_hint))


def _report_literal_secret(key: str) -> Mistake:
    return Mistake(key, "a literal secret (not shown)", _ALLOWED_CREDENTIAL_SOURCES)


def _find_duplicate_names(document: Mapping[str, Any]) -> Iterator[Mistake]:
    for section in ("nodes", "pools"):
        first_indexes: dict[str, int] = {}
        for index, name in enumerate(_list_table_names(document.get(section))):
            if name and first_indexes.setdefault(name, index) != index:
                first = f"{section}[{first_indexes[name]}]"
                yield Mistake(f"{section}[{index}].name", f'"{name}", which {first} has too', "a unique name")


def _list_table_names(tables: object) -> list[str]:
    """The names of the tables of a list; "" for a table without a name."""
    names = (mapping_or_empty(table).get("name") for table in list_or_empty(tables))
    return [name if isinstance(name, str) else "" for name in names]


def _get_value(document: Mapping[str, Any], key_path: KeyPath) -> Any:
    value: Any = document
    for segment in key_path:
        value = value[segment]
    return value


def _format_key(document: Mapping[str, Any], key_path: KeyPath) -> str:
    """Format a key path. List items are identified by name if it is unique, otherwise by index."""
    key = ""
    for depth, segment in enumerate(key_path):
        if isinstance(segment, int):
            names = _list_table_names(_get_value(document, key_path[:depth]))
            name = names[segment]
            key += f"[{name}]" if name and names.count(name) == 1 else f"[{segment}]"
        else:
            key += f".{segment}" if key else segment
    return key


def _remove_paths(value: Any, invalid_paths: set[KeyPath], key_path: KeyPath = ()) -> Any:
    if isinstance(value, dict):
        tables = cast("dict[str, Any]", value).items()
        return {
            name: _remove_paths(child, invalid_paths, (*key_path, name))
            for name, child in tables
            if (*key_path, name) not in invalid_paths
        }
    if isinstance(value, list):
        items = enumerate(cast("list[Any]", value))
        return [
            _remove_paths(child, invalid_paths, (*key_path, index))
            for index, child in items
            if (*key_path, index) not in invalid_paths
        ]
    return value
