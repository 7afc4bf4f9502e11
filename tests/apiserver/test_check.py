"""`clusterspec check` gives a true verdict on a plain cluster, only reads, and asks only the API server."""

import json
import os
from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.cli.discovery.draft import DiscoverySources, build_draft
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target.inventory import load
from tests import warm
from tests.apiserver.objects import READY, Namespace, condition, crashing, k3s_node, let_read, waiting
from tests.architecture.code import ROOT

SECRET = "canary-of-the-check"


def check(server, user, folder, *options, run=warm.run):
    """Run it, and require of every run what it promises. Returns the process, and the paths that it requested."""
    watched = folder / "watched.json"
    command = ["tests.apiserver.watched", watched, str(server.port), "check", *options]
    environment = {
        **os.environ,
        "PYTHONPATH": str(ROOT),
        "PYTHONDONTWRITEBYTECODE": "",
        "KUBECONFIG": str(server.kubeconfig_of(user)),
        "CLUSTERSPEC_CACHE": str(folder / "cache"),
        "XDG_STATE_HOME": str(folder / "state"),
    }
    identity = server.request("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]
    left = folder / "state/clusterspec/faults" / identity / "of-a-killed-run.json"
    left.parent.mkdir(parents=True, exist_ok=True)
    left.write_text(json.dumps({"fault": "coredns_absent", "memo": {}, "started": 0, "identity": "rebuilt"}))
    with server.audited() as events:
        done = run(command, cwd=folder, env=environment)
    assert watched.exists(), done.stdout + done.stderr
    assert left.exists(), "a check leaves even the journal of faults alone"
    seen = json.loads(watched.read_text())
    assert seen["addresses"] == [f"127.0.0.1:{server.port}"]
    assert set(seen["programs"]) <= {"git", "uname"}  # for the versions in the record
    asked = [event for event in events if event["user"]["username"] == user]
    assert {event["verb"] for event in asked} == {"get", "list"}
    of_secrets = [
        event["requestURI"] for event in asked if event.get("objectRef", {}).get("resource") == "secrets"
    ]
    assert [uri for uri in of_secrets if "includeObject=None" not in uri or "--secrets=none" in options] == []
    inner = {event.get("objectRef", {}).get("subresource") for event in asked}
    assert inner <= ({None} if "--no-logs" in options else {None, "log"})
    return done, [event["requestURI"].partition("?")[0] for event in asked]


@pytest.fixture
def plain(empty_apiserver):
    """One node of k3s, and none of the platform's products."""
    k3s_node(empty_apiserver)
    return empty_apiserver


def test_a_plain_cluster_is_green_until_an_application_breaks(plain, tmp_path):
    shop = Namespace(plain, "shop")
    shop.workload("web", READY)
    shop.workload("agent", READY, kind="DaemonSet")
    shop.workload("idle", desired=0)
    shop.create("secrets", {"metadata": {"name": "login"}, "stringData": {"password": SECRET}})
    let_read(plain, "alice", ["*"])
    done, _ = check(plain, "alice", tmp_path, run=warm.run_cold)  # so that its imports are watched too
    assert done.returncode == 0, done.stdout + done.stderr
    assert "green: 13 of 13 scenarios passed; 7 unsupported" in done.stdout

    shop.workload("wiki", crashing())
    shop.workload(
        "database", waiting("CreateContainerConfigError", 'secret "db\x1b[2J" not found'), kind="StatefulSet"
    )
    pressure = [condition("DiskPressure", "True", "KubeletHasDiskPressure"), condition("Ready", "True")]
    plain.set_status("/api/v1/nodes/nuc.home.example.org", {"conditions": pressure})
    done, _ = check(plain, "admin", tmp_path)
    assert done.returncode == 1, done.stdout + done.stderr
    shown = pytest.LineMatcher(done.stdout.splitlines())
    shown.fnmatch_lines(["loopback*: 3 problems", "red: 10 of 13 scenarios passed*"])
    shown.fnmatch_lines(["? Node nuc.home.example.org  DiskPressure*"])
    shown.fnmatch_lines(
        [
            "? Deployment shop/wiki  CrashLoopBackOff*",
            "  0 of 1 ready; container app * (exit code 1, 7 restarts)*",
        ],
        consecutive=True,
    )
    shown.fnmatch_lines(
        [
            "? StatefulSet shop/database  CreateContainerConfigError*",
            '  0 of 1 ready; container app cannot be created: secret "db*" not found*',
        ],
        consecutive=True,
    )
    assert "\x1b" not in done.stdout
    assert "shop/web" not in done.stdout
    page = tmp_path / done.stdout.rpartition("report: ")[2].strip()
    assert "Deployment shop/wiki" in page.read_text()
    results = json.loads(page.with_name("results.json").read_text())
    causes = {cause for each in results["scenarios"] for cause in each["causes"]}
    assert causes >= {"CrashLoopBackOff", "CreateContainerConfigError", "DiskPressure"}
    assert "the end of its log" in done.stdout
    assert not any(SECRET.encode() in file.read_bytes() for file in tmp_path.rglob("*") if file.is_file())

    (without_logs := tmp_path / "without-logs").mkdir()
    done, _ = check(plain, "admin", without_logs, "--no-logs")
    assert "Deployment shop/wiki  CrashLoopBackOff" in done.stdout
    assert not any(b"canary" in file.read_bytes() for file in without_logs.rglob("*") if file.is_file())


def test_a_user_limited_to_one_namespace_gets_a_json_verdict_for_that_namespace(empty_apiserver, tmp_path):
    apiserver = empty_apiserver
    own, other = Namespace(apiserver, "checked-own"), Namespace(apiserver, "checked-other")
    own.workload("web", waiting("ImagePullBackOff", 'Back-off pulling image "example.org/app:1"'))
    other.workload("web", crashing())
    let_read(apiserver, "bob", ["pods", "deployments", "statefulsets", "daemonsets"], own.name)
    done, asked = check(
        apiserver, "bob", tmp_path, "-n", own.name, "--output", "json", "--secrets=none", "--no-logs"
    )
    answer = json.loads(done.stdout)
    assert (done.returncode, answer["exit_status"], answer["namespace"]) == (1, 1, own.name), done.stderr
    assert [(one["namespace"], one["troubles"][0]["reason"]) for one in answer["unavailable"]] == [
        (own.name, "ImagePullBackOff")
    ]
    assert (answer["counts"]["fail"], answer["counts"]["unknown"]) == (1, 0)
    assert Path(answer["report"]).is_file()
    assert {path for path in asked if path.endswith("/pods")} == {f"/api/v1/namespaces/{own.name}/pods"}


@pytest.mark.parametrize(
    ("user", "options", "status", "said"),
    [
        ("admin", ["--namespace=typo"], 4, "the cluster has no namespace typo"),
        ("admin", ["--namespace=../secrets"], 4, "is not a name of lower-case letters"),
        ("admin", ["--namespace=shop", "--network"], 4, "--network checks the whole cluster"),
        ("bob", [], 2, "choose a readable namespace with --namespace"),
    ],
)
def test_invalid_check_invocation_prints_an_error_and_writes_nothing(
    plain, user, options, status, said, capsys, tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    assert main(["check", f"--kubeconfig={plain.kubeconfig_of(user)}", *options]) == status
    assert said in capsys.readouterr().err
    assert list(tmp_path.iterdir()) == []


def test_drafted_inventory_of_a_plain_cluster_loads(plain, tmp_path):
    file = tmp_path / "mine.toml"
    file.write_text(build_draft(DiscoverySources(plain.kubeconfig, LocalVantage("here"), file)).text)
    inventory = load(file)
    assert [(one.name, str(one.address)) for one in inventory.nodes] == [
        ("nuc.home.example.org", "127.0.0.10")
    ]
    assert (inventory.cluster.pod_network, inventory.node.services) == (None, None)
