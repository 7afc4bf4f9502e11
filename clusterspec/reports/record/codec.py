"""Converts the records of ``reports.record.model`` to JSON values and back."""

import dataclasses
import json
import math
import re
from collections.abc import Callable, Mapping
from enum import Enum
from functools import cache
from typing import Any

from pydantic import TypeAdapter, ValidationError

from clusterspec.core.state.formats import VERSION_KEY, Format, Unreadable
from clusterspec.reports.record.model import SCHEMA, Run

FORMAT = Format("run", SCHEMA)
_SURROGATE = re.compile("[\ud800-\udfff]")


class Malformed(ValueError):
    """The data is not a record of this kind. The message names the field and what was expected there."""


def to_json(value: Any) -> Any:
    """A record as JSON values: dicts, lists, strings, finite numbers, booleans, None."""
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, float):
        # JSON has neither NaN nor infinity; such a duration is not known.
        return value if math.isfinite(value) else 0.0
    if isinstance(value, str | int) or value is None:
        return str(value) if isinstance(value, str) else value  # xdist cannot send str subclasses
    if isinstance(value, Mapping):
        return {str(key): to_json(item) for key, item in value.items()}  # pyright: ignore[reportUnknownVariableType, reportUnknownArgumentType]
    if isinstance(value, tuple | list):
        return [to_json(item) for item in value]  # pyright: ignore[reportUnknownVariableType]
    return {name: to_json(getattr(value, name)) for name in value.__dataclass_fields__}


def from_json[T](kind: type[T], data: object) -> T:
    """Build a record of the type ``kind`` from the output of ``to_json``, or from JSON bytes.

    A missing field takes its default and an unknown field is ignored, so that a newer run of the same schema
    stays readable. Raises ``Malformed`` for anything else.
    """
    document = data if isinstance(data, bytes) else _serialize(data)
    try:
        result: T = _get_adapter(kind).validate_json(document, strict=True)
    except ValidationError as error:
        if kind is Run:
            _reject_newer_schema(document)
        first_error = error.errors(include_url=False)[0]
        field_path = ".".join(map(str, (kind.__name__, *first_error["loc"])))
        raise Malformed(f"{field_path}: {first_error['msg']}") from None
    if isinstance(result, Run) and result.schema > SCHEMA:
        _reject_newer_schema(document)
    return result


def _reject_newer_schema(document: str | bytes) -> None:
    """Raise Malformed if the run has a newer schema, which explains more than a field error would."""
    try:
        version = json.loads(document)[VERSION_KEY]
        if type(version) is int:
            FORMAT.current({VERSION_KEY: version})
    except Unreadable as error:
        raise Malformed(f"the run{str(error).removeprefix('it')}") from None
    except ValueError, LookupError, TypeError:
        return


def _serialize(data: object) -> str:
    # pydantic refuses lone surrogates, which stand for undecodable bytes in the output of programs.
    document = json.dumps(data, ensure_ascii=False, allow_nan=False)
    return _SURROGATE.sub(lambda match: f"\\\\u{ord(match[0]):x}", document)


@cache
def _get_adapter[T](kind: type[T]) -> TypeAdapter[T]:
    return TypeAdapter(kind)


def map_text[T](
    value: T,
    change: Callable[[str], str],
    *,
    facts: Callable[[Any], Any],
    spare: frozenset[str] = frozenset(),
) -> T:
    """Return a copy of a record with ``change`` applied to all its strings, for example to redact secrets.

    ``facts`` transforms each field named ``fact``, which holds arbitrary JSON data. Enum values and the string fields
    named in ``spare`` are unchanged. NaN and infinity become 0, as in ``to_json``.
    """

    def convert(part: Any) -> Any:
        if isinstance(part, str):
            return change(part)
        if isinstance(part, Enum | int | float) or part is None:
            return to_json(part) if type(part) is float else part
        if isinstance(part, Mapping):
            return {change(str(key)): convert(item) for key, item in part.items()}  # pyright: ignore[reportUnknownVariableType, reportUnknownArgumentType]
        if isinstance(part, tuple):
            return tuple(convert(item) for item in part)  # pyright: ignore[reportUnknownVariableType]
        changed: dict[str, Any] = {}
        for name in part.__dataclass_fields__:
            field_value = getattr(part, name)
            if field_value is None or (name in spare and isinstance(field_value, str)):
                continue
            changed[name] = facts(to_json(field_value)) if name == "fact" else convert(field_value)
        return dataclasses.replace(part, **changed)

    return convert(value)
