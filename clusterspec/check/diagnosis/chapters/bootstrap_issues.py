"""Known causes of a bootstrap that does not finish, and of a destroy that is incomplete."""

from clusterspec.check.diagnosis.chapters import gitops
from clusterspec.check.diagnosis.chapters.bootstrap import Observations
from clusterspec.check.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    define_issues,
    find_in_snapshot,
    has_violation,
    match_violation,
)
from clusterspec.check.diagnosis.snapshot import value_or


def _find_dependency_cycle(evidence: Evidence) -> list[str]:
    """Return the objects to report for a dependency cycle, preferring Flux Kustomizations."""
    bootstrap, flux = evidence.snapshot(Observations), evidence.snapshot(gitops.Observations)
    dependency_graph = value_or(bootstrap.needs, None) if bootstrap else None
    flux_cycle = [f"Kustomization {name}" for name in gitops.find_dependency_cycle(flux)] if flux else []
    return [*dict.fromkeys(flux_cycle or (dependency_graph.cycle[:1] if dependency_graph else ()))]


KNOWN_ISSUES = define_issues(
    "*",
    KnownIssue(
        slug="dependson-cycle",
        symptom='Many Kustomizations stay at "dependency not ready".',
        cause="The object is part of a dependency cycle, so nothing in the cycle can start first.",
        matches=match_violation("cycle"),
        finds=_find_dependency_cycle,
        is_structural=True,
        about=("bootstrap/order", "units-start-after-their-needs", "decision-dependencies-acyclic"),
        reproduce="clusterspec lab run --profile conformance --fault needs_itself",
    ),
    KnownIssue(
        slug="timeout-race",
        symptom="A bootstrap unit or Kustomization times out, but its pods become ready soon afterwards.",
        observation="The Kustomization's health check failed, but all its workloads are ready now.",
        cause="The timeout is shorter than a normal startup.",
        matches=has_violation,
        finds=find_in_snapshot(gitops.Observations, gitops.find_premature_timeouts),
        about=("units-converge-without-help", "decision-timeouts-nest"),
        reproduce="clusterspec lab run --profile conformance --fault timeout_too_short",
    ),
    inspection="Run `flux get kustomizations -A`.",
)
