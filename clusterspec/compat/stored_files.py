"""Backward compatibility: old helpers that write stored files and check their format version.

Callers used to pass the newest supported version as a number. The current code describes each type of file with a
`Format` object, so these helpers build a `Format` from that number.
"""

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from clusterspec.state import atomic
from clusterspec.state.formats import Format


def _format(newest: int) -> Format:
    """Return a `Format` that accepts versions 1 to `newest`, with migrations that change nothing."""
    return Format("file", newest, migrations=dict.fromkeys(range(1, newest), dict))


def require(document: Mapping[str, Any], newest: int) -> None:
    """Raise Unreadable unless the document has one of the versions from 1 to ``newest``."""
    _format(newest).current(document)


def readable(file: Path, document: Mapping[str, Any], newest: int) -> None:
    """Raise `UserError` if `document`, the parsed content of `file`, has a version later than `newest`."""
    from clusterspec.inventory.problem import reject_unreadable_files  # noqa: PLC0415 - `repository` needs no inventory

    with reject_unreadable_files():
        _format(newest).current(document, file)


def write_unchecked(path: Path, data: bytes) -> None:
    """Write a file atomically."""
    atomic.write(path, data)


def taking_a_version(toml: Callable[..., Any]) -> Callable[..., Any]:
    """Let ``repository.stored.read_versioned_toml`` accept the number of the newest version in place of a format."""

    def call(path: Path, shown: str, schema: Format | int, *given: Any, **named: Any) -> Any:
        return toml(path, shown, _format(schema) if isinstance(schema, int) else schema, *given, **named)

    return call
