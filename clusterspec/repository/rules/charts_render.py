"""The repository's Helm charts can be rendered."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.repository.decision import Decision, Violation
from clusterspec.repository.repository import Repository


def check(repo: Repository) -> Iterator[Violation]:
    """Charts that Helm refuses by their own text and values, and not for what only a cluster has."""
    for unread in repo.unread:
        if unread.broken:
            wanted = "a chart that `helm template` renders"
            yield Violation(
                unread.place, unread.object, unread.why, wanted, cause=unread.cause, unread=unread
            )


DECISION = Decision(
    slug="charts-render",
    signs=r"\.Values\b",
    incident="chart-does-not-render",
    check=check,
)
