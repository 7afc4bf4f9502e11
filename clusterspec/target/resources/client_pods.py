"""Temporary pods in an application's namespace, from which scenarios test DNS and NetworkPolicies.

Each pod belongs to a Job. No other controller adopts it, whatever its labels, and Kubernetes removes it even if the
run is killed.
"""

from collections.abc import Mapping
from dataclasses import replace

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import NeverHappened, eventually
from clusterspec.probes.workloads.workload_images import image_of
from clusterspec.target import vantages
from clusterspec.target.resources import objects
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.target import Target

_DEFAULT_IMAGE = "docker.io/library/busybox:1.37"
_CONTAINER = "client"
_LIFETIME_SECONDS = 1200


class ClientPods(NamedResourceFactory[Vantage]):
    """Starts idle BusyBox pods. Their Jobs are recorded as "NAMESPACE/NAME"."""

    gone = "the API accepts the deletion of the client pods"

    def __init__(self, target: Target, api: Api, run: RunIdentity) -> None:
        super().__init__(run)
        self._target, self._api = target, api

    def make(self, namespace: str, labels: Mapping[str, str]) -> Vantage:
        """Start a pod with these labels, and return the vantage point in it. Raises CannotObserve."""
        name, probe = self.run.new_name(), self._target.inventory.probe
        image = image_of(self._api, probe.namespace, probe.daemonset) if probe else _DEFAULT_IMAGE
        description = f"a pod in the namespace {namespace}"
        self._note(f"{namespace}/{name}")
        job = build_job(name, image, objects.make_run_labels(self.run), labels)
        objects.send(self._api, "POST", f"/apis/batch/v1/namespaces/{namespace}/jobs", description, job)
        try:
            pods = eventually(
                lambda: kubernetes.pods(self._api, namespace, f"job-name={name}"),
                lambda pods: bool(pods) and pods[0].phase == "Running",
                expected=f"the pod of the Job {namespace}/{name} is running",
                timeouts=self._target.inventory.timeouts["pod_ready"],
            )
        except NeverHappened as timeout:
            raise CannotObserve("the network", description, str(timeout)) from timeout
        vantage = vantages.in_pod(self._target, namespace, pods[0].name, container=_CONTAINER)
        return replace(vantage, name=description)

    def _take_away(self, name: str) -> None:
        namespace, _, job = name.partition("/")
        path = f"/apis/batch/v1/namespaces/{namespace}/jobs/{job}"
        objects.delete(self._api, path, f"the removal of the Job {name}")


def build_job(name: str, image: str, run_labels: Mapping[str, str], labels: Mapping[str, str]) -> JsonObject:
    """Return a Job whose pod meets the restricted Pod Security Standard."""
    container = {
        "name": _CONTAINER,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "command": ["sleep", str(_LIFETIME_SECONDS)],
        "resources": {"requests": {"cpu": "10m", "memory": "8Mi"}, "limits": {"memory": "64Mi"}},
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
    }
    pod: JsonObject = {
        "restartPolicy": "Never",
        "automountServiceAccountToken": False,
        "terminationGracePeriodSeconds": 0,
        "securityContext": {
            "runAsNonRoot": True,
            "runAsUser": 65534,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [container],
    }
    if labels:
        # The pod never becomes ready, so a Service that selects these labels sends it no traffic.
        pod["readinessGates"] = [{"conditionType": "clusterspec/never-ready"}]
    spec = {
        "backoffLimit": 0,
        "activeDeadlineSeconds": _LIFETIME_SECONDS,
        "ttlSecondsAfterFinished": 0,
        "template": {"metadata": {"labels": {**labels, **run_labels}}, "spec": pod},
    }
    metadata = {"name": name, "labels": run_labels}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec}
