"""`talosctl health`: Talos' own checks of a cluster (`pkg/cluster/check` in Talos 1.11 to 1.15).

They run one after another. Each is repeated until it passes, so the first that fails hides the later ones.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
lazy from pathlib import Path

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import CORDONED, NOT_READY
from clusterspec.probes.nodes.talos_api import CLIENT_AUTH_ERROR, build_talosctl_command
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Vantage

ETCD_UNHEALTHY = Rule(
    "EtcdUnhealthy",
    summary="Talos reports that a node's etcd service is unhealthy.",
    remediation="Read `talosctl --nodes NODE service etcd` and `talosctl --nodes NODE logs etcd`.",
    failing="A member waits to join the cluster.",
    harmless="A worker runs no etcd.",
)
ETCD_MEMBERS_DIFFER = Rule(
    "EtcdMembersDiffer",
    summary="The control-plane nodes list different etcd members.",
    remediation="Compare `talosctl etcd members` on each control-plane node; one may have formed its own cluster.",
    failing="Two nodes were bootstrapped.",
    harmless="The nodes list the same members in a different order.",
)
ETCD_MEMBER_UNPLANNED = Rule(
    "EtcdMemberUnplanned",
    summary="An etcd member is not one of the inventory's control-plane nodes.",
    remediation="Compare `talosctl etcd members` with the inventory's nodes, and with cluster.etcd.advertisedSubnets.",
    failing="A removed node is still an etcd member.",
    harmless="A node was removed after it had left etcd.",
)
API_UNREACHABLE = Rule(
    "ApiUnreachable",
    summary="A node's Talos API does not respond.",
    remediation="Check the node's console and the network path to its port 50000.",
    failing="The node is off.",
    harmless="The API responds but rejects the client certificate.",
)
MEMORY_TOO_SMALL = Rule(
    "MemoryTooSmall",
    summary="A node has less memory than Talos requires for its role.",
    remediation="Give the machine more memory. If it uses ballooning, also raise the minimum.",
    failing="A control-plane node has 1 GiB of memory.",
    harmless="A worker has 2 GiB of memory.",
)
DISK_TOO_SMALL = Rule(
    "DiskTooSmall",
    summary="A node has a smaller disk than Talos requires.",
    remediation="Give the machine a larger disk.",
    failing="The system disk has 5 GiB.",
    harmless="A secondary disk has 5 GiB.",
)
DIAGNOSTIC = Rule(
    "Diagnostic",
    summary="Talos reports a diagnostic warning for a node.",
    remediation="Read `talosctl --nodes NODE get diagnostics --output yaml`.",
    failing="The node's address overlaps with the pod network.",
    harmless="The diagnostic cleared after its cause was fixed.",
)
KUBELET_UNHEALTHY = Rule(
    "KubeletUnhealthy",
    summary="Talos reports that a node's kubelet service is unhealthy.",
    remediation="Read `talosctl --nodes NODE service kubelet` and `talosctl --nodes NODE logs kubelet`.",
    failing="The kubelet's image cannot be pulled.",
    harmless="The kubelet was restarted, and is healthy again.",
)
NOT_BOOTED = Rule(
    "NotBooted",
    summary="A node has not finished Talos' boot sequence.",
    remediation="Run `talosctl --nodes NODE services` to see what the node is waiting for.",
    failing="The service of an extension waits for its configuration.",
    harmless="The node has booted, and waits for a pod network.",
)
NODES_DIFFER = Rule(
    "NodesDiffer",
    summary="The Nodes or their addresses in Kubernetes differ from the inventory.",
    remediation="Compare `kubectl get nodes --output wide` with the inventory's nodes and addresses.",
    failing="A worker has never joined.",
    harmless="A worker has joined, and is not Ready.",
)
STATIC_POD_MISSING = Rule(
    "StaticPodMissing",
    summary="A control-plane static pod is not running on a node.",
    remediation="Read `talosctl --nodes NODE service kubelet` and `talosctl --nodes NODE logs kubelet`.",
    failing="The kubelet has not started the scheduler.",
    harmless="A worker has no static pods.",
)
CONTROL_PLANE_NOT_READY = Rule(
    "ControlPlaneNotReady",
    summary="An API server, a scheduler or a controller manager is not ready.",
    remediation="Read the events and logs of the control-plane pods in kube-system.",
    failing="The scheduler crashes with an unknown flag.",
    harmless="A scheduler is ready, and waits for the Lease.",
)
KUBE_PROXY_NOT_READY = Rule(
    "KubeProxyNotReady",
    summary="A kube-proxy pod is not ready.",
    remediation="Read the events and logs of the kube-proxy pods in kube-system.",
    failing="The kube-proxy image cannot be pulled.",
    harmless="The cluster has no kube-proxy.",
)
CORE_DNS_NOT_READY = Rule(
    "CoreDnsNotReady",
    summary="A CoreDNS pod is not ready.",
    remediation="Read the events and logs of the CoreDNS pods in kube-system.",
    failing="CoreDNS detects a forwarding loop and exits.",
    harmless="The cluster does not use the CoreDNS that Talos deploys.",
)
TALOS_CHECK_FAILED = Rule(
    "TalosCheckFailed",
    summary="A `talosctl health` check that has no dedicated rule failed.",
    remediation="Run `talosctl health`.",
    failing="A check added in a newer Talos version never passes.",
    harmless="That check is skipped.",
    former_reasons=("HealthCheckFailed",),
)


RULE_BY_CHECK: Mapping[str, Rule] = {
    "etcd to be healthy": ETCD_UNHEALTHY,
    "etcd members to be consistent across nodes": ETCD_MEMBERS_DIFFER,
    "etcd members to be control plane nodes": ETCD_MEMBER_UNPLANNED,
    "apid to be ready": API_UNREACHABLE,
    "all nodes memory sizes": MEMORY_TOO_SMALL,
    "all nodes disk sizes": DISK_TOO_SMALL,
    "no diagnostics": DIAGNOSTIC,
    "kubelet to be healthy": KUBELET_UNHEALTHY,
    "all nodes to finish boot sequence": NOT_BOOTED,
    "all k8s nodes to report": NODES_DIFFER,
    "all control plane static pods to be running": STATIC_POD_MISSING,
    "all control plane components to be ready": CONTROL_PLANE_NOT_READY,
    "all k8s nodes to report ready": NOT_READY,
    "kube-proxy to report ready": KUBE_PROXY_NOT_READY,
    "coredns to report ready": CORE_DNS_NOT_READY,
    "all k8s nodes to report schedulable": CORDONED,
}
"""The rule for each check, keyed by talosctl's description of the check."""
ADVICE_BY_RULE: Mapping[Rule, str] = {
    NOT_READY: "Read the conditions of the Node.",
    CORDONED: "Run `kubectl uncordon` when maintenance on the node is finished.",
}
"""Advice for the rules that are not specific to Talos."""
_FALLBACK_OBJECTS = {
    "etcd": Ref("Talos", "", "service etcd"),
    "kube-proxy": Ref("DaemonSet", "kube-system", "kube-proxy"),
    "coredns": Ref("Deployment", "kube-system", "coredns"),
}
"""The object to report if a failed check names no node, keyed by the check's first word."""
_REPORT = re.compile(r"^waiting for ([^:\n]+): (.*(?:\n(?:[ \t]+\* .*|$))*)", re.MULTILINE)
_PASSED, _IN_PROGRESS = frozenset({"OK", "SKIP"}), "..."
_INTERRUPTED = re.compile(
    r"context (?:deadline exceeded|canceled)|DeadlineExceeded|would exceed context deadline"
)
_FIRST_KUBERNETES_CHECK = "all k8s nodes to report"
_GRACE_SECONDS = 30.0


@dataclass(frozen=True, slots=True)
class Health:
    """The result of `talosctl health`.

    `passed` includes skipped checks. `failed` is the first failed check, or "", and `because` is its error message.
    """

    passed: tuple[str, ...]
    failed: str = ""
    because: str = ""

    def findings(self, nodes: Mapping[str, str]) -> list[Finding]:
        """Return a finding for each node that the failed check names. `nodes` maps node names to addresses."""
        if not self.failed:
            return []
        rule = RULE_BY_CHECK.get(self.failed, TALOS_CHECK_FAILED)
        # The "are not subset of" error lists the expected nodes, not the faulty ones.
        error_text = "" if "are not subset of" in self.because else self.because
        mentioned_nodes = [
            Ref("Node", "", name)
            for name, address in nodes.items()
            if _mentions_node(error_text, name, address)
        ]
        objects = mentioned_nodes or [
            _FALLBACK_OBJECTS.get(self.failed.split()[0], Ref("Talos", "", "cluster"))
        ]
        evidence = f"talosctl health passed {len(self.passed)} checks, and stopped at this one"
        message = f"waiting for {self.failed}: {self.because}"
        return [
            Finding.of(rule, ref, message, evidence, remediation=ADVICE_BY_RULE.get(rule)) for ref in objects
        ]


def _mentions_node(text: str, node: str, address: str) -> bool:
    """Return whether a text mentions a node by its name, its address or one of its static pods."""
    name_pattern = (
        rf"(?<![\w.-])(?:kube-(?:apiserver|scheduler|controller-manager)-)?{re.escape(node)}(?![\w.-])"
    )
    return re.search(rf"{name_pattern}|(?<![\d.]){re.escape(address)}(?!\d)", text) is not None


def run_health_checks(
    vantage: Vantage,
    addresses: Sequence[str],
    talosconfig: Path | None,
    workers: Sequence[str] = (),
    within: float = 60.0,
) -> Health:
    """Run `talosctl health` client-side on the machine `vantage`, for at most `within` + 30 seconds.

    `addresses` are the addresses of the control-plane nodes, and `workers` those of the worker nodes.

    The nodes are passed explicitly, so that a missing node is detected and discovery is not required.

    Raises:
        CannotObserve: there is no talosctl, its role is not os:admin, it does not reach Kubernetes' API, or the time
            limit expired before a check had a result.

    """
    control_planes = ",".join(addresses)
    nodes = [
        f"--control-plane-nodes={control_planes}",
        *([f"--worker-nodes={','.join(workers)}"] if workers else []),
    ]
    arguments = (
        "--endpoints",
        control_planes,
        # Since 1.14, `health` requires exactly one node, and a talosconfig may have none or several.
        "--nodes",
        addresses[0],
        "health",
        "--server=false",
        f"--wait-timeout={within:g}s",
        *nodes,
    )
    process = vantage.run(build_talosctl_command(talosconfig, *arguments), timeout=within + _GRACE_SECONDS)
    report = parse(process.stderr)
    if not process.returncode and report.passed and not report.failed:
        return report
    # This check's own two errors contain "with IPs". Any other error is about reaching the Kubernetes API.
    is_api_unreachable = report.failed == _FIRST_KUBERNETES_CHECK and " with IPs " not in report.because
    if report.because and not is_api_unreachable and not CLIENT_AUTH_ERROR.search(report.because):
        return report
    reason = (
        f"waiting for {report.failed}: {report.because or 'no result in time'}"
        if report.failed
        else str(process)
    )
    raise CannotObserve("the checks of `talosctl health`", vantage.name, reason)


def parse(text: str) -> Health:
    """Parse talosctl's output without a terminal: a line whenever the state of the running check changes."""
    states: dict[str, list[str]] = {}
    for check, state in _REPORT.findall(text):
        states.setdefault(check, []).append(" ".join(state.split()))
    passed = tuple(check for check, history in states.items() if history[-1] in _PASSED)
    failed = next((check for check in states if check not in passed), "")
    errors = [message for message in states.get(failed, ()) if message != _IN_PROGRESS]
    # The end of the wait interrupts the last attempt, whose error then says less than the one before.
    informative_errors = [message for message in errors if not _INTERRUPTED.search(message)] or errors
    return Health(passed, failed, informative_errors[-1] if informative_errors else "")
