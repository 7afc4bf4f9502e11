"""Flux and the stores of External Secrets."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from clusterspec.findings.finding import Finding
from clusterspec.findings.rule import Rule
from clusterspec.health.fields import condition, created, desired
from clusterspec.health.scenarios.definitions import SCENARIOS
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.workloads.idle import zero_is_meant
from clusterspec.health.workloads.stalled_rollouts import SCALED_TO_ZERO

STORE_NOT_VALIDATED = Rule(
    "StoreNotValidated",
    summary="A SecretStore or ClusterSecretStore has no condition Ready: no controller has looked at it.",
    remediation="Check that External Secrets runs, and that it serves the class in spec.controller.",
    failing="A store of an hour ago has no status.",
    harmless="A store of ten seconds ago has no status.",
    check="stores",
    grace=90,
    needs=("SecretStore", "ClusterSecretStore"),
)


def idle_flux(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the controllers of Flux without replicas. Their objects stay Ready, so nothing else shows it."""
    for ref, deployment in snapshot.of("Deployment").items():
        if (
            SCENARIOS["flux"].judges(snapshot, ref)
            and not desired(ref, deployment)
            and not zero_is_meant(snapshot, ref)
        ):
            yield Finding.of(
                SCALED_TO_ZERO,
                ref,
                "this controller of Flux is scaled to 0, so its objects are not reconciled",
                remediation=f"If that is not meant: `{ref.kubectl('scale', '--replicas=1')}`",
                check="flux",
            )


def unvalidated_stores(snapshot: Snapshot, known: Sequence[Finding]) -> Iterator[Finding]:
    """Yield the stores of which no controller has said whether they work."""
    reported = {defect.object for defect in known if defect.check == "conditions"}
    for kind in SCENARIOS["stores"].kinds:
        for ref, store in snapshot.of(kind).items():
            # A manifest that was never applied has no time of creation, and no status.
            if (since := created(store)) and not condition(store, "Ready") and ref not in reported:
                yield Finding.of(
                    STORE_NOT_VALIDATED,
                    ref,
                    f"it was created at {since}, and has no condition Ready",
                    young=snapshot.age(since) < STORE_NOT_VALIDATED.grace,
                    since=since,
                )
