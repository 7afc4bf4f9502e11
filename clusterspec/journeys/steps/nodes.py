"""Library steps for the sysctls, files, mounts, kernel modules and services of nodes."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass

import pytest

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.comparisons import COMPARISON, Comparison
from clusterspec.journeys.steps.declaration import Arguments, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.infrastructure_rules import NODE_SETTING_DIFFERS
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.steps.polling import Evaluation, get_timeouts
from clusterspec.journeys.subjects import blaming_last_poll, first_name_ref
from clusterspec.journeys.wiring import OfflineNodes, StopAsUnsupported, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Node
from clusterspec.probes.nodes.supervised import ServiceState
from clusterspec.probes.nodes.system import NodeSystem
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently

_ON_NODES = rf' on (?P<node_clause>every node(?: labell?ed "[^"]+")?|the node "[^"]+"){WITHIN_SUFFIX}'
_ARGUMENT_FORMS = {
    "sysctl": (r"[\w-]+(?:[./][\w-]+)+", "the name of a sysctl"),
    "path": (r"/.*", "an absolute path"),
    "module": (r"\w[\w-]*", "the name of a kernel module"),
    "service": (r"\w[\w@.:\\-]*", "the name of a service"),
}
_EXISTENCE = frozenset({"exists", "does not exist"})
_NOT_RUNNING = frozenset({None, ServiceState.STOPPED, ServiceState.FINISHED, ServiceState.FAILED})
_MAX_CONCURRENT_NODES = 8


def _parse_argument(group: str, text: str) -> str:
    pattern, description = _ARGUMENT_FORMS[group]
    if not re.fullmatch(pattern, text):
        raise ValueError(f'"{text}" is not {description}')
    return text


def _validate(arguments: Arguments) -> None:
    for group in arguments.keys() & _ARGUMENT_FORMS.keys():
        if not placeholders.list_names(arguments[group]):
            _parse_argument(group, arguments[group])
    if arguments.get("attribute") == "" and arguments["comparison"] not in _EXISTENCE:
        raise ValueError("compare `the type of`, `the source of` or `the option list of` the mount")


@dataclass(frozen=True, slots=True)
class NodeChecker:
    """Polls a condition on the nodes that a step selects."""

    journey: Journey
    api: Api
    eventually: Wait
    offline_optional_nodes: OfflineNodes
    unsupported: StopAsUnsupported
    open_system: Callable[[Node], NodeSystem]

    def require(
        self, expected: str, evaluate: Callable[[NodeSystem], Evaluation], clause: str, within: str | None
    ) -> None:
        """Fail unless the condition, described by `expected`, becomes true on every selected node."""
        nodes = self._select_nodes(clause)
        with blaming_last_poll(
            NODE_SETTING_DIFFERS,
            lambda results: first_name_ref("Node", (name for name in results if not results[name])),
        ):
            self.eventually(
                lambda: self._evaluate_nodes(nodes, evaluate),
                lambda results: all(results.values()),
                expected=f"{expected} on {self.journey.expand_text(clause)}",
                timeouts=get_timeouts(self.journey, within),
            )

    def _select_nodes(self, clause: str) -> list[Node]:
        argument = self.journey.expand_text(clause.partition('"')[2].removesuffix('"'))
        if '"' in clause and not argument.strip():
            raise ValueError(f"the argument in `{clause}` is empty")
        names = {argument}
        if clause.startswith("every node"):
            items = self.api.list("the nodes", "/api/v1/nodes", labelSelector=argument)
            names = {item["metadata"]["name"] for item in items}
        if names and names <= self.offline_optional_nodes:
            self.unsupported(f"the selected nodes are optional and offline: {', '.join(sorted(names))}")
        nodes = [
            node for node in kubernetes.nodes(self.api) if node.name in names - self.offline_optional_nodes
        ]
        with blaming(NONE_EXISTS, Ref("Node", "", "")):
            assert nodes, f'no node matches "{argument}"' if argument else "the cluster has no node"
        return nodes

    def _evaluate_nodes(
        self, nodes: list[Node], evaluate: Callable[[NodeSystem], Evaluation]
    ) -> Mapping[str, Evaluation]:
        """Evaluate each node. An unreachable node raises CannotObserve, unless another node fails."""

        def evaluate_node(node: Node) -> Evaluation | CannotObserve:
            try:
                return evaluate(self.open_system(node))
            except CannotObserve as error:
                return error

        outcomes = map_concurrently(evaluate_node, nodes, most=_MAX_CONCURRENT_NODES)
        results = {
            node.name: outcome for node, outcome in outcomes.items() if isinstance(outcome, Evaluation)
        }
        errors = [outcome for outcome in outcomes.values() if isinstance(outcome, CannotObserve)]
        if errors and all(results.values()):
            raise errors[0]
        return results


@pytest.fixture
def node_checker(
    journey: Journey,
    api: Api,
    eventually: Wait,
    away: OfflineNodes,
    unsupported: StopAsUnsupported,
    node_system: Callable[[Node], NodeSystem],
) -> NodeChecker:
    """Return the checker that the node steps share."""
    return NodeChecker(journey, api, eventually, away, unsupported, node_system)


def _compare(expected: Comparison, actual: object) -> Evaluation:
    return Evaluation(
        expected.holds(actual), "missing" if actual is None else placeholders.format_value(actual)
    )


@library_step(
    rf"the sysctl {capture_quoted('sysctl')} {COMPARISON}{_ON_NODES}",
    area="Nodes",
    effect=Effect.READS,
    validate=_validate,
    examples=[
        'Then the sysctl "net.ipv4.ip_forward" is 1 on every node',
        'Then the sysctl "vm.max_map_count" is at least 262144 on every node labelled "workload=search"',
    ],
)
def check_sysctl(
    journey: Journey,
    node_checker: NodeChecker,
    sysctl: str,
    comparison: str,
    node_clause: str,
    within: str | None,
) -> None:
    """Compare a kernel parameter. Like every node step, it fails if no node is selected."""
    key = _parse_argument("sysctl", journey.expand_text(sysctl))
    expected = journey.parse_comparison(comparison)
    node_checker.require(
        f"the sysctl {key} {expected}",
        lambda system: _compare(expected, system.read_sysctl(key)),
        node_clause,
        within,
    )


@library_step(
    rf"the file {capture_quoted('path')} {COMPARISON}{_ON_NODES}",
    area="Nodes",
    effect=Effect.READS,
    validate=_validate,
    examples=[
        'Then the file "/dev/dri/renderD128" exists on the node "worker0"',
        'Then the file "/etc/hosts" contains "registry.example.org" on every node',
    ],
)
def check_file(
    journey: Journey,
    node_checker: NodeChecker,
    path: str,
    comparison: str,
    node_clause: str,
    within: str | None,
) -> None:
    """Check that a path exists, or compare a file's content. Reports show content only below /sys and /proc/sys."""
    path, expected = _parse_argument("path", journey.expand_text(path)), journey.parse_comparison(comparison)
    is_public = path.startswith(("/sys/", "/proc/sys/")) and ".." not in path

    def evaluate(system: NodeSystem) -> Evaluation:
        if expected.verb in _EXISTENCE:
            return _compare(expected, "present" if system.has_path(path) else None)
        content = system.read_file(path)
        result = _compare(expected, content and content.strip())
        if content is None or is_public:
            return result
        summary = "as expected" if result else "differs"
        return Evaluation(result.is_met, f"{summary} ({len(content)} characters, not shown)")

    node_checker.require(f"the file {path} {expected}", evaluate, node_clause, within)


@library_step(
    rf"(?:the (?P<attribute>type|source|option list) of )?the mount {capture_quoted('path')} {COMPARISON}{_ON_NODES}",
    area="Nodes",
    effect=Effect.READS,
    validate=_validate,
    examples=[
        'Then the mount "/var/mnt/data" exists on every node labelled "storage=true"',
        'Then the type of the mount "/var" is "xfs" on every node',
        'Then the option list of the mount "/var" contains "rw" on every node',
    ],
)
def check_mount(
    journey: Journey,
    node_checker: NodeChecker,
    attribute: str | None,
    path: str,
    comparison: str,
    node_clause: str,
    within: str | None,
) -> None:
    """Check that a file system is mounted at exactly this path, or compare its type, source or option list."""
    path, expected = _parse_argument("path", journey.expand_text(path)), journey.parse_comparison(comparison)

    def evaluate(system: NodeSystem) -> Evaluation:
        mount = system.read_mount(path)
        key = "options" if attribute == "option list" else attribute or "type"
        return _compare(expected, mount and mount[key])

    subject = f"the {attribute} of the mount" if attribute else "the mount"
    node_checker.require(f"{subject} {path} {expected}", evaluate, node_clause, within)


@library_step(
    rf"the kernel module {capture_quoted('module')} is (?P<state>loaded|not loaded){_ON_NODES}",
    area="Nodes",
    effect=Effect.READS,
    validate=_validate,
    examples=[
        'Then the kernel module "iscsi_tcp" is loaded on every node',
        'Then the kernel module "nouveau" is not loaded on the node "worker0"',
    ],
)
def check_kernel_module(
    journey: Journey, node_checker: NodeChecker, module: str, state: str, node_clause: str, within: str | None
) -> None:
    """Check a kernel module. A module that is built into the kernel counts as loaded."""
    module = _parse_argument("module", journey.expand_text(module))

    def evaluate(system: NodeSystem) -> Evaluation:
        actual = "loaded" if system.has_module(module) else "not loaded"
        return Evaluation(actual == state, actual)

    node_checker.require(f"the kernel module {module} is {state}", evaluate, node_clause, within)


@library_step(
    rf"the service {capture_quoted('service')} is (?P<state>running|not running){_ON_NODES}",
    area="Nodes",
    effect=Effect.READS,
    validate=_validate,
    examples=[
        'Then the service "iscsid" is running on every node',
        'Then the service "multipathd" is not running on every node',
    ],
)
def check_service(
    journey: Journey,
    node_checker: NodeChecker,
    service: str,
    state: str,
    node_clause: str,
    within: str | None,
) -> None:
    """Check a service of systemd, Talos or s6. A service that is starting or unhealthy fails both forms."""
    service = _parse_argument("service", journey.expand_text(service))

    def evaluate(system: NodeSystem) -> Evaluation:
        actual = system.read_service_state(service)
        is_met = actual is ServiceState.RUNNING if state == "running" else actual in _NOT_RUNNING
        return Evaluation(is_met, str(actual or "not installed"))

    node_checker.require(f"the service {service} is {state}", evaluate, node_clause, within)
