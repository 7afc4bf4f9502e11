"""`clusterspec nightly install` against a real API server. The test is the Job controller and the kubelet."""

import base64
import os
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from clusterspec import cli
from clusterspec.core import paths
from clusterspec.probes.waiting import eventually
from clusterspec.target.programs import conda
from tests.apiserver.server import SOON
from tests.unit.nightly.test_install import IN_CLUSTER, described

CORE, BATCH = "/api/v1/namespaces/clusterspec", "/apis/batch/v1/namespaces/clusterspec"
BINDINGS = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"


@pytest.fixture
def cluster(empty_apiserver):
    return empty_apiserver


@pytest.fixture
def inventory(cluster, tmp_path_factory):
    """That of the cluster, whose namespace for the nights has the strictest rules for pods."""
    labels = {"pod-security.kubernetes.io/enforce": "restricted"}
    cluster.request("POST", "/api/v1/namespaces", {"metadata": {"name": "clusterspec", "labels": labels}})
    identity = cluster.request("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]
    version = cluster.request("GET", "/version")["gitVersion"]
    file = described(
        tmp_path_factory.mktemp("mine"), cluster={"identity": identity, "kubernetes_version": version}
    )
    shutil.copy(cluster.kubeconfig, file.with_name("kubeconfig"))
    return file


def names(cluster, path):
    return {each["metadata"]["name"] for each in cluster.request("GET", path)["items"]}


def run_pod(cluster, has_ended, state):
    """Create the pod of the next Job, in this state; return the Job, or None if the command ends before."""
    jobs = eventually(
        lambda: cluster.request("GET", f"{BATCH}/jobs")["items"],
        lambda found: bool(found or has_ended()),
        expected="there is a Job",
        timeouts=SOON,
    )
    for job in jobs:
        name, template = job["metadata"]["name"], job["spec"]["template"]
        cluster.request(
            "POST", f"{CORE}/pods", {**template, "metadata": {**template["metadata"], "name": name}}
        )
        container = {
            "name": "night",
            "state": state,
            "ready": False,
            "restartCount": 0,
            "image": "",
            "imageID": "",
        }
        cluster.set_status(f"{CORE}/pods/{name}", {"containerStatuses": [container]})
    return next(iter(jobs), None)


@pytest.fixture
def install(cluster, inventory, capsys, monkeypatch):
    """Run the command while the pod of its Job has a state; returns its exit status and what it has printed."""
    monkeypatch.setenv("BEAT", "made-up-check")

    def run(state, *options):
        with ThreadPoolExecutor() as pool:
            ended = pool.submit(
                cli.main, ["nightly", "install", f"--inventory={inventory}", *IN_CLUSTER, *options]
            )
            if state and (job := run_pod(cluster, ended.done, state)):
                assert job["spec"]["template"]["spec"]["containers"][0]["args"][-1] == "--first-heartbeat"
        assert names(cluster, f"{BATCH}/jobs") == set()
        return ended.result(), "".join(capsys.readouterr())

    return run


def test_the_cronjob_is_applied_only_after_a_heartbeat(cluster, install, monkeypatch):
    with monkeypatch.context() as without:
        without.delenv("BEAT")
        status, said = install(None)
    assert (status, "no value for $BEAT" in said) == (4, True), said
    assert names(cluster, f"{CORE}/serviceaccounts") == set()

    for state, options, why in (
        ({"terminated": {"exitCode": 1, "message": "heartbeat: it was not found"}}, (), "it was not found"),
        ({"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}}, (), "no such image"),
        (None, ("--wait=1",), "within 1.0 s:\n  the Job has no pod"),
    ):
        status, said = install(state, *options)
        assert (status, why in said) == (1, True), said
        assert names(cluster, f"{BATCH}/cronjobs") == set()

    status, said = install({"terminated": {"exitCode": 0}}, "--profile=conformance", "--wide-rights")
    assert (status, "made-up" in said) == (0, False), said
    assert "clusterspec-exec" in names(cluster, BINDINGS)

    monkeypatch.delenv("BEAT")
    status, said = install(
        {"terminated": {"exitCode": 0}}, "--at=02:15", "--time-zone=Europe/Berlin", "--shards=2"
    )
    assert status == 0, said
    assert "clusterspec-exec" not in names(cluster, BINDINGS)
    spec = cluster.request("GET", f"{BATCH}/cronjobs/clusterspec-nightly")["spec"]
    assert (spec["schedule"], spec["timeZone"], spec["suspend"]) == ("15 2 * * *", "Europe/Berlin", False)
    stored = cluster.request("GET", f"{CORE}/secrets/clusterspec-credentials")["data"]
    values = {key: base64.b64decode(value) for key, value in stored.items()}
    assert values == {"BEAT": b"made-up-check", "credentials.vault-root.file": b"made-up-root-token"}

    monkeypatch.setenv("BEAT", "another-check")
    status, said = install(
        {"terminated": {"exitCode": 0}}, "--profile=readonly", "--scenario=dns", "--every=5m"
    )
    assert status == 0, said
    assert names(cluster, f"{BATCH}/cronjobs") == {"clusterspec-nightly", "clusterspec-nightly-journeys"}
    assert cluster.request("GET", f"{BATCH}/cronjobs/clusterspec-nightly")["spec"] == spec
    assert cluster.request("GET", f"{CORE}/secrets/clusterspec-credentials")["data"] == stored

    assert "clusterspec-change" in names(cluster, BINDINGS)
    status, said = install({"terminated": {"exitCode": 0}}, "--profile=readonly", "--every=5m")
    assert status == 0, said
    assert {name for name in names(cluster, BINDINGS) if "clusterspec" in name} == {"clusterspec-read"}


def test_pages_are_served_only_on_request_and_a_schedule_shares_their_volume(cluster, install):
    succeeded, schedule = (
        {"terminated": {"exitCode": 0}},
        ("--profile=readonly", "--scenario=dns", "--every=5m"),
    )
    apps, network = (f"/apis/{group}/v1/namespaces/clusterspec" for group in ("apps", "networking.k8s.io"))
    lists = (f"{apps}/deployments", f"{CORE}/services", f"{network}/networkpolicies", f"{network}/ingresses")
    status, said = install(None, "--serve-pages", *schedule)
    assert (status, "first install the nightly run with --serve-pages" in said) == (4, True), said

    status, said = install(succeeded, "--serve-pages")
    assert (status, "port-forward service/clusterspec-pages 8080:80" in said) == (0, True), said
    assert install(succeeded, "--serve-pages", *schedule)[0] == 0
    assert [names(cluster, path) for path in lists] == [*[{"clusterspec-pages"}] * 3, set()]
    assert names(cluster, f"{CORE}/persistentvolumeclaims") == {"clusterspec-nightly"}
    server = cluster.request("GET", f"{lists[0]}/clusterspec-pages")["spec"]["template"]
    jobs = [
        one["spec"]["jobTemplate"]["spec"]["template"]
        for one in cluster.request("GET", f"{BATCH}/cronjobs")["items"]
    ]
    for pod in (server, *jobs):
        (term,) = pod["spec"]["affinity"]["podAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        assert term["labelSelector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()
        assert pod["spec"]["volumes"][0]["persistentVolumeClaim"] == {"claimName": "clusterspec-nightly"}
    # The namespace enforces the restricted Pod Security Standard.
    cluster.request("POST", f"{CORE}/serviceaccounts", {"metadata": {"name": "default"}})
    cluster.request("POST", f"{CORE}/pods", {**server, "metadata": {"name": "server"}})

    assert install(succeeded)[0] == 0
    assert [names(cluster, path) for path in lists] == [set()] * 4


def test_gate_runs_one_pod_of_the_cronjob_and_fails_when_it_fails(cluster, install):
    assert install({"terminated": {"exitCode": 0}}, "--shards=2")[0] == 0
    environment = {
        "PATH": f"{conda.programs('kubernetes')}:{os.environ['PATH']}",
        "KUBECONFIG": str(cluster.kubeconfig),
        "HOME": str(cluster.folder),
    }
    with subprocess.Popen([paths.DEPLOY / "kubernetes/gate", "after"], env=environment) as gate:
        try:
            job = run_pod(cluster, lambda: gate.poll() is not None, {"terminated": {"exitCode": 1}})
            assert job
            path, now = f"{BATCH}/jobs/{job['metadata']['name']}", job["metadata"]["creationTimestamp"]
            failed = [{"type": each, "status": "True"} for each in ("FailureTarget", "Failed")]
            cluster.set_status(path, {"startTime": now, "conditions": failed})
            assert gate.wait(SOON.within) == 1
        finally:
            gate.kill()
    cluster.request("DELETE", f"{path}?propagationPolicy=Background")
    arguments = job["spec"]["template"]["spec"]["containers"][0]["args"]
    assert (job["spec"]["completions"], arguments[-2:]) == (1, ["--gate=after", "--profile=smoke"])
