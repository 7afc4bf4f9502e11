"""Format observed and expected values for assertion messages."""

from collections.abc import Mapping
from collections.abc import Set as AbstractSet
from typing import Any, cast

from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.describe import describe

_MAX_CHARACTERS = 8000


def format_value(value: object) -> str:
    """Return a value as plain text, without Python's brackets and quotes. An empty value becomes "none"."""
    match value:
        case None:
            text = ""
        case bool():
            text = "yes" if value else "no"
        case str():
            text = value
        case Mapping():
            entries = cast("Mapping[object, object]", value).items()
            text = "; ".join(f"{format_value(key)}: {format_value(entry)}" for key, entry in entries)
        case AbstractSet():
            text = ", ".join(sorted(map(format_value, cast("AbstractSet[object]", value))))
        case _ if hasattr(value, "_fields"):  # a named tuple is one value, such as a DNS record
            text = str(value)
        case list() | tuple():
            text = ", ".join(map(format_value, cast("list[object]", value)))
        case _:
            text = describe(value, _MAX_CHARACTERS)
    if len(text) > _MAX_CHARACTERS:
        return f"{redact_and_truncate(text, _MAX_CHARACTERS)} … ({len(text):,} characters)"
    return text or "none"


def describe_mismatch(subject: str, actual: Mapping[Any, object], expected: Mapping[Any, object]) -> str:
    """Return a message with the actual and the expected value of each key at which two mappings differ.

    Equal entries are omitted, because root cause analysis examines every host and object in the message.
    """
    differences = (
        f"{format_value(key)}: {_format_entry(actual, key)} (expected {_format_entry(expected, key)})"
        for key in {**actual, **expected}
        if key not in actual or key not in expected or actual[key] != expected[key]
    )
    return f"{subject}: {format_value('; '.join(differences))}"


def describe_set_mismatch(subject: str, actual: AbstractSet[object], expected: AbstractSet[object]) -> str:
    """Return a message with the missing and the unexpected members of a set."""
    differences = {"missing": expected - actual, "unexpected": actual - expected}
    parts = (f"{label} {format_value(members)}" for label, members in differences.items() if members)
    return f"{subject}: {'; '.join(parts)}"


def _format_entry(entries: Mapping[Any, object], key: object) -> str:
    return format_value(entries[key]) if key in entries else "no entry"
