"""Known causes of workloads that do not run, and those that only the next pod, rollout or drain meets."""

from __future__ import annotations

from clusterspec.diagnosis.chapters.storage_issues import rolled
from clusterspec.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    among,
    of,
)
from clusterspec.probes.workloads.availability import Unhealthy
from clusterspec.probes.workloads.rollouts import NextPod, Rollout


def _stuck(evidence: Evidence) -> list[object]:
    """A workload keeps pods of an earlier version, and no volume is the reason."""
    old = [each for each in evidence.facts(Rollout) if each.old and not each.paused and not rolled(evidence)]
    return [
        *old,
        *(each for each in evidence.facts(Unhealthy) if each.rolling and each.ready >= each.desired),
    ]


KNOWN_ISSUES = of(
    "*",
    KnownIssue(
        slug="rollout-stuck",
        symptom="An application works, but in an earlier version than its Deployment says.",
        cause="The new pods never become Ready, so that the old ones remain.",
        remediation="Read the events and the log of the new pod; then correct the Deployment, or undo the rollout.",
        finds=_stuck,
        reproduce="clusterspec lab run --profile conformance --fault rollout_stuck",
    ),
    KnownIssue(
        slug="rollout-paused",
        symptom="A new version of a Deployment is applied, and no pod changes.",
        cause="The Deployment is paused.",
        remediation="Run `kubectl rollout resume`.",
        finds=among(Rollout, lambda each: each.paused),
        reproduce="clusterspec lab run --profile conformance --fault rollout_paused",
    ),
    KnownIssue(
        slug="quota-exhausted",
        symptom="Running pods are healthy, but a lost pod of a namespace is not replaced.",
        cause="A ResourceQuota allows no further pod, or not its requests.",
        remediation="Raise the quota, or remove unused pods.",
        finds=lambda evidence: [each.quota for each in evidence.facts(NextPod) if each.quota],
        object="ResourceQuota *",
        reproduce="clusterspec lab run --profile conformance --fault quota_exhausted",
    ),
    KnownIssue(
        slug="admission-webhook-dead",
        symptom="Running pods are healthy, but no new one is created.",
        cause="An admission webhook rejects the pods or does not answer, and its failurePolicy is Fail.",
        remediation="Repair the webhook's Service, or delete its configuration.",
        finds=lambda evidence: [each.webhook for each in evidence.facts(NextPod) if each.webhook],
        object="Webhook *",
        reproduce="clusterspec lab run --profile conformance --fault admission_webhook_dead",
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
