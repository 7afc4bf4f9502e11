"""Known causes of a bootstrap that does not finish, and of a destroy that is incomplete."""

from __future__ import annotations

from clusterspec.diagnosis.chapters import gitops
from clusterspec.diagnosis.chapters.bootstrap import Look
from clusterspec.diagnosis.incident import Incident, contradicted, contradicted_in, either, on
from clusterspec.diagnosis.look import seen


def _circle(look: Look) -> bool:
    """The dependencies have a cycle."""
    needs = seen(look.needs, None)
    return needs is not None and bool(needs.cycle)


INCIDENTS = (
    Incident(
        slug="dependson-cycle",
        symptom='Many Kustomizations stay at "dependency not ready".',
        cause="Their dependsOn has a cycle.",
        cure="Split a Kustomization of the cycle: early dependencies in one part, late ones in another.",
        matches=either(contradicted_in("cycle"), on(Look, _circle), on(gitops.Look, gitops.has_cycle)),
        about=("bootstrap/order", "units-start-after-their-needs", "decision-dependencies-acyclic"),
        reproduce="pytest -m conformance --fault needs_itself",
    ),
    Incident(
        slug="gate-wrong-names",
        symptom="The bootstrap fails or waits although all workloads are ready.",
        cause="The gate waits for a workload or an address that does not exist.",
        cure="Derive the gate from the applied manifests.",
        matches=contradicted,
        about=("bootstrap/*", "units-converge-without-help", "decision-gates-wait-for-existing"),
        unproven="Only the owner's repository shows it; the fixtures of its rule prove it.",
    ),
    Incident(
        slug="timeout-race",
        symptom="A unit or Kustomization fails at its timeout, and its pods are ready soon after.",
        cause="The timeout is shorter than the normal start takes.",
        cure="Wait longer, and fail early only on a definite error.",
        matches=either(contradicted, on(gitops.Look, gitops.was_hasty)),
        about=("bootstrap/*", "units-converge-without-help", "decision-timeouts-nest"),
        reproduce="pytest -m conformance --fault timeout_too_short",
    ),
    Incident(
        slug="cleanup-after-api-gone",
        symptom="After a destroy, volumes and other external resources are left.",
        cause="The API was destroyed before its operators had removed them.",
        cure="Destroy the units in reverse order of their dependencies.",
        about=("bootstrap/destroy", "destroy-leaves-no-trace"),
        unproven="The lab's volumes are folders of its machines, and are removed with them.",
    ),
)
