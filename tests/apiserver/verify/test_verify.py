"""`clusterspec verify` around kubectl, on a real API server that is red from the start."""

import json
import os
import socket
import subprocess
import sys
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread

import pytest
import yaml

from clusterspec.cli import main
from clusterspec.core import suites
from clusterspec.target.programs import conda
from clusterspec.verify.settling import watch
from tests import warm
from tests.agreement import COLOURS, assert_agreement, read_colours
from tests.apiserver.objects import READY, Namespace, crashing, k3s_node
from tests.apiserver.server import ADMIN
from tests.architecture.code import ROOT

CANARY = "canary-of-the-command"
OLD = "Deployment shop/legacy: CrashLoopBackOff"


@pytest.fixture(scope="module")
def server(apiserver):
    k3s_node(apiserver)
    shop = Namespace(apiserver, "shop")
    shop.workload("web", READY, observedGeneration=1)
    shop.workload("legacy", crashing(), observedGeneration=1)
    return apiserver


@pytest.fixture
def verify(server, tmp_path, monkeypatch, capfd):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig))
    monkeypatch.setattr(watch, "HOLD_SECONDS", 0)
    monkeypatch.setattr(watch, "_RETRY_SECONDS", 0)

    def run(*options):
        status = main(["verify", "--short", *map(str, options)])
        answer = json.loads(capfd.readouterr().out)
        assert answer["exit_status"] == status
        assert answer.get("verdict", "unknown") == COLOURS.get(status, "unknown")
        if (tmp_path / "reports/out/runs").is_dir():
            assert set(read_colours(tmp_path / "reports/out").values()) == {COLOURS.get(status, "unknown")}
        return answer

    return run


def kubectl(*words):
    return "--", conda.programs("kubernetes") / "kubectl", "-n", "shop", *words


def test_an_unused_change_is_unknown_until_accepted_and_its_arguments_are_not_recorded(verify, tmp_path):
    answer = verify(*kubectl("create", "secret", "generic", "login", f"--from-literal=password={CANARY}"))
    assert (answer["verdict"], answer["problems"], answer["still_there"]) == ("unknown", [], [OLD])
    assert answer["undecided"][0]["message"].endswith("accept it with `clusterspec verify --accept-changes`")
    assert verify("--accept-changes")["verdict"] == "green"
    assert_agreement(tmp_path / "reports/out", "green")
    saved = [file for file in tmp_path.rglob("*") if file.is_file()]
    assert any(b"-- kubectl" in file.read_bytes() for file in saved)
    assert not any(CANARY.encode() in file.read_bytes() for file in saved)


def test_new_problem_stays_red_until_a_change_fixes_it(verify, server):
    bad = verify(*kubectl("create", "ingress", "web", "--rule=shop.example.org/=wbe:80"))
    (problem,) = [found for found in bad["problems"] if found["object"] == "Service shop/wbe"]
    assert (bad["exit_status"], problem["reason"]) == (1, "NotFound")
    assert problem["change"].startswith("Ingress shop/web: created; at ")
    again = verify()
    assert (again["verdict"], again["compared_with"]) == ("red", bad["compared_with"])
    server.kubectl("-n", "shop", "delete", "ingress", "web")
    mended = verify()
    assert (mended["verdict"], mended["still_there"]) == ("green", [OLD])
    assert "Service shop/wbe: NotFound" in mended["mended"]


def test_without_an_earlier_run_all_problems_are_reported(verify):
    answer = verify()
    assert (answer["verdict"], answer["problems"][0]["object"]) == ("red", "Deployment shop/legacy")
    assert answer["passes"] == "there is no run from before the change, so all problems are reported"


def test_an_unfinished_rollout_is_unknown(verify, server):
    answer = verify("--timeout=1s", *kubectl("set", "image", "deployment/web", "app=app:2"))
    path = "/apis/apps/v1/namespaces/shop/deployments/web"
    server.set_status(path, {**server.request("GET", path)["status"], "observedGeneration": 2})
    assert (answer["exit_status"], answer["headline"]) == (2, "the cluster has not settled")
    assert answer["pending"] == ["Deployment shop/web: its controller has not seen the change yet"]


@pytest.fixture
def two_clusters(server, tmp_path, monkeypatch):
    """A kubeconfig whose current context is another cluster, which refuses every connection."""
    config = json.loads(server.kubeconfig.read_text())
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"https://127.0.0.1:{closed.getsockname()[1]}"
        config["clusters"].append({"name": "other", "cluster": {"server": address}})
        config["contexts"].append({"name": "other", "context": {"cluster": "other", "user": ADMIN}})
        file = tmp_path / "two.kubeconfig"
        file.write_text(json.dumps({**config, "current-context": "other"}))
        monkeypatch.setenv("KUBECONFIG", str(file))
        (tmp_path / "home.toml").write_text(
            '[cluster]\nname = "home"\nprovider = "existing"\nkubeconfig = "admin"\ncontext = "loopback"\n'
            f'[credentials.admin]\nfile = "{file}"\n'
        )
        yield file


@pytest.mark.parametrize("way", ["context", "kubeconfig", "inventory"])
def test_the_command_changes_the_cluster_that_is_verified(way, verify, server, two_clusters):
    named = {"context": "loopback", "kubeconfig": server.kubeconfig, "inventory": "home.toml"}[way]
    before = two_clusters.read_bytes()
    answer = verify(f"--{way}={named}", "--profile=none", *kubectl("create", "configmap", f"by-{way}"))
    assert answer["headline"] == "the change is not tested"
    assert f"verify --{way}={named} --accept-changes`" in answer["undecided"][0]["message"]
    assert server.request("GET", f"/api/v1/namespaces/shop/configmaps/by-{way}")["kind"] == "ConfigMap"
    assert two_clusters.read_bytes() == before


def test_a_command_for_another_cluster_is_not_run(verify, two_clusters, tmp_path):
    answer = verify("--context=loopback", *kubectl("--context", "other", "create", "configmap", "never"))
    assert (answer["exit_status"], "points kubectl to the context other" in answer["error"]) == (4, True)
    (tmp_path / "home.toml").rename(tmp_path / "inventory.toml")
    answer = verify("--", "touch", "ran")
    assert (answer["exit_status"], "in the current context other" in answer["error"]) == (4, True)
    assert sorted(tmp_path.iterdir()) == [tmp_path / "inventory.toml", two_clusters]


def test_verify_leaves_the_git_working_tree_clean(verify, tmp_path):
    subprocess.run(["git", "init", "-q"], check=True)
    assert not any("Git" in note for note in verify()["notes"])
    assert (tmp_path / "reports/out/history.sqlite").is_file()
    assert not subprocess.check_output(["git", "status", "--porcelain"])


def test_a_command_that_fails_is_red(verify):
    answer = verify(*kubectl("get", "deployment", "absent"))
    assert (answer["exit_status"], answer["headline"]) == (1, "kubectl has failed with status 1")


@pytest.mark.parametrize(
    ("options", "error"),
    [
        (["--", "no-such-program"], "there is no program no-such-program"),
        (["--revision=abcdef12"], "--revision needs a Flux Kustomization or an Argo CD Application"),
        (["--revision=main"], "--revision 'main' is neither a commit SHA nor a Git ref"),
        (["--commit-status"], "--commit-status needs the commit"),
        (["--notify"], "--notify needs an inventory"),
        (["--repository=absent"], "--repository absent is not a folder"),
    ],
)
def test_invalid_arguments_are_refused_before_anything_is_saved(options, error, verify, tmp_path):
    answer = verify(*options)
    assert (answer["exit_status"], answer["error"][: len(error)]) == (4, error)
    assert not [*tmp_path.iterdir()]


def test_example_workflow_reaches_the_cluster_and_posts_commit_statuses(server, tmp_path):
    steps = yaml.safe_load((ROOT / "deploy/ci/verify.yaml").read_text())["jobs"]["verify"]["steps"]
    (script,) = (step["run"] for step in steps if step.get("name") == "Verify the commit")
    program = tmp_path / "clusterspec/bin/clusterspec"
    program.parent.mkdir(parents=True)
    program.write_text(f'#!/bin/sh\ncd "{ROOT}" && exec "{sys.executable}" -m clusterspec "$@"\n')
    program.chmod(0o755)
    with forge() as (address, statuses):
        environment = {
            "PATH": os.environ["PATH"],
            "RUNNER_TEMP": str(tmp_path),
            "RUNS": str(tmp_path / "runs"),
            "GITHUB_SHA": "a" * 40,
            "GITHUB_SERVER_URL": address,
            "GITHUB_REPOSITORY": "ops/cluster",
            "CLUSTERSPEC_FORGE_TOKEN": CANARY,
            "KUBECONFIG_CONTENT": server.kubeconfig.read_text(),
        }
        done = subprocess.run(
            ["bash", "-ec", script], env=environment, capture_output=True, text=True, check=False
        )
    assert "but none was found" in done.stderr, "it has reached the cluster, which has no Flux"
    path = f"/api/v1/repos/ops/cluster/statuses/{'a' * 40}"
    assert statuses == [(path, "pending"), (path, "error")]


@contextmanager
def forge():
    statuses = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            statuses.append(
                (self.path, json.loads(self.rfile.read(int(self.headers["Content-Length"])))["state"])
            )
            self.send_response(201)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Handler) as listening:
        Thread(target=listening.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{listening.server_port}", statuses
        listening.shutdown()


OWN_FEATURE = """\
@conformance
Feature: The shop
  @id:web-has-two
  Scenario: The website has two pods
    Then the Deployment "shop/web" is available with at least 2 pods

  @id:web-runs
  Scenario: The website runs
    Then the Deployment "shop/web" is available

  @id:legacy-runs
  Scenario: The old application runs
    Then the Deployment "shop/legacy" is available
"""


def test_with_an_inventory_only_scenarios_affected_by_the_change_run(server, tmp_path):
    (tmp_path / "features").mkdir()
    (tmp_path / "conftest.py").write_text(f'pytest_plugins = ["{suites.PLUGIN}"]\n')
    (tmp_path / "features/shop.feature").write_text(OWN_FEATURE)
    (tmp_path / "inventory.toml").write_text(
        f'[cluster]\nname = "home"\nprovider = "existing"\nkubeconfig = "admin"\n'
        f'[credentials.admin]\nfile = "{server.kubeconfig}"\n'
        '[timeouts.workload]\nwithin = "1s"\n'
    )

    def verified(label):
        command = ["clusterspec", "verify", "--short", *kubectl(f"--kubeconfig={server.kubeconfig}", "label")]
        done = warm.run(
            [*command, "deployment/web", label], cwd=tmp_path, env={**os.environ, "PYTHONPATH": str(ROOT)}
        )
        assert done.stdout, done.stderr
        answer = json.loads(done.stdout)
        assert "report" in answer, answer
        results = json.loads(Path(answer["report"]).with_name("results.json").read_text())
        return answer, {scenario["id"]: scenario["verdict"] for scenario in results["scenarios"]}

    first, verdicts = verified("first=1")
    assert (verdicts["web-runs"], verdicts["web-has-two"], "legacy-runs" in verdicts) == (
        "pass",
        "fail",
        False,
    )
    assert first["verdict"] == "red", "no run has had this scenario"
    second, _ = verified("second=1")
    assert (second["verdict"], len(second["still_there"])) == ("green", 2)


@pytest.mark.parametrize("ending", ["kill -KILL $PPID", "exit 1"])
def test_a_killed_verification_or_a_failed_command_leaves_no_green_baseline(server, tmp_path, ending):
    Namespace(server, f"healthy-{len(ending)}").workload("web", READY, observedGeneration=1)
    options = [
        f"--namespace=healthy-{len(ending)}",
        f"--kubeconfig={server.kubeconfig}",
        f"--run-dir={tmp_path}",
    ]
    assert main(["check", *options]) == 0
    assert_agreement(tmp_path, "green")
    command = [
        *suites.get_python_command(),
        "-m",
        "clusterspec",
        "verify",
        *options,
        "--",
        "sh",
        "-c",
        ending,
    ]
    status = subprocess.run(command, cwd=tmp_path, capture_output=True, check=False).returncode
    assert status in {1, -9}
    assert_agreement(tmp_path, COLOURS.get(status, "unknown"))


@pytest.mark.parametrize("command", ["check", "verify"])
def test_a_command_that_cannot_start_leaves_no_green_result(server, tmp_path, command):
    Namespace(server, command).workload("web", READY, observedGeneration=1)
    options = [f"--namespace={command}", f"--run-dir={tmp_path}"]
    assert main(["check", *options, f"--kubeconfig={server.kubeconfig}"]) == 0
    assert main([command, *options, f"--kubeconfig={tmp_path / 'absent'}"]) == 4
    assert_agreement(tmp_path, "unknown")
    assert "absent" in (tmp_path / "index.html").read_text()
