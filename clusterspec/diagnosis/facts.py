"""Encodes probe results as JSON for the run record, and decodes them back to their original types.

A dataclass, named tuple or enum becomes ``{"type": "probes.storage.StorageClass", "fields": {...}}``. Other values
become plain JSON. Fields with ``repr=False`` may hold secrets, so their values are not stored. For a bytes value,
only the length and SHA-256 digest are stored, and decoding returns the digest. A `Finding` is stored in its
serializable form, `Cause`.

A value whose type has changed or no longer exists decodes to None, so that old records always load.
"""

import dataclasses
import hashlib
import importlib
import json
from collections.abc import Iterator, Mapping
from collections.abc import Set as AbstractSet
from datetime import date, datetime, timedelta
from enum import Enum
from functools import cache
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network
from pathlib import PurePath
from typing import Any, cast

from pydantic import PydanticUserError, TypeAdapter, ValidationError

from clusterspec.compat import table as former
from clusterspec.findings.finding import Evidence, Finding
from clusterspec.findings.ref import Ref
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.reports import codec
from clusterspec.reports.causes import cause_to_finding, finding_to_cause
from clusterspec.reports.model import Cause

JSON = Any
"""Dicts with string keys, lists, strings, numbers, booleans, None."""
_ALLOWED_PACKAGES = ("probes", "inventory", "diagnosis", "health", "findings", "kube", "tracing")
_FINDING_TYPE_NAME = "probes.findings.Finding"
_LEGACY_FINDING_TYPE_NAME = "health.model.Defect"
"""The type name under which earlier releases recorded analyzer findings."""
_TYPE, _FIELDS = "type", "fields"
_STORED_CLASS_NAMES = {"Observations": "Look", "Unavailable": "Unseen"}
"""Maps class names in this package to the names used in run records, which remain available as aliases."""
_MAX_DEPTH = 24
"""Values that are nested more deeply are encoded as text."""
_TYPES_ENCODED_AS_TEXT = (date, IPv4Address, IPv6Address, IPv4Network, IPv6Network, PurePath)


def encode(value: object, depth: int = 0) -> JSON:  # noqa: C901, PLR0911 - one branch per type
    """Return a value as JSON. A value of an unsupported type is converted with ``str``."""
    if depth > _MAX_DEPTH:
        return str(value)
    child_depth = depth + 1
    match value:
        case Enum():
            return _tag_with_type(type(value), {"value": encode(value.value, child_depth)})
        case None | bool() | int() | float():
            return value
        case str():
            return str(value)  # xdist cannot serialize str subclasses such as `Ref`
        case Finding():
            return {_TYPE: _FINDING_TYPE_NAME, _FIELDS: codec.to_json(finding_to_cause(value))}
        case bytes():
            digest = hashlib.sha256(value).hexdigest()
            return {_TYPE: "bytes", _FIELDS: {"length": len(value), "sha256": digest}}
        case timedelta():
            return value.total_seconds()
        case datetime():
            return value.isoformat()
        case CannotObserve():
            return _tag_with_type(
                type(value), {name: str(getattr(value, name)) for name in _CANNOT_OBSERVE_FIELDS}
            )
        case _ if isinstance(value, _TYPES_ENCODED_AS_TEXT):
            return str(value)
        case _:
            return _encode_container(value, child_depth)


_CANNOT_OBSERVE_FIELDS = ("what", "vantage", "because")


def _encode_container(value: object, depth: int) -> JSON:
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return _tag_with_type(type(value), dict(_encode_fields(value, depth)))
    if isinstance(value, tuple) and hasattr(type(cast("object", value)), "_asdict"):
        fields = cast("Any", value)._asdict()
        return _tag_with_type(
            type(cast("object", value)), {key: encode(child, depth) for key, child in fields.items()}
        )
    if isinstance(value, Mapping):
        pairs = cast("Mapping[object, object]", value).items()
        encoded = {_encode_key(key): encode(child, depth) for key, child in pairs}
        if _is_typed(encoded):  # escape a mapping that would be decoded as a typed value
            encoded = {_TYPE: "dict", _FIELDS: {"items": [list(pair) for pair in encoded.items()]}}
        return encoded
    if isinstance(value, AbstractSet):
        elements = [encode(element, depth) for element in cast("AbstractSet[object]", value)]
        return sorted(elements, key=lambda element: json.dumps(element, sort_keys=True))
    if isinstance(value, list | tuple):
        return [encode(element, depth) for element in cast("list[object]", value)]
    return str(value)


def _tag_with_type(kind: type, fields: Mapping[str, JSON]) -> JSON:
    module, name = former.stored(kind.__module__), kind.__qualname__
    if module.startswith("diagnosis."):
        name = _STORED_CLASS_NAMES.get(name, name)
    return {_TYPE: f"{module}.{name}", _FIELDS: fields}


def _encode_fields(value: Any, depth: int) -> Iterator[tuple[str, JSON]]:
    for field in dataclasses.fields(value):
        has_default = not (
            field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING
        )
        if field.repr:
            yield field.name, encode(getattr(value, field.name), depth)
        elif not has_default:
            yield field.name, "" if isinstance(getattr(value, field.name), str) else {}


def _encode_key(key: object) -> str:
    return str(key.value if isinstance(key, Enum) else key)


def _is_typed(document: object) -> bool:
    return isinstance(document, Mapping) and set(cast("Mapping[str, object]", document)) == {_TYPE, _FIELDS}


def decode(document: JSON) -> object | None:
    """Decode a recorded value. Returns None if its type has changed or no longer exists.

    Plain JSON is returned unchanged, except that typed values nested in it are decoded.
    """
    if isinstance(document, list):
        return [decode(element) for element in cast("list[JSON]", document)]
    if not isinstance(document, Mapping):
        return document
    mapping = cast("Mapping[str, JSON]", document)
    if not _is_typed(mapping):
        return {key: decode(child) for key, child in mapping.items()}
    fields: Any = mapping[_FIELDS]
    if not isinstance(fields, Mapping):
        return None
    decoded = {str(key): decode(child) for key, child in cast("Mapping[str, JSON]", fields).items()}
    return _build_value(str(mapping[_TYPE]), decoded)


def _build_value(name: str, fields: dict[str, Any]) -> object | None:  # noqa: PLR0911 - one branch per type
    if name == "dict":
        return dict(fields.get("items", ()))
    if name == "bytes":
        return str(fields.get("sha256", "")).encode()
    kind = _resolve_type(name)
    if kind is None:
        return None
    try:
        if issubclass(kind, Enum):
            return kind(fields.get("value"))
        if issubclass(kind, CannotObserve):
            return kind(*(fields[field_name] for field_name in _CANNOT_OBSERVE_FIELDS))
        if issubclass(kind, Finding):
            cause_fields = _convert_legacy_defect(fields) if name == _LEGACY_FINDING_TYPE_NAME else fields
            return cause_to_finding(_get_adapter(Cause).validate_python(cause_fields))
        if issubclass(kind, Ref | Evidence):
            return cast("Any", kind)(**fields)
        return _get_adapter(cast("Any", kind)).validate_python(fields)
    except ValidationError, PydanticUserError, NameError, ValueError, TypeError, KeyError:
        return None


def _convert_legacy_defect(fields: Mapping[str, Any]) -> dict[str, Any]:
    rule = getattr(fields.get("rule"), "reason", "")
    return {**fields, "rule": rule, "warning": fields.get("level") == "warning"}


@cache
def _get_adapter(kind: type) -> TypeAdapter[Any]:
    return TypeAdapter(kind)


@cache
def _resolve_type(name: str) -> type | None:
    """Return the class with this recorded name. A record can only import classes from the allowed packages."""
    if name in {_FINDING_TYPE_NAME, _LEGACY_FINDING_TYPE_NAME}:
        return Finding
    module, _, kind = name.rpartition(".")
    if module.partition(".")[0] not in _ALLOWED_PACKAGES:
        return None
    try:
        resolved_type = getattr(importlib.import_module(former.current(module)), kind, None)
    except ImportError:
        return None
    if not isinstance(resolved_type, type):
        return None
    is_supported = dataclasses.is_dataclass(resolved_type) or issubclass(
        resolved_type, Enum | tuple | CannotObserve
    )
    return cast("type", resolved_type) if is_supported else None


def find_instances[T](document: JSON, kind: type[T]) -> Iterator[T]:
    """Yield every value of a type or its subclasses in a document, at any depth."""
    if isinstance(document, list):
        for element in cast("list[JSON]", document):
            yield from find_instances(element, kind)
    elif isinstance(document, Mapping):
        mapping = cast("Mapping[str, JSON]", document)
        if _is_typed(mapping) and _is_subtype(str(mapping[_TYPE]), kind):
            decoded = decode(mapping)
            if isinstance(decoded, kind):
                yield decoded
        for child in mapping.values():
            yield from find_instances(child, kind)


def _is_subtype(name: str, kind: type) -> bool:
    resolved_type = _resolve_type(name)
    return resolved_type is not None and issubclass(resolved_type, kind)
