"""Verdicts that depend on Secrets, for an administrator and for the supplied read-only role."""

import json
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from clusterspec import cli
from clusterspec.check import health
from clusterspec.check.health.secrets.unread import find_unread_secrets
from clusterspec.check.health.snapshots.secret_requests import LogRedactor
from clusterspec.core import paths
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage
from tests.apiserver.objects import HASH, READY, Namespace, crashing, define, k3s_node

VALUE = "Plum-Tart-1987"
ZONE = "topology.kubernetes.io/zone"
SOURCE = "/apis/volsync.backube/v1alpha1/namespaces/shop/replicationsources/photos"
MERGE = "application/merge-patch+json"
COMMANDS = {"next-node": ["next-node"], "backups": ["backups"], "without": ["without", f"{ZONE}=attic"]}


def read_key(secret):
    variable = {"name": "DB", "valueFrom": {"secretKeyRef": {"name": secret, "key": "password"}}}
    return {"name": "app", "image": "example.org/app:1", "env": [variable]}


def write_secret(server, name, **values):
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": values}
    server.kubectl("-n", "shop", "delete", "secret", name, "--ignore-not-found")
    server.kubectl("-n", "shop", "create", "--filename=-", given=json.dumps(secret))


def finish_backup(server, ended):
    server.request("PATCH", SOURCE, {"status": {"lastSyncTime": f"{ended:%FT%TZ}"}}, content_type=MERGE)


@pytest.fixture(scope="module")
def platform(apiserver):
    """A web server and a backed-up volume on one of two workers. The user alice has the supplied read-only role."""
    for name in ("attic", "cellar"):
        path = k3s_node(apiserver, name)
        roles = {f"node-role.kubernetes.io/{role}": None for role in ("control-plane", "etcd")}
        apiserver.request("PATCH", path, {"metadata": {"labels": {ZONE: name, **roles}}}, content_type=MERGE)
    shop = Namespace(apiserver, "shop", read_key("database"))
    labels = {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [shop.container]}}
    spec = {"replicas": 1, "selector": {"matchLabels": labels}, "template": template}
    status = {"replicas": 1, "updatedReplicas": 1, "readyReplicas": 1}
    shop.create("deployments", {"metadata": {"name": "web"}, "spec": spec}, status, "/apis/apps/v1")
    owner = ("ReplicaSet", f"web-{HASH}")
    shop.pod("web-0", READY, owner=owner, labels={**labels, "pod-template-hash": HASH}, nodeName="attic")
    size, modes = {"storage": "1Gi"}, {"accessModes": ["ReadWriteOnce"]}
    term = {"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["attic"]}]}
    volume = {
        "capacity": size,
        "local": {"path": "/srv"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
    }
    apiserver.request(
        "POST", "/api/v1/persistentvolumes", {"metadata": {"name": "photos"}, "spec": volume | modes}
    )
    pvc = {"volumeName": "photos", "resources": {"requests": size}, **modes}
    shop.create("persistentvolumeclaims", {"metadata": {"name": "photos"}, "spec": pvc}, {"phase": "Bound"})
    define(apiserver, "volsync.backube", "v1alpha1", "ReplicationSource")
    source = {
        "apiVersion": "volsync.backube/v1alpha1",
        "kind": "ReplicationSource",
        "metadata": {"name": "photos", "annotations": {"clusterspec/backs-up-to": "https://s3.example.org"}},
        "spec": {
            "sourcePVC": "photos",
            "trigger": {"schedule": "0 3 * * *"},
            "restic": {"repository": "restic"},
        },
    }
    apiserver.request("POST", SOURCE.rpartition("/")[0], source)
    apiserver.kubectl("apply", f"--filename={paths.DEPLOY / 'rbac/readonly.yaml'}")
    apiserver.kubectl(
        "create", "clusterrolebinding", "alice", "--clusterrole=clusterspec-read", "--user=alice"
    )
    write_secret(apiserver, "unrelated", password="not-referenced")
    return apiserver


@pytest.fixture
def cluster(platform, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_secret(platform, "database", password=VALUE)
    write_secret(platform, "restic", RESTIC_PASSWORD="first-password")
    finish_backup(platform, datetime.now(UTC) + timedelta(seconds=2))
    return platform


@pytest.fixture
def run(cluster, capsys):
    def run_command(*words, user=""):
        kubeconfig = cluster.kubeconfig_of(user) if user else cluster.kubeconfig
        status = cli.main([*words, *(() if "--snapshot" in words else ("--kubeconfig", str(kubeconfig)))])
        return status, " ".join(capsys.readouterr().out.split())

    return run_command


@pytest.fixture
def named_secrets(cluster):
    """Let alice get the two Secrets by name, without listing any."""
    names = ("--resource-name=database", "--resource-name=restic")
    cluster.kubectl("-n", "shop", "create", "role", "named", "--verb=get", "--resource=secrets", *names)
    cluster.kubectl("-n", "shop", "create", "rolebinding", "named", "--role=named", "--user=alice")
    yield
    cluster.kubectl("-n", "shop", "delete", "role,rolebinding", "named")


def connect(kubeconfig):
    return Api(kubeconfig, LocalVantage("this machine"))


@pytest.mark.parametrize("command", COMMANDS)
def test_the_read_only_role_gets_no_verdict_until_the_user_does_without_secrets(run, command):
    assert run(*COMMANDS[command])[0] == 0
    status, output = run(*COMMANDS[command], user="alice")
    assert status == 2, output
    assert (
        "could not be read: forbidden (403); grant `get` on these Secrets, or do without them: --secrets=names"
        in output
    )
    assert run(*COMMANDS[command], "--secrets=names", user="alice")[0] == 0


@pytest.mark.parametrize(("user", "verdict"), [("alice", "unsupported"), ("", "pass")])
def test_check_stays_green_with_the_read_only_role_but_does_not_pass_the_backup(run, user, verdict):
    status, output = run("check", "--no-logs", "--output=json", user=user)
    backups = next(
        scenario for scenario in json.loads(output)["scenarios"] if scenario["id"] == "backups-work"
    )
    assert (status, backups["verdict"]) == (0, verdict)
    assert ("Secret shop/restic could not be read" in output) == bool(user)


@pytest.mark.usefixtures("named_secrets")
def test_permission_to_get_the_named_secrets_is_enough(run, cluster):
    assert [run(*words, user="alice")[0] for words in COMMANDS.values()] == [0, 0, 0]
    cluster.kubectl("-n", "shop", "delete", "secret", "database")
    status, output = run("next-node", user="alice")
    assert (status, "Secret shop/database NotFound" in output) == (1, True)
    run("snapshot", "--no-logs", user="alice")
    assert health.load(Path("snapshot.json")).lacks(health.Ref("Secret", "shop", "database"))


@pytest.mark.parametrize("words", [COMMANDS["next-node"], COMMANDS["without"], ["check", "--no-logs"]])
def test_a_renamed_key_is_found_by_default(run, cluster, words):
    write_secret(cluster, "database", passwd=VALUE)
    status, output = run(*words)
    assert (status, "KeyNotFound" in output) == (1, True), output


def test_a_replaced_repository_password_makes_the_backup_unknown(run, monkeypatch):
    fetch = Api.get

    def get_with_later_write(self, what, path, **options):
        """The API server sets write times itself, so move this one instead of waiting."""
        item = fetch(self, what, path, **options)
        if path.endswith("/secrets/restic"):
            item["metadata"]["managedFields"][0]["time"] = f"{datetime.now(UTC) + timedelta(hours=1):%FT%TZ}"
        return item

    monkeypatch.setattr(Api, "get", get_with_later_write)
    for command in ("backups", "without"):
        status, output = run(*COMMANDS[command])
        assert (status, "Secret shop/restic was updated after" in output) == (2, True), output
    assert run("check", "--no-logs")[0] == 0
    Path("inventory.toml").write_text('[[cluster.promised_backups]]\ndata = "shop/*"\nmax_age = "26h"\n')
    status, output = run("check", "--no-logs")
    assert (status, "Secret shop/restic was updated after" in output) == (2, True), output


def test_a_file_without_keys_needs_the_same_choice(run):
    run("snapshot", "whole.json", "--no-logs")
    run("snapshot", "names.json", "--no-logs", "--secrets=names")
    assert Path("whole.json").stat().st_mode & 0o777 == 0o600
    assert run("backups", "--snapshot", "whole.json")[0] == 0
    assert run("backups", "--snapshot", "names.json")[0] == 2
    assert run("backups", "--snapshot", "names.json", "--secrets=names")[0] == 0


def test_a_failed_request_is_unknown_also_for_check(run, monkeypatch):
    send = Api._send_once

    def fail_for_secrets(self, method, path, *rest):
        reply = send(self, method, path, *rest)
        reply.status = 503 if "/secrets" in path else reply.status
        return reply

    monkeypatch.setattr(Api, "_send_once", fail_for_secrets)
    for words in (*COMMANDS.values(), ["check", "--no-logs"]):
        status, output = run(*words)
        assert (status, "error (503)" in output, "try again" in output) == (2, True, True), output


@pytest.mark.parametrize("single_requests", [100, 0])
def test_only_referenced_secrets_are_kept_by_default(cluster, monkeypatch, single_requests):
    monkeypatch.setattr("clusterspec.check.health.snapshots.live._MAX_SINGLE_REQUESTS", single_requests)
    snapshot = health.capture_snapshot(connect(cluster.kubeconfig), secrets="referenced", logs=False)
    assert {ref.name for ref, item in snapshot.of("Secret").items() if "data" in item} == {
        "database",
        "restic",
    }
    assert not find_unread_secrets(snapshot)
    restricted = health.capture_snapshot(
        connect(cluster.kubeconfig_of("alice")), secrets="referenced", logs=False
    )
    assert [secret.name for secret in find_unread_secrets(restricted).secrets] == ["database", "restic"]


def test_a_termination_message_and_a_log_lose_the_secrets_of_their_pod(run, cluster):
    """Nothing refers to the Secret of a pod that has failed."""
    value = "/Quince+Jam=42"
    write_secret(cluster, "former", password=value)
    jobs = Namespace.__new__(Namespace)
    jobs.server, jobs.name, jobs.container = cluster, "shop", read_key("former")
    status = crashing()
    ended = {
        **status["containerStatuses"][0]["lastState"]["terminated"],
        "message": f"cannot use {value} here",
    }
    containers = [{**status["containerStatuses"][0], "state": {"terminated": ended}, "lastState": {}}]
    jobs.pod("once", {**status, "phase": "Failed", "containerStatuses": containers}, restartPolicy="Never")
    try:
        run("snapshot", "--secrets=referenced")
        assert "cannot use [redacted: password] here" in Path("snapshot.json").read_text()
        log = f"token=kept-as-it-is\nlogin with {value}\nGET /?p=%2FQuince%2BJam%3D42 failed"
        redacted = LogRedactor(connect(cluster.kubeconfig)).redact(health.Ref("Pod", "shop", "once"), log)
        assert (
            redacted
            == "token=kept-as-it-is\nlogin with [redacted: password]\nGET /?p=[redacted: password] failed"
        )
    finally:
        cluster.kubectl("-n", "shop", "delete", "pod", "once", "--force")


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        (["-m", "readonly"], "unsupported"),
        (["-m", "next-node"], "unknown"),
        (["-m", "next-node", "--read-secrets=names"], "pass"),
    ],
)
def test_a_scenario_with_the_read_only_role_is_unknown_only_before_a_drain(
    cluster, tmp_path, options, expected
):
    kubeconfig = cluster.kubeconfig_of("alice")
    inventory = tmp_path / "inventory.toml"
    inventory.write_text(
        f'[cluster]\nname = "loopback"\nkubeconfig = "access"\n[credentials.access]\nfile = "{kubeconfig}"\n'
    )
    arguments = [f"--inventory={inventory}", f"--run-dir={tmp_path / 'out'}", "-k", "evicted_pods", *options]
    command = [sys.executable, "-m", "pytest", str(paths.ROOT / "steps/risks/next_node.py"), *arguments]
    done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=paths.ROOT)
    results = json.loads(next((tmp_path / "out").rglob("results.json")).read_text())
    assert [scenario["verdict"] for scenario in results["scenarios"]] == [expected], done.stdout
    assert ("do without them: --read-secrets=names" in json.dumps(results)) == (expected != "pass")
