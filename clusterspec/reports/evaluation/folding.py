"""Condenses long lists of findings: counts them by reason, groups similar ones, and samples each reason."""

import re
from collections import Counter
from collections.abc import Sequence

from clusterspec.reports.evaluation.digest import DigestEntry

MIN_ENTRIES_TO_FOLD = 10
"""Minimum number of entries for counting and grouping to apply."""
_NO_REASON = "other"
_NAME = re.compile(r"[\w.-]*\w")
_DIGITS = re.compile(r"\d+")


def count_by_reason(entries: Sequence[DigestEntry]) -> dict[str, int]:
    """Count the entries by reason, most frequent first. Short lists yield no counts."""
    return dict(Counter(map(_reason, entries)).most_common()) if len(entries) >= MIN_ENTRIES_TO_FOLD else {}


def group_similar(entries: Sequence[DigestEntry]) -> list[list[DigestEntry]]:
    """Group entries that differ only in their object, in order of first appearance."""
    groups: dict[object, list[DigestEntry]] = {}
    for number, entry in enumerate(entries):
        # Grouping would hide repository locations, and the failures listed under an unconfirmed cause.
        has_details = entry.places or (entry.cause.suspect and entry.observations)
        can_group = len(entries) >= MIN_ENTRIES_TO_FOLD and entry.cause.object and not has_details
        groups.setdefault(_make_similarity_key(entry) if can_group else number, []).append(entry)
    return list(groups.values())


def sample_by_reason(entries: Sequence[DigestEntry], most: int) -> list[DigestEntry]:
    """Select up to ``most`` entries, taking one of each reason in turn. The order is preserved."""
    reason_counts = Counter[str]()
    ranks: list[tuple[int, int]] = []
    for number, entry in enumerate(entries):
        reason_counts[_reason(entry)] += 1
        ranks.append((reason_counts[_reason(entry)], number))
    return [entries[number] for number in sorted(number for _, number in sorted(ranks)[:most])]


def _reason(entry: DigestEntry) -> str:
    return entry.reason or _NO_REASON


def _make_similarity_key(entry: DigestEntry) -> object:
    """Return a grouping key: the entry's text without its time, numbers, namespace and object name."""
    cause = entry.cause
    kind, _, namespaced_name = cause.object.partition(" ")
    namespace, _, name = namespaced_name.rpartition("/")

    def strip_specifics(word: re.Match[str]) -> str:
        if word[0] == name or word[0].startswith(f"{name}-") or _DIGITS.fullmatch(word[0]):
            return ""
        return ".".join(label for label in word[0].split(".") if label != namespace)

    texts = (_NAME.sub(strip_specifics, words) for words in (cause.message, cause.remediation, cause.change))
    flags = (bool(cause.affects), cause.suspect, cause.latent, cause.warning, entry.is_new)
    return kind, cause.reason, cause.revert, *texts, *flags
