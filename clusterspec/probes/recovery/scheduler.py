"""Simulate the Kubernetes scheduler's filters to predict whether replacement pods could be scheduled.

Pods are placed one after the other on the emptiest node that accepts them. Preemption is not simulated: a pod with a
PriorityClass is assumed to get its resources.
"""

import bisect
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import labels_of, name_of, namespace_of
from clusterspec.core.kube.objects import Objects, ref_of, running_pods
from clusterspec.core.kube.pods import list_container_statuses, list_host_ports, list_pvc_names
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.core.kube.selectors import meets_requirement, selector_matches

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
INSUFFICIENT = "insufficient "
TAINT = "untolerated taint "
CORDONED = f"{TAINT}{_CORDON['key']}"
_NOT_READY_TAINTS = frozenset(
    {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable", "node.cilium.io/agent-not-ready"}
)
"""The taints that a node has while it is not Ready."""
_ROUNDING_TOLERANCE = 1e-6
_Terms = Sequence[tuple[JsonObject, set[str | None]]]
"""The terms of an affinity, each with the topology domains of the pods that it selects."""


@dataclass(frozen=True, slots=True)
class Pod:
    """A pod as the scheduler sees it. `claims` names its PVCs, and `requests` totals its resource requests."""

    namespace: str
    labels: Mapping[str, str]
    spec: JsonObject
    claims: Sequence[str]
    requests: Mapping[str, float]

    @classmethod
    def of(cls, namespace: str, pod: JsonObject, claims: Sequence[str]) -> Pod:
        """Build the scheduler's view of a pod or pod template."""
        return cls(namespace, labels_of(pod), get_mapping(pod, "spec"), claims, _sum_requests(pod))


class SimulatedCluster:
    """A simulated cluster: the nodes and the pods on them. Call `begin` before scheduling pods with `place`.

    The `returning` argument names nodes to treat as Ready even if they currently are not.

    Attributes:
        room: The allocatable amount of each resource, by node name.
        pods: The pods in the current simulation, by node name.

    """

    def __init__(self, objects: Objects, returning: Collection[str] = ()) -> None:
        self.objects = objects
        self.nodes = {
            name_of(node): _remove_not_ready_taints(node) if name_of(node) in returning else node
            for node in objects.all("Node")
        }
        self.room = {
            name: {
                key: parse_quantity(value)
                for key, value in get_mapping(node, "status", "allocatable").items()
            }
            for name, node in self.nodes.items()
        }
        self._running = defaultdict[str, dict[str, Pod]](dict)
        for pod in running_pods(objects):
            running = Pod.of(namespace_of(pod), pod, list_pvc_names(pod["spec"]))
            self._running[pod["spec"]["nodeName"]][ref_of(pod)] = running
        self.pods: dict[str, list[Pod]] = {}
        self._requested: dict[str, defaultdict[str, float]] = {}
        self._nodes_to_reset = set(self.nodes)
        # This list is kept sorted, because sorting all nodes for each pod would dominate the run time on a large
        # cluster.
        self._emptiest_first: list[tuple[float, str]] = []
        self._rank_of: dict[str, tuple[float, str]] = {}

    def begin(self, without: Iterable[JsonObject], lost: str = "") -> None:
        """Reset the simulation to the real cluster, minus the pods in `without` and the failed node named `lost`."""
        removed_pod_nodes = {ref_of(pod): get_mapping(pod, "spec").get("nodeName", "") for pod in without}
        # Only the nodes that differ are counted again: this is called for every workload of a cluster.
        for node in (self._nodes_to_reset | {*removed_pod_nodes.values()}) & self.nodes.keys():
            self.pods[node], self._requested[node] = [], defaultdict(float)
            for name, pod in self._running[node].items():
                if name not in removed_pod_nodes:
                    self._add(pod, node)
            self._rank(node)
        self.pods.pop(lost, None)
        self._rank(lost)
        self._nodes_to_reset = {lost, *removed_pod_nodes.values()}

    def place(self, pod: Pod) -> dict[str, str]:
        """Schedule a pod. If no node accepts it, return each node's reason."""
        reasons: dict[str, str] = {}
        anti_affinity = self._resolve_affinity(pod, "podAntiAffinity")
        affinity = self._resolve_affinity(pod, "podAffinity")
        for _, node in self._emptiest_first:
            reasons[node] = next(self._list_rejection_reasons(pod, node, anti_affinity, affinity), "")
            if not reasons[node]:
                self._add(pod, node)
                self._rank(node)
                self._nodes_to_reset.add(node)
                return {}
        return reasons or {"any": "there is no node"}

    def _resolve_affinity(self, pod: Pod, kind: str) -> _Terms:
        terms = get_list(pod.spec, "affinity", kind, _REQUIRED)
        return [(term, self._list_topology_domains(pod, term)) for term in terms]

    def _add(self, pod: Pod, node: str) -> None:
        self.pods[node].append(pod)
        for resource, amount in pod.requests.items():
            self._requested[node][resource] += amount

    def _rank(self, node: str) -> None:
        """Re-rank a node by its free memory. A lost node has no rank."""
        if previous_rank := self._rank_of.pop(node, None):
            del self._emptiest_first[bisect.bisect_left(self._emptiest_first, previous_rank)]
        if node in self.pods:
            self._rank_of[node] = (-self._get_free_amount(node, "memory"), node)
            bisect.insort(self._emptiest_first, self._rank_of[node])

    def _get_free_amount(self, node: str, resource: str) -> float:
        return self.room[node].get(resource, 0) - self._requested[node][resource]

    def _list_rejection_reasons(
        self, pod: Pod, name: str, anti_affinity_terms: _Terms, affinity_terms: _Terms
    ) -> Iterator[str]:
        node = self.nodes[name]
        yield from explain_node_mismatch(pod.spec, node)
        for pvc_name in pod.claims:
            yield from self._check_volume(pod.namespace, pvc_name, node)
        ports = list_host_ports(pod.spec)
        if ports and (
            taken := ports & {port for other in self.pods[name] for port in list_host_ports(other.spec)}
        ):
            yield f"the host port {min(taken)} is taken"
        for term, domains in anti_affinity_terms:
            # With matchLabelKeys, a pod avoids only pods of its own revision.
            if "matchLabelKeys" not in term and self._get_topology_domain(name, term) in domains - {None}:
                yield "pod anti-affinity conflicts with an existing pod"
        for term, domains in affinity_terms:
            is_first = not domains and selector_matches(term.get("labelSelector"), pod.labels)
            if not is_first and self._get_topology_domain(name, term) not in domains:
                yield "no existing pod satisfies the pod affinity"
        # A node that has reported no resources is not known to lack any.
        if self.room[name] and not pod.spec.get("priorityClassName"):
            for resource, amount in pod.requests.items():
                if amount > max(self._get_free_amount(name, resource), 0) + _ROUNDING_TOLERANCE:
                    yield f"{INSUFFICIENT}{resource}"

    def _check_volume(self, namespace: str, pvc_name: str, node: JsonObject) -> Iterator[str]:
        pvc = self.objects.get(Ref("PersistentVolumeClaim", namespace, pvc_name))
        volume_name = get_mapping(pvc, "spec").get("volumeName")
        if not volume_name:
            return
        volume = get_mapping(self.objects.get(Ref("PersistentVolume", "", volume_name)), "spec")
        if not _matches_node_selector(node, get_mapping(volume, "nodeAffinity", "required")):
            yield f"the volume of PVC {pvc_name} is on another node"
        if driver := get_mapping(volume, "csi").get("driver"):
            registered = get_list(self.objects.get(Ref("CSINode", "", name_of(node))), "spec", "drivers")
            if self.objects.all("CSINode") and driver not in {entry["name"] for entry in registered}:
                yield f"the CSI driver {driver} is not registered"

    def _get_topology_domain(self, node: str, term: JsonObject) -> str | None:
        return labels_of(self.nodes[node]).get(term["topologyKey"])

    def _list_topology_domains(self, pod: Pod, term: JsonObject) -> set[str | None]:
        """Return the topology domains of the pods that an affinity term selects."""
        anywhere, namespaces = "namespaceSelector" in term, term.get("namespaces") or [pod.namespace]
        return {
            self._get_topology_domain(node, term)
            for node, pods in self.pods.items()
            for other in pods
            if (anywhere or other.namespace in namespaces)
            and selector_matches(term.get("labelSelector"), other.labels)
        }


def _remove_not_ready_taints(node: JsonObject) -> JsonObject:
    taints = [taint for taint in get_list(node, "spec", "taints") if taint["key"] not in _NOT_READY_TAINTS]
    return {**node, "spec": {**get_mapping(node, "spec"), "taints": taints}}


def apply_admission_defaults(
    template: JsonObject, runtime_class: JsonObject, own: Iterable[JsonObject] = ()
) -> JsonObject:
    """Return a pod template with the scheduling fields that admission control would add to its pods.

    The RuntimeClass can add a node selector, tolerations and overhead. `own` has the template's existing pods, whose
    tolerations show what other admission plugins and webhooks add.
    """
    spec, scheduling = get_mapping(template, "spec"), get_mapping(runtime_class, "scheduling")
    added = {
        "nodeSelector": {**get_mapping(spec, "nodeSelector"), **get_mapping(scheduling, "nodeSelector")},
        "tolerations": [
            *get_list(spec, "tolerations"),
            *get_list(scheduling, "tolerations"),
            *(toleration for pod in own for toleration in get_list(pod, "spec", "tolerations")),
        ],
        "overhead": get_mapping(runtime_class, "overhead", "podFixed"),
    }
    return {**template, "spec": {**spec, **added}}


def infeasible_resize(pod: JsonObject) -> JsonObject | None:
    """Return the condition by which the kubelet refuses an in-place resize permanently; None if it does not."""
    if (condition := get_condition(pod, "PodResizePending")).get("reason") == "Infeasible":
        return condition
    # Before Kubernetes 1.33, the kubelet reported this in `status.resize` instead of a condition.
    return {"reason": "Infeasible"} if get_mapping(pod, "status").get("resize") == "Infeasible" else None


def explain_node_mismatch(spec: JsonObject, node: JsonObject) -> Iterator[str]:
    """Yield the reasons why a node's name, labels or taints exclude a pod."""
    if spec.get("nodeName") not in {None, "", name_of(node)}:
        yield f"its nodeName is {spec['nodeName']}"
    for key, value in get_mapping(spec, "nodeSelector").items():
        if labels_of(node).get(key) != value:
            yield f"no label {key}={value}"
    if not _matches_node_selector(node, get_mapping(spec, "affinity", "nodeAffinity", _REQUIRED)):
        yield "its node affinity does not match"
    for spread in get_list(spec, "topologySpreadConstraints"):
        if spread["whenUnsatisfiable"] == "DoNotSchedule" and spread["topologyKey"] not in labels_of(node):
            yield f"no label {spread['topologyKey']} for the topology spread constraint"
    taints = [
        *get_list(node, "spec", "taints"),
        *([_CORDON] if get_mapping(node, "spec").get("unschedulable") else []),
    ]
    # A pod with `nodeName` bypasses the scheduler, so NoSchedule taints do not apply.
    effects = {"NoExecute"} if spec.get("nodeName") else {"NoExecute", "NoSchedule"}
    for taint in taints:
        if taint["effect"] in effects and not any(
            _tolerates(toleration, taint) for toleration in get_list(spec, "tolerations")
        ):
            yield f"{TAINT}{taint['key']}"


def _tolerates(toleration: JsonObject, taint: JsonObject) -> bool:
    return (
        toleration.get("effect", "") in {"", taint["effect"]}
        and toleration.get("key", "") in {"", taint["key"]}
        and (toleration.get("operator") == "Exists" or toleration.get("value", "") == taint.get("value", ""))
    )


def _matches_node_selector(node: JsonObject, selector: JsonObject) -> bool:
    fields = {"metadata.name": name_of(node)}
    return not selector or any(
        all(
            meets_requirement(requirement, labels_of(node))
            for requirement in get_list(term, "matchExpressions")
        )
        and all(meets_requirement(requirement, fields) for requirement in get_list(term, "matchFields"))
        for term in get_list(selector, "nodeSelectorTerms")
    )


def _sum_requests(pod: JsonObject) -> dict[str, float]:
    """Return a pod's requests: its containers and sidecars, or its largest init container if more, plus overhead."""
    spec = get_mapping(pod, "spec")
    total, largest = defaultdict[str, float](float, pods=1.0), defaultdict[str, float](float)
    for group in ("containers", "initContainers"):
        for container in get_list(spec, group):
            for resource, amount in _get_container_requests(pod, container).items():
                if group == "containers" or container.get("restartPolicy") == "Always":
                    total[resource] += amount
                else:
                    largest[resource] = max(largest[resource], amount)
    overhead = get_mapping(spec, "overhead")
    return {
        resource: max(total[resource], largest[resource]) + parse_quantity(overhead.get(resource))
        for resource in (*total, *largest, *overhead)
    }


def _get_container_requests(pod: JsonObject, container: JsonObject) -> dict[str, float]:
    """Return a container's resource requests.

    During an in-place resize, the larger of the values in the spec and the status counts. If the resize is
    infeasible, only the status counts.
    """
    # A limit is the default request.
    counted = [
        {**get_mapping(container, "resources", "limits"), **get_mapping(container, "resources", "requests")}
    ]
    for status in list_container_statuses(pod):
        if status.get("name") == container.get("name") and "resources" in status:
            state = [get_mapping(status, "resources", "requests"), get_mapping(status, "allocatedResources")]
            counted = state if infeasible_resize(pod) else [*counted, *state]
    resources = {resource for amounts in counted for resource in amounts}
    return {
        resource: max(parse_quantity(amounts.get(resource)) for amounts in counted)
        for resource in sorted(resources)
    }
