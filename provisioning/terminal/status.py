"""A snapshot of a command's progress."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Row:
    """Work in progress, its seconds so far, and what it waits for."""

    what: str
    seconds: float
    detail: str


@dataclass(frozen=True, slots=True)
class Status:
    """The state at one moment. done: from 0 to 1, None if it is not known. rows: the oldest first."""

    stage: str
    count: str
    elapsed: float
    left: str
    done: float | None
    rows: tuple[Row, ...]

    def __str__(self) -> str:
        return f"{self.stage}: {', '.join(filter(None, (self.count, self.left)))}".removesuffix(": ")


def minutes(seconds: float) -> str:
    """Format seconds as minutes and seconds, such as ``12:05``."""
    return "{}:{:02d}".format(*divmod(int(seconds), 60))
