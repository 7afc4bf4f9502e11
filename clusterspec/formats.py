"""The versions of stored formats: each file has the key ``schema``, and one without it has version 1."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

KEY = "schema"


class Unknown(ValueError):
    """A file has a version that this release cannot read. The message completes "FILE cannot be read: "."""


def require(document: Mapping[str, Any], newest: int) -> None:
    """Raise Unknown unless the document has one of the versions from 1 to ``newest``."""
    version = document.get(KEY, 1)
    if type(version) is not int or version < 1:
        raise Unknown(f"its {KEY} is not a whole number from 1")
    if version > newest:
        raise Unknown(f"it has {KEY} {version}; this version reads up to {newest}: upgrade clusterspec")
