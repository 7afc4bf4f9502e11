"""`talosctl health`: Talos' own checks of a cluster (`pkg/cluster/check` in Talos 1.11).

They run one after another. Each is repeated until it passes, so the first that fails hides the later ones.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from clusterspec.findings.finding import Finding
from clusterspec.probes.nodes.talos_api import OF_THE_CLIENT, talosctl
from clusterspec.probes.outcomes import CannotObserve

if TYPE_CHECKING:
    from pathlib import Path

    from clusterspec.probes.vantage import Vantage

_SERVICE = "Read `talosctl --nodes NODE service {0}` and `talosctl --nodes NODE logs {0}`."
_PODS = "Read the events and logs of these pods in kube-system."
CHECKS: Mapping[str, tuple[str, str]] = {
    "etcd to be healthy": ("EtcdUnhealthy", _SERVICE.format("etcd")),
    "etcd members to be consistent across nodes": (
        "EtcdMembersDiffer",
        "Compare `talosctl etcd members` of each control-plane node: one may be a cluster of its own.",
    ),
    "etcd members to be control plane nodes": (
        "EtcdMemberUnplanned",
        "Compare `talosctl etcd members` with the inventory's nodes, and with cluster.etcd.advertisedSubnets.",
    ),
    "apid to be ready": ("ApiUnreachable", "Look at the node's console, and at the way to its port 50000."),
    "all nodes memory sizes": (
        "MemoryTooSmall",
        "Give the machine more memory, also as its balloon's minimum.",
    ),
    "all nodes disk sizes": ("DiskTooSmall", "Give the machine a larger disk."),
    "no diagnostics": ("Diagnostic", "Read `talosctl --nodes NODE get diagnostics --output yaml`."),
    "kubelet to be healthy": ("KubeletUnhealthy", _SERVICE.format("kubelet")),
    "all nodes to finish boot sequence": (
        "NotBooted",
        "`talosctl --nodes NODE services` shows what it waits for.",
    ),
    "all k8s nodes to report": (
        "NodesDiffer",
        "Compare `kubectl get nodes --output wide` with the inventory's nodes and addresses.",
    ),
    "all control plane static pods to be running": ("StaticPodMissing", _SERVICE.format("kubelet")),
    "all control plane components to be ready": ("ControlPlaneNotReady", _PODS),
    "all k8s nodes to report ready": ("NotReady", "Read the conditions of the Node."),
    "kube-proxy to report ready": ("KubeProxyNotReady", _PODS),
    "coredns to report ready": ("CoreDnsNotReady", _PODS),
    "all k8s nodes to report schedulable": (
        "Cordoned",
        "Run `kubectl uncordon` when the work on it is done.",
    ),
}
"""By talosctl's words for a check: the reason of its findings, and what to do."""
_OF_LATER_VERSIONS = ("HealthCheckFailed", "Run `talosctl health`.")
_UNLESS_A_NODE = {
    "etcd": "Talos service etcd",
    "kube-proxy": "DaemonSet kube-system/kube-proxy",
    "coredns": "Deployment kube-system/coredns",
}
"""The object of a check, by its first word."""
_REPORT = re.compile(r"^waiting for ([^:\n]+): (.*(?:\n(?:[ \t]+\* .*|$))*)", re.MULTILINE)
_PASSED, _BEGUN = frozenset({"OK", "SKIP"}), "..."
_CUT_SHORT = re.compile(
    r"context (?:deadline exceeded|canceled)|DeadlineExceeded|would exceed context deadline"
)
_FIRST_OF_KUBERNETES = "all k8s nodes to report"
_GRACE = 30.0


@dataclass(frozen=True, slots=True)
class Health:
    """passed: the checks that passed or do not apply. failed: the next one, "" if there is none; because: its words."""

    passed: tuple[str, ...]
    failed: str = ""
    because: str = ""

    def findings(self, nodes: Mapping[str, str]) -> list[Finding]:
        """Return a finding for each node that the failed check names. nodes: the addresses by name."""
        if not self.failed:
            return []
        reason, remediation = CHECKS.get(self.failed, _OF_LATER_VERSIONS)
        # Behind these words are the nodes that are as they should be.
        blaming = "" if "are not subset of" in self.because else self.because
        named = [f"Node {name}" for name, address in nodes.items() if _names(blaming, name, address)]
        objects = named or [_UNLESS_A_NODE.get(self.failed.split()[0], "Talos cluster")]
        evidence = (f"talosctl health passed {len(self.passed)} checks, and ran none after this one",)
        message = f"waiting for {self.failed}: {self.because}"
        return [Finding(one, reason, message, remediation, evidence) for one in objects]


def _names(text: str, node: str, address: str) -> bool:
    """A static pod's name ends with that of its node."""
    own = rf"(?<![\w.-])(?:kube-(?:apiserver|scheduler|controller-manager)-)?{re.escape(node)}(?![\w.-])"
    return re.search(rf"{own}|(?<![\d.]){re.escape(address)}(?!\d)", text) is not None


def health(
    vantage: Vantage,
    addresses: Sequence[str],
    talosconfig: Path | None,
    workers: Sequence[str] = (),
    within: float = 60.0,
) -> Health:
    """Run the checks in talosctl itself, for `within` + 30 seconds at most. addresses: of the control-plane nodes.

    The nodes are given, so that a missing one is missed, and discovery may be off.

    Raises:
        CannotObserve: there is no talosctl, its role is not os:admin, it does not reach Kubernetes' API, or the time
            ended before a check did.

    """
    planes = ",".join(addresses)
    nodes = [f"--control-plane-nodes={planes}", *([f"--worker-nodes={','.join(workers)}"] if workers else [])]
    words = ("--endpoints", planes, "health", "--server=false", f"--wait-timeout={within:g}s", *nodes)
    done = vantage.run(talosctl(talosconfig, *words), timeout=within + _GRACE)
    found = parse(done.stderr)
    if not done.returncode and found.passed and not found.failed:
        return found
    # Its own two errors name nodes "with IPs"; any other is one of the way to Kubernetes' API.
    unasked = found.failed == _FIRST_OF_KUBERNETES and " with IPs " not in found.because
    if found.because and not unasked and not OF_THE_CLIENT.search(found.because):
        return found
    why = f"waiting for {found.failed}: {found.because or 'no result in time'}" if found.failed else str(done)
    raise CannotObserve("the checks of `talosctl health`", vantage.name, why)


def parse(text: str) -> Health:
    """Read what talosctl prints without a terminal: a line whenever the state of the running check changes."""
    states: dict[str, list[str]] = {}
    for check, state in _REPORT.findall(text):
        states.setdefault(check, []).append(" ".join(state.split()))
    passed = tuple(check for check, each in states.items() if each[-1] in _PASSED)
    failed = next((check for check in states if check not in passed), "")
    errors = [one for one in states.get(failed, ()) if one != _BEGUN]
    # The end of the wait interrupts the last attempt, whose error then says less than the one before.
    telling = [one for one in errors if not _CUT_SHORT.search(one)] or errors
    return Health(passed, failed, telling[-1] if telling else "")
