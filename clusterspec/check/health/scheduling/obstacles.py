"""Explain why a pod fits no node, from the Node objects or else from the scheduler's message.

The message is split into reasons, each classified as an `Obstacle`. It is often vague or outdated, so `_Nodes` checks
the pod's selectors, volumes and tolerations again.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from clusterspec.check.health.nodes import roles
from clusterspec.check.health.scheduling import node_fit, node_resources
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.status import is_condition_true
from clusterspec.core.text import join_with_and

VOLUME_NODE_CONFLICT = Rule(
    "VolumeNodeConflict",
    summary="A pod cannot be scheduled on any node where its volume is available.",
    remediation="Let the pod run on the node of its volume, or move the data.",
    failing="A pod selects the node `west`, and its local volume is on `east`.",
    harmless="The pod runs on the node that holds its volume.",
    check="workloads",
    needs=("Pod",),
    permanent=True,
)

_DISPLACEMENT_WINDOW_SECONDS = 900
"""A node that became unschedulable this shortly before a pod went Pending displaced it. Eviction takes 5 minutes."""
_CLOCK_SLACK_SECONDS = 60
_REQUIRED_AFFINITY_PATH = ("affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution")


@dataclass(frozen=True, slots=True)
class Obstacle:
    """A category of scheduling failure. `pattern` matches it in the scheduler's message."""

    pattern: str
    remediation: str


# pod has unbound immediate PersistentVolumeClaims
UNBOUND_PVC = Obstacle(
    r"persistentvolumeclaim|persistent volumes to bind|volumebinding", "Find out why its PVC is not bound."
)
# 3 Insufficient memory
INSUFFICIENT_RESOURCES = Obstacle(r"insufficient|too many pods", "Lower its requests, or add node capacity.")
# 2 node(s) didn't match pod anti-affinity rules
_SPREAD = Obstacle(
    r"anti-affinity|topology spread",
    "Lower its replicas, relax its anti-affinity or topology spread constraint, or add a node.",
)
# 1 node(s) didn't have free ports for the requested pod ports
_PORT = Obstacle(
    node_resources.PORT_IN_USE,
    "Find the pod that uses its host port: `kubectl get pods --all-namespaces -o wide`",
)
# 1 node(s) didn't match pod affinity rules
_POD_AFFINITY = Obstacle(
    r"pod affinity", "Start the pod that its podAffinity requires, or correct that rule."
)
# 2 node(s) had volume node affinity conflict
VOLUME_AFFINITY = Obstacle(r"volume node affinity|volume's node affinity", VOLUME_NODE_CONFLICT.remediation)
# 3 node(s) didn't match Pod's node affinity/selector
_SELECTOR = Obstacle(r"affinity|selector", "Correct its nodeSelector or affinity, or label a node.")
# 1 node(s) had untolerated taint {dedicated: gpu}; since Kubernetes 1.34 only: untolerated taint(s)
_TAINT = Obstacle(r"taint", "If the pod is meant for these nodes, let it tolerate their taint.")
# 1 node(s) were unschedulable
_UNSCHEDULABLE = Obstacle(r"unschedulable", "")
_UNKNOWN = Obstacle("", "")  # an obstacle without a pattern is never matched in the message
_NO_WORKER = Obstacle("", "Add a worker node, or find out why no worker accepts pods: `kubectl get nodes`")
_UNSEEN_LABELS = Obstacle(
    "",
    "Compare its nodeSelector and affinity with the labels of the nodes: `kubectl get nodes --show-labels`",
)
_POD_OBSTACLES = (INSUFFICIENT_RESOURCES, _SPREAD, _PORT, _POD_AFFINITY)  # depend on the other pods
_NODE_OBSTACLES = (_SELECTOR, _TAINT, _UNSCHEDULABLE)  # can be verified from the Node objects
_OBSTACLES_BY_PRIORITY = (UNBOUND_PVC, *_POD_OBSTACLES, _UNKNOWN, VOLUME_AFFINITY, *_NODE_OBSTACLES)
"""Obstacles, most informative first.

The scheduler reports the first filter that each node failed. A node that failed a late filter came closest to fitting
the pod, so late filters are listed first.
"""
_NAMED_TAINT = re.compile(r"taint \{([^:}]+): ?([^}]*)\}")
_COUNTED_NODES = re.compile(r"\d+/(\d+) nodes")


@dataclass(frozen=True, slots=True)
class Verdict:
    """The explanation of an unschedulable pod.

    Attributes:
        facts: Fragments for the finding's message, most informative first.
        closed: The cordoned, unready or otherwise unschedulable nodes that cause the failure.

    """

    obstacle: Obstacle
    facts: Sequence[str]
    closed: Sequence[Ref] = ()


class _Reason(NamedTuple):
    obstacle: Obstacle
    text: str


def explain_unschedulable(
    snapshot: Snapshot, namespace: str, spec: JsonObject, message: str, since: str
) -> Verdict:
    """Explain why a pod is unschedulable, given the scheduler's `message` and the time it went Pending.

    Without Node objects, or for an unbound PVC, only the message is used. If a node fits the pod's constraints, the
    obstacle is usually other pods, as the message says. If no node fits, the Node objects show why.
    """
    reasons, nodes = _parse_reasons(message), _Nodes(snapshot, namespace, spec)
    if reasons[0].obstacle is UNBOUND_PVC or not snapshot.of("Node"):
        return _explain_from_message(spec, reasons)
    counted_nodes = _COUNTED_NODES.search(message)
    lacks_nodes = counted_nodes and int(counted_nodes[1]) > len(snapshot.of("Node"))
    # A dump may omit the node that the scheduler found full.
    if nodes.fitting or (lacks_nodes and reasons[0].obstacle in _POD_OBSTACLES):
        obstacle, descriptions = _explain_despite_fit(nodes, reasons)
        facts = [", ".join(descriptions)]
        if any(reason.obstacle is _SELECTOR for reason in reasons):
            facts += _describe_selector(spec)
    else:
        obstacle, facts = nodes.explain_no_fit()
        facts += (reason.text for reason in reasons if reason.obstacle in _POD_OBSTACLES)
    if blocking_nodes := nodes.find_blocking_nodes(since):
        facts = [*nodes.describe_states(blocking_nodes), *facts]
    else:
        facts += nodes.describe_states([node for node in nodes.unschedulable if node not in nodes.reserved])
    return Verdict(obstacle, [*filter(None, dict.fromkeys(facts))], blocking_nodes)


def _explain_despite_fit(nodes: _Nodes, reasons: Sequence[_Reason]) -> tuple[Obstacle, list[str]]:
    """Use the scheduler's reasons, unless the fitting nodes would be too small even if they were empty."""
    obstacle = reasons[0].obstacle
    descriptions = [reason.text for reason in reasons if reason.obstacle not in _NODE_OBSTACLES]
    if nodes.fitting and not nodes.can_run_pod():
        if obstacle is not INSUFFICIENT_RESOURCES:
            descriptions.insert(0, nodes.describe_shortfall(nodes.fitting))
        taints = nodes.describe_blocking_taints()
        return _TAINT if taints else INSUFFICIENT_RESOURCES, [*taints, *descriptions]
    if obstacle in _NODE_OBSTACLES:
        # The Node objects contradict the message: it is outdated, or the scheduler has custom rules.
        return _UNKNOWN, [reason.text for reason in reasons]
    return obstacle, descriptions


def _explain_from_message(spec: JsonObject, reasons: Sequence[_Reason]) -> Verdict:
    """Explain the failure from the scheduler's message alone.

    A reported taint may then belong to the control plane, or to a node that the pod does not select.
    """
    obstacle, reported = reasons[0].obstacle, {reason.obstacle for reason in reasons}
    descriptions = [
        reason.text
        for reason in reasons
        if reason.obstacle is not _UNSCHEDULABLE or obstacle is _UNSCHEDULABLE
    ]
    if obstacle in {_SELECTOR, _TAINT} and _TAINT in reported and _describe_constraints(spec):
        obstacle = _UNSEEN_LABELS
    elif obstacle is _TAINT and not _NAMED_TAINT.search(reasons[0].text):
        obstacle = _UNKNOWN
    selector = _describe_selector(spec) if _SELECTOR in reported else ()
    return Verdict(obstacle, [*filter(None, [", ".join(descriptions)]), *selector])


def _parse_reasons(message: str) -> list[_Reason]:
    """Return the parts of a scheduler message like this one, most informative first.

    0/4 nodes are available: 1 node(s) were unschedulable, 3 Insufficient memory. preemption: 0/4 nodes are …
    """
    message = re.split(r" (?:no new claims to deallocate|preemption:)", message)[0]
    texts = re.split(r", (?=\d+ )", message.split("nodes are available: ")[-1].rstrip("., "))
    reasons = [_Reason(_classify_reason(text), text) for text in texts]
    return sorted(reasons, key=lambda reason: _OBSTACLES_BY_PRIORITY.index(reason.obstacle))


def _classify_reason(text: str) -> Obstacle:
    if taint := _NAMED_TAINT.search(text):
        is_system_taint = node_fit.is_state_taint(taint[1]) or roles.is_reservation_marker(*taint.groups())
        return _UNSCHEDULABLE if is_system_taint else _TAINT
    known = (obstacle for obstacle in _OBSTACLES_BY_PRIORITY if obstacle.pattern)
    return next((kind for kind in known if re.search(kind.pattern, text, re.IGNORECASE)), _UNKNOWN)


def _describe_selector(spec: JsonObject) -> list[str]:
    pairs = ", ".join(f"{key}={value}" for key, value in get_mapping(spec, "nodeSelector").items())
    return [f"its nodeSelector is {pairs}"] if pairs else []


def _describe_constraints(spec: JsonObject) -> list[str]:
    """Describe a pod's nodeSelector and required node affinity."""
    terms = (
        " and ".join(
            map(_format_expression, (*get_list(term, "matchExpressions"), *get_list(term, "matchFields")))
        )
        for term in get_list(spec, *_REQUIRED_AFFINITY_PATH, "nodeSelectorTerms")
    )
    affinity = ", or ".join(filter(None, terms))
    return [*_describe_selector(spec), *([f"its node affinity is {affinity}"] if affinity else ())]


def _format_expression(expression: JsonObject) -> str:
    values = ", ".join(map(str, expression.get("values") or ()))
    return f"{expression.get('key')} {expression.get('operator')}{f' ({values})' if values else ''}"


def _without_exclusions(spec: JsonObject) -> JsonObject:
    """Return a pod's node constraints without the NotIn and DoesNotExist terms."""
    terms = [
        {
            field: [
                expression
                for expression in get_list(term, field)
                if expression.get("operator") not in {"NotIn", "DoesNotExist"}
            ]
            for field in ("matchExpressions", "matchFields")
        }
        for term in get_list(spec, *_REQUIRED_AFFINITY_PATH, "nodeSelectorTerms")
    ]
    required = {"nodeSelectorTerms": terms} if terms else {}
    return {
        "nodeSelector": get_mapping(spec, "nodeSelector"),
        "affinity": {"nodeAffinity": {_REQUIRED_AFFINITY_PATH[-1]: required}},
    }


def _format_names(nodes: Sequence[Ref]) -> str:
    return join_with_and([node.name for node in nodes])


class _Nodes:
    """The nodes of a snapshot, classified by whether one pod can run on them.

    Attributes:
        selected: nodes that match the pod's nodeSelector and affinity.
        eligible: selected nodes that can access the pod's volumes.
        fitting: eligible nodes that are schedulable and whose taints the pod tolerates.
        unschedulable: eligible nodes that are excluded only by their state, such as a cordon. Each maps
            to the time when that state began ("" if unknown).
        reserved: nodes that are reserved for the control plane.
        usable: all schedulable nodes, except control-plane nodes with an untolerated taint.

    """

    def __init__(self, snapshot: Snapshot, namespace: str, spec: JsonObject) -> None:
        self._snapshot, self._spec = snapshot, spec
        nodes = snapshot.of("Node")
        times = {ref: node_fit.get_unschedulable_since(node, spec) for ref, node in nodes.items()}
        self._taints = {ref: node_fit.list_blocking_admin_taints(node, spec) for ref, node in nodes.items()}
        self.reserved = roles.get_reserved_nodes(snapshot)
        self.selected = node_fit.find_selected_nodes(snapshot, spec)
        self.eligible = node_fit.find_eligible_nodes(snapshot, namespace, spec)
        self.fitting = [ref for ref in self.eligible if times[ref] is None and not self._taints[ref]]
        self.unschedulable = {
            ref: time
            for ref in self.eligible
            if (time := times[ref]) is not None and node_fit.can_host_pod(nodes[ref], spec)
        }
        self.usable = {
            ref for ref in nodes if times[ref] is None and not (ref in self.reserved and self._taints[ref])
        }

    def can_run_pod(self) -> bool:
        """Whether a fitting node would be large enough for the pod if it were empty."""
        return any(node_fit.has_room(self._snapshot.get(ref), self._spec) for ref in self.fitting)

    def find_blocking_nodes(self, since: str) -> list[Ref]:
        """Return the unschedulable nodes that displaced the pod, or that are its only option."""
        blocking: list[Ref] = []
        for ref, time in self.unschedulable.items():
            seconds_before_pod = self._snapshot.age(time) - self._snapshot.age(since)
            has_displaced_pod = -_CLOCK_SLACK_SECONDS <= seconds_before_pod <= _DISPLACEMENT_WINDOW_SECONDS
            if has_displaced_pod or self._is_only_option(ref):
                blocking.append(ref)
        return blocking

    def _is_only_option(self, ref: Ref) -> bool:
        """Whether an unschedulable node is to blame because no schedulable node could run the pod instead."""
        if self.can_run_pod():
            return False
        without_volume = set(self.selected).difference(self.eligible)
        alternatives = self.usable - without_volume
        is_cordoned = self._describe_state(ref) == "cordoned"
        if ref in self.reserved:
            # A control-plane node is often cordoned permanently, so problems of other nodes take priority.
            return self.reserved.issuperset(self.eligible) and not (is_cordoned and alternatives)
        if is_cordoned and not self.unschedulable[ref]:
            # A cordon of unknown age may be permanent. Blame it only if the pod selects no usable node.
            requested = node_fit.find_selected_nodes(self._snapshot, _without_exclusions(self._spec))
            return alternatives.isdisjoint(requested)
        return True

    def explain_no_fit(self) -> tuple[Obstacle, list[str]]:
        """Return the obstacle that excludes the closest candidates when no node fits."""
        if not self.selected:
            return _SELECTOR, [*_describe_constraints(self._spec), self._describe_unmatched_labels()]
        if not self.eligible:
            return VOLUME_AFFINITY, ["none of the nodes that the pod selects can access its volumes"]
        if taints := self.describe_blocking_taints():
            return _TAINT, taints
        if usable_nodes := [ref for ref in self.eligible if ref in self.usable]:
            return INSUFFICIENT_RESOURCES, [
                self.describe_shortfall(usable_nodes),
                *self._describe_untolerated_taints(usable_nodes),
            ]
        return self._explain_all_unschedulable()

    def describe_blocking_taints(self) -> list[str]:
        """Describe the taints of the schedulable nodes that would fit the pod if it tolerated them."""
        usable = (ref for ref in self.eligible if ref in self.usable)
        large_enough = [ref for ref in usable if node_fit.has_room(self._snapshot.get(ref), self._spec)]
        return [*self._describe_untolerated_taints(large_enough)]

    def _explain_all_unschedulable(self) -> tuple[Obstacle, list[str]]:
        """Explain why the pod cannot go elsewhere if all its eligible nodes are unschedulable or reserved."""
        workers = [ref for ref in self.eligible if ref not in self.reserved]
        facts = [*self._describe_untolerated_taints(workers), *self.describe_states(workers)]
        if not workers:
            facts.append(f"the control plane ({_format_names(self.eligible)}) does not accept it")
        if set(self.selected).intersection(self.usable):
            return _UNKNOWN, ["no schedulable node can access its volumes", *facts]
        if self.usable:
            return _SELECTOR, [
                *_describe_constraints(self._spec),
                f"that rules out {_format_names(sorted(self.usable))}",
                *facts,
            ]
        return _UNKNOWN if workers else _NO_WORKER, facts

    def _describe_unmatched_labels(self) -> str:
        present = {pair for node in self._snapshot.of("Node").values() for pair in labels_of(node).items()}
        selector_labels = get_mapping(self._spec, "nodeSelector").items()
        absent = [f"{key}={value}" for key, value in selector_labels if (key, value) not in present]
        if absent:
            return f"no node has the label {join_with_and(absent)}"
        return "no node matches these constraints"

    def _describe_untolerated_taints(self, nodes: Sequence[Ref]) -> Iterator[str]:
        nodes_by_taint = defaultdict[str, list[Ref]](list)
        for ref in nodes:
            for taint in self._taints[ref]:
                pair = "=".join(filter(None, (taint["key"], taint.get("value"))))
                nodes_by_taint[f"{pair}:{taint['effect']}"].append(ref)
        for taint, refs in nodes_by_taint.items():
            yield f"{_format_names(refs)} {'have' if len(refs) > 1 else 'has'} the untolerated taint {taint}"

    def describe_shortfall(self, nodes: Sequence[Ref]) -> str:
        """Describe the resources that these nodes could not provide even if they were empty."""
        lacking = {
            name
            for ref in nodes
            for name in node_fit.list_insufficient_resources(self._snapshot.get(ref), self._spec)
        }
        return f"it requests more {join_with_and(sorted(lacking))} than there is on {_format_names(nodes)}"

    def describe_states(self, nodes: Sequence[Ref]) -> list[str]:
        """Describe the state of each unschedulable node among `nodes`."""
        by_state = defaultdict[str, list[Ref]](list)
        for ref in nodes:
            by_state[self._describe_state(ref)].append(ref)
        by_state.pop("", None)
        return [
            f"{_format_names(refs)} {'are' if len(refs) > 1 else 'is'} {state}"
            for state, refs in by_state.items()
        ]

    def _describe_state(self, ref: Ref) -> str:
        node = self._snapshot.get(ref)
        if node_fit.get_unschedulable_since(node, self._spec) is None:
            return ""
        if not is_condition_true(node, "Ready"):
            return "not Ready"
        keys = [taint["key"] for taint in node_fit.list_blocking_state_taints(node, self._spec)]
        non_cordon_keys = [key for key in keys if not key.endswith("/unschedulable")]
        return f"blocked by the taint {non_cordon_keys[0]}" if non_cordon_keys else "cordoned"
