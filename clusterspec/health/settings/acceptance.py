"""Findings can be accepted, by object and reason or by patterns of them, with a reason and an end date."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import date
from functools import cache
from typing import Generic, Protocol, TypeVar

from clusterspec.findings import catalogue
from clusterspec.findings.finding import Finding
from clusterspec.findings.rule import Rule

ACCEPTED = "an accepted finding"
"""The name of its observation in the record of a run."""
F = TypeVar("F", bound=Finding)


class Acceptance(Protocol):
    """A table ``[[accepted]]`` of an inventory."""

    @property
    def object(self) -> str:
        """As a finding prints it: "Deployment shop/wiki". A ``*`` stands for any text."""
        ...

    @property
    def finding(self) -> str:
        """The reason of the finding: "CrashLoopBackOff"; likewise."""
        ...

    @property
    def reason(self) -> str:
        """Why the owner accepts it."""
        ...

    @property
    def expires(self) -> date:
        """The last day on which it is accepted."""
        ...


@dataclass(frozen=True)
class Sorted(Generic[F]):
    """Findings by what they mean for a verdict.

    Attributes:
        open: what counts.
        accepted: each with why and until when, as a line of text.
        warnings: what is shown and does not count.
        matched: the `label` of each entry that has matched a finding, also after its date.

    """

    open: tuple[F, ...]
    accepted: tuple[tuple[F, str], ...] = ()
    warnings: tuple[F, ...] = ()
    matched: frozenset[str] = frozenset()


def label(entry: Acceptance) -> str:
    """Return the name of an entry: "Deployment shop/*: CrashLoopBackOff"."""
    return f"{' '.join(entry.object.split())}: {entry.finding}"


@cache
def _pieces(pattern: str) -> list[str]:
    return " ".join(pattern.split()).split("*")


def _fits(text: str, pattern: str) -> bool:
    """The first place of each piece is as good as any later one, so nothing is tried twice."""
    first, *rest = _pieces(pattern)
    if not rest or not text.startswith(first):
        return text == first and not rest
    position = len(first)
    for piece in rest[:-1]:
        if (position := text.find(piece, position)) < 0:
            return False
        position += len(piece)
    return text.endswith(rest[-1], position)


def matching(
    subject: str, reason: str, acceptances: Iterable[Acceptance], rule: Rule | None = None, slug: str = ""
) -> list[Acceptance]:
    """Return the entries that match an object and any name of its finding, the latest expiry first.

    rule: by default the one that has this reason. slug: identifies the known issue, if the finding is one.
    """
    entries = [entry for entry in acceptances if _fits(subject, entry.object)]
    if not entries:
        return []
    reasons = catalogue.list_names(reason, rule, slug)
    entries = [entry for entry in entries if any(_fits(name, entry.finding) for name in reasons)]
    return sorted(entries, key=lambda entry: entry.expires, reverse=True)


def why_accepted(entry: Acceptance) -> str:
    """Return why and until when, as a line of text."""
    return f"accepted until {entry.expires}: {entry.reason}"


def accept(found: Iterable[F], acceptances: Iterable[Acceptance], today: date) -> Sorted[F]:
    """Set apart the accepted findings. One whose acceptance has ended is open, and its message says so."""
    acceptances = tuple(acceptances)
    still_open: list[F] = []
    accepted: list[tuple[F, str]] = []
    matched = set[str]()
    for finding in found:
        entries = matching(str(finding.object), finding.reason, acceptances, finding.rule, finding.slug)
        matched.update(map(label, entries))
        if not entries:
            still_open.append(finding)
        elif entries[0].expires < today:
            message = f"{finding.message} (accepted only until {entries[0].expires})"
            still_open.append(replace(finding, message=message))
        else:
            accepted.append((finding, why_accepted(entries[0])))
    return Sorted(tuple(still_open), tuple(accepted), matched=frozenset(matched))
