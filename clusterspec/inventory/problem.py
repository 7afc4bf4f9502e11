"""An error that the user can correct."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from clusterspec import formats


class Problem(Exception):
    """An error that the user can correct; it is printed without a traceback.

    ``says`` states what is wrong; ``change`` states how to correct it. Neither contains a secret.
    """

    def __init__(self, says: str, change: str) -> None:
        super().__init__(says, change)
        self.says = says
        self.change = change

    def __str__(self) -> str:
        return f"{self.says}\n  to do: {self.change}" if self.change else self.says


class Refusal(Problem):
    """Nothing was done on purpose: consent is missing, it is another cluster, or another run is in progress."""


def readable(file: Path, document: Mapping[str, Any], newest: int) -> None:
    """Raise Problem if what a file contains has a newer version than this release knows."""
    try:
        formats.require(document, newest)
    except formats.Unknown as error:
        raise Problem(
            f"{file} cannot be read: {error}", "use the release that wrote it, or a later one"
        ) from None
