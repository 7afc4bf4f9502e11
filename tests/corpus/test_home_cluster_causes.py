"""Root causes and false alarms in samples of home clusters, and in variations of these samples."""

import copy
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from clusterspec.check import health
from clusterspec.check.health.logs.sources import Run
from clusterspec.check.health.snapshots import files, object_kinds
from clusterspec.core.kube.objects import ref_of
from tests.unit.check.health.verdicts import causes, names, only_cause

SAMPLES = Path(__file__).with_name("samples")
NOW = datetime(2030, 3, 10, 12, tzinfo=UTC)
CNI = "red-network-plugin-crashes-and-the-node-is-blamed.yaml"
SANDBOX = "red-no-pod-has-a-sandbox.yaml"
PASSWORD = "red-probe-kills-a-server-whose-password-is-refused.yaml"
TALOS = "red-talos-bundle-has-the-log"
REBOOT = "green-node-rebooted-twice.yaml"
EVICTION = "green-evicted-pod-was-replaced-long-ago.yaml"
PORT = "green-declared-port-is-stale.yaml"
REJECTED = 'level=info msg="retrying: password authentication failed for user login"\n'


def read_items(name):
    return yaml.safe_load((SAMPLES / name).read_text().partition("==== START")[0])["items"]


def select_kinds(items, *kinds):
    return [item for item in items if item["kind"] in kinds]


def build_snapshot(items, log=""):
    return files.snapshot_from_raw_logs(
        items, {Run(ref_of(pod), "main"): log for pod in select_kinds(items, "Pod")}, NOW
    )


@pytest.mark.parametrize(
    ("sample", "cause", "text"),
    [
        (CNI, "DaemonSet kube-system/cilium: CrashLoopBackOff", "eth7"),
        (SANDBOX, "Node n1: PodNetworkUnavailable", "3 pods"),
        (PASSWORD, "Deployment auth/login: CredentialsRefused", "password authentication failed"),
        (TALOS, "Pod kube-system/agent-k2x7q: CrashLoopBackOff", "eth7"),
        ("red-binding-names-a-misspelt-account.yaml", "RoleBinding media/reader: SubjectNotFound", "indexr"),
    ],
)
def test_sample_has_one_root_cause(sample, cause, text):
    snapshot = files.load(SAMPLES / sample)
    assert names(snapshot) == [cause]
    assert text in only_cause(snapshot).message


def test_cni_plugin_is_found_without_its_daemon_set():
    snapshot = build_snapshot(select_kinds(read_items(CNI), "Node", "Pod"))
    assert names(snapshot) == ["Pod kube-system/cilium-k2x7q: CrashLoopBackOff"]


def test_node_without_cni_plugin_gets_advice_to_install_one():
    items = [item for item in read_items(CNI) if "cilium" not in item["metadata"]["name"]]
    assert "CNI plugin is installed" in only_cause(build_snapshot(items)).remediation


@pytest.mark.parametrize("change", [{"status": "Unknown"}, {"message": "container runtime is down"}])
def test_node_that_is_not_ready_for_a_reason_other_than_the_cni_is_the_root_cause(change):
    items = read_items(CNI)
    items[0]["status"]["conditions"][0].update(change)
    assert names(build_snapshot(items)) == ["Node n1: NotReady"]


def test_cilium_startup_taint_is_traced_to_the_crashing_agent():
    items, taint = read_items(CNI), "node.cilium.io/agent-not-ready"
    items[0]["status"]["conditions"][0].update(status="True", reason="KubeletReady", message="")
    items[0]["spec"]["taints"][0]["key"] = taint
    items[-1]["status"]["conditions"][0]["message"] = (
        f"0/1 nodes are available: 1 node(s) had untolerated taint {{{taint}: }}."
    )
    assert names(build_snapshot(items)) == ["DaemonSet kube-system/cilium: CrashLoopBackOff"]


def test_pod_sandbox_failures_are_traced_to_a_crashing_cni_plugin():
    snapshot = build_snapshot(read_items(SANDBOX) + read_items(CNI)[1:3])
    assert names(snapshot) == ["DaemonSet kube-system/cilium: CrashLoopBackOff"]


def test_pods_that_may_wait_for_volumes_do_not_implicate_the_network():
    items = read_items(SANDBOX)
    for pod in select_kinds(items, "Pod"):
        pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    assert {cause.reason for cause in causes(build_snapshot(items))} == {"NotReady"}


@pytest.mark.parametrize(
    ("log", "reason", "advice"),
    [
        ((REJECTED + 'level=info msg="connection successful"\n') * 5, "CredentialsRefused", "password"),
        (
            (REJECTED + "ERROR dial tcp 127.0.0.1:8000: connection refused\n") * 5,
            "CredentialsRefused",
            "password",
        ),
        (REJECTED * 5 + "INFO shutting down", "CredentialsRefused", "password"),
        ("INFO retrying: Name or service not known\n" * 5, "StartupProbeFailed", "hostname"),
        (REJECTED * 5 + "INFO connected", "StartupProbeFailed", "logs pod/"),
        (REJECTED, "StartupProbeFailed", "describe pod/"),
        (
            "03:04:05 UTC [41] FATAL:  password authentication failed\n" * 5,
            "StartupProbeFailed",
            "describe pod/",
        ),
    ],
    ids=["success-in-loop", "proxy-errors", "shutdown", "dns", "recovered", "once", "client-login"],
)
def test_repeated_log_error_is_reported_as_the_cause_of_a_failed_probe(log, reason, advice):
    cause = only_cause(build_snapshot(read_items(PASSWORD), log))
    assert cause.reason == reason
    assert advice in cause.remediation


def test_reboot_is_recognized_from_the_node_or_from_simultaneous_exits():
    node, *pods = select_kinds(read_items(REBOOT), "Node", "Pod")
    assert names(build_snapshot(pods)) == []
    assert names(build_snapshot([node, pods[0]])) == []
    pods[0]["status"]["containerStatuses"][0]["restartCount"] = 60
    assert names(build_snapshot(pods[:1])) == ["Pod kube-system/agent-k2x7q: CrashLoopBackOff"]


def test_crash_loop_after_a_reboot_is_reported_only_after_the_grace_period():
    node, pod, *_ = select_kinds(read_items(REBOOT), "Node", "Pod")
    pod["status"]["containerStatuses"][0].update(
        ready=False, state={"waiting": {"reason": "CrashLoopBackOff"}}
    )
    assert names(health.snapshot_from_objects([node, pod], taken=NOW)) == []
    assert (
        only_cause(health.snapshot_from_objects([node, pod], taken=NOW.replace(minute=5))).reason
        == "CrashLoopBackOff"
    )


def test_evicted_pod_is_reported_until_any_revision_replaces_it():
    node, replacement, evicted = read_items(EVICTION)
    replacement["metadata"]["labels"]["pod-template-hash"] = "77c4"
    replacement["metadata"]["ownerReferences"][0]["name"] = "wiki-77c4"
    assert names(build_snapshot([node, replacement, evicted])) == []
    assert only_cause(build_snapshot([node, evicted])).reason == "Evicted"


@pytest.mark.parametrize(
    "log", ["Uvicorn running on http://0.0.0.0:3000", 'msg="HTTP Server Listen" address=[::]:3000']
)
def test_logged_port_overrides_the_declared_port(log):
    assert names(build_snapshot(read_items(PORT), log + "\nrequest served" * 300)) == []


@pytest.mark.parametrize(
    "log", ["", "listening on 127.0.0.1:3000", "listening on :30001", "cannot listen on :3000"]
)
def test_unconfirmed_port_mismatch_gets_advice_for_both_target_port_and_container_port(log):
    assert "targetPort, or the containerPort" in only_cause(build_snapshot(read_items(PORT), log)).remediation


@pytest.mark.parametrize(("service_type", "level"), [("ClusterIP", "warning"), ("NodePort", "problem")])
def test_service_without_a_workload_is_a_warning_for_cluster_ip_and_a_problem_for_node_port(
    service_type, level
):
    items = read_items(PORT)
    items[-1]["metadata"]["name"] = "chat"
    items[-1]["spec"].update(selector={"app": "chat"}, type=service_type)
    assert only_cause(build_snapshot(items)).level == level


@pytest.mark.parametrize(
    "file_name", ["main.log", "main-exited.log", "agent-k2x7q.log", "agent-k2x7q-exited.log"]
)
@pytest.mark.parametrize("node_folder", ["n1", "192.0.2.11"])
def test_talos_log_is_assigned_to_the_pod_on_the_same_node(tmp_path, node_folder, file_name):
    node, pod = read_items(f"{TALOS}/kubernetesResources/systemPods.yaml")
    other_pod = copy.deepcopy(pod)
    other_pod["metadata"].update(name="agent-b4b4b", uid="other")
    other_pod["spec"]["nodeName"] = "n2"
    (tmp_path / "pods.yaml").write_text(yaml.safe_dump({"kind": "List", "items": [node, other_pod, pod]}))
    folder = tmp_path / node_folder / "kubernetes-logs/kube-system"
    folder.mkdir(parents=True)
    (folder / file_name).write_text("fatal: no device\n")
    assert [(log.pod, log.text) for log in files.load(tmp_path).logs] == [(ref_of(pod), "fatal: no device")]


def test_kind_of_a_cluster_in_a_cnpg_report_is_inferred():
    path = "report/manifests/cluster.yaml"
    kind = object_kinds.infer_kind({"spec": {"instances": 1, "postgresql": {}}}, path)
    assert (kind.version, kind.name) == ("postgresql.cnpg.io/v1", "Cluster")
    assert object_kinds.infer_kind({"spec": {"instances": 1}}, path) is None
