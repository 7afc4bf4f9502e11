"""Read a repository's settings, waivers and baseline files, which are TOML with a schema version."""

import difflib
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from clusterspec.core import userfiles
from clusterspec.core.state.formats import Format, Unreadable

MAX_FILE_BYTES = 8 * 2**20
"""Maximum file size in bytes, enough for a baseline of about 40,000 findings."""


class BadFile(ValueError):
    """A settings, waivers or baseline file is invalid. The message has one line per error."""


def read_versioned_toml(
    path: Path, shown: str, schema: Format, limit: int = userfiles.MAX_FILE_BYTES
) -> tuple[dict[str, Any], str]:
    """Read a TOML file. Return its content without the ``schema`` key, and its raw text. Raises ``BadFile``.

    `shown` is the file name in error messages, and `limit` is the maximum file size in bytes.
    """
    try:
        document = schema.current(userfiles.read_toml(path, limit=limit))
        text = userfiles.read_text(path, limit=limit)
    except Unreadable as error:
        raise BadFile(f"{shown} cannot be read: {error}") from None
    except userfiles.Unreadable as error:
        raise BadFile(f"{shown}: it cannot be read as TOML: {error}") from None
    except OSError as error:
        raise BadFile(f"{shown}: it cannot be opened: {error.strerror}") from None
    return document, text


def suggest_key(key: str, known: Sequence[str]) -> str:
    """Return a "did you mean" suffix with the closest known key, or "" if none is close."""
    return "".join(f"; did you mean {near}?" for near in difflib.get_close_matches(key[:100], known, n=1))
