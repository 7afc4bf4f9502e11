"""Repository rule: the repository's Helm charts can be rendered."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository


def check(repo: Repository) -> Iterator[Violation]:
    """Report charts that fail to render because of their own templates or values, not for lack of a cluster."""
    for unread in repo.unread:
        if unread.broken:
            expected = "a chart that `helm template` renders"
            yield Violation(
                unread.place, unread.object, unread.why, expected, cause=unread.cause, unread=unread
            )


DECISION = Decision(
    slug="charts-render",
    signs=r"\.Values\b",
    incident="chart-does-not-render",
    check=check,
)
