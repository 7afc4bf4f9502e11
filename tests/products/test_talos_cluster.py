"""Every scenario of Talos, green and red: the real talosctl and API server, and a stand-in for the nodes' API."""

import os
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from clusterspec.probes.nodes import talos_api, talos_health
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts, eventually
from tests.products import built
from tests.products.conftest import certificate
from tests.products.talos import stand_in, suite
from tests.products.talos.stand_in import ADDRESSES, HERE, NODES, PLANES, WORKERS, Cluster
from tests.products.talos.suite import OBSERVING, REBOOT, Results
from tests.unit.probes.servers import Authority

WAIT = 15
"""Seconds for `talosctl health`, all of which a failure takes."""
PLANNED = '[talos]\nversion = "v1.11.5"\nextensions = ["tailscale"]\nworker_extensions = ["zfs"]\n'
TIMEOUTS = f'[timeouts]\ntalos_healthy = "{WAIT}s"\nnode_ready = "{WAIT}s"\n'
CONSENT = ("--profile=disruptive", "--confirm-target=talos", REBOOT)
OVERLAP = {"address-overlap": {"Message": "host and Kubernetes pod/service CIDR addresses overlap"}}
BREAKS: dict[str, tuple[Callable[[Cluster], None], str, str]] = {
    "EtcdUnhealthy": (
        lambda it: it.talos(controlplane1={"Services": {"etcd": "Preparing"}}),
        "Node controlplane1",
        "current state [Preparing]",
    ),
    "EtcdMembersDiffer": (
        lambda it: it.talos(controlplane2={"Members": PLANES[2:]}),
        "Node controlplane2",
        "expected to have",
    ),
    "EtcdMemberUnplanned": (
        lambda it: it.talos(**{one.name: {"Members": [*PLANES, "127.39.1.9"]} for one in NODES}),
        "Talos service etcd",
        "127.39.1.9",
    ),
    "ApiUnreachable": (lambda it: it.talos(worker10={"Off": True}), "Node worker10", "no route to host"),
    "MemoryTooSmall": (lambda it: it.talos(worker1={"Memory": 512 << 20}), "Node worker1", "actual 512 MiB"),
    "DiskTooSmall": (lambda it: it.talos(worker1={"Disk": 1 << 30}), "Node worker1", "actual 1.0 GiB"),
    "Diagnostic": (
        lambda it: it.talos(worker1={"Diagnostics": OVERLAP}),
        "Node worker1",
        "addresses overlap",
    ),
    "KubeletUnhealthy": (
        lambda it: it.talos(controlplane0={"Services": {"etcd": "Running", "kubelet": "Failed"}}),
        "Node controlplane0",
        "current state [Failed]",
    ),
    "NotBooted": (lambda it: it.talos(worker10={"Stage": "booting"}), "Node worker10", "booting"),
    "NodesDiffer": (lambda it: it.kubelet("worker1", address="127.39.2.77"), "Node worker1", "can't find"),
    "StaticPodMissing": (
        lambda it: it.talos(controlplane1={"StaticPods": ["kube-apiserver-a", "kube-controller-manager-a"]}),
        "Node controlplane1",
        "kube-scheduler",
    ),
    "ControlPlaneNotReady": (
        lambda it: it.pod("kube-scheduler-controlplane2", "False"),
        "Node controlplane2",
        "kube-scheduler",
    ),
    "NotReady": (lambda it: it.kubelet("worker10", ready="False"), "Node worker10", "not ready"),
    "KubeProxyNotReady": (
        lambda it: it.pod("kube-proxy-a", "False"),
        "DaemonSet kube-system/kube-proxy",
        "no ready",
    ),
    "CoreDnsNotReady": (
        lambda it: it.pod("coredns-a", "False"),
        "Deployment kube-system/coredns",
        "no ready",
    ),
    "Cordoned": (lambda it: it.cordon("worker1"), "Node worker1", "not schedulable"),
}
"""For each check of `talosctl health`, by its reason: what breaks it, the object, and words of the message."""


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with stand_in.serving(tmp_path_factory.mktemp("talos")) as made:
        yield made


@pytest.fixture
def cluster(served: Cluster, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    monkeypatch.setenv("PATH", str(built.programs("talosctl")), prepend=os.pathsep)
    served.heal()
    return served


def run(cluster: Cluster, folder: Path, *words: str, more: str = "") -> Results:
    return suite.run(folder, cluster.server, NODES, cluster.talosconfig, PLANNED + TIMEOUTS + more, *words)


def test_a_healthy_cluster_is_green(cluster: Cluster, tmp_path: Path) -> None:
    assert run(cluster, tmp_path, *OBSERVING).verdicts == dict.fromkeys(OBSERVING, "pass")


def test_each_scenario_reports_its_node_and_cause_while_another_node_is_powered_off(
    cluster: Cluster, tmp_path: Path
) -> None:
    cluster.talos(
        controlplane0={"Version": "v1.10.7", "Extensions": ["tailscale", "zfs"]},
        controlplane1={"Unmet": {"time": "time is not synced"}},
        controlplane2={"Diagnostics": OVERLAP},
        worker1={"Stage": "maintenance", "Open": True, "Extensions": ["zfs"]},
        worker10={"Off": True},
    )
    results = run(cluster, tmp_path, *OBSERVING)
    assert results.verdicts == dict.fromkeys(OBSERVING, "fail")
    expected = {
        "talos-answers": {("Node worker10", "ApiUnreachable"): "no route to host"},
        "talos-booted": {("Node worker1", "NotBooted"): "maintenance"},
        "talos-conditions-met": {("Node controlplane1", "UnmetCondition"): "time: time is not synced"},
        "talos-extensions": {
            ("Node controlplane0", "ExtensionUnplanned"): "zfs",
            ("Node worker1", "ExtensionMissing"): "tailscale",
        },
        "talos-health": {("Node worker10", "ApiUnreachable"): "apid to be ready"},
        "talos-needs-certificate": {("Node worker1", "ApiOpen"): "without a certificate"},
        "talos-no-diagnostics": {("Node controlplane2", "Diagnostic"): "address-overlap"},
        "talos-version": {("Node controlplane0", "OtherVersion"): "v1.10.7, not v1.11.5"},
    }
    for scenario, causes in expected.items():
        found = results.causes(scenario)
        assert found.keys() == causes.keys(), scenario
        assert [found[each] for each, words in causes.items() if words not in found[each]] == []


def test_no_scenario_passes_while_a_node_is_powered_off(cluster: Cluster, tmp_path: Path) -> None:
    cluster.talos(worker10={"Off": True})
    red = dict.fromkeys(("talos-answers", "talos-health"), "fail")
    assert run(cluster, tmp_path, *OBSERVING).verdicts == dict.fromkeys(OBSERVING, "unknown") | red


def test_all_scenarios_are_unknown_if_the_operators_talosconfig_is_refused(
    cluster: Cluster, tmp_path: Path
) -> None:
    """As with the talosconfig from before a rebuild."""
    former = Authority.made(tmp_path, "former")
    config = stand_in.talosconfig(tmp_path / "former", former.file, certificate(former, "admin"))
    results = suite.run(tmp_path, cluster.server, NODES, config, PLANNED + TIMEOUTS, *OBSERVING)
    assert results.verdicts == dict.fromkeys(OBSERVING, "unknown")


def test_every_talosctl_health_check_has_a_rule_and_a_failing_case(cluster: Cluster) -> None:
    assert talos_health.run_health_checks(HERE, PLANES, cluster.talosconfig, WORKERS).passed == tuple(
        talos_health.RULE_BY_CHECK
    )
    assert [rule.reason for rule in talos_health.RULE_BY_CHECK.values()] == list(BREAKS)


@pytest.mark.parametrize("reason", BREAKS)
def test_a_failed_check_names_its_object(cluster: Cluster, reason: str) -> None:
    breaks, object_, words = BREAKS[reason]
    breaks(cluster)
    found = talos_health.run_health_checks(HERE, PLANES, cluster.talosconfig, WORKERS, WAIT).findings(
        ADDRESSES
    )
    assert [(one.object, one.reason, words in one.message) for one in found] == [(object_, reason, True)], (
        found
    )


def test_the_reader_role_can_neither_run_health_checks_nor_reboot(cluster: Cluster) -> None:
    cluster.talos(reader=True)
    with pytest.raises(CannotObserve, match="PermissionDenied"):
        talos_health.run_health_checks(HERE, PLANES, cluster.talosconfig, WORKERS, WAIT)
    with pytest.raises(CannotObserve, match="PermissionDenied"):
        talos_api.reboot(HERE, WORKERS[0], cluster.talosconfig)


def test_no_node_is_blamed_if_talosctl_cannot_query_kubernetes(cluster: Cluster) -> None:
    handed = cluster.folder / "kubeconfig"
    before = handed.read_text()
    handed.write_text(before.replace(cluster.server.tokens["admin"], "void"))
    try:
        with pytest.raises(CannotObserve, match="all k8s nodes to report: Unauthorized"):
            talos_health.run_health_checks(HERE, PLANES, cluster.talosconfig, WORKERS, WAIT)
    finally:
        handed.write_text(before)


def _stuck(cluster: Cluster) -> None:
    cluster.talos(worker10={"Unmet": {"services": "ext-tailscale not running"}})
    cluster.kubelet("worker10", boots=True)


@pytest.mark.parametrize(
    ("returns", "reason"),
    [
        (lambda it: it.kubelet("worker10", boots=True), ""),
        (lambda it: it.kubelet("worker10"), "NoNewBoot"),
        (lambda it: it.kubelet("worker10", boots=True, address="127.39.2.77"), "NodeAddressChanged"),
        (lambda it: it.kubelet("worker10", boots=True, ready="False"), "NotReady"),
        (_stuck, "UnmetCondition"),
    ],
    ids=["returns", "ignores", "moves", "unready", "stuck"],
)
def test_reboot_scenario_passes_only_if_the_worker_returns_correctly(
    cluster: Cluster, tmp_path: Path, returns: Callable[[Cluster], None], reason: str
) -> None:
    def machine() -> None:
        eventually(lambda: cluster.reboots, bool, expected="a reboot", timeouts=Timeouts(300.0, 0.1))
        returns(cluster)

    with ThreadPoolExecutor() as pool:
        obeyed = pool.submit(machine)
        results = run(cluster, tmp_path, *CONSENT, more="[capabilities]\nreboot = true\n")
        assert cluster.reboots == [ADDRESSES["worker10"]], results.of(REBOOT)
        obeyed.result()
    assert results.verdicts == {REBOOT: "fail" if reason else "pass"}
    assert list(results.causes(REBOOT)) == ([("Node worker10", reason)] if reason else [])


def test_no_worker_is_rebooted_without_the_capability(cluster: Cluster, tmp_path: Path) -> None:
    results = run(cluster, tmp_path, *CONSENT)
    assert (results.verdicts, cluster.reboots) == ({REBOOT: "unsupported"}, [])
