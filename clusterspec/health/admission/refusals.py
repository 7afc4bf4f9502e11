"""Why the API refuses the pods of a workload: quotas, Pod Security, policies and webhooks."""

from __future__ import annotations

import re
from collections.abc import Iterator

from clusterspec.findings.finding import Evidence, Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.findings.rules import QUOTA_EXCEEDED
from clusterspec.health.fields import Pods, created, desired, line, of_condition, of_event
from clusterspec.health.references import messages
from clusterspec.health.references.index import References
from clusterspec.health.references.pods import of_pod
from clusterspec.health.snapshot import Snapshot, last_seen
from clusterspec.jsonobjects import JsonObject, part
from clusterspec.kube.conditions import condition

FAILED_CREATE = Rule(
    "FailedCreate",
    summary="The API refuses the pods of a workload.",
    remediation="Read its status and Events: `kubectl describe`",
    failing="The ServiceAccount of its pods does not exist.",
    harmless="It refused a pod once, and the workload has all its pods now.",
    check="workloads",
)
QUOTA_NEEDS_RESOURCES = Rule(
    "QuotaNeedsResources",
    summary="A quota refuses pods that do not state the resources which it counts.",
    remediation="Give each container these resources.",
    failing="A quota counts `limits.cpu`, and a container has no such limit.",
    harmless="It refused a pod once, and the workload has all its pods now.",
    check="workloads",
    permanent=True,
)
POD_SECURITY_VIOLATION = Rule(
    "PodSecurityViolation",
    summary="The Pod Security level of a namespace refuses the pods of a workload.",
    remediation="Give its pods the securityContext that the message names.",
    failing="A pod may run as root in a namespace with the level `restricted`.",
    harmless="It refused a pod once, and the workload has all its pods now.",
    check="workloads",
    permanent=True,
)
ADMISSION_DENIED = Rule(
    "AdmissionDenied",
    summary="An admission policy or webhook denies the pods of a workload.",
    remediation="Meet the policy that the message names.",
    failing="A webhook denies images with the tag `latest`.",
    harmless="It denied a pod once, and the workload has all its pods now.",
    check="workloads",
    permanent=True,
)
WEBHOOK_FAILS = Rule(
    "WebhookFails",
    summary="The API refuses an object because it cannot call a webhook.",
    remediation="Mend the server of the webhook, or its caBundle.",
    failing="The pods of a Deployment are refused, as the webhook's server does not answer.",
    harmless="It refused a pod once, and the workload has all its pods now.",
)

# pods "web-x" is forbidden: failed quota: compute: must specify limits.cpu for: app
_UNSTATED_RESOURCES = re.compile(r"failed quota: ([\w.-]+): must specify")
# admission webhook "validate.kyverno.svc-fail" denied the request
_DENIED = re.compile(r"denied (?:the )?request")


def refused(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    """Yield why the API refuses the pods of a workload or a Job, and the finding of what refuses them."""
    refusal = next(_refusals(snapshot, ref), None)
    if refusal is None:
        return
    said, evidence, since = refusal
    message, workload = line(said.get("message")), snapshot.derived(Pods).top(ref)
    rule, sources = _rule_and_source(message, ref.namespace)
    needs = (
        need.target for need in of_pod(snapshot, ref.namespace, part(snapshot.get(ref), "spec", "template"))
    )
    classes = (need for need in needs if need.kind.endswith("Class") and need.name in message)
    yield Finding.of(
        rule,
        workload,
        message,
        evidence,
        related=(*sources, *messages.webhooks(snapshot, message)),
        because=(*messages.blamed(snapshot, message, ref.namespace), *classes),
        since=since,
    )
    yield from refusers(snapshot, workload, message, evidence)


def _refusals(snapshot: Snapshot, ref: Ref) -> Iterator[tuple[JsonObject, Evidence, str]]:
    """Yield the conditions and the current Events that tell of a refusal, each with its quotation and its time."""
    pods = snapshot.derived(Pods)
    replica_sets = (owned for owned in pods.owned.get(ref, ()) if owned.kind == "ReplicaSet")
    creators = [ref, *(owned for owned in replica_sets if desired(owned, snapshot.get(owned)))]
    for creator in creators:
        if (said := condition(snapshot.get(creator), "ReplicaFailure")).get("status") == "True":
            yield said, of_condition(creator, said), said.get("lastTransitionTime") or ""
    alive = [pod for _, pod in pods.alive(pods.top(ref))]
    if len(alive) < desired(ref, snapshot.get(ref)):
        newest = max(map(created, alive), default="")
        for creator in creators:
            for event in snapshot.events(creator, "FailedCreate")[:1]:
                if last_seen(event) >= newest:
                    yield event, of_event(creator, event), last_seen(event)


def _rule_and_source(message: str, namespace: str) -> tuple[Rule, list[Ref]]:
    if quota := _UNSTATED_RESOURCES.search(message):
        return QUOTA_NEEDS_RESOURCES, [Ref("ResourceQuota", namespace, quota[1])]
    if "violates PodSecurity" in message:
        return POD_SECURITY_VIOLATION, [Ref("Namespace", "", namespace)]
    return ADMISSION_DENIED if _DENIED.search(message) else FAILED_CREATE, []


def refusers(snapshot: Snapshot, victim: Ref, message: str, evidence: Evidence) -> Iterator[Finding]:
    """Yield the quota that a message says is used up, and the webhook that it says cannot be called."""
    for quota in messages.blamed(snapshot, message, victim.namespace):
        if quota.kind == "ResourceQuota" and "exceeded quota" in message:
            yield Finding.of(
                QUOTA_EXCEEDED,
                quota,
                f"{victim} is refused: {message[message.index('exceeded quota') :]}",
                evidence,
                remediation=f"Ask for less, or raise it; see what is used: `{quota.kubectl('describe')}`",
                related=(victim,),
                needed_by=(victim,),
            )
    for configuration in messages.webhooks(snapshot, message) if "failed calling" in message else ():
        yield Finding.of(
            WEBHOOK_FAILS,
            configuration,
            f"{victim} is refused: {message[message.index('failed calling') :]}",
            evidence,
            related=(victim,),
            because=(server.target for server in snapshot.derived(References).of.get(configuration, ())),
            needed_by=(victim,),
        )
