"""The charts of the repository can be rendered."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.repository.repository import Repository
from clusterspec.repository.rule import Finding, Rule


def check(repo: Repository) -> Iterator[Finding]:
    """Charts that Helm refuses by their own text and values, and not for what only a cluster has."""
    for unread in repo.unread:
        if unread.broken:
            wanted = "a chart that `helm template` renders"
            yield Finding(unread.place, unread.object, unread.why, wanted, cause=unread.cause, unread=unread)


RULE = Rule(
    slug="charts-render",
    signs=r"\.Values\b",
    incident="chart-does-not-render",
    check=check,
)
