"""Explain why the API server rejects a workload's pods: quotas, Pod Security, policies or webhooks."""

import re
from collections.abc import Iterator

from clusterspec.check.health.fields import (
    PodIndex,
    get_creation_time,
    get_desired_replicas,
    get_pod_template,
    quote_condition,
    quote_event,
    to_single_line,
)
from clusterspec.check.health.nodes.pod_network import is_cni_agent
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.references.pods import list_pod_references
from clusterspec.check.health.snapshot import Snapshot, last_seen
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import QUOTA_EXCEEDED
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.conditions import get_condition

FAILED_CREATE = Rule(
    "FailedCreate",
    summary="The API server rejects a workload's pods.",
    remediation="`kubectl describe`",
    failing="A workload's pods use a ServiceAccount that does not exist.",
    harmless="A pod was rejected once, and the workload has all its pods now.",
    check="workloads",
)
QUOTA_NEEDS_RESOURCES = Rule(
    "QuotaNeedsResources",
    summary="A ResourceQuota rejects pods that do not set the requests or limits that it tracks.",
    remediation="Set the requests or limits that the ResourceQuota tracks on every container.",
    failing="A quota counts `limits.cpu`, and a container has no such limit.",
    harmless="A pod was rejected once, and the workload has all its pods now.",
    check="workloads",
    permanent=True,
)
POD_SECURITY_VIOLATION = Rule(
    "PodSecurityViolation",
    summary="A namespace's Pod Security level rejects a workload's pods.",
    remediation="Set the securityContext fields listed in the error in the pod template.",
    failing="A pod may run as root in a namespace with the level `restricted`.",
    harmless="A pod was rejected once, and the workload has all its pods now.",
    check="workloads",
    permanent=True,
)
ADMISSION_DENIED = Rule(
    "AdmissionDenied",
    summary="An admission policy or webhook denies the pods of a workload.",
    remediation="Change the workload to comply with the policy named in the message.",
    failing="A webhook denies images with the tag `latest`.",
    harmless="A pod was denied once, and the workload has all its pods now.",
    check="workloads",
    permanent=True,
)
WEBHOOK_FAILS = Rule(
    "WebhookFails",
    summary="The API server rejects an object because it cannot call an admission webhook.",
    remediation="Fix the webhook's server, the network path to it, or its caBundle.",
    failing="A Deployment's pods are rejected because the webhook server does not respond.",
    harmless="A pod was rejected once, and the workload has all its pods now.",
)

# pods "web-x" is forbidden: failed quota: compute: must specify limits.cpu for: app
_MISSING_RESOURCES_ERROR = re.compile(r"failed quota: ([\w.-]+): must specify")
# k8s.io/pod-security-admission, policy/check_*.go
_NODE_ACCESS = re.compile(r'PodSecurity \\?"baseline|host namespaces|hostPath|hostPort|\bprivileged \(')
# admission webhook "validate.kyverno.svc-fail" denied the request
_DENIED_ERROR = re.compile(r"denied (?:the )?request")


def check_pod_admission(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    """Yield a finding for a workload or Job whose pods are rejected, and one for the object rejecting them."""
    rejection = next(_find_rejections(snapshot, ref), None)
    if rejection is None:
        return
    failure, evidence, since = rejection
    message, workload = to_single_line(failure.get("message")), snapshot.derived(PodIndex).top(ref)
    rule, rejecting_objects = _classify_rejection(message, ref.namespace)
    referenced_objects = (
        reference.target
        for reference in list_pod_references(
            snapshot, ref.namespace, get_mapping(snapshot.get(ref), "spec", "template")
        )
    )
    mentioned_classes = (
        reference
        for reference in referenced_objects
        if reference.kind.endswith("Class") and reference.name in message
    )
    yield Finding.of(
        rule,
        workload,
        message,
        evidence,
        remediation=_advise_on_pod_security(str(failure.get("message")), ref.namespace),
        related=(*rejecting_objects, *messages.find_mentioned_webhooks(snapshot, message)),
        because=(*messages.find_blamed_objects(snapshot, message, ref.namespace), *mentioned_classes),
        since=since,
    )
    yield from find_rejecting_objects(snapshot, workload, message, evidence)


def _advise_on_pod_security(message: str, namespace: str) -> str | None:
    """Return the advice for a pod that asks for more than its namespace allows; None for other rejections."""
    if "violates PodSecurity" not in message:
        return None
    if _NODE_ACCESS.search(message):
        level = "privileged"
    elif "restricted volume types" in message:
        level = "baseline"
    else:
        return None
    return (
        f"If the workload needs the listed access, set the label pod-security.kubernetes.io/enforce={level} on "
        f"namespace {namespace}, which applies to all its pods. Otherwise, remove those settings from the pod template."
    )


def _find_rejections(snapshot: Snapshot, ref: Ref) -> Iterator[tuple[JsonObject, Evidence, str]]:
    """Yield each condition or current Event that reports a rejection, with its evidence and timestamp."""
    pods = snapshot.derived(PodIndex)
    replica_sets = (owned for owned in pods.owned.get(ref, ()) if owned.kind == "ReplicaSet")
    creators = [ref, *(owned for owned in replica_sets if get_desired_replicas(owned, snapshot.get(owned)))]
    for creator in creators:
        if (failure := get_condition(snapshot.get(creator), "ReplicaFailure")).get("status") == "True":
            yield failure, quote_condition(creator, failure), failure.get("lastTransitionTime") or ""
    active_pods = [pod for _, pod in pods.alive(pods.top(ref))]
    if len(active_pods) < get_desired_replicas(ref, snapshot.get(ref)):
        newest_pod_time = max(map(get_creation_time, active_pods), default="")
        for creator in creators:
            for event in snapshot.events(creator, "FailedCreate")[:1]:
                if last_seen(event) >= newest_pod_time:
                    yield event, quote_event(creator, event), last_seen(event)


def _classify_rejection(message: str, namespace: str) -> tuple[Rule, list[Ref]]:
    """Return the rule that matches a rejection message, and the ResourceQuota or Namespace responsible, if any."""
    if quota := _MISSING_RESOURCES_ERROR.search(message):
        return QUOTA_NEEDS_RESOURCES, [Ref("ResourceQuota", namespace, quota[1])]
    if "violates PodSecurity" in message:
        return POD_SECURITY_VIOLATION, [Ref("Namespace", "", namespace)]
    return ADMISSION_DENIED if _DENIED_ERROR.search(message) else FAILED_CREATE, []


def _advise_on_webhook(snapshot: Snapshot, configuration: Ref, workload: Ref, message: str) -> str | None:
    """Return the next step for a webhook call that failed; None if the error does not say at which stage."""
    command = f"`{configuration.kubectl('describe')}`"
    if "x509:" in message:
        return f"Renew the webhook server's certificate, or correct the caBundle: {command}"
    if not messages.NO_RESPONSE.search(message.rpartition('": ')[2]):
        return None
    template = get_pod_template(snapshot.get(workload))
    is_system_agent = workload.namespace == "kube-system" and get_mapping(template, "spec").get("hostNetwork")
    if workload.kind == "DaemonSet" and (is_system_agent or is_cni_agent(template)):
        return (
            f"The webhook needs the pod network, which may need {workload}. "
            f"Exclude namespace {workload.namespace} in the webhook's namespaceSelector: {command}"
        )
    return (
        "The API server gets no response. Check the pod network, firewalls and NetworkPolicies between it and the "
        f"webhook's server, and that server's load: {command}"
    )


def find_rejecting_objects(
    snapshot: Snapshot, victim: Ref, message: str, evidence: Evidence
) -> Iterator[Finding]:
    """Yield findings for the exhausted quota or unreachable webhook named in an error message.

    `victim` is the object that the API server rejected, or whose pods it rejected.
    """
    for quota in messages.find_blamed_objects(snapshot, message, victim.namespace):
        if quota.kind == "ResourceQuota" and "exceeded quota" in message:
            yield Finding.of(
                QUOTA_EXCEEDED,
                quota,
                f"{victim} is refused: {message[message.index('exceeded quota') :]}",
                evidence,
                remediation=f"Lower the requests or raise the quota. Check its usage: `{quota.kubectl('describe')}`",
                related=(victim,),
                needed_by=(victim,),
            )
    for configuration in (
        messages.find_mentioned_webhooks(snapshot, message) if "failed calling" in message else ()
    ):
        yield Finding.of(
            WEBHOOK_FAILS,
            configuration,
            f"{victim} is refused: {message[message.index('failed calling') :]}",
            evidence,
            remediation=_advise_on_webhook(snapshot, configuration, victim, message),
            related=(victim,),
            because=(server.target for server in snapshot.derived(ReferenceIndex).of.get(configuration, ())),
            needed_by=(victim,),
        )
