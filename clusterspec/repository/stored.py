"""The files in which a repository keeps its settings, waivers and baseline: TOML with the version of its format."""

from __future__ import annotations

import difflib
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from clusterspec import userfiles
from clusterspec.state.formats import Format, Unreadable

LARGEST = 8 * 2**20
"""Bytes: a baseline of some 40,000 findings."""


class BadFile(ValueError):
    """Such a file is wrong; the message has all that is wrong with it, a line each."""


def toml(
    path: Path, shown: str, schema: Format, limit: int = userfiles.LARGEST
) -> tuple[dict[str, Any], str]:
    """The tables of a file without ``schema``, and its text; ``shown`` is its name in messages. Raises ``BadFile``."""
    try:
        document, text = schema.current(userfiles.toml(path, limit=limit)), userfiles.text(path, limit=limit)
    except Unreadable as error:
        raise BadFile(f"{shown} cannot be read: {error}") from None
    except userfiles.Unreadable as error:
        raise BadFile(f"{shown}: it is not TOML that can be read: {error}") from None
    except OSError as error:
        raise BadFile(f"{shown}: it cannot be opened: {error.strerror}") from None
    return document, text


def meant(key: str, known: Sequence[str]) -> str:
    """The end of a complaint about an unknown key: the most similar one, if there is any."""
    return "".join(f"; did you mean {near}?" for near in difflib.get_close_matches(key[:100], known, n=1))
