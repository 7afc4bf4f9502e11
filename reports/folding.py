"""Many findings at a glance: a count for each reason, equal findings as one, and no reason behind another's crowd."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence

from clusterspec.reports.digest import Entry

MANY = 10
"""From so many entries on, they are counted and folded."""
_NO_REASON = "other"
_NAME = re.compile(r"[\w.-]*\w")
_DIGITS = re.compile(r"\d+")


def counts(entries: Sequence[Entry]) -> dict[str, int]:
    """Return how many entries have each reason, the most frequent first; nothing for a few."""
    return dict(Counter(map(_reason, entries)).most_common()) if len(entries) >= MANY else {}


def folded(entries: Sequence[Entry]) -> list[list[Entry]]:
    """Return the groups of entries that differ only in their objects, in the order of their first ones."""
    groups: dict[object, list[Entry]] = {}
    for number, entry in enumerate(entries):
        has_details = entry.places or (entry.cause.suspect and entry.observations)
        can_fold = len(entries) >= MANY and entry.cause.object and not has_details
        groups.setdefault(_likeness(entry) if can_fold else number, []).append(entry)
    return list(groups.values())


def varied(entries: Sequence[Entry], most: int) -> list[Entry]:
    """Return at most so many, in their order. Each reason gets its first one before any gets its second."""
    seen = Counter[str]()
    turns: list[tuple[int, int]] = []
    for number, entry in enumerate(entries):
        seen[_reason(entry)] += 1
        turns.append((seen[_reason(entry)], number))
    return [entries[number] for number in sorted(number for _, number in sorted(turns)[:most])]


def _reason(entry: Entry) -> str:
    return entry.reason or _NO_REASON


def _likeness(entry: Entry) -> object:
    """All that is printed of it, without its time, its counts, and the names of its own namespace and object."""
    cause = entry.cause
    kind, _, place = cause.object.partition(" ")
    namespace, _, name = place.rpartition("/")

    def unless_own(word: re.Match[str]) -> str:
        if word[0] == name or word[0].startswith(f"{name}-") or _DIGITS.fullmatch(word[0]):
            return ""
        return ".".join(label for label in word[0].split(".") if label != namespace)

    texts = (_NAME.sub(unless_own, words) for words in (cause.message, cause.remediation, cause.change))
    marks = (bool(cause.affects), cause.suspect, cause.latent, cause.warning, entry.is_new)
    return kind, cause.reason, cause.revert, *texts, *marks
