"""Read the readiness of the objects of a cluster that is being bootstrapped, with the code of `check` and `verify`."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from enum import IntEnum

from clusterspec.check.health.operators import conditions
from clusterspec.check.health.operators.suspensions import is_suspended
from clusterspec.check.health.snapshots.files import snapshot_from_objects
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, get_string
from clusterspec.core.kube import argocd, flux
from clusterspec.core.kube.application_sets import is_generated_by
from clusterspec.core.kube.conditions import get_condition, is_observed, list_conditions
from clusterspec.core.kube.objects import qualify_kind
from clusterspec.core.kube.pods import is_pod_ready
from clusterspec.core.kube.routes import iter_parent_refs
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.workloads.availability import count_pods

REQUESTED_AT = "reconcile.fluxcd.io/requestedAt"
GITOPS_KINDS = {
    "Kustomization": ("kustomize.toolkit.fluxcd.io", "kustomizations"),
    "HelmRelease": ("helm.toolkit.fluxcd.io", "helmreleases"),
    "Application": ("argoproj.io", "applications"),
    "ApplicationSet": ("argoproj.io", "applicationsets"),
}
_WORKLOAD_KINDS = {"Deployment": "deployments", "StatefulSet": "statefulsets", "DaemonSet": "daemonsets"}
_PERMANENT_ERRORS = re.compile(
    r"kustomization path not found|kustomize build failed(?!.*(?:https?|git)://)|app path does not exist"
    r"|dry-run failed \(Invalid\)|field not declared in schema"
)
"""Errors that depend only on the files."""
_GATEWAY_CONDITIONS = {"GatewayClass": ("Accepted",), "Gateway": ("Accepted", "Programmed")}
SUSPENDED = "it is suspended"


class Blame(IntEnum):
    """How likely an object that is not ready is the origin of a blocked bootstrap; the most likely first."""

    PERMANENT = 0  # a failure that no retry will fix
    FAILING = 1  # a GitOps object reports an error, but a retry may succeed
    UNREADY = 2  # a workload, Job or other custom resource is not ready
    WAITING = 3  # a GitOps object is in progress or waits for another object; also used if it is ready


@dataclass(frozen=True, slots=True)
class State:
    """The readiness of one object.

    Attributes:
        path: The API path of a GitOps object or another custom resource.
        message: The reason why it is not ready; "" if it is, or if it is not tested.
        reason: The one-word reason that its controller gives.
        untested: The reason why its readiness does not count.
        awaits: The objects that it waits for.

    """

    ref: Ref
    path: str
    item: JsonObject = field(repr=False)
    message: str = ""
    reason: str = ""
    blame: Blame = Blame.UNREADY
    untested: str = ""
    awaits: tuple[Ref, ...] = ()

    @property
    def is_gitops(self) -> bool:
        """Whether this is an object with which Flux or Argo CD applies others."""
        return self.ref.kind in GITOPS_KINDS

    @property
    def is_ready(self) -> bool:
        """Whether the object was tested and is ready."""
        return not (self.message or self.untested)

    def __str__(self) -> str:
        return f"{self.ref}: {self.message}"


@dataclass(frozen=True, slots=True)
class Observation:
    """The cluster at one moment."""

    states: list[State]
    pods: list[JsonObject] = field(default_factory=list[JsonObject])
    warnings: list[JsonObject] = field(default_factory=list[JsonObject])
    services: list[JsonObject] = field(default_factory=list[JsonObject])
    namespaces: frozenset[str] = frozenset()

    @property
    def pending(self) -> list[State]:
        """The objects that are not ready, the most likely origin first."""
        unready = [state for state in self.states if state.message]
        return sorted(unready, key=lambda state: (state.blame, bool(state.awaits), state.ref))


def observe(api: Api) -> Observation:
    """Read the GitOps objects, then the workloads that they have created. Raises CannotObserve."""
    with api.burst:
        versions, crd_names = objects.discover_group_versions(api), _list_custom_kinds(api)
        states: list[State] = []
        for kind, (group, plural) in GITOPS_KINDS.items():
            if group in versions and f"{plural}.{group}" in crd_names:
                api_root = versions[group][0]
                for item in api.list(f"the {plural}", f"{api_root}/{plural}"):
                    ref = get_ref(kind, item)
                    states.append(_read_gitops_state(ref, _build_path(api_root, plural, ref), item, states))
        for kind, plural in _WORKLOAD_KINDS.items():
            workloads = api.list(f"the {plural}", f"/apis/apps/v1/{plural}")
            states += (_read_workload_state(kind, workload) for workload in workloads)
        jobs, pods = api.list("the Jobs", "/apis/batch/v1/jobs"), api.list("the pods", "/api/v1/pods")
        states += (_read_job_state(job) for job in jobs if not _is_owned(job))
        states += (_read_pod_state(pod) for pod in pods if _is_standalone_server(pod))
        namespaces = api.list("the namespaces", "/api/v1/namespaces", metadata=True)
        return Observation(
            [*map(_apply_suspension, states)],
            pods,
            api.list("the warnings", "/api/v1/events", fieldSelector="type=Warning"),
            api.list("the Services", "/api/v1/services"),
            frozenset(namespace["metadata"]["name"] for namespace in namespaces),
        )


def _build_path(api_root: str, plural: str, ref: Ref) -> str:
    return "/".join(
        filter(None, (api_root, ref.namespace and f"namespaces/{ref.namespace}", plural, ref.name))
    )


def _apply_suspension(state: State) -> State:
    return replace(state, message="", untested=SUSPENDED) if is_suspended(state.item) else state


def _list_custom_kinds(api: Api) -> set[str]:
    definitions = api.list(
        "the CRDs", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", metadata=True
    )
    return {definition["metadata"]["name"] for definition in definitions}


def read_custom_states(api: Api) -> Iterator[State]:
    """Yield the other custom resources. This lists every kind, so it is done rarely. Raises CannotObserve."""
    kinds = _list_custom_kinds(api) - {f"{plural}.{group}" for group, plural in GITOPS_KINDS.values()}
    items = [*objects.iter_objects(api, kinds)]
    snapshot = snapshot_from_objects([item for _, item in items if item.get("status")], complete={})
    failures = {
        finding.object: finding.message
        for finding in conditions.analyze(snapshot)
        if finding.check == "conditions" and not (finding.warning or finding.latent)
    }
    for resource, item in items:
        ref = get_ref(qualify_kind(item["kind"], item.get("apiVersion")), item)
        # The owner reports the state of an owned object, and may keep failed attempts as a history.
        if not _is_owned(item) or ref.kind == "Certificate":
            message, reason = next(_list_unmet_conditions(ref, item), (failures.get(ref, ""), ""))
            path = _build_path(f"/apis/{item.get('apiVersion')}", resource.partition(".")[0], ref)
            parents = tuple(parent for parent, _ in iter_parent_refs(ref, item))
            yield _apply_suspension(State(ref, path, item, message, reason, awaits=parents))


def _list_unmet_conditions(ref: Ref, item: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the message and reason of each condition that must be True. `check` tolerates them while they are new."""
    required = [(name, get_condition(item, name)) for name in _GATEWAY_CONDITIONS.get(ref.kind, ())]
    required += [("Ready", ready) for ready in filter(None, [get_condition(item, "Ready")])]
    reports = {
        parent: get_condition({"status": entry}, "Accepted")
        for entry in get_list(item, "status", "parents")
        for parent, _ in iter_parent_refs(ref, {"spec": {"parentRefs": [entry.get("parentRef")]}})
    }
    required += [
        (f"accepted by {parent}", reports.get(parent, {})) for parent, _ in iter_parent_refs(ref, item)
    ]
    for name, condition in required:
        if condition.get("status") != "True":
            detail = f": {condition['message']}" if condition.get("message") else ""
            yield f"it is not {name}{detail}", str(condition.get("reason", ""))


def get_workload(pod: JsonObject) -> Ref:
    """Return the Deployment, StatefulSet, DaemonSet or Job of a pod, or else the pod."""
    metadata = pod["metadata"]
    for owner in get_list(metadata, "ownerReferences"):
        if owner["kind"] == "ReplicaSet" and "pod-template-hash" in get_mapping(metadata, "labels"):
            return Ref("Deployment", metadata["namespace"], owner["name"].rpartition("-")[0])
        if owner["kind"] in {*_WORKLOAD_KINDS, "Job"}:
            return Ref(owner["kind"], metadata["namespace"], owner["name"])
    return get_ref("Pod", pod)


def get_ref(kind: str, item: JsonObject) -> Ref:
    """Return the reference to an object."""
    return Ref(kind, item["metadata"].get("namespace", ""), item["metadata"]["name"])


def _is_owned(item: JsonObject) -> bool:
    return bool(get_list(item, "metadata", "ownerReferences"))


def _is_standalone_server(pod: JsonObject) -> bool:
    is_server = pod["spec"].get("restartPolicy", "Always") == "Always"
    return is_server and get_workload(pod).kind == "Pod" and not pod["metadata"].get("deletionTimestamp")


def _read_gitops_state(ref: Ref, path: str, item: JsonObject, earlier: Sequence[State]) -> State:
    if ref.kind == "ApplicationSet":
        has_applications = any(is_generated_by(ref, state.item) for state in earlier)
        message, reason, blame = _explain_application_set(item, has_applications=has_applications)
    else:
        message, reason, blame = (_explain_application if ref.kind == "Application" else _explain_flux)(item)
    if blame is Blame.FAILING and _PERMANENT_ERRORS.search(message):
        blame = Blame.PERMANENT
    return State(ref, path, item, message, reason, blame)


def _explain_flux(item: JsonObject) -> tuple[str, str, Blame]:
    """Return the message, reason and blame for a `State`, as the two functions for Argo CD below also do."""
    resource = flux.Resource(item)
    if resource.is_ready and not is_request_open(item):
        return "", "", Blame.WAITING
    reason = str(resource.ready.get("reason", ""))
    message = str(resource.ready.get("message") or "its controller has not reconciled it")
    if resource.is_stalled:
        stalled = get_condition(item, "Stalled")
        return f"{stalled.get('message')}; {message}", str(stalled.get("reason", "")), Blame.PERMANENT
    if not resource.has_failed:
        return str(get_condition(item, "Reconciling").get("message") or message), reason, Blame.WAITING
    is_waiting = reason in {"DependencyNotReady", "HealthCheckFailed"} and "not found" not in message
    return message, reason, Blame.WAITING if is_waiting else Blame.FAILING


def is_mid_attempt(state: State) -> bool:
    """Return whether Flux is applying a Kustomization. Its status then lacks the error of the previous attempt."""
    is_unknown = get_condition(state.item, "Ready").get("status") == "Unknown"
    is_applying = state.blame is Blame.WAITING and not state.message.startswith("Running health checks")
    return state.ref.kind == "Kustomization" and bool(state.message) and is_unknown and is_applying


def keep_failures(earlier: Observation, later: Observation) -> Observation:
    """Return the later observation, with the earlier error of each Kustomization that is being retried."""
    failed = {state.ref: state for state in earlier.states if state.blame is Blame.FAILING}
    states = list(later.states)
    for index, state in enumerate(later.states):
        if state.ref in failed and is_mid_attempt(state):
            states[index] = replace(failed[state.ref], item=state.item)
    return replace(later, states=states)


def is_request_open(item: JsonObject) -> bool:
    """Return whether Flux has not finished the reconciliation that was last requested."""
    return get_string(item, "metadata", "annotations", REQUESTED_AT) not in {
        "",
        flux.Resource(item).last_request,
    }


def _explain_application(item: JsonObject) -> tuple[str, str, Blame]:
    application = argocd.Application(item)
    operation, (stage, why) = application.operation, application.stage(lags=False)
    sync, health = (get_string(item, "status", key, "status") or "Unknown" for key in ("sync", "health"))
    if stage == "applied" and health in {"Healthy", "Suspended"}:
        return "", "", Blame.WAITING
    failed_tasks = (
        f"{task.get('kind')} {task.get('name')}: {task.get('message')}"
        for task in get_list(application.result, "resources")
        if task.get("status") == "SyncFailed" or task.get("hookPhase") in {"Failed", "Error"}
    )
    message = "; ".join(filter(None, (operation.get("message"), *failed_tasks)))
    errors = [entry for entry in list_conditions(item) if str(entry.get("type")).endswith("Error")]
    # Argo CD does not sync a revision again once its retries are used up.
    is_retried = operation.get("phase") == "Running" and operation.get("retryCount")
    if stage == "failed" and not is_retried and all(error["type"] == "SyncError" for error in errors):
        return message or why, "SyncFailed", Blame.PERMANENT
    if errors:
        return str(errors[0].get("message")), str(errors[0]["type"]), Blame.FAILING
    if is_retried:
        return message or why, "SyncFailed", Blame.FAILING
    detail = message if stage == "syncing" else why
    summary = ": ".join(filter(None, (f"it is {sync} and {health}", detail)))
    return summary, health if sync == "Synced" else sync, Blame.WAITING


def _explain_application_set(item: JsonObject, *, has_applications: bool) -> tuple[str, str, Blame]:
    condition = get_condition(item, "ResourcesUpToDate")
    if condition.get("status") != "True":
        message = str(condition.get("message") or "its controller has not reconciled it")
        return message, str(condition.get("reason", "")), Blame.FAILING if condition else Blame.WAITING
    if has_applications:
        return "", "", Blame.WAITING
    return (
        "its generators match nothing in a new cluster, so it has no Application",
        "NoApplications",
        Blame.UNREADY,
    )


def _read_workload_state(kind: str, item: JsonObject) -> State:
    ref = get_ref(kind, item)
    pods = count_pods((kind, ref.namespace, ref.name), item)
    is_ready = is_observed(item) and pods.ready >= pods.desired
    return State(ref, "", item, "" if is_ready else f"{pods.ready} of {pods.desired} pods are ready")


def _read_job_state(job: JsonObject) -> State:
    failure = get_condition(job, "Failed")
    message = "" if get_condition(job, "Complete") else str(failure.get("message") or "it has not completed")
    return State(get_ref("Job", job), "", job, message, str(failure.get("reason", "")))


def _read_pod_state(pod: JsonObject) -> State:
    return State(get_ref("Pod", pod), "", pod, "" if is_pod_ready(pod) else "it is not Ready")
