"""Known causes of a bootstrap that does not finish, and of a destroy that is incomplete."""

from __future__ import annotations

from clusterspec.diagnosis.chapters import gitops
from clusterspec.diagnosis.chapters.bootstrap import Observations
from clusterspec.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    contradicted,
    contradicted_in,
    of,
    within,
)
from clusterspec.diagnosis.snapshot import value_or


def _circle(evidence: Evidence) -> list[str]:
    """The dependencies have a cycle."""
    built, flux = evidence.snapshot(Observations), evidence.snapshot(gitops.Observations)
    needs = value_or(built.needs, None) if built else None
    of_flux = [f"Kustomization {each}" for each in gitops.cycle(flux)] if flux else []
    return [*dict.fromkeys(of_flux or (needs.cycle[:1] if needs else ()))]


KNOWN_ISSUES = of(
    "*",
    KnownIssue(
        slug="dependson-cycle",
        symptom='Many Kustomizations stay at "dependency not ready".',
        cause="It is part of a cycle of dependencies, in which nothing can start first.",
        remediation="Remove one dependency of the cycle, or split a Kustomization into an early and a late part.",
        matches=contradicted_in("cycle"),
        finds=_circle,
        is_structural=True,
        about=("bootstrap/order", "units-start-after-their-needs", "decision-dependencies-acyclic"),
        reproduce="clusterspec lab run --profile conformance --fault needs_itself",
    ),
    KnownIssue(
        slug="timeout-race",
        symptom="A unit or Kustomization fails at its timeout, and its pods are ready soon after.",
        cause="The timeout is shorter than the normal start takes.",
        remediation="Wait longer, and fail early only on a definite error.",
        matches=contradicted,
        finds=within(gitops.Observations, gitops.hasty),
        about=("units-converge-without-help", "decision-timeouts-nest"),
        reproduce="clusterspec lab run --profile conformance --fault timeout_too_short",
    ),
    inspection="Run `flux get kustomizations -A`.",
)
