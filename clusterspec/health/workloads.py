"""Workloads that lack pods, and pods that do not work. The finding of a pod is on its workload."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.health import mentions
from clusterspec.health.containers import Container
from clusterspec.health.model import Defect, Evidence, Ref
from clusterspec.health.placement import unscheduled
from clusterspec.health.reading import (
    WORKLOADS,
    Pods,
    condition,
    conditions,
    created,
    desired,
    is_ready,
    labels,
    line,
    of_condition,
    of_event,
)
from clusterspec.health.references import References, of_pod
from clusterspec.health.snapshot import Snapshot, last_seen
from clusterspec.probes.jsonobjects import JsonObject, part, parts

START, ROLLOUT, PULL = 45, 120, 300
"""Seconds in which a new pod may become ready: alone, while others of its workload serve, and to get its image."""
_NOT_STARTED = {
    "FailedAttachVolume": "Detach the volume from its other node, or mend the storage driver.",
    "FailedMount": "Provide the volume that the message names.",
    "FailedCreatePodSandBox": "Mend the network plugin or the runtime of its node.",
    "NetworkNotReady": "Mend the network plugin of its node.",
}
_REFUSALS = (
    (
        "failed quota: ([\\w.-]+): must specify",
        "QuotaNeedsResources",
        "ResourceQuota",
        "Give each container these resources.",
    ),
    (
        "violates PodSecurity()",
        "PodSecurityViolation",
        "Namespace",
        "Meet the level of the namespace, or lower it.",
    ),
    ("denied (?:the )?request()", "AdmissionDenied", "", "Meet the policy, or exempt this workload."),
    ("()", "FailedCreate", "", "Correct what the message names."),
)
_HOUR = 3600


def analyze(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield the findings of all workloads but Jobs, and those that their pods prove of other objects."""
    pods = snapshot.derived(Pods)
    own = (ref for kind in WORKLOADS for ref in snapshot.of(kind) if pods.top(ref) == ref)
    for ref in dict.fromkeys((*own, *pods.of)):
        item = snapshot.get(ref)
        if ref.kind in {"Job", "CronJob"} or "deletionTimestamp" in item["metadata"]:
            continue
        found = [*of_pods(snapshot, ref), *_evicted(snapshot, ref)]
        found += (each for one in snapshot.derived(_logged).get(ref, ()) for each in one.refusals())
        if ref.kind in WORKLOADS:
            found += refused(snapshot, ref)
            found += _summary(snapshot, ref, item, [one for one in found if one.object == ref])
        troubled = {pod for one in found for pod in one.related}
        serving = sum(is_ready(pod) and name not in troubled for name, pod in pods.alive(ref))
        counted = ref.kind in WORKLOADS
        for one in found:
            if one.object != ref or not counted:
                yield one
                continue
            count = f"{_ready(ref, item)} of {desired(ref, item)} ready"
            stated = _unless_outdated(snapshot, one) if ref.kind == "StatefulSet" else one
            yield replace(
                stated, message=f"{count}; {stated.message}", latent=0 < desired(ref, item) <= serving
            )


def _unless_outdated(snapshot: Snapshot, found: Defect) -> Defect:
    """A StatefulSet replaces no pod that is not ready, so a corrected template does not reach it."""
    item = snapshot.get(found.object)
    wanted = part(item, "spec").get("podManagementPolicy") != "Parallel" and part(item, "status").get(
        "updateRevision"
    )
    for ref in (one for one in found.related if one.kind == "Pod" and not is_ready(snapshot.get(one))):
        if wanted and labels(snapshot.get(ref)).get("controller-revision-hash", wanted) != wanted:
            return replace(
                found,
                message=f"pod {ref.name} keeps an earlier template until it is ready; {found.message}",
                remediation=f"If the template is right now: `kubectl delete pod -n {ref.namespace} {ref.name}`.",
            )
    return found


def _logged(snapshot: Snapshot) -> dict[Ref, list[Container]]:
    found = defaultdict[Ref, list[Container]](list)
    for one in (one for one in snapshot.logs if not one.previous and is_ready(snapshot.get(one.pod))):
        workload = snapshot.derived(Pods).top(one.pod)
        found[workload].append(Container(snapshot, workload, one.pod, {"name": one.container}, 0))
    return found


def _ready(ref: Ref, item: JsonObject) -> int:
    status = part(item, "status")
    names = ("numberReady",) if ref.kind == "DaemonSet" else ("readyReplicas", "availableReplicas")
    return max(status.get(name, 0) for name in names)


def of_pods(snapshot: Snapshot, workload: Ref) -> Iterator[Defect]:
    """Yield why the pods of a workload do not work."""
    alive = list(snapshot.derived(Pods).alive(workload))
    grace = ROLLOUT if any(is_ready(pod) for _, pod in alive) else START
    for ref, pod in alive:
        status, spec = part(pod, "status"), part(pod, "spec")
        every = (*parts(status, "initContainerStatuses"), *parts(status, "containerStatuses"))
        if is_ready(pod) and not any(one.get("restartCount") for one in every):
            continue
        node = Ref("Node", "", spec.get("nodeName", ""))
        lost = condition(snapshot.get(node), "Ready")
        scheduled = condition(pod, "PodScheduled").get("status")
        if scheduled == "False" or not (node.name or scheduled or every or status.get("phase") == "Running"):
            yield from unscheduled(snapshot, workload, ref, pod)
        elif lost.get("status") == "Unknown" or (lost.get("status") == "False" and not is_ready(pod)):
            message, since = (
                f"pod {ref.name} is on {node}, which is not Ready",
                lost.get("lastTransitionTime") or "",
            )
            yield Defect(
                workload,
                "NodeNotReady",
                message,
                (),
                "Mend the node.",
                "workloads",
                (ref,),
                (node,),
                since=since,
            )
        else:
            found = [
                each for one in every for each in Container(snapshot, workload, ref, one, grace).findings()
            ]
            # A task never needs to be ready.
            task = spec.get("restartPolicy", "Always") != "Always"
            found = [
                one for one in found if not task or one.reason not in {"NotReady", "ReadinessProbeFailed"}
            ]
            if found or is_ready(pod) or (task and status.get("phase") == "Running"):
                yield from found
            else:
                yield _not_started(snapshot, workload, ref, pod, grace)


def _not_started(snapshot: Snapshot, workload: Ref, ref: Ref, pod: JsonObject, grace: int) -> Defect:
    status, node = part(pod, "status"), Ref("Node", "", part(pod, "spec").get("nodeName", ""))
    since = status.get("startTime") or created(pod)
    events = snapshot.events(ref, *_NOT_STARTED) if status.get("phase") == "Pending" else ()
    # The kubelet's summary of a time-out tells less than the error before it.
    event = min(events, key=lambda one: "timed out waiting" in one.get("message", ""), default=None)
    if event is None:
        gates = [
            condition(pod, one["conditionType"]) or {"type": one["conditionType"]}
            for one in parts(pod, "spec", "readinessGates")
        ]
        closed = [one for one in (*gates, condition(pod, "Ready")) if one and one.get("status") != "True"]
        pending = status.get("phase", "Pending") == "Pending"
        said = f": {line(closed[0].get('message') or closed[0]['type'])}" if closed and not pending else ""
        needs = (
            one.target
            for one in of_pod(snapshot, ref.namespace, pod)
            if one.need == "start" and "volume" in one.where
        )
        return Defect(
            workload,
            "ContainerCreating" if pending else "NotReady",
            f"pod {ref.name} {'does not start' if pending else 'is not ready'}{said}",
            tuple(of_condition(ref, one) for one in closed),
            f"Read `kubectl describe pod -n {ref.namespace} {ref.name}`.",
            "workloads",
            (ref,),
            (*(needs if pending else ()), node),
            # An image may take long to pull.
            young=snapshot.age(since) < (PULL if pending else grace),
            since=since,
        )
    message, reason = line(event.get("message")), event["reason"]
    needs = (one for one in of_pod(snapshot, ref.namespace, pod) if one.where.startswith("the volume "))
    named = [
        one.target
        for one in needs
        if f'"{one.where.rpartition(" ")[2]}"' in message or one.target.name in message
    ]
    if reason in {"FailedCreatePodSandBox", "NetworkNotReady"} or "driver" in message.lower():
        named = _agents(snapshot, node, storage="driver" in message.lower())
    because = (*mentions.blamed(snapshot, message, ref.namespace), *named)
    return Defect(
        workload,
        reason,
        message,
        (of_event(ref, event),),
        _NOT_STARTED[reason],
        "workloads",
        (ref, node) if node.name else (ref,),
        tuple(dict.fromkeys(because)),
        young=snapshot.age(status.get("startTime")) < START
        and not re.search("not found|non-existent", message),
        since=since,
    )


def _agents(snapshot: Snapshot, node: Ref, *, storage: bool) -> list[Ref]:
    """Return the DaemonSets that install a network plugin or a storage driver on a node, and are not ready there."""
    place, pods = "/plugins" if storage else "/cni", snapshot.derived(Pods)
    return [
        ref
        for ref, item in snapshot.of("DaemonSet").items()
        if any(
            place in part(one, "hostPath").get("path", "")
            for one in parts(item, "spec", "template", "spec", "volumes")
        )
        and not any(
            is_ready(pod) and part(pod, "spec").get("nodeName") == node.name for _, pod in pods.alive(ref)
        )
    ]


def _evicted(snapshot: Snapshot, workload: Ref) -> Iterator[Defect]:
    """An evicted pod stays until it is collected; it counts while it is missed, or when it happens again."""
    pods, item = snapshot.derived(Pods), snapshot.get(workload)
    ended = [
        (
            max((one.get("lastTransitionTime") or "" for one in conditions(pod)), default="") or created(pod),
            ref,
            pod,
        )
        for ref in pods.of.get(workload, ())
        if part(pod := snapshot.get(ref), "status").get("phase") == "Failed"
        and re.match(
            "Evicted|OutOf|UnexpectedAdmission|SysctlForbidden|AppArmor",
            part(pod, "status").get("reason", ""),
        )
        and part(pod, "spec").get("restartPolicy", "Always") == "Always"
    ]
    lately = sorted(
        (one for one in ended if workload.kind == "Pod" or snapshot.age(one[0]) < _HOUR),
        key=lambda one: one[:2],
    )
    missed = sum(is_ready(pod) for _, pod in pods.alive(workload)) < desired(workload, item)
    if lately and (missed or lately[1:]):
        since, ref, pod = lately[-1]
        status, node = part(pod, "status"), Ref("Node", "", part(pod, "spec").get("nodeName", ""))
        said = line(status.get("message"))
        yield Defect(
            workload,
            status["reason"],
            f"{len(lately)} of its pods were ended by their node: {said}",
            (Evidence(f"status of {ref}", said),),
            "Allow this on the node, or remove it from the pod."
            if status["reason"].startswith(("Sysctl", "AppArmor"))
            else "Raise the limit that it exceeds, or free the node.",
            "workloads",
            (ref, node),
            (node,) if "node" in said.lower() else (),
            since=since,
        )


def refused(snapshot: Snapshot, ref: Ref) -> Iterator[Defect]:
    """Yield why the API refuses the pods of a workload or a Job, and the finding of what refuses them."""
    pods, item = snapshot.derived(Pods), snapshot.get(ref)
    makers = [
        ref,
        *(
            one
            for one in pods.owned.get(ref, ())
            if one.kind == "ReplicaSet" and desired(one, snapshot.get(one))
        ),
    ]
    failures = [
        (one, said)
        for one in makers
        if (said := condition(snapshot.get(one), "ReplicaFailure")).get("status") == "True"
    ]
    quoted = [(said, of_condition(one, said), said.get("lastTransitionTime") or "") for one, said in failures]
    alive = [pod for _, pod in pods.alive(pods.top(ref))]
    if len(alive) < desired(ref, item):
        newest = max(map(created, alive), default="")
        events = ((one, each) for one in makers for each in snapshot.events(one, "FailedCreate")[:1])
        quoted += (
            (each, of_event(one, each), last_seen(each)) for one, each in events if last_seen(each) >= newest
        )
    if not quoted:
        return
    said, evidence, since = quoted[0]
    message = line(said.get("message"))
    match, reason, kind, to_do = next(
        (found, *rest) for pattern, *rest in _REFUSALS if (found := re.search(pattern, message))
    )
    named = [Ref(kind, ref.namespace, match[1]) if match[1] else Ref(kind, "", ref.namespace)] if kind else []
    hooks, because = mentions.webhooks(snapshot, message), mentions.blamed(snapshot, message, ref.namespace)
    needs = (one.target for one in of_pod(snapshot, ref.namespace, part(item, "spec", "template")))
    because += tuple(one for one in needs if one.kind.endswith("Class") and one.name in message)
    top = pods.top(ref)
    yield Defect(
        top, reason, message, (evidence,), to_do, "workloads", (*named, *hooks), because, since=since
    )
    yield from refusers(snapshot, top, message, evidence)


def refusers(snapshot: Snapshot, victim: Ref, message: str, evidence: Evidence) -> Iterator[Defect]:
    """Yield the quota that a message says is used up, and the webhook that it says cannot be called."""
    users = (victim,)
    for one in mentions.blamed(snapshot, message, victim.namespace):
        if one.kind == "ResourceQuota":
            said = f"{victim} is refused: {message[message.index('exceeded quota') :]}"
            yield Defect(
                one,
                "QuotaExceeded",
                said,
                (evidence,),
                "Raise the quota, or ask for less.",
                "other",
                users,
                (),
                users,
            )
    for one in mentions.webhooks(snapshot, message) if "failed calling" in message else ():
        said = f"{victim} is refused: {message[message.index('failed calling') :]}"
        servers = tuple(each.target for each in snapshot.derived(References).of.get(one, ()))
        to_do = "Mend its server or its caBundle, or remove the configuration."
        yield Defect(one, "WebhookFails", said, (evidence,), to_do, "other", users, servers, users)


def _summary(snapshot: Snapshot, ref: Ref, item: JsonObject, found: list[Defect]) -> Iterator[Defect]:
    """Yield what no pod explains."""
    pods, progress = snapshot.derived(Pods), condition(item, "Progressing")
    if not desired(ref, item):
        idle = "SelectsNoNode" if ref.kind == "DaemonSet" else "ScaledToZero"
        yield Defect(ref, idle, "it is told to have no pods", (), "Give it pods, if that is not meant.")
    elif any(not one.young for one in found):
        return
    elif progress.get("reason") == "ProgressDeadlineExceeded":
        yield from (replace(one, young=False) for one in found)
        if not found:
            evidence, since = of_condition(ref, progress), progress.get("lastTransitionTime") or ""
            yield Defect(
                ref,
                progress["reason"],
                line(progress.get("message")),
                (evidence,),
                "Roll it back.",
                "workloads",
                since=since,
            )
    elif _ready(ref, item) < desired(ref, item) and not found:
        every = [snapshot.get(one) for one in pods.of.get(ref, ())]
        times = [
            progress.get("lastUpdateTime"),
            *(condition(one, "Ready").get("lastTransitionTime") for one in every),
        ]
        times += (one["metadata"].get("deletionTimestamp") for one in every)
        false = [of_condition(ref, one) for one in conditions(item) if one.get("status") == "False"]
        going = [one for one in pods.of.get(ref, ()) if "deletionTimestamp" in snapshot.get(one)["metadata"]]
        manager = pods.labelled("kube-system", {"component": "kube-controller-manager"})
        paused = "it is paused" if part(item, "spec").get("paused") else ""
        yield Defect(
            ref,
            "Unavailable",
            paused or (false[0].text if false else "Kubernetes gives no reason"),
            tuple(false),
            f"Read `kubectl describe {ref.kind.lower()} -n {ref.namespace} {ref.name}`.",
            "workloads",
            because=(*going, *manager),
            young=min(map(snapshot.age, times)) < START,
        )
