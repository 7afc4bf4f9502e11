"""Checks the field types of objects from a file, which an editor or a converter may have changed.

Rules rely on the API's types: ``restartCount: "9"`` would crash them, and ``ready: "false"`` would count as true.
"""

import json
import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

from clusterspec.check.health.snapshots.archives import Unreadable
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty

TYPES_FILE = Path(__file__).with_name("api_types.json")
"""The fields of each built-in kind and model. "[]T" is a list of T, and "{}T" is a map of T."""
_OTHER_KINDS = {
    "Identity": {"metadata": "Name"},
    "Name": {"name": "string", "namespace": "string"},
    "Object": {"metadata": "V1ObjectMeta"},
    # Conventions that most custom resources follow. A CRD may differ, so a mismatch here is not an error.
    "Custom": {"spec": "CustomSpec", "status": "CustomStatus"},
    "CustomSpec": {"suspend": "boolean", "paused": "boolean", "replicas": "integer", "instances": "integer"},
    "CustomStatus": {"conditions": "[]CustomCondition", "readyInstances": "integer", "readyToUse": "boolean"},
    "CustomCondition": {"status": "string", "observedGeneration": "integer"},
}
_SCALARS: dict[str, type] = {
    "string": str,
    "time": str,
    "integer": int,
    "int-or-string": int,
    "boolean": bool,
}
_TYPE_NAMES: dict[type, str] = {
    str: "a string",
    int: "an integer",
    float: "a decimal number",
    bool: "a boolean",
    list: "a list",
    dict: "an object",
    type(None): "null",
}
_REDACTED = re.compile(r"(?i)redacted|\*\*\*")
"""Our redaction and that of support bundles may replace a value of any type with such a string."""
_INTEGER = re.compile(r"-?[0-9]{1,19}(?:\.0)?")


@dataclass(frozen=True, slots=True)
class _Schema:
    """The expected type of a field.

    Attributes:
        name: The type's name in `TYPES_FILE`, such as "integer" or "V1ObjectMeta".
        fields: The types of the nested fields, if the value is an API model.
        element: The type of the elements, if the value is a list or a map.

    """

    name: str
    python_type: type
    fields: dict[str, _Schema] = field(default_factory=dict[str, "_Schema"])
    element: _Schema | None = None


class _Mismatch(Exception):
    """A value has the wrong type. The message omits the value, which may be a secret."""

    def __init__(self, value: object, schema: _Schema, path: str = "") -> None:
        special = {"time": "a timestamp", "int-or-string": "an integer or a string"}
        expected = special.get(schema.name, _TYPE_NAMES[schema.python_type])
        super().__init__(f"is {_TYPE_NAMES.get(type(value), 'not a JSON value')}; expected {expected}")
        self.path = path


def normalize_identities(items: Iterable[JsonObject]) -> None:
    """Like `normalize_objects`, but only for the fields that are needed to tell objects from manifests."""
    for item in items:
        _normalize_object(item, "Identity", {})


def normalize_objects(items: Iterable[JsonObject]) -> None:
    """Convert mistyped values in place where their meaning is clear, such as "9" for an integer.

    Raises `Unreadable` for any other mistyped value.
    """
    models, visited = _load_models(), dict[int, _Schema]()
    for item in items:
        model = f"{item.get('apiVersion') or 'v1'} {item['kind']}"
        if model not in models:
            _normalize(item, _build_schema("Custom"), visited, strict=False)
            model = "Object"
        _normalize_object(item, model, visited)


def _normalize_object(item: JsonObject, model: str, visited: dict[int, _Schema]) -> None:
    try:
        for key in ("apiVersion", "kind"):
            # Converting a number here would silently make the object one of an unknown kind.
            if item.get(key) and not isinstance(item[key], str):
                raise _Mismatch(item[key], _build_schema("string"), key)  # noqa: TRY301
        _normalize(item, _build_schema(model), visited, strict=True)
    except _Mismatch as mismatch:
        metadata = mapping_or_empty(item, "metadata")
        parts = (item.get("kind"), metadata.get("namespace"), metadata.get("name"))
        kind, namespace, name = (part if isinstance(part, str) else "" for part in parts)
        subject = Ref(kind or "object", namespace, name)
        raise Unreadable(f"{subject}: {mismatch.path.removeprefix('.')} {mismatch}") from None


@cache
def _load_models() -> dict[str, dict[str, str]]:
    return json.loads(TYPES_FILE.read_bytes()) | _OTHER_KINDS


@cache
def _build_schema(name: str) -> _Schema:
    if name in _SCALARS:
        return _Schema(name, _SCALARS[name])
    if name.startswith(("[]", "{}")):
        return _Schema(name, list if name[0] == "[" else dict, element=_build_schema(name[2:]))
    return _Schema(name, dict, {key: _build_schema(child) for key, child in _load_models()[name].items()})


def _normalize(collection: Any, schema: _Schema, visited: dict[int, _Schema], *, strict: bool) -> None:
    """Normalize a dict or list in place. `visited` holds finished lists by id, since pods share lists."""
    fields, element = schema.fields, schema.element
    is_list = schema.python_type is list
    unset_keys: tuple[str, ...] = ()
    entries: Any = enumerate(collection) if is_list else collection.items()
    for key, value in entries:
        expected = element or fields.get(key)
        if expected is None:
            continue
        actual = value.__class__
        try:
            if actual is not expected.python_type:
                # The API server treats null as unset. Collectors and templates also write "", [] or {} for it.
                if not element and value in (None, "", [], {}):
                    unset_keys += (key,) if strict else ()
                else:
                    collection[key] = _convert(key, value, expected, strict=strict)
            elif actual is dict:
                _normalize(value, expected, visited, strict=strict)
            elif actual is list and visited.get(id(value)) is not expected:
                visited[id(value)] = expected
                _normalize(value, expected, visited, strict=strict)
        except _Mismatch as mismatch:
            mismatch.path = (f"[{key}]" if is_list else f".{key}") + mismatch.path
            raise
    for key in unset_keys:
        del collection[key]


def _convert(key: object, value: object, schema: _Schema, *, strict: bool) -> object:
    text = str(value)
    if schema.python_type is int and _INTEGER.fullmatch(text):
        return int(text.removesuffix(".0"))
    if schema.name == "boolean" and text.lower() in {"true", "false"}:
        return text.lower() == "true"
    if schema.name == "string" and isinstance(value, int | float | None):
        if value is None:
            return ""
        # YAML reads a condition's unquoted True, and a label's unquoted true, as the same boolean.
        return text if key == "status" else text.lower()
    if not strict or (isinstance(value, str) and (schema.name == "int-or-string" or _REDACTED.search(value))):
        return value
    raise _Mismatch(value, schema)
