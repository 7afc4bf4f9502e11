"""Waivers: a file with known violations, each with a reason and an expiry date.

::

    schema = 1

    [[waiver]]
    rule = "versions-are-pinned"      # or "unread": the object is then a file, or a pattern of files
    object = "HelmRelease flux-system/reloader"
    reason = "its minor versions have never broken anything"
    expires = 2030-06-30

``object`` is the object of the violation; ``*`` and ``?`` match any text and any character. A waiver that has expired
or is not needed fails the run: it would hide the next violation.
"""

import fnmatch
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import date, datetime
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.repository import stored
from clusterspec.bootstrap.repository.baseline import Entry
from clusterspec.bootstrap.repository.values import FileLocation
from clusterspec.core.state.formats import Format

WAIVERS_FILE_NAME = "clusterspec-waivers.toml"
FORMAT = Format("file of waivers")
UNREAD_RULE = "unread"
CHANGE_RULES = ("data-is-kept", "fields-can-change")
"""The rules that compare two commits (``--against``).

Their waivers are needed for only one change, so they may remain unused until they expire.
"""
_KEYS = ("rule", "object", "reason", "expires")
_HEADER = re.compile(r"^\s*\[\[\s*[\"']?waiver[\"']?\s*\]\]")


@dataclass(frozen=True, slots=True)
class Waiver:
    """One waiver. ``place`` is its location in the waivers file."""

    place: FileLocation
    rule: str
    object: str
    reason: str
    expires: date


@dataclass(frozen=True, slots=True, order=True)
class WaiverProblem:
    """A waiver that must be changed, and why."""

    place: FileLocation
    object: str
    why: str

    def __str__(self) -> str:
        return f"{self.place}: the waiver of {self.object} {self.why}"


@dataclass(frozen=True, slots=True)
class Waivers:
    """All findings that are accepted and do not fail the check.

    Attributes:
        waivers: The entries of the waivers file.
        baseline: The number of occurrences of each finding in the baseline file, which records existing findings.
        excluded: Glob patterns of files whose findings are ignored.
        earlier: The number of occurrences of each finding in the ``--against`` commit, by ``baseline.make_entry``.
    """

    waivers: tuple[Waiver, ...] = ()
    baseline: Mapping[Entry, int] = field(default_factory=dict[Entry, int], compare=False)
    excluded: tuple[str, ...] = ()
    earlier: Mapping[Entry, int] = field(default_factory=dict[Entry, int], compare=False)

    def of_finding(self, rule: str, name: str) -> Waiver | None:
        """Return the waiver that covers a rule's violation by the named object, if any."""
        matching = (waiver for waiver in self.waivers if waiver.rule == rule)
        return next((waiver for waiver in matching if fnmatch.fnmatchcase(name, waiver.object)), None)

    def problems(
        self, used: Iterable[Waiver], known: Iterable[str], today: date
    ) -> tuple[WaiverProblem, ...]:
        """Return the waivers that are expired, unused, or name an unknown rule."""
        return tuple(sorted(self._find_problems(frozenset(used), frozenset(known), today)))

    def _find_problems(
        self, used: frozenset[Waiver], known: frozenset[str], today: date
    ) -> Iterator[WaiverProblem]:
        for waiver in self.waivers:
            name = f"{waiver.rule} for {waiver.object}"
            if waiver.rule not in (UNREAD_RULE, *CHANGE_RULES, *known):
                yield WaiverProblem(waiver.place, name, "names a rule that does not exist")
            elif waiver.expires < today:
                yield WaiverProblem(
                    waiver.place,
                    name,
                    f"expired on {waiver.expires}: fix the violation, or extend the waiver",
                )
            elif waiver not in used and waiver.rule not in CHANGE_RULES:
                yield WaiverProblem(waiver.place, name, "is not needed any more: remove it")


def load(path: Path, shown: str) -> Waivers:
    """Read a file of waivers; ``shown`` is its name in messages. Raises ``stored.BadFile``."""
    document, text = stored.read_versioned_toml(path, shown, FORMAT)
    lines = [number for number, line in enumerate(text.split("\n"), 1) if _HEADER.match(line)]
    errors = [
        f"{shown}: the key {key!r} is not known{stored.suggest_key(key, ['waiver'])}"
        for key in document
        if key != "waiver"
    ]
    tables = document.get("waiver", [])
    if (
        not isinstance(tables, list)
        or len(lines) != len(tables)
        or not all(isinstance(entry, dict) for entry in tables)
    ):
        raise stored.BadFile(f"{shown}: each waiver must be a [[waiver]] table")
    waivers: list[Waiver] = []
    for line_number, table in zip(lines, tables, strict=True):
        if table_errors := list(_validate_waiver(table)):
            errors += [f"{shown}:{line_number}: {error}" for error in table_errors]
        else:
            waivers.append(Waiver(FileLocation(shown, line_number), **table))
    if errors:
        raise stored.BadFile("\n".join(errors))
    return Waivers(tuple(waivers))


def _validate_waiver(table: dict[str, Any]) -> Iterator[str]:
    for key in table:
        if key not in _KEYS:
            yield f"the key {key!r} is not known; a waiver has {', '.join(_KEYS)}{stored.suggest_key(key, _KEYS)}"
    for key in _KEYS[:-1]:
        if not isinstance(table.get(key), str) or not table[key].strip():
            yield f"{key!r} is missing, or is not a string"
    expires = table.get("expires")
    if not isinstance(expires, date) or isinstance(expires, datetime):
        yield "'expires' is missing, or is not a date (2030-06-30)"
