"""`check`, `run`, a night and a check of a file give the same findings for the same objects."""

import json
import os
from collections import Counter

import pytest

from clusterspec.check.health.scenarios.definitions import SCENARIOS
from tests import warm
from tests.apiserver.objects import RBAC, READY, Namespace, condition, crashing
from tests.apiserver.site import ago

EXPECTED = {
    "workloads-available": {"Deployment shop/wiki: CrashLoopBackOff"},
    "references-resolve": {"ConfigMap shop/gone: NotFound"},
    "objects-ready": {"Node first: DiskPressure"},
    "nodes-without-pressure": {"Node first: DiskPressure"},
    "next-pods-have-objects": {"ConfigMap shop/gone: NotFound"},
    "next-pods-schedulable": {"CronJob shop/report: NextPodUnschedulable"},
    "nothing-granted-to-all": {"ClusterRoleBinding open: AnonymousAccess"},
    "quotas-left": {"ResourceQuota shop/limits: QuotaNearlyFull"},
    "addresses-left": {"ConfigMap shop/swollen: ObjectNearlyTooLarge"},
}
DUMPED = "nodes,namespaces,pods,deployments,cronjobs,services,configmaps,resourcequotas,clusterrolebindings"
INVENTORY = """\
schema = 1
[cluster]
name = "home"
kubeconfig = "kubeconfig"
identity = "{identity}"
optional_nodes = ["laptop"]
[credentials.kubeconfig]
file = "{kubeconfig}"
[nightly]
workers = 1
[timeouts]
workload = "1s"
stays_ready = {{ within = "5s", every = "1s", hold = "1s" }}
"""
NODES = "".join(
    f'[[nodes]]\nname = "{name}"\nrole = "{role}"\naddress = "192.0.2.{number}"\n'
    for number, (name, role) in enumerate((("first", "controlplane"), ("laptop", "worker")), 10)
)


def add_node(server, name, *conditions):
    """It has no address, so that nothing is ever sent to it."""
    path, old = f"/api/v1/nodes/{name}", {"lastTransitionTime": ago(3600)}
    server.request("POST", "/api/v1/nodes", {"metadata": {"name": name}})
    room = {"cpu": "4", "memory": "16Gi", "pods": "110"}
    server.set_status(path, {"allocatable": room, "conditions": [state | old for state in conditions]})
    # No controller runs that would lift the taint of a new node.
    server.request("PUT", path, server.request("GET", path) | {"spec": {}})


@pytest.fixture(scope="module")
def cluster(apiserver):
    pressure = condition("DiskPressure", "True", "KubeletHasDiskPressure")
    add_node(apiserver, "first", condition("Ready", "True"), pressure)
    add_node(apiserver, "laptop", condition("Ready", "Unknown", "NodeStatusUnknown"))
    shop = Namespace(apiserver, "shop")
    shop.workload("web", READY)
    shop.workload("wiki", crashing())
    reads = {"name": "app", "image": "app", "envFrom": [{"configMapRef": {"name": "gone"}}]}
    pod = {"containers": [reads], "restartPolicy": "Never", "nodeSelector": {"zone": "nowhere"}}
    spec = {"schedule": "@yearly", "jobTemplate": {"spec": {"template": {"spec": pod}}}}
    shop.create("cronjobs", {"metadata": {"name": "report"}, "spec": spec}, group="/apis/batch/v1")
    shop.create("configmaps", {"metadata": {"name": "swollen"}, "data": {"all": "line\n" * 200_000}})
    hard = {"services.nodeports": "2"}
    quota = {"metadata": {"name": "limits"}, "spec": {"hard": hard}}
    shop.create("resourcequotas", quota, {"hard": hard, "used": hard})
    binding = {
        "metadata": {"name": "open"},
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "User", "name": "system:anonymous"}],
    }
    apiserver.request("POST", f"/apis/{RBAC}/v1/clusterrolebindings", binding)
    return apiserver


@pytest.fixture
def ask(cluster, tmp_path, monkeypatch):
    """Run a command beside an inventory; return its answer."""
    identity = cluster.request("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]
    (tmp_path / "inventory.toml").write_text(
        INVENTORY.format(identity=identity, kubeconfig=cluster.kubeconfig)
    )
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(cluster.kubeconfig))
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path / "cache"))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))

    def run(*words):
        done = warm.run(("clusterspec", "--output=json", *words), cwd=tmp_path, env=dict(os.environ))
        answer = json.loads(done.stdout)
        assert not answer.get("error"), done.stdout + done.stderr
        return answer

    return run


def findings(answer):
    return {
        scenario["id"]: {f"{cause['object']}: {cause['reason']}" for cause in scenario["diagnosis"]}
        for scenario in answer["scenarios"]
        if scenario["verdict"] in {"fail", "unknown"}
    }


def test_a_check_lists_each_kind_once(cluster, ask):
    with cluster.audited() as events:
        answer = ask("check", "--no-logs", "--secrets=none")
    assert findings(answer) == EXPECTED
    assert {scenario["id"] for scenario in answer["scenarios"]} == {
        subject.id for subject in SCENARIOS.values()
    }
    lists = [event["requestURI"] for event in events if event["verb"] == "list"]
    asked = Counter(uri.partition("?")[0] for uri in lists)
    assert asked["/api/v1/nodes"] == 1
    assert [path for path, times in asked.items() if times > 1] == []


def test_check_of_a_saved_snapshot_reports_the_same_findings(ask):
    ask("snapshot", "--no-logs")
    assert findings(ask("check", "--snapshot=snapshot.json")) == EXPECTED


def test_check_of_a_kubectl_dump_reports_the_same_findings(cluster, ask, tmp_path):
    (tmp_path / "dump.json").write_text(cluster.kubectl("get", DUMPED, "--all-namespaces", "--output=json"))
    assert findings(ask("check", "--snapshot=dump.json")) == EXPECTED


def test_run_reports_the_same_findings(ask):
    assert findings(ask("run", "-m", "health", "--", "--without-logs")) == EXPECTED


@pytest.mark.usefixtures("ask")
def test_nightly_run_reports_the_same_findings(tmp_path):
    done = warm.run(["tests.apiserver.night", f"--run-dir={tmp_path / 'nights'}"], cwd=tmp_path)
    assert done.returncode == 1, done.stdout + done.stderr
    (results,) = (tmp_path / "nights").rglob("runs/*/results.json")
    assert findings(json.loads(results.read_text())) == EXPECTED


def test_node_scenario_skips_a_node_that_is_marked_as_away(ask, tmp_path):
    with (tmp_path / "inventory.toml").open("a") as inventory:
        inventory.write(NODES)
    # As a check, so that no evidence is sought at the nodes' addresses.
    answer = ask("run", "nodes-ready", "--", "--as-check", "--without-logs")
    (scenario,) = answer["scenarios"]
    assert scenario["verdict"] == "pass", scenario
    assert [gap["names"] for gap in scenario["not_judged"]] == [["laptop"]]


def test_additional_snapshot_scenarios_pass_in_the_same_run(ask):
    further = ("workloads-have-pods", "next-pods-have-secrets", "rollouts-finished")
    answer = ask("run", *further, "--", "--without-logs")
    assert {scenario["id"]: scenario["verdict"] for scenario in answer["scenarios"]} == dict.fromkeys(
        further, "pass"
    )
