"""Known causes of a bootstrap that does not finish, and of a destroy that is incomplete."""

from __future__ import annotations

from clusterspec.diagnosis.chapters import gitops
from clusterspec.diagnosis.chapters.bootstrap import Snapshot
from clusterspec.diagnosis.known_issue import KnownIssue, contradicted, contradicted_in, either, on
from clusterspec.diagnosis.snapshot import value_or


def _circle(snapshot: Snapshot) -> bool:
    """The dependencies have a cycle."""
    needs = value_or(snapshot.needs, None)
    return needs is not None and bool(needs.cycle)


KNOWN_ISSUES = (
    KnownIssue(
        slug="dependson-cycle",
        symptom='Many Kustomizations stay at "dependency not ready".',
        cause="Their dependsOn has a cycle.",
        remediation="Split a Kustomization of the cycle: early dependencies in one part, late ones in another.",
        matches=either(
            contradicted_in("cycle"), on(Snapshot, _circle), on(gitops.Snapshot, gitops.has_cycle)
        ),
        about=("bootstrap/order", "units-start-after-their-needs", "decision-dependencies-acyclic"),
        reproduce="clusterspec lab run --profile conformance --fault needs_itself",
    ),
    KnownIssue(
        slug="gate-wrong-names",
        symptom="The bootstrap fails or waits although all workloads are ready.",
        cause="The gate waits for a workload or an address that does not exist.",
        remediation="Derive the gate from the applied manifests.",
        matches=contradicted,
        about=("bootstrap/*", "units-converge-without-help", "decision-gates-wait-for-existing"),
        unproven="Only the owner's repository shows it; the fixtures of its rule prove it.",
    ),
    KnownIssue(
        slug="timeout-race",
        symptom="A unit or Kustomization fails at its timeout, and its pods are ready soon after.",
        cause="The timeout is shorter than the normal start takes.",
        remediation="Wait longer, and fail early only on a definite error.",
        matches=either(contradicted, on(gitops.Snapshot, gitops.was_hasty)),
        about=("bootstrap/*", "units-converge-without-help", "decision-timeouts-nest"),
        reproduce="clusterspec lab run --profile conformance --fault timeout_too_short",
    ),
    KnownIssue(
        slug="cleanup-after-api-gone",
        symptom="After a destroy, volumes and other external resources are left.",
        cause="The API was destroyed before its operators had removed them.",
        remediation="Destroy the units in reverse order of their dependencies.",
        about=("bootstrap/destroy", "destroy-leaves-no-trace"),
        unproven="The lab's volumes are folders of its machines, and are removed with them.",
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
