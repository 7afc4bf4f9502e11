"""Blockers of rollouts, drains and requests: stuck workloads, rejected pods, strict PDBs and dead APIs."""

import re
from collections.abc import Iterable
from dataclasses import dataclass

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.core.kube.rollouts import RolloutStatus
from clusterspec.probes.cluster.kubeapi import Api, format_api_error
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure

_KINDS = {"Deployment": "deployments", "DaemonSet": "daemonsets", "StatefulSet": "statefulsets"}
_ACCEPTED = range(200, 300)
_REFUSED = {403, 422, 500}
_QUOTA = re.compile(r"exceeded quota: ([^,\s]+)")
_WEBHOOK = re.compile(r'(?:failed calling webhook|admission webhook) "([^"]+)"')


@dataclass(frozen=True, slots=True)
class Rollout:
    """The rollout state of a workload.

    For a DaemonSet, `desired` is the number of eligible nodes. `old` counts the pods of an earlier revision.
    """

    kind: str
    namespace: str
    name: str
    desired: int
    old: int = 0
    paused: bool = False

    @property
    def idle(self) -> bool:
        """Whether a Deployment or StatefulSet is scaled to 0."""
        return self.desired == 0 and self.kind != "DaemonSet"

    def __str__(self) -> str:
        state = f"{self.old} pods of an earlier version" if self.old else f"{self.desired} pods"
        return f"{self.kind} {self.namespace}/{self.name}: {state}{', paused' if self.paused else ''}"


@dataclass(frozen=True, slots=True)
class NextPod:
    """The result of creating a pod from a workload's template in a server-side dry run.

    `workload` is "KIND NAMESPACE/NAME". `refused` is the API server's rejection message, and `quota` and `webhook`
    name the ResourceQuota or admission webhook that rejected the pod. Each is "" if it does not apply.
    """

    workload: str
    refused: str = ""
    quota: str = ""
    webhook: str = ""

    def __str__(self) -> str:
        return f"{self.workload}: {self.refused or 'accepted'}"


@dataclass(frozen=True, slots=True)
class Budget:
    """A PodDisruptionBudget that selects `pods` pods and requires `needed` of them to stay healthy."""

    namespace: str
    name: str
    pods: int
    needed: int

    @property
    def blocks(self) -> bool:
        """Whether the PodDisruptionBudget allows no eviction even while all pods are healthy."""
        return 0 < self.pods <= self.needed

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name} needs {self.needed} of {self.pods} pods"


@dataclass(frozen=True, slots=True)
class ApiService:
    """An aggregated API. `service` is "NAMESPACE/NAME", and `reason` comes from the Available condition."""

    name: str
    service: str
    available: bool
    reason: str = ""

    @property
    def group(self) -> str:
        """Its API group."""
        return self.name.partition(".")[2]

    def __str__(self) -> str:
        state = "available" if self.available else f"not available ({self.reason})"
        return f"{self.name} by {self.service}: {state}"


def list_rollouts(api: Api, selector: str = "") -> tuple[Rollout, ...]:
    """Return the sorted Deployments, DaemonSets and StatefulSets that match a label selector."""
    workloads = [parse_rollout(kind, item) for kind, item in _list_workloads(api, selector)]
    return tuple(sorted(workloads, key=lambda rollout: (rollout.namespace, rollout.kind, rollout.name)))


def dry_run_pods(api: Api, selector: str = "") -> tuple[NextPod, ...]:
    """Dry-run the creation of a pod for every workload and active CronJob that matches a label selector.

    Raises:
        CannotObserve: the API does not respond, or refuses dry runs.

    """
    jobs = api.list("the cronjobs", "/apis/batch/v1/cronjobs", labelSelector=selector)
    active_cronjobs = (
        ("CronJob", {**cronjob, "spec": get_mapping(cronjob, "spec", "jobTemplate", "spec")})
        for cronjob in jobs
        if not get_mapping(cronjob, "spec").get("suspend")
    )
    return tuple(
        _dry_run_pod(api, kind, item) for kind, item in (*_list_workloads(api, selector), *active_cronjobs)
    )


def list_pdbs(api: Api, selector: str = "") -> tuple[Budget, ...]:
    """Return the PodDisruptionBudgets that match a label selector."""
    resources = api.list(
        "the PodDisruptionBudgets", "/apis/policy/v1/poddisruptionbudgets", labelSelector=selector
    )
    return tuple(map(parse_budget, resources))


def parse_budget(item: JsonObject) -> Budget:
    """Parse a PodDisruptionBudget."""
    status = get_mapping(item, "status")
    return Budget(*namespace_and_name(item), status.get("expectedPods", 0), status.get("desiredHealthy", 0))


def list_api_services(api: Api) -> tuple[ApiService, ...]:
    """Return the aggregated APIs, without those of the API server itself."""
    resources = api.list("the APIServices", "/apis/apiregistration.k8s.io/v1/apiservices")
    return tuple(_parse_api_service(item) for item in resources if get_mapping(item, "spec", "service"))


def _list_workloads(api: Api, selector: str) -> Iterable[tuple[str, JsonObject]]:
    for kind, plural in _KINDS.items():
        for item in api.list(f"the {plural}", f"/apis/apps/v1/{plural}", labelSelector=selector):
            yield kind, item


def parse_rollout(kind: str, item: JsonObject) -> Rollout:
    """Parse a Deployment, a DaemonSet or a StatefulSet."""
    status = RolloutStatus(kind, item)
    return Rollout(kind, *namespace_and_name(item), status.desired, status.old, status.is_paused)


def _dry_run_pod(api: Api, kind: str, item: JsonObject) -> NextPod:
    metadata, template = get_mapping(item, "metadata"), get_mapping(item, "spec", "template")
    what = f"{kind} {metadata['namespace']}/{metadata['name']}"
    pvc_template_names = [
        get_mapping(claim, "metadata")["name"] for claim in get_list(item, "spec", "volumeClaimTemplates")
    ]
    # The controller lets a PVC replace the template's volume of the same name.
    other_volumes = (
        volume
        for volume in get_list(template, "spec", "volumes")
        if volume.get("name") not in pvc_template_names
    )
    # Use PVC volumes, because only they can back a raw block device. Admission does not check that the PVC exists.
    ordinal = get_mapping(item, "spec", "ordinals").get("start", 0)
    pvc_volumes = (
        {"name": name, "persistentVolumeClaim": {"claimName": f"{name}-{metadata['name']}-{ordinal}"}}
        for name in pvc_template_names
    )
    volumes = [*other_volumes, *pvc_volumes]
    pod: JsonObject = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {**get_mapping(template, "metadata"), "generateName": f"{metadata['name']}-"},
        "spec": {**get_mapping(template, "spec"), "volumes": volumes},
    }
    path = f"/api/v1/namespaces/{metadata['namespace']}/pods?dryRun=All"
    reply = api.request("POST", path, what=f"a replacement pod for {what}", body=pod, kind="application/json")
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(f"a replacement pod for {what}", api.vantage.name, str(reply))
    if reply.status in _ACCEPTED:
        return NextPod(what)
    message = str((parse_json_object(reply.data) or {}).get("message") or "")
    # A webhook can deny a request with any HTTP status, so its denial is recognised by the message.
    if not (reply.status in _REFUSED or _WEBHOOK.search(message)) or "cannot create resource" in message:
        raise CannotObserve(f"a replacement pod for {what}", api.vantage.name, format_api_error(reply))
    return NextPod(
        what,
        message or format_api_error(reply),
        _find_first_group(_QUOTA, message),
        _find_first_group(_WEBHOOK, message),
    )


def _find_first_group(pattern: re.Pattern[str], text: str) -> str:
    match = pattern.search(text)
    return match[1] if match else ""


def _parse_api_service(item: JsonObject) -> ApiService:
    service = get_mapping(item, "spec", "service")
    state = get_condition(item, "Available")
    return ApiService(
        get_mapping(item, "metadata")["name"],
        f"{service.get('namespace', '')}/{service.get('name', '')}",
        state.get("status") == "True",
        str(state.get("reason") or "no Available condition"),
    )
