"""Repository rule: every object that a manifest refers to exists."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import applied_objects, delivered, paths
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.repository import Repository
lazy from clusterspec.bootstrap.repository.analysis.unresolved import ReferenceChecker


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report references to folders, objects, keys, ports and listeners that nothing defines or could create."""
    yield from paths.find_wrong_paths(repo)
    yield from delivered.find_missing_content(repo)
    for applied in applied_objects.applied_by_cluster(repo):
        yield from ReferenceChecker(repo, applied).findings()


DECISION = Decision(
    slug="targets-exist",
    signs=r"Refs?\b|(?:secret|claim|Class|Account)Name|backend|configMap|valuesFrom",
    incident="reference-to-nothing",
    applies=lambda repo: "" if repo.objects or repo.releases else "this repository deploys no objects",
    only_where_read=True,
    check=check,
)
