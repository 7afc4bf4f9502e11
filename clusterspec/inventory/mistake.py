"""The type of an inventory check, and of the mistakes that it finds."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple


class Mistake(NamedTuple):
    """One error, without the name of its file."""

    key: str
    found: str
    allowed: str

    @property
    def section(self) -> str:
        """The section of the key; for a key of the document itself, that key."""
        return self.key.partition(".")[0].partition("[")[0]


class Check(NamedTuple):
    """A validation that compares inventory sections.

    The check is skipped if a section in ``whole`` has an invalid item, because counting or searching a partial list
    would report false errors.
    """

    compare: Callable[..., Iterator[Mistake]]
    sections: tuple[str, ...]
    whole: tuple[str, ...] = ()
