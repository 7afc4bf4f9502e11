"""The filters of Kubernetes' scheduler, for pods that do not exist yet.

Pods are placed one after the other on the emptiest node that accepts them. Preemption is not simulated: a pod with a
PriorityClass is assumed to get its resources.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from clusterspec.probes.cluster.listing import (
    Listing,
    called,
    labels_of,
    meets,
    name_of,
    namespace_of,
    quantity,
    selects,
)
from clusterspec.probes.jsonobjects import JsonObject, part, parts
from clusterspec.probes.recovery.templates import claims_of

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
INSUFFICIENT, TAINT = "insufficient ", "untolerated taint "


@dataclass(frozen=True, slots=True)
class Pod:
    """A pod as the scheduler sees it."""

    namespace: str
    labels: Mapping[str, str]
    spec: JsonObject
    claims: Sequence[str]
    requests: Mapping[str, float]

    @classmethod
    def of(cls, namespace: str, pod: JsonObject, claims: Sequence[str]) -> Pod:
        """Return that of a pod or a template."""
        return cls(namespace, labels_of(pod), part(pod, "spec"), claims, _requests(part(pod, "spec")))


class Cluster:
    """The nodes, with the pods on them by their names in findings."""

    def __init__(self, listing: Listing) -> None:
        listing.may_list("PersistentVolumeClaim", "PersistentVolume", "CSINode")
        self.listing = listing
        self.nodes = {name_of(node): node for node in listing.all("Node")}
        self.room = {
            name: {key: quantity(value) for key, value in part(node, "status", "allocatable").items()}
            for name, node in self.nodes.items()
        }
        self._running = [
            (pod["spec"]["nodeName"], called(pod), Pod.of(namespace_of(pod), pod, claims_of(pod["spec"])))
            for pod in listing.running_pods()
        ]
        self.pods: dict[str, list[Pod]] = {}

    def begin(self, without: Iterable[JsonObject], lost: str = "") -> None:
        """Return to the present state, without some pods and perhaps without a node."""
        gone = set(map(called, without))
        self.pods = {name: [] for name in self.nodes if name != lost}
        for node, name, pod in self._running:
            if node in self.pods and name not in gone:
                self.pods[node].append(pod)

    def place(self, pod: Pod) -> dict[str, str]:
        """Put a pod on a node; if none accepts it, return the reason of each."""
        reasons: dict[str, str] = {}
        for name in sorted(self.pods, key=lambda each: -self._free(each, "memory")):
            reasons[name] = next(self._objections(pod, name), "")
            if not reasons[name]:
                self.pods[name].append(pod)
                return {}
        return reasons or {"any": "there is no node"}

    def _free(self, node: str, resource: str) -> float:
        return self.room[node].get(resource, 0) - sum(
            one.requests.get(resource, 0) for one in self.pods[node]
        )

    def _objections(self, pod: Pod, name: str) -> Iterator[str]:
        node = self.nodes[name]
        yield from objections(pod.spec, node)
        for claim in pod.claims:
            yield from self._of_volume(pod.namespace, claim, node)
        if taken := _ports(pod.spec) & {port for one in self.pods[name] for port in _ports(one.spec)}:
            yield f"the host port {min(taken)} is taken"
        for term in parts(pod.spec, "affinity", "podAntiAffinity", _REQUIRED):
            # By these keys it avoids only pods of its own version.
            if "matchLabelKeys" not in term and self._domain(name, term) in self._domains(pod, term) - {None}:
                yield "its anti-affinity excludes a pod that is there"
        for term in parts(pod.spec, "affinity", "podAffinity", _REQUIRED):
            domains = self._domains(pod, term)
            is_first = not domains and selects(term.get("labelSelector"), pod.labels)
            if not is_first and self._domain(name, term) not in domains:
                yield "no pod of its affinity is there"
        if not pod.spec.get("priorityClassName"):
            short = (
                key for key, amount in pod.requests.items() if amount > max(self._free(name, key), 0) + 1e-6
            )
            yield from (f"{INSUFFICIENT}{key}" for key in short)

    def _of_volume(self, namespace: str, claim: str, node: JsonObject) -> Iterator[str]:
        bound = part(self.listing.get("PersistentVolumeClaim", namespace, claim) or {}, "spec").get(
            "volumeName"
        )
        volume = part(self.listing.get("PersistentVolume", "", bound) or {}, "spec") if bound else {}
        if not _is_among(node, part(volume, "nodeAffinity", "required")):
            yield f"the volume of the claim {claim} is elsewhere"
        if driver := part(volume, "csi").get("driver"):
            registered = parts(self.listing.get("CSINode", "", name_of(node)) or {}, "spec", "drivers")
            if self.listing.all("CSINode") and driver not in {each["name"] for each in registered}:
                yield f"the CSI driver {driver} is not registered"

    def _domain(self, node: str, term: JsonObject) -> str | None:
        return labels_of(self.nodes[node]).get(term["topologyKey"])

    def _domains(self, pod: Pod, term: JsonObject) -> set[str | None]:
        """The places of the pods that a term of an affinity selects."""
        anywhere, namespaces = "namespaceSelector" in term, term.get("namespaces") or [pod.namespace]
        return {
            self._domain(node, term)
            for node, pods in self.pods.items()
            for one in pods
            if (anywhere or one.namespace in namespaces) and selects(term.get("labelSelector"), one.labels)
        }


def objections(spec: JsonObject, node: JsonObject) -> Iterator[str]:
    """Yield why a node is not for a pod, whatever else runs there: its name, its labels and its taints."""
    if spec.get("nodeName") not in {None, "", name_of(node)}:
        yield f"its nodeName is {spec['nodeName']}"
    for key, value in part(spec, "nodeSelector").items():
        if labels_of(node).get(key) != value:
            yield f"no label {key}={value}"
    if not _is_among(node, part(spec, "affinity", "nodeAffinity", _REQUIRED)):
        yield "its node affinity does not match"
    for spread in parts(spec, "topologySpreadConstraints"):
        if spread["whenUnsatisfiable"] == "DoNotSchedule" and spread["topologyKey"] not in labels_of(node):
            yield f"no label {spread['topologyKey']} to spread by"
    taints = [*parts(node, "spec", "taints"), *([_CORDON] if part(node, "spec").get("unschedulable") else [])]
    # A pod that names its node does not pass the scheduler.
    effects = {"NoExecute"} if spec.get("nodeName") else {"NoExecute", "NoSchedule"}
    for taint in taints:
        if taint["effect"] in effects and not any(
            _tolerates(one, taint) for one in parts(spec, "tolerations")
        ):
            yield f"{TAINT}{taint['key']}"


def _tolerates(toleration: JsonObject, taint: JsonObject) -> bool:
    return (
        toleration.get("effect", "") in {"", taint["effect"]}
        and toleration.get("key", "") in {"", taint["key"]}
        and (toleration.get("operator") == "Exists" or toleration.get("value", "") == taint.get("value", ""))
    )


def _is_among(node: JsonObject, selector: JsonObject) -> bool:
    fields = {"metadata.name": name_of(node)}
    return not selector or any(
        all(meets(each, labels_of(node)) for each in parts(term, "matchExpressions"))
        and all(meets(each, fields) for each in parts(term, "matchFields"))
        for term in parts(selector, "nodeSelectorTerms")
    )


def _ports(spec: JsonObject) -> set[str]:
    key = "containerPort" if spec.get("hostNetwork") else "hostPort"
    ports = (port for each in parts(spec, "containers") for port in parts(each, "ports") if port.get(key))
    return {f"{port[key]}/{port.get('protocol', 'TCP')}" for port in ports}


def _requests(spec: JsonObject) -> dict[str, float]:
    """The sum of the containers and sidecars, or the largest init container. A limit is the default request."""
    total, largest = defaultdict[str, float](float, pods=1.0), defaultdict[str, float](float)
    for group in ("containers", "initContainers"):
        for each in parts(spec, group):
            for key, value in {
                **part(each, "resources", "limits"),
                **part(each, "resources", "requests"),
            }.items():
                if group == "containers" or each.get("restartPolicy") == "Always":
                    total[key] += quantity(value)
                else:
                    largest[key] = max(largest[key], quantity(value))
    return {key: max(total[key], largest[key]) for key in (*total, *largest)}
