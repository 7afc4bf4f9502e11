"""Repository rule: Kustomizations use either wait or healthChecks."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import apply_order
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.core.text import pluralize


def check(repo: Repository) -> Iterator[Violation]:
    """Report Kustomizations whose healthChecks Flux ignores because ``wait: true`` is set."""
    for cluster in repo.clusters:
        for kustomization in cluster.kustomizations:
            if kustomization.wait and kustomization.health_checks:
                count = len(kustomization.health_checks)
                yield Violation(
                    kustomization.object.at("spec", "healthChecks"),
                    str(kustomization),
                    f"wait: true makes Flux ignore its {pluralize(count, 'health check')}",
                    "wait without healthChecks, or healthChecks without wait",
                )


DECISION = Decision(
    slug="wait-or-health-checks",
    of_flux=True,  # Checks only objects that Flux applies.
    signs="healthChecks",
    incident="inert-health-checks",
    applies=apply_order.why_not_applicable,
    check=check,
    optional=True,
)
