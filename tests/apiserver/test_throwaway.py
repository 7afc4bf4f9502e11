"""`--target=throwaway` without Docker: a real API server, a real Git client, and a simulator in place of Flux.

tests/products/throwaway/test_throwaway.py has the real controllers on kind.
"""

import json
import os
import signal
import socket
import subprocess
import sys
from contextlib import ExitStack
from urllib.parse import urlsplit

import pytest
import yaml

from clusterspec.bootstrap.throwaway.cluster.routing import IngressVantage
from clusterspec.core import paths
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import eventually, pause
from clusterspec.reports.record import store
from clusterspec.target.programs import conda
from tests.apiserver.server import SOON, started

KUSTOMIZATION = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations/flux-system"
SOURCE = "/apis/source.toolkit.fluxcd.io/v1/namespaces/flux-system/gitrepositories/flux-system"
CREATE = """#!/bin/sh
env >"$1/environment"; echo "$2" >"$1/created"
while [ ! -e "$1/ready" ]; do sleep 0.1; done
cp "$1/ready" "$KUBECONFIG"
"""
SYNC = """
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: flux-system, namespace: flux-system}
spec: {url: "ssh://git@git.home.example/ops/cluster", ref: {branch: production}, secretRef: {name: flux-system}}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: flux-system, namespace: flux-system}
spec: {path: ./cluster, sourceRef: {kind: GitRepository, name: flux-system}}
"""
SETTINGS = (
    "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: settings, namespace: default}}\ndata: {{state: {}}}\n"
)
BACKUP = "apiVersion: batch/v1\nkind: CronJob\nmetadata: {name: backup, namespace: default}\n"
WIKI = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: wiki, namespace: default}\n"
FEATURE = """@conformance
Feature: The settings are deployed
  @id:settings-exist
  Scenario: The API of workloads is served
    Then the APIService "v1.apps" has the condition "Available"
"""


def define(kind, plural, group):
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": schema,
        "subresources": {"status": {}},
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}"},
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [version],
        },
    }


class Owner:
    """A checkout with an uncommitted change, and two commands that leave their traces in `home`."""

    def __init__(self, home):
        self.home, self.checkout, self.fetched = home, home / "checkout", home / "fetched"
        definitions = [
            define("Kustomization", "kustomizations", "kustomize.toolkit.fluxcd.io"),
            define("GitRepository", "gitrepositories", "source.toolkit.fluxcd.io"),
        ]
        inventory = f"""schema = 1
            cluster = {{ name = "home", kubeconfig = "kubeconfig" }}
            credentials = {{ kubeconfig.file = "absent", token.environment = "PRODUCTION_TOKEN" }}
            [throwaway]
            install = ["install.yaml"]
            create = {json.dumps([str(home / "create"), str(home), "{name}"])}
            delete = {json.dumps(["sh", "-c", 'echo "$1" >>"$0/deleted"', str(home), "{name}"])}
            open_network = true
            host_address = "127.0.0.1"
        """
        files = {
            "inventory.toml": inventory,
            "conftest.py": 'pytest_plugins = ["clusterspec.plugin"]\n',
            "features/settings.feature": FEATURE,
            "install.yaml": yaml.safe_dump_all(definitions),
            "cluster/gotk-sync.yaml": SYNC,
            "cluster/backup.yaml": BACKUP,
            "cluster/wiki.yaml": WIKI,
            "cluster/settings.yaml": SETTINGS.format("committed"),
            "../create": CREATE,
        }
        for name, text in files.items():
            (self.checkout / name).parent.mkdir(parents=True, exist_ok=True)
            (self.checkout / name).write_text(text)
        (home / "create").chmod(0o755)
        self.git("init", "--quiet")
        self.git("add", "--all")
        (self.checkout / "cluster/settings.yaml").write_text(SETTINGS.format("uncommitted"))

    def git(self, *arguments):
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.home)}
        return subprocess.run(
            ["git", *arguments], cwd=self.checkout, env=environment, check=True, capture_output=True
        )

    def start(self, *options):
        """Start a run; return it and the name of its cluster."""
        environment = os.environ | {
            "PATH": f"{conda.programs('kubernetes')}{os.pathsep}{os.environ['PATH']}",
            "PYTHONPATH": str(paths.ROOT),
            "XDG_STATE_HOME": str(self.home / "state"),
            "PRODUCTION_TOKEN": "only-for-production",
        }
        command = [sys.executable, "-m", "pytest", "-m", "bootstrap", "--target=throwaway", *options]
        command += [f"--run-dir={self.home / 'runs'}", "-p", "no:cacheprovider", "--scenario=bootstrap"]
        created = self.home / "created"
        created.unlink(missing_ok=True)
        with (self.home / "output").open("w") as output:
            run = subprocess.Popen(
                [*command, "--scenario=settings"],
                cwd=self.checkout,
                env=environment,
                stdout=output,
                stderr=output,
            )

        def read_name():
            assert run.poll() is None, self.read("output")
            return created.read_text().strip() if created.exists() else ""

        return run, eventually(read_name, bool, expected="the run creates its cluster", timeouts=SOON)

    def read(self, name):
        return (self.home / name).read_text()

    def bootstrap(self, run, failure=""):
        """Provide the cluster and play Flux until the run ends; return its record."""
        (self.home / "server").mkdir()
        with ExitStack() as stack:
            stack.callback(run.kill)
            server = stack.enter_context(started(self.home / "server"))
            add_node_and_pod(server)
            (self.home / "written").write_bytes(server.kubeconfig.read_bytes())
            (self.home / "written").rename(self.home / "ready")
            while run.poll() is None:
                self.reconcile(server, failure)
                pause(0.3)
        return store.load(next(iter(store.list_run_folders(self.home / "runs"))))

    def reconcile(self, server, failure):
        try:
            kustomization, source = server.request("GET", KUSTOMIZATION), server.request("GET", SOURCE)
        except AssertionError:
            return
        if not self.fetched.exists():
            port = server.request(
                "GET", "/apis/discovery.k8s.io/v1/namespaces/clusterspec-throwaway/endpointslices/git"
            )
            self.git(
                "clone",
                f"http://127.0.0.1:{port['ports'][0]['port']}{urlsplit(source['spec']['url']).path}",
                self.fetched,
            )
            settings = yaml.safe_load((self.fetched / "cluster/settings.yaml").read_text())
            settings["metadata"]["labels"] = {"kustomize.toolkit.fluxcd.io/name": "flux-system"}
            server.request("POST", "/api/v1/namespaces/default/configmaps", settings)
        metadata = kustomization["metadata"]
        ready = {
            "type": "Ready",
            "status": str(not failure),
            "reason": "ArtifactFailed" if failure else "Succeeded",
        }
        status = {"observedGeneration": metadata["generation"], "conditions": [ready | {"message": failure}]}
        requested = metadata.get("annotations", {}).get("reconcile.fluxcd.io/requestedAt")
        server.set_status(KUSTOMIZATION, status | {"lastHandledReconcileAt": requested})


def add_node_and_pod(server):
    ready = [{"type": "Ready", "status": "True"}]
    server.request("POST", "/api/v1/nodes", {"metadata": {"name": "node"}, "status": {"conditions": ready}})
    pods = "/api/v1/namespaces/default/pods"
    spec = {"nodeName": "node", "containers": [{"name": "app", "image": "app:1"}]}
    server.request("POST", pods, {"metadata": {"name": "app"}, "spec": spec})
    container = {
        "name": "app",
        "ready": True,
        "restartCount": 0,
        "image": "app:1",
        "imageID": "",
        "state": {"running": {"startedAt": "2020-01-01T00:00:00Z"}},
    }
    server.set_status(
        f"{pods}/app", {"phase": "Running", "conditions": ready, "containerStatuses": [container]}
    )


def list_verdicts(record):
    return {scenario.id: scenario.verdict.value for scenario in record.scenarios}


def test_a_working_tree_is_bootstrapped_without_production_and_its_cluster_is_deleted(tmp_path):
    owner = Owner(tmp_path)
    before = owner.git("status", "--porcelain", "--", "cluster").stdout
    run, name = owner.start()
    record = owner.bootstrap(run)

    general = ("units-converge-without-help", "bootstrap-without-crash-loop", "second-apply-changes-nothing")
    assert list_verdicts(record) == dict.fromkeys((*general, "settings-exist"), "pass"), owner.read("output")
    assert (run.returncode, record.cluster, record.provider) == (0, "home-throwaway", "throwaway")
    assert "Kustomization flux-system/flux-system" in {phase.unit for phase in record.phases}
    last = max(record.scenarios, key=lambda scenario: scenario.started)
    assert (last.id, record.facts["watched_seconds"] > 0) == ("bootstrap-without-crash-loop", True)
    assert "green: 4 of 4 scenarios passed; 1 of 2 applications deployed; watched for " in owner.read(
        "output"
    )
    assert "uncommitted" in owner.read("fetched/cluster/settings.yaml")
    assert "git.home.example" not in owner.read("fetched/cluster/gotk-sync.yaml")
    assert "Not tested: CronJob default/backup: left out: it writes or prunes backups." in record.limits
    assert any(limit.startswith("Not tested: Credential token") for limit in record.limits)
    assert "only-for-production" not in owner.read("environment")
    assert f"KUBECONFIG={tmp_path}/state/" in owner.read("environment")
    assert owner.git("status", "--porcelain", "--", "cluster").stdout == before
    assert owner.read("deleted").split() == [name]
    assert not list(tmp_path.glob("state/clusterspec/throwaway/clusterspec-*"))


def test_the_next_run_deletes_a_killed_runs_cluster_and_a_permanent_failure_names_its_object(tmp_path):
    owner = Owner(tmp_path)
    killed, abandoned = owner.start()
    killed.send_signal(signal.SIGKILL)
    killed.wait()
    run, kept = owner.start("--keep")
    try:
        record = owner.bootstrap(
            run, failure="kustomization path not found: stat apps: no such file or directory"
        )
        assert (tmp_path / "state/clusterspec/throwaway" / kept / "kubeconfig").is_file()
    finally:
        for marker in tmp_path.glob("state/clusterspec/throwaway/*/kept"):
            marker.unlink()  # ends the Git server

    assert owner.read("deleted").split() == [abandoned]
    assert list_verdicts(record) == {
        "units-converge-without-help": "fail",
        "bootstrap-without-crash-loop": "not-run",
        "second-apply-changes-nothing": "not-run",
        "settings-exist": "not-run",
    }, owner.read("output")
    (failed,) = (scenario for scenario in record.scenarios if scenario.verdict.value == "fail")
    assert [str(cause.object) for cause in failed.diagnosis] == ["Kustomization flux-system/flux-system"]
    assert "path not found" in failed.reason
    assert "Cause unknown" not in owner.read("runs/index.html")
    assert "The bootstrap is blocked at Kustomization flux-system/flux-system" in owner.read(
        "runs/index.html"
    )
    # The command to repeat the run must not lead to the inventory's own cluster.
    assert "clusterspec run --inventory" not in owner.read("runs/index.html")
    assert "not for your current context" in " ".join(owner.read("output").split())
    assert run.returncode == 1


def test_without_an_ingress_no_request_falls_back_to_the_real_host(apiserver):
    with socket.create_server(("127.0.0.1", 0)) as production:
        port = production.getsockname()[1]
        production.settimeout(0)
        vantage = IngressVantage("the workstation", apiserver.kubeconfig, None, frozenset({"127.0.0.1"}))
        with pytest.raises(CannotObserve, match="no Service of an ingress controller"):
            vantage.dial("localhost", port)
        with pytest.raises(CannotObserve, match="could reach production"):
            vantage.run(["dig", "localhost"])
        assert vantage.run(["git", "ls-remote", f"http://localhost:{port}/cluster.git"]).returncode
        with pytest.raises(BlockingIOError):
            production.accept()
        # The positive control: a listed host is reached.
        vantage.dial("127.0.0.1", port).close()
        production.settimeout(None)
        production.accept()[0].close()
