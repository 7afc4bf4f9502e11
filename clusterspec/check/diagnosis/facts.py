"""Encodes probe results as JSON for the run record, and decodes them back to their original types.

A dataclass, named tuple or enum becomes ``{"type": "StorageClass", "fields": {...}}``; `fact_types` finds the class
again. Other values become plain JSON. Fields with ``repr=False`` may hold secrets, so their values are not stored. For
a bytes value, only the length and SHA-256 digest are stored, and decoding returns the digest. A `Finding` is stored in
its serializable form, `Cause`.

A value whose type has changed or no longer exists decodes to None, so that old records always load.
"""

import dataclasses
import hashlib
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

from clusterspec.check.diagnosis import fact_types
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.reports.record import codec
from clusterspec.reports.record.causes import cause_to_finding, finding_to_cause
from clusterspec.reports.record.model import Cause

JSON = Any
"""Dicts with string keys, lists, strings, numbers, booleans, None."""
_TYPE, _FIELDS = "type", "fields"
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
            return _tag_with_type(Finding, codec.to_json(finding_to_cause(value)))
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
    return {_TYPE: fact_types.get_stored_name(kind), _FIELDS: fields}


def _encode_fields(value: Any, depth: int) -> Iterator[tuple[str, JSON]]:
    for field in dataclasses.fields(value):
        if field.repr:
            yield field.name, encode(getattr(value, field.name), depth)
        elif fact_types.is_required(field):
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
    kind = fact_types.find_class(name, frozenset(fields))
    if kind is None:
        return None
    try:
        if issubclass(kind, Enum):
            return kind(fields.get("value"))
        if issubclass(kind, CannotObserve):
            return kind(*(fields[field_name] for field_name in _CANNOT_OBSERVE_FIELDS))
        if issubclass(kind, Finding):
            return cause_to_finding(_get_adapter(Cause).validate_python(fields))
        if issubclass(kind, Ref | Evidence):
            return cast("Any", kind)(**fields)
        return _get_adapter(cast("Any", kind)).validate_python(fields)
    except ValidationError, PydanticUserError, NameError, ValueError, TypeError, KeyError:
        return None


@cache
def _get_adapter(kind: type) -> TypeAdapter[Any]:
    return TypeAdapter(kind)


def _iter_typed(document: JSON) -> Iterator[Mapping[str, JSON]]:
    if isinstance(document, list):
        for element in cast("list[JSON]", document):
            yield from _iter_typed(element)
    elif isinstance(document, Mapping):
        mapping = cast("Mapping[str, JSON]", document)
        if _is_typed(mapping) and isinstance(mapping[_FIELDS], Mapping):
            yield mapping
        for child in mapping.values():
            yield from _iter_typed(child)


def _find_class(typed: Mapping[str, JSON]) -> type | None:
    return fact_types.find_class(str(typed[_TYPE]), frozenset(typed[_FIELDS]))


def list_types(document: JSON) -> set[type]:
    """Return the class of every value in a document, at any depth."""
    return {kind for typed in _iter_typed(document) if (kind := _find_class(typed))}


def find_instances[T](document: JSON, kind: type[T]) -> Iterator[T]:
    """Yield every value of a type or its subclasses in a document, at any depth."""
    for typed in _iter_typed(document):
        if issubclass(_find_class(typed) or object, kind) and isinstance(decoded := decode(typed), kind):
            yield decoded


def has_outdated_types(document: JSON) -> bool:
    """Whether another release has recorded a value that this one cannot decode."""
    return any(
        fact_types.upgrade_name(str(typed[_TYPE])) not in {fact_types.OTHER, "bytes", "dict"}
        and decode(typed) is None
        for typed in _iter_typed(document)
    )
