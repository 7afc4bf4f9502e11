"""Known causes of rollouts that do not complete."""

from clusterspec.check.diagnosis.chapters.storage_issues import has_rolling_rwo_deployment
from clusterspec.check.diagnosis.known_issue import Evidence, KnownIssue, define_issues, find_in_facts
from clusterspec.probes.workloads.availability import Unhealthy
from clusterspec.probes.workloads.rollouts import Rollout


def _find_stuck_rollouts(evidence: Evidence) -> list[object]:
    """Return the workloads that still run pods of an earlier revision for a reason other than an RWO volume."""
    outdated = [
        rollout
        for rollout in evidence.facts(Rollout)
        if rollout.old and not rollout.paused and not has_rolling_rwo_deployment(evidence)
    ]
    rolling = [workload for workload in evidence.facts(Unhealthy) if workload.rolling]
    return [*outdated, *(workload for workload in rolling if workload.ready >= workload.desired)]


KNOWN_ISSUES = define_issues(
    "*",
    KnownIssue(
        slug="rollout-stuck",
        symptom="An application works, but runs an older version than its Deployment specifies.",
        observation="The workload still runs pods of an earlier revision.",
        cause="The new pods do not become Ready.",
        remediation="Read the events and the log of the new pod; then correct the Deployment, or undo the rollout.",
        finds=_find_stuck_rollouts,
        reproduce="clusterspec lab run --profile conformance --fault rollout_stuck",
    ),
    KnownIssue(
        slug="rollout-paused",
        symptom="A new version of a Deployment is applied, but its pods are not replaced.",
        cause="The Deployment is paused.",
        remediation="Run `kubectl rollout resume` when you are ready to deploy the new version.",
        finds=find_in_facts(Rollout, lambda rollout: rollout.paused),
        reproduce="clusterspec lab run --profile conformance --fault rollout_paused",
    ),
)
