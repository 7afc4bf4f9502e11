"""Fault kinds that change individual Cilium agents and endpoints."""

from collections.abc import Iterable
from dataclasses import dataclass

from clusterspec.lab.faults import hosts, target_access
from clusterspec.lab.faults.kinds.base import Change, FaultKind
from clusterspec.lab.faults.kinds.kubernetes import CONFLICT, NOT_FOUND, get_object, send_write_request
from clusterspec.lab.faults.kinds.monitoring import detect_finding
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes import kubernetes
from clusterspec.probes.network.cilium import AGENT_CONTAINER, CILIUM_API_PATH, Agents
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target import vantages
from clusterspec.target.gates import Gate
from clusterspec.target.target import Target

NAMESPACE = "{cilium namespace}"
_SETTINGS_DIR = "/tmp/cilium/config-map"  # noqa: S108 - in the agent's pod
_STARTUP_TIMEOUTS = Timeouts(within=420.0, every=2.0)
"""The startup timeout is long because a Cilium agent compiles its datapath first."""


def get_agents(target: Target) -> Agents:
    """Return the target's Cilium agents."""
    return Agents(
        target_access.connect_api(target),
        expand_text(target, NAMESPACE),
        expand_text(target, "{cilium agent}"),
        lambda namespace, pod, container: vantages.in_pod(target, namespace, pod, container=container),
    )


def detect_missing_agent() -> Gate[Target]:
    """Return a condition to poll that is true when a node has no Cilium agent."""
    return detect_finding("NoAgent", lambda target: get_agents(target).find_missing_agents())


@dataclass(frozen=True, slots=True)
class AgentConfigured(Change):
    """Override the Cilium setting `key` on one node with a CiliumNodeConfig, and restart the node's agent."""

    on: str
    key: str
    value: str

    @property
    def places(self) -> frozenset[str]:
        """The resource that no other active fault may change: the Cilium agent on the selected node."""
        return frozenset({f"the Cilium agent on {self.on}"})

    def _why_not(self, target: Target) -> str | None:
        return (
            None
            if self._find_ready_agent(target, hosts.select_one(target, self.on))
            else f"the {self.on} has no ready Cilium agent"
        )

    def _where(self, target: Target) -> Iterable[str]:
        return (hosts.select_one(target, self.on),)

    def _find_ready_agent(self, target: Target, node: str) -> kubernetes.Pod | None:
        pod = (get_agents(target).pods() or {}).get(node)
        return pod if pod and pod.ready else None

    def _read(self, target: Target, place: str) -> str | None:
        """Return the value that the agent started with, or None if the agent is not ready."""
        if (pod := self._find_ready_agent(target, place)) is None:
            return None
        return (
            get_agents(target)
            .enter(pod.namespace, pod.name, AGENT_CONTAINER)
            .run(["cat", f"{_SETTINGS_DIR}/{self.key}"])
            .stdout.strip()
        )

    def _alter(self, _target: Target, _place: str, _saved: object) -> str:
        return self.value

    def _write(self, target: Target, place: str, value: object) -> None:
        collection = expand_text(target, f"{CILIUM_API_PATH}/namespaces/{NAMESPACE}/ciliumnodeconfigs")
        name = f"{place}-{self.key}"
        if value == self.value:
            spec = {
                "nodeSelector": {"matchLabels": {"kubernetes.io/hostname": place}},
                "defaults": {self.key: value},
            }
            override = {"apiVersion": "cilium.io/v2", "kind": "CiliumNodeConfig", "metadata": {"name": name}}
            send_write_request(target, "POST", collection, {**override, "spec": spec}, fine=(CONFLICT,))
        else:
            send_write_request(target, "DELETE", f"{collection}/{name}", None, fine=(NOT_FOUND,))
        if self._read(target, place) != value and (old_pod := (get_agents(target).pods() or {}).get(place)):
            pod_path = f"/api/v1/namespaces/{old_pod.namespace}/pods/{old_pod.name}"
            send_write_request(target, "DELETE", pod_path, None, fine=(NOT_FOUND,))
        eventually(
            lambda: self._find_ready_agent(target, place),
            bool,
            expected=f"the Cilium agent on {place} is ready",
            timeouts=_STARTUP_TIMEOUTS,
        )


@dataclass(frozen=True, slots=True)
class EndpointRemoved(FaultKind):
    """Delete a pod's CiliumEndpoint.

    The revert does nothing: an earlier step of the same fault creates the pod, and reverting that step deletes
    it.
    """

    namespace: str
    pod: str

    def _why_not(self, target: Target) -> str | None:
        return None if get_agents(target).pods() else f"{target.name} has no Cilium"

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        namespace = expand_text(target, self.namespace)
        path = f"{CILIUM_API_PATH}/namespaces/{namespace}/ciliumendpoints/{self.pod}"
        eventually(
            lambda: [
                pod.name for pod in kubernetes.pods(target_access.connect_api(target), namespace) if pod.ready
            ],
            lambda ready: self.pod in ready,
            expected=f"the pod {self.pod} is ready",
            timeouts=_STARTUP_TIMEOUTS,
        )
        if get_object(target, path):
            send_write_request(target, "DELETE", path, None, fine=(NOT_FOUND,))

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        pass

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        namespace = expand_text(target, self.namespace)
        path = f"{CILIUM_API_PATH}/namespaces/{namespace}/ciliumendpoints/{self.pod}"
        return get_object(target, path) is None
