"""Known causes of workloads that do not run, and those that only the next pod, rollout or drain meets."""

from __future__ import annotations

from clusterspec.diagnosis.chapters.storage_issues import rolled
from clusterspec.diagnosis.known_issue import Evidence, KnownIssue
from clusterspec.probes.workloads.availability import Kind, Trouble, Unhealthy
from clusterspec.probes.workloads.restarts import Container
from clusterspec.probes.workloads.rollouts import ApiService, Budget, NextPod, Rollout


def _stuck(evidence: Evidence) -> bool:
    """A workload keeps pods of an earlier version, and no volume is the reason."""
    old = any(each.old and not each.paused for each in evidence.facts(Rollout))
    serves_on = any(each.rolling and each.ready >= each.desired for each in evidence.facts(Unhealthy))
    return (old and not rolled(evidence)) or serves_on


def _of_a_pod(slug: str, kind: Kind, *, symptom: str, cause: str, remediation: str) -> KnownIssue:
    """A cause that Kubernetes states itself; the scenario's observation has the objects."""
    return KnownIssue(
        slug=slug,
        symptom=symptom,
        cause=cause,
        remediation=remediation,
        matches=lambda evidence: any(each.kind == kind for each in evidence.facts(Trouble)),
        about=("workloads-available",),
        unproven="tests/apiserver shows it with a real API server and the status that a kubelet writes",
    )


KNOWN_ISSUES = (
    KnownIssue(
        slug="rollout-stuck",
        symptom="An application works, but in an earlier version than its Deployment says.",
        cause="The new pods never become Ready, so that the old ones remain.",
        remediation="Read the events and the log of the new pod; then correct the Deployment, or undo the rollout.",
        matches=_stuck,
        reproduce="clusterspec lab run --profile conformance --fault rollout_stuck",
    ),
    KnownIssue(
        slug="rollout-paused",
        symptom="A new version of a Deployment is applied, and no pod changes.",
        cause="The Deployment is paused.",
        remediation="Run `kubectl rollout resume`.",
        matches=lambda evidence: any(each.paused for each in evidence.facts(Rollout)),
        reproduce="clusterspec lab run --profile conformance --fault rollout_paused",
    ),
    KnownIssue(
        slug="workload-scaled-to-zero",
        symptom="A component does nothing, and no pod of it fails.",
        cause="Its Deployment or StatefulSet was scaled to 0 and forgotten.",
        remediation="Scale it up, or list it in cluster.idle_workloads.",
        matches=lambda evidence: any(each.idle for each in evidence.facts(Rollout)),
        reproduce="clusterspec lab run --profile conformance --fault workload_idle",
    ),
    KnownIssue(
        slug="quota-exhausted",
        symptom="Running pods are healthy, but a lost pod of a namespace is not replaced.",
        cause="A ResourceQuota allows no further pod, or not its requests.",
        remediation="Raise the quota, or remove unused pods.",
        matches=lambda evidence: any(each.quota for each in evidence.facts(NextPod)),
        reproduce="clusterspec lab run --profile conformance --fault quota_exhausted",
    ),
    KnownIssue(
        slug="admission-webhook-dead",
        symptom="Running pods are healthy, but no new one is created.",
        cause="An admission webhook rejects the pods or does not answer, and its failurePolicy is Fail.",
        remediation="Repair the webhook's Service, or delete its configuration.",
        matches=lambda evidence: any(each.webhook for each in evidence.facts(NextPod)),
        reproduce="clusterspec lab run --profile conformance --fault admission_webhook_dead",
    ),
    KnownIssue(
        slug="budget-blocks-drain",
        symptom="`kubectl drain` waits for ever, and upgrades of nodes stop.",
        cause="A PodDisruptionBudget requires all pods that it selects.",
        remediation="Lower minAvailable, or raise the number of replicas.",
        matches=lambda evidence: any(each.blocks for each in evidence.facts(Budget)),
        reproduce="clusterspec lab run --profile conformance --fault budget_too_strict",
    ),
    KnownIssue(
        slug="aggregated-api-dead",
        symptom="Deleted namespaces stay Terminating, and kubectl prints errors of an API group.",
        cause="An APIService has no server: its Service or pods were removed.",
        remediation="Restore the Service, or delete the APIService.",
        matches=lambda evidence: any(not each.available for each in evidence.facts(ApiService)),
        reproduce="clusterspec lab run --profile conformance --fault aggregated_api_dead",
    ),
    KnownIssue(
        slug="out-of-memory",
        symptom="A pod is Ready most of the time, and its work stalls: source-controller with a large Helm index.",
        cause="A container reaches its memory limit again and again.",
        remediation="Raise the limit, or find the input that has grown.",
        matches=lambda evidence: any(each.out_of_memory for each in evidence.facts(Container)),
        reproduce="clusterspec lab run --profile conformance --fault memory_limit_reached",
    ),
    _of_a_pod(
        "workload-crashes",
        "crash",
        symptom="A pod is in CrashLoopBackOff.",
        cause="Its container ends soon after each start.",
        remediation="Read its last log: `kubectl logs --previous`. After OOMKilled, raise its memory limit.",
    ),
    _of_a_pod(
        "workload-image-missing",
        "image",
        symptom="A pod is in ImagePullBackOff.",
        cause="Its node cannot pull the image.",
        remediation="Check the image's name and tag, imagePullSecrets, and that the node reaches the registry.",
    ),
    _of_a_pod(
        "workload-lacks-configuration",
        "configuration",
        symptom="A pod is in CreateContainerConfigError, or stays in ContainerCreating.",
        cause="A Secret, a ConfigMap or a key that it names does not exist, or its security context cannot be met.",
        remediation="Provide what the kubelet's message names, or correct the pod's specification.",
    ),
    _of_a_pod(
        "workload-not-ready",
        "other",
        symptom="A workload has fewer ready pods than it wants, and none of them crashes.",
        cause="A pod fails its readiness probe or cannot be created.",
        remediation="Follow the message of Kubernetes; `kubectl describe` shows more of the object.",
    ),
    _of_a_pod(
        "workload-unschedulable",
        "scheduling",
        symptom="A pod stays Pending.",
        cause="No node fits it.",
        remediation="Change what the scheduler's message names: requests, node selectors, tolerations or claims.",
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
