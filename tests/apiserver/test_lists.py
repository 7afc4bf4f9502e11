"""Each command lists a kind once, and all of its readers get what the API server would have answered."""

import json
import os
import subprocess
import sys
from base64 import b64encode
from collections import Counter

import pytest

from clusterspec.cli import main
from clusterspec.core import paths
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from tests.apiserver.objects import READY, Namespace, k3s_node, let_read

NODE = "nuc.home.example.org"
CANARY = "canary-7f3a9c41d2e8"
SHOP = "/api/v1/namespaces/shop"


@pytest.fixture(scope="module")
def server(apiserver):
    k3s_node(apiserver, NODE)
    shop = Namespace(apiserver, "shop")
    shop.workload("web", READY)
    shop.create("secrets", {"metadata": {"name": "db"}, "data": {"key": b64encode(CANARY.encode()).decode()}})
    shop.create("configmaps", {"metadata": {"name": "web"}, "data": {"password": CANARY}})
    Namespace(apiserver, "wiki").workload("wiki", READY)
    let_read(apiserver, "alice", ["pods"], "shop")
    return apiserver


def lists(events):
    """How often each kind was listed. The names of Secrets are asked in each namespace."""
    asked = (event["objectRef"] for event in events if event["verb"] == "list")
    return Counter(
        (ref.get("apiGroup"), ref["resource"], ref.get("namespace") if ref["resource"] == "secrets" else None)
        for ref in asked
    )


@pytest.mark.parametrize(
    "command",
    [
        "check",
        "check --output=json",
        "check --namespace=shop",
        "check --network=websites",
        "init --print",
        "backups",
        "without node-role.kubernetes.io/etcd",
        "next-node",
        "snapshot objects.json",
    ],
)
def test_a_command_lists_no_kind_twice(server, command, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with server.audited() as events:
        main([*command.split(), f"--kubeconfig={server.kubeconfig}"])
    counts = lists(events)
    assert counts["apps", "deployments", None] == 1
    assert [kind for kind, count in counts.items() if count > 1] == []


def test_a_network_check_lists_no_kind_twice_and_saves_one_run(server, tmp_path):
    """In a process of its own, since it runs pytest."""
    command = ["check", "--network", "--secrets=keys", "--output=json", f"--kubeconfig={server.kubeconfig}"]
    with server.audited() as events:
        done = subprocess.run(
            [sys.executable, "-m", "clusterspec", *command],
            cwd=tmp_path,
            env={**os.environ, "PYTHONPATH": str(paths.PACKAGE.parent), "PYTEST_ADDOPTS": "-n2"},
            capture_output=True,
            text=True,
            check=False,
        )
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr
    assert [kind for kind, count in lists(events).items() if count > 1] == []
    scenarios = json.loads(done.stdout)["scenarios"]
    verdicts = {scenario["id"]: (scenario["verdict"], scenario["reason"]) for scenario in scenarios}
    assert len(verdicts) == len(scenarios)
    assert verdicts["workloads-available"][0] == verdicts["next-pods-schedulable"][0] == "pass"
    assert verdicts["hosts-answer"] == ("unsupported", "there is no published host.")
    assert verdicts["no-urgent-alert"] == ("unsupported", "there is no Alertmanager or Prometheus.")
    assert len([*tmp_path.glob("reports/out/runs/*/run.json")]) == 1
    written = [file.read_bytes() for file in tmp_path.rglob("*") if file.is_file()]
    assert not any(form in text for text in written for form in (CANARY.encode(), b64encode(CANARY.encode())))


def test_a_compressed_list_response_is_read_completely(server):
    # The API server compresses a response of more than 128 KiB, and sends it in chunks.
    path, data = "/api/v1/namespaces/default/configmaps", {"text": "x" * 200_000}
    server.request("POST", path, {"metadata": {"name": "large"}, "data": data})
    try:
        items = Api(server.kubeconfig, LocalVantage("here")).list("the ConfigMaps", path)
    finally:
        server.request("DELETE", f"{path}/large")
    assert data in [item.get("data") for item in items]


def test_list_cache_returns_the_same_results_as_the_server(server):
    api = Api(server.kubeconfig, LocalVantage("here"))
    cached = api.caching(ListCache())
    requests = [
        (f"{SHOP}/pods", {}),
        ("/api/v1/pods", {}),
        ("/api/v1/pods", {"labelSelector": "app=web"}),
        ("/api/v1/pods", {"labelSelector": "app!=web,absent!=1"}),
        ("/api/v1/pods", {"labelSelector": "app"}),
        ("/api/v1/pods", {"labelSelector": "absent"}),
        ("/api/v1/pods", {"fieldSelector": "status.phase=Running,metadata.namespace!=shop"}),
        ("/api/v1/pods", {"fieldSelector": "spec.nodeName=absent", "labelSelector": ""}),
    ]
    with server.audited() as events:
        answers = [cached.list("the pods", path, **query) for path, query in requests]
    assert answers == [api.list("the pods", path, **query) for path, query in requests]
    assert list(map(len, answers)) == [1, 2, 1, 1, 2, 0, 1, 0]
    assert lists(events).total() == 1
    answers[0][0]["metadata"].clear()
    assert cached.list("the pods", f"{SHOP}/pods") == api.list("the pods", f"{SHOP}/pods")
    assert len(cached.list("the pods", "/api/v1/pods", labelSelector="app in (web)")) == 1


def test_list_cache_does_not_widen_a_request_for_secrets(server):
    cached = Api(server.kubeconfig, LocalVantage("here")).caching(ListCache())
    with server.audited() as events:
        cached.list("the Secrets", f"{SHOP}/secrets", labelSelector="app=web")
    assert [event["requestURI"] for event in events] == [f"{SHOP}/secrets?limit=500&labelSelector=app%3Dweb"]


def test_list_cache_works_for_a_user_limited_to_one_namespace(server):
    cached = Api(server.kubeconfig_of("alice"), LocalVantage("here")).caching(ListCache())
    assert len(cached.list("the pods", f"{SHOP}/pods")) == 1
    with pytest.raises(CannotObserve, match="forbidden"):
        cached.list("the pods", "/api/v1/pods")
