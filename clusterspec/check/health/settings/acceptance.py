"""Match findings against ``[[accepted]]`` entries, each of which has a justification and an expiry date."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import date
from functools import cache
from typing import Protocol

from clusterspec.core.findings import catalogue
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Rule

ACCEPTED_LABEL = "an accepted finding"
"""The observation name under which a run records an accepted finding."""


class Acceptance(Protocol):
    """An ``[[accepted]]`` entry in the inventory."""

    @property
    def object(self) -> str:
        """The object as findings print it, such as "Deployment shop/wiki". ``*`` matches any text."""
        ...

    @property
    def finding(self) -> str:
        """The finding's reason, such as "CrashLoopBackOff". ``*`` matches any text."""
        ...

    @property
    def reason(self) -> str:
        """The justification for accepting the finding."""
        ...

    @property
    def expires(self) -> date:
        """The last day on which the entry applies."""
        ...


@dataclass(frozen=True)
class Sorted[F: Finding]:
    """Findings grouped by their effect on the verdict.

    Attributes:
        open: findings that fail the check.
        accepted: accepted findings, each with its justification and expiry date as text.
        warnings: findings that are shown but do not fail the check.
        matched: the label of each entry that matched a finding, including expired entries.

    """

    open: tuple[F, ...]
    accepted: tuple[tuple[F, str], ...] = ()
    warnings: tuple[F, ...] = ()
    matched: frozenset[str] = frozenset()


def describe_entry(entry: Acceptance) -> str:
    """Return the name of an entry: "Deployment shop/*: CrashLoopBackOff"."""
    return f"{' '.join(entry.object.split())}: {entry.finding}"


@cache
def _split_pattern(pattern: str) -> list[str]:
    return " ".join(pattern.split()).split("*")


def _matches_pattern(text: str, pattern: str) -> bool:
    """Whether text matches a ``*`` pattern. Taking each piece's first occurrence avoids backtracking."""
    first, *rest = _split_pattern(pattern)
    if not rest or not text.startswith(first):
        return text == first and not rest
    position = len(first)
    for piece in rest[:-1]:
        if (position := text.find(piece, position)) < 0:
            return False
        position += len(piece)
    return text.endswith(rest[-1], position)


def find_matching_entries(
    subject: str, reason: str, acceptances: Iterable[Acceptance], rule: Rule | None = None, slug: str = ""
) -> list[Acceptance]:
    """Return the entries that match a finding, the latest expiry date first.

    `subject` is the finding's object, such as "Deployment shop/wiki". An entry may name the `reason`, any name of
    the `rule` (by default looked up from `reason`), or `slug`, the id of the corresponding known issue.
    """
    entries = [entry for entry in acceptances if _matches_pattern(subject, entry.object)]
    if not entries:
        return []
    reasons = catalogue.list_names(reason, rule, slug)
    entries = [entry for entry in entries if any(_matches_pattern(name, entry.finding) for name in reasons)]
    return sorted(entries, key=lambda entry: entry.expires, reverse=True)


def describe_acceptance(entry: Acceptance) -> str:
    """Return an entry's expiry date and justification as one line."""
    return f"accepted until {entry.expires}: {entry.reason}"


def apply_acceptances[F: Finding](
    findings: Iterable[F], acceptances: Iterable[Acceptance], today: date
) -> Sorted[F]:
    """Separate accepted findings from open ones. An expired acceptance is noted in the open finding."""
    acceptances = tuple(acceptances)
    still_open: list[F] = []
    accepted: list[tuple[F, str]] = []
    matched = set[str]()
    for finding in findings:
        entries = find_matching_entries(
            str(finding.object), finding.reason, acceptances, finding.rule, finding.slug
        )
        matched.update(map(describe_entry, entries))
        if not entries:
            still_open.append(finding)
        elif entries[0].expires < today:
            message = f"{finding.message} (accepted only until {entries[0].expires})"
            still_open.append(replace(finding, message=message))
        else:
            accepted.append((finding, describe_acceptance(entries[0])))
    return Sorted(tuple(still_open), tuple(accepted), matched=frozenset(matched))
