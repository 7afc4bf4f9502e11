"""Which drills a night runs: those that are red, and of the others those whose turn was longest ago."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from pathlib import Path

from clusterspec import text
from clusterspec.health.backups import restores
from clusterspec.health.backups.restores import Drilled
from clusterspec.reports.model import Verdict
from clusterspec.state import locks
from clusterspec.state.formats import Format, Unreadable

FORMAT = Format("turn of drills")
_RED = (Verdict.FAIL.value, Verdict.UNKNOWN.value)


def taken(drills: Collection[str], known: Iterable[Drilled], number: int) -> list[str]:
    """Return the ids for one night. A red drill runs each night, or the next night would be green without a repair.

    An unsupported one has had its turn too, and so keeps no other waiting.
    """
    last = {drilled.scenario: drilled for drilled in known}
    red = sorted(name for name in drills if name in last and last[name].verdict in _RED)
    waiting = sorted(
        set(drills) - set(red), key=lambda name: (last[name].tried if name in last else "", name)
    )
    return [*red, *waiting[:number]]


def _file(out: Path, inventory: str) -> Path:
    return out / "nights" / f"{text.slug(inventory)}.drills.json"


def resting(out: Path, inventory: str, night: str) -> list[str] | None:
    """Return the drills that a night leaves out; None until `decide` was called for it."""
    try:
        document = FORMAT.read(_file(out, inventory), dict)
    except Unreadable:  # it is of use for one night only
        return None
    return document.get("resting") if document.get("night") == night else None


def decide(out: Path, inventory: str, night: str, drills: Collection[str], number: int) -> list[str]:
    """Return the drills that a night leaves out. Its first process decides for all, also for late ones.

    out: the folder of saved runs. inventory: the name of its file. Raises OSError.
    """
    file = _file(out, inventory)
    with locks.exclusive(file.with_suffix(".lock")):
        found = resting(out, inventory, night)
        if found is None:
            found = sorted(set(drills) - set(taken(drills, restores.every(out, inventory), number)))
            FORMAT.write(file, {"night": night, "resting": found})
    return found
