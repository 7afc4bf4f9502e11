"""Kills platform pods, and creates idle pods from which scenarios test the pod network."""

from dataclasses import replace
from typing import Any

from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import NO_PROGRESS, NeverHappened, Progress, Timeouts, eventually
from clusterspec.probes.workloads.workload_images import image_of
from clusterspec.target import vantages
from clusterspec.target.inventory import Probe
from clusterspec.target.resources import objects
from clusterspec.target.resources.namespaces import Scratch
from clusterspec.target.target import Target

READY_TIMEOUT_KEY = "pod_ready"
"""The `[timeouts]` key for waiting until a pod is ready."""
_DEFAULT_READY_TIMEOUTS = Timeouts(within=60.0)
_IDLE = "idle"


def kill(api: Api, namespace: str, pod: str) -> None:
    """Delete a pod without a grace period; its owner creates another. Raises CannotObserve."""
    action, path = f"killing the pod {namespace}/{pod}", f"/api/v1/namespaces/{namespace}/pods/{pod}"
    options = {"kind": "DeleteOptions", "apiVersion": "v1", "gracePeriodSeconds": 0}
    objects.send(api, "DELETE", path, action, options)


class IdlePods:
    """Idle pods in the pod network, at most one on each node; removed with their namespace."""

    def __init__(
        self, target: Target, probe: Probe, api: Api, scratch: Scratch, progress: Progress = NO_PROGRESS
    ) -> None:
        """Prepare to create pods in the temporary namespace `scratch`. Raises CannotObserve.

        The pods use the image of the `probe` DaemonSet, because every node has already pulled it.
        """
        self._target, self._api, self._scratch, self._progress = target, api, scratch, progress
        self._image = image_of(api, probe.namespace, probe.daemonset)

    def on(self, node: str) -> Vantage:
        """Apply the pod on a node, and return the vantage point in it once it is ready. Raises CannotObserve."""
        self._scratch.create(_build_idle_pod(node, self._image))
        namespace, pod = self._scratch.namespace, f"{_IDLE}-{node}"

        def describe_unready_pod() -> str:
            pods = kubernetes.pods(self._api, namespace)
            return next(
                (str(candidate) for candidate in pods if candidate.name == pod and not candidate.ready), ""
            )

        try:
            eventually(
                describe_unready_pod,
                lambda unready: not unready,
                expected=f"the pod {pod} is ready",
                timeouts=self._target.inventory.timeouts.get(READY_TIMEOUT_KEY, _DEFAULT_READY_TIMEOUTS),
                progress=self._progress,
            )
        except NeverHappened as timeout:
            # The vantage point is missing, so nothing can be observed from it.
            raise CannotObserve("anything", f"a pod on the node of {pod}", str(timeout)) from timeout
        return replace(vantages.in_pod(self._target, namespace, pod), name=f"a pod on {node}")


def _build_idle_pod(node: str, image: str) -> dict[str, Any]:
    """Return an idle pod's manifest, with a nodeSelector so that it goes through the scheduler like any other pod."""
    container = {
        "name": _IDLE,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "command": ["/bin/sh", "-c", "while true; do sleep 3600; done"],
        "resources": {"requests": {"cpu": "10m", "memory": "4Mi"}},
    }
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": f"{_IDLE}-{node}"},
        "spec": {
            "automountServiceAccountToken": False,
            "terminationGracePeriodSeconds": 0,
            "nodeSelector": {"kubernetes.io/hostname": node},
            "tolerations": [{"operator": "Exists"}],
            "containers": [container],
        },
    }
