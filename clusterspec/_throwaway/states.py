"""Read the readiness of the GitOps objects and workloads of a cluster that is being bootstrapped."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from enum import IntEnum

from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.kube.conditions import get_condition, is_observed, list_conditions
from clusterspec.kube.objects import qualify_kind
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
        path: The object's API path.
        message: The reason why it is not ready; "" if it is.
        reason: The one-word reason that its controller gives.

    """

    ref: Ref
    path: str
    item: JsonObject = field(repr=False)
    message: str = ""
    reason: str = ""
    blame: Blame = Blame.UNREADY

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
        return sorted(unready, key=lambda state: (state.blame, state.ref))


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
                    path = f"{api_root}/namespaces/{ref.namespace}/{plural}/{ref.name}"
                    states.append(_read_gitops_state(ref, path, item))
        for kind, plural in _WORKLOAD_KINDS.items():
            workloads = api.list(f"the {plural}", f"/apis/apps/v1/{plural}")
            states += (_read_workload_state(kind, workload) for workload in workloads)
        jobs = api.list("the Jobs", "/apis/batch/v1/jobs")
        states += (
            _read_job_state(job) for job in jobs if not _is_owned(job) and not job["spec"].get("suspend")
        )
        namespaces = api.list("the namespaces", "/api/v1/namespaces", metadata=True)
        return Observation(
            states,
            api.list("the pods", "/api/v1/pods"),
            api.list("the warnings", "/api/v1/events", fieldSelector="type=Warning"),
            api.list("the Services", "/api/v1/services"),
            frozenset(namespace["metadata"]["name"] for namespace in namespaces),
        )


def _list_custom_kinds(api: Api) -> set[str]:
    definitions = api.list(
        "the CRDs", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", metadata=True
    )
    return {definition["metadata"]["name"] for definition in definitions}


def read_custom_states(api: Api) -> Iterator[State]:
    """Yield the other custom resources that have a Ready condition. This lists every kind, so it is done rarely."""
    kinds = _list_custom_kinds(api) - {f"{plural}.{group}" for group, plural in GITOPS_KINDS.values()}
    for _, item in objects.iter_objects(api, kinds):
        kind = qualify_kind(str(item.get("kind")), item.get("apiVersion"))
        # Skip owned objects: the owner reports their state, and may keep failed attempts as a history.
        is_dependent = _is_owned(item) and kind != "Certificate"
        ready = get_condition(item, "Ready")
        if ready and not is_dependent and not get_mapping(item, "spec").get("suspend"):
            message = "" if ready.get("status") == "True" else str(ready.get("message") or "it is not Ready")
            yield State(get_ref(kind, item), "", item, message, str(ready.get("reason", "")))


def get_ref(kind: str, item: JsonObject) -> Ref:
    """Return the reference to an object."""
    return Ref(kind, item["metadata"].get("namespace", ""), item["metadata"]["name"])


def _is_owned(item: JsonObject) -> bool:
    return bool(get_list(item, "metadata", "ownerReferences"))


def _read_gitops_state(ref: Ref, path: str, item: JsonObject) -> State:
    argo_explainers = {"Application": _explain_application, "ApplicationSet": _explain_application_set}
    message, reason, blame = argo_explainers.get(ref.kind, _explain_flux)(item)
    if blame is Blame.FAILING and _PERMANENT_ERRORS.search(message):
        blame = Blame.PERMANENT
    return State(ref, path, item, message, reason, blame)


def _explain_flux(item: JsonObject) -> tuple[str, str, Blame]:
    """Return the message, reason and blame for a `State`, as the two functions for Argo CD below also do."""
    ready, stalled = get_condition(item, "Ready"), get_condition(item, "Stalled")
    is_done = ready.get("status") == "True" and is_observed(item) and not is_request_open(item)
    if is_done or get_mapping(item, "spec").get("suspend"):
        return "", "", Blame.WAITING
    reason = str(ready.get("reason", ""))
    message = str(ready.get("message") or "its controller has not reconciled it")
    if stalled.get("status") == "True":
        return f"{stalled.get('message')}; {message}", str(stalled.get("reason", "")), Blame.PERMANENT
    is_waiting = reason in {"DependencyNotReady", "HealthCheckFailed"} and "not found" not in message
    if ready.get("status") != "False":
        return str(get_condition(item, "Reconciling").get("message") or message), reason, Blame.WAITING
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
    requested = get_mapping(item, "metadata", "annotations").get(REQUESTED_AT)
    return requested is not None and requested != get_mapping(item, "status").get("lastHandledReconcileAt")


def _explain_application(item: JsonObject) -> tuple[str, str, Blame]:
    status = get_mapping(item, "status")
    operation = get_mapping(status, "operationState")
    sync, health = (get_mapping(status, key).get("status", "Unknown") for key in ("sync", "health"))
    is_running = bool(item.get("operation")) or operation.get("phase") == "Running"
    if sync == "Synced" and health in {"Healthy", "Suspended"} and not is_running:
        return "", "", Blame.WAITING
    for condition in list_conditions(item):
        if str(condition.get("type")).endswith("Error"):
            return str(condition.get("message")), str(condition["type"]), Blame.FAILING
    # Argo CD does not sync a revision again once its retries are used up.
    if not is_running and operation.get("phase") in {"Failed", "Error"}:
        return str(operation.get("message")), "SyncFailed", Blame.PERMANENT
    if is_running and operation.get("retryCount"):
        return str(operation.get("message")), "SyncFailed", Blame.FAILING
    detail = f": {operation['message']}" if is_running and operation.get("message") else ""
    return f"it is {sync} and {health}{detail}", str(health if sync == "Synced" else sync), Blame.WAITING


def _explain_application_set(item: JsonObject) -> tuple[str, str, Blame]:
    condition = get_condition(item, "ResourcesUpToDate")
    if condition.get("status") == "True":
        return "", "", Blame.WAITING
    message = str(condition.get("message") or "its controller has not reconciled it")
    return message, str(condition.get("reason", "")), Blame.FAILING if condition else Blame.WAITING


def _read_workload_state(kind: str, item: JsonObject) -> State:
    ref = get_ref(kind, item)
    pods = count_pods((kind, ref.namespace, ref.name), item)
    is_ready = is_observed(item) and pods.ready >= pods.desired
    return State(ref, "", item, "" if is_ready else f"{pods.ready} of {pods.desired} pods are ready")


def _read_job_state(job: JsonObject) -> State:
    failure = get_condition(job, "Failed")
    message = "" if get_condition(job, "Complete") else str(failure.get("message") or "it has not completed")
    return State(get_ref("Job", job), "", job, message, str(failure.get("reason", "")))
