"""The files in which a repository keeps its settings, waivers and baseline: TOML with the version of its format."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from clusterspec import userfiles

LARGEST = 8 * 2**20
"""Bytes: a baseline of some 40,000 findings."""


class BadFile(ValueError):
    """Such a file is wrong; the message has all that is wrong with it, a line each."""


def toml(path: Path, shown: str, schema: int, limit: int = userfiles.LARGEST) -> tuple[dict[str, Any], str]:
    """The tables of a file without ``schema``, and its text; ``shown`` is its name in messages. Raises ``BadFile``."""
    try:
        document, text = userfiles.toml(path, limit=limit), userfiles.text(path, limit=limit)
    except userfiles.Unreadable as error:
        raise BadFile(f"{shown}: it is not TOML that can be read: {error}") from None
    except OSError as error:
        raise BadFile(f"{shown}: it cannot be opened: {error.strerror}") from None
    found = document.pop("schema", 1)
    if type(found) is not int or not 1 <= found <= schema:
        raise BadFile(f"{shown}: it has schema = {found!r}, and this version of clusterspec reads {schema}")
    return document, text
