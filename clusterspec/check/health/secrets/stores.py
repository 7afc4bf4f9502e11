"""Find External Secrets stores that no controller has validated."""

from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import get_creation_time
from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Rule
from clusterspec.core.kube.conditions import get_condition

STORE_NOT_VALIDATED = Rule(
    "StoreNotValidated",
    summary="A SecretStore or ClusterSecretStore has no Ready condition, so no controller has validated it.",
    remediation="Check that External Secrets Operator is running and that its controller class matches "
    "spec.controller.",
    failing="A SecretStore created an hour ago has no status.",
    harmless="A SecretStore created ten seconds ago has no status.",
    check="stores",
    grace=90,
    needs=("SecretStore", "ClusterSecretStore"),
)


def analyze_further(snapshot: Snapshot, known: Sequence[Finding]) -> Iterator[Finding]:
    """Report stores that have no Ready condition."""
    reported = {finding.object for finding in known if finding.check == "conditions"}
    for kind in SCENARIOS["stores"].kinds:
        for ref, store in snapshot.of(kind).items():
            # A manifest that was never applied has no time of creation, and no status.
            if (
                (since := get_creation_time(store))
                and not get_condition(store, "Ready")
                and ref not in reported
            ):
                yield Finding.of(
                    STORE_NOT_VALIDATED,
                    ref,
                    f"it was created at {since}, and has no Ready condition",
                    young=snapshot.age(since) < STORE_NOT_VALIDATED.grace,
                    since=since,
                )
