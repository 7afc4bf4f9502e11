"""Find Flux controllers that are scaled to zero."""

from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import get_desired_replicas
from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads.idle import is_zero_intended
from clusterspec.check.health.workloads.stalled_rollouts import SCALED_TO_ZERO
from clusterspec.core.findings.finding import Finding


def analyze_further(snapshot: Snapshot, _known: Sequence[Finding] = ()) -> Iterator[Finding]:
    """Report Flux controllers with zero replicas. Their objects stay Ready, which hides the problem."""
    for ref, deployment in snapshot.of("Deployment").items():
        if (
            SCENARIOS["flux"].applies_to(snapshot, ref)
            and not get_desired_replicas(ref, deployment)
            and not is_zero_intended(snapshot, ref)
        ):
            yield Finding.of(
                SCALED_TO_ZERO,
                ref,
                "this Flux controller is scaled to 0, so its objects are not reconciled",
                remediation=f"If this is unintended, scale it up: `{ref.kubectl('scale', '--replicas=1')}`",
                check="flux",
            )
