"""When a bootstrap counts as complete, blocked or still under way, on a scripted cluster and a simulated clock."""

import contextlib
from types import SimpleNamespace

import pytest

from clusterspec._throwaway import blockers, routing, settings, states, watching
from clusterspec._throwaway.workspace import Workspace
from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.inventory.load import validate_document
from clusterspec.inventory.problem import UserError

QUIET = 45.0
ROOT = Ref("Kustomization", "flux-system", "root")
GROUPS = ("kustomize.toolkit.fluxcd.io", "argoproj.io")


class Cluster:
    """An API and a clock. `script(seconds)` returns the objects by plural, and a container's `log`."""

    burst = contextlib.nullcontext()
    vantage = SimpleNamespace(name="the workstation")

    def __init__(self, script):
        self.script, self.seconds, self.patches = script, 1000.0, []

    def now(self):
        return self.seconds

    def sleep(self, seconds):
        self.seconds += seconds

    def list(self, _what, path, **selectors):
        plural = "warnings" if selectors.get("fieldSelector") == "type=Warning" else path.rpartition("/")[2]
        if plural == "customresourcedefinitions":
            names = ("kustomizations.kustomize.toolkit.fluxcd.io", "applications.argoproj.io")
            return [{"metadata": {"name": name}} for name in names]
        assert plural != "applicationsets", "the cluster does not serve this kind"
        return self.script(self.seconds - 1000).get(plural, [])

    def get(self, what, path, **_):
        versions = [{"name": name, "preferredVersion": {"groupVersion": f"{name}/v1"}} for name in GROUPS]
        return {"groups": versions, "items": self.list(what, path)}

    def request(self, method, path, body=None, **_):
        self.patches += [(path, body)] if method == "PATCH" else []
        return SimpleNamespace(status=200, data=self.script(self.seconds - 1000).get("log", "").encode())


def wait(script, deadline=900):
    cluster = Cluster(script)
    result = watching.Watcher(cluster, QUIET, cluster.now() + deadline, lambda _: None, cluster).wait([ROOT])
    return result, cluster.seconds - 1000, cluster


def kustomization(name, ready="True", reason="Succeeded", message="", depends_on=()):
    condition = {"type": "Ready", "status": ready, "reason": reason, "message": message}
    return {
        "metadata": {"namespace": "flux-system", "name": name},
        "spec": {"dependsOn": [{"name": other} for other in depends_on]},
        "status": {"conditions": [condition]},
    }


def workload(state, *, ready=False, restarts=0, probe=None):
    """A ready root, and a Deployment whose only container is in this state."""
    status = {"name": "app", "state": state, "ready": ready, "restartCount": restarts}
    pod = {
        "metadata": {"namespace": "shop", "name": "web-1", "generateName": "web-", "uid": "1"},
        "spec": {"nodeName": "node", "containers": [{"name": "app", **(probe or {})}]},
        "status": {"phase": "Running", "containerStatuses": [status]},
    }
    counts = {"replicas": 1, "readyReplicas": int(ready), "updatedReplicas": 1}
    deployment = {"metadata": {"namespace": "shop", "name": "web"}, "spec": {"replicas": 1}, "status": counts}
    return {"kustomizations": [kustomization("root")], "deployments": [deployment], "pods": [pod]}


RUNNING, BACK_OFF = {"running": {}}, {"waiting": {"reason": "CrashLoopBackOff"}}
CREATING = {"waiting": {"reason": "ContainerCreating"}}
WORDS = ("loading", "migrating", "indexing", "warming", "binding", "serving")


def test_a_cluster_without_the_root_object_is_never_complete():
    result, _, _ = wait(lambda _: {})
    assert "nothing has made progress" in result.why


def test_a_kustomization_that_is_being_retried_keeps_its_error():
    failed = kustomization("root", "False", "ReconciliationFailed", 'namespaces "reports" not found')
    retried = kustomization("root", "Unknown", "Progressing", "Building manifests")
    result, _, _ = wait(lambda seconds: {"kustomizations": [failed if seconds < QUIET - 5 else retried]})
    assert [state.message for state in result.observation.pending] == ['namespaces "reports" not found']


def test_object_of_a_waiting_kustomization_gets_advice_to_change_depends_on():
    waiting = kustomization("login", "False", "DependencyNotReady", "dependency 'forge' is not ready")
    pending = states.observe(Cluster(lambda _: {"kustomizations": [waiting]})).pending
    missing = Finding(Ref("Service", "default", "login"), "NotFound", "it does not exist", "Create it.")

    explained = blockers.explain_late_object(missing, pending, {missing.object: pending[0].ref})

    assert "Kustomization flux-system/login would create it" in explained.message
    assert explained.remediation.startswith("Change dependsOn")
    assert blockers.explain_late_object(missing, pending, {}).remediation == "Create it."


def test_a_dependency_cycle_ends_the_wait_within_a_minute():
    waiting = [
        kustomization(name, "False", "DependencyNotReady", f"dependency '{other}' is not ready", [other])
        for name, other in (("a", "b"), ("b", "a"))
    ]
    result, seconds, cluster = wait(lambda _: {"kustomizations": [kustomization("root"), *waiting]})
    assert QUIET <= seconds <= 60
    assert [state.ref.name for state in result.observation.pending] == ["a", "b"]
    assert cluster.patches == []


@pytest.mark.parametrize(
    ("message", "is_permanent"),
    [
        ("kustomization path not found: stat /tmp/apps: no such file or directory", True),
        ("kustomize build failed: accumulating resources: missing.yaml", True),
        ("kustomize build failed: accumulating resources from 'https://example.org/a.yaml': timeout", False),
        ("post build failed: substitute from 'ConfigMap/settings' error: not found", False),
        ('dry-run failed: no matches for kind "Certificate"', False),
    ],
)
def test_only_an_error_that_depends_on_the_files_alone_ends_the_run_at_once(message, is_permanent):
    result, seconds, _ = wait(
        lambda _: {"kustomizations": [kustomization("root", "False", "Failed", message)]}
    )
    assert (bool(result.why), seconds < QUIET) == (True, is_permanent)


def test_a_failed_kustomization_is_retried_once_after_its_dependency_becomes_ready():
    def script(seconds):
        root = kustomization("root", str(seconds >= 20), "Progressing")
        return {
            "kustomizations": [root, kustomization("apps", "False", "DependencyNotReady", "waits", ["root"])]
        }

    _, _, cluster = wait(script)
    assert [path.rpartition("/")[2] for path, _ in cluster.patches].count("apps") == 1


@pytest.mark.parametrize(
    "starting",
    [
        pytest.param(
            lambda seconds: workload(RUNNING) | {"log": WORDS[int(seconds // 35)]}, id="new log lines"
        ),
        pytest.param(
            lambda _: workload(
                RUNNING, probe={"startupProbe": {"failureThreshold": 30, "periodSeconds": 10}}
            ),
            id="startup probe",
        ),
        pytest.param(lambda _: workload(CREATING), id="image pull"),
    ],
)
def test_a_slow_start_is_not_taken_for_a_deadlock(starting):
    result, seconds, _ = wait(
        lambda seconds: starting(seconds) if seconds < 200 else workload(RUNNING, ready=True)
    )
    assert (result.why, seconds >= 200) == ("", True)


@pytest.mark.parametrize(
    "stuck",
    [
        pytest.param(
            lambda seconds: workload(RUNNING) | {"log": f"{seconds} waiting for db:5432"}, id="waiting loop"
        ),
        pytest.param(lambda seconds: workload(BACK_OFF, restarts=int(seconds // 20)), id="crash loop"),
        pytest.param(
            lambda _: (
                workload(CREATING) | {"warnings": [{"reason": "FailedMount", "involvedObject": {"uid": "1"}}]}
            ),
            id="missing Secret",
        ),
    ],
)
def test_repeating_log_lines_restarts_or_events_do_not_count_as_progress(stuck):
    result, seconds, _ = wait(stuck)
    assert (str(result.observation.pending[0].ref), seconds <= 60) == ("Deployment shop/web", True)


def test_a_container_in_a_long_back_off_gets_one_retry_after_its_dependency_is_ready():
    def script(seconds):
        objects = (
            workload(RUNNING, ready=True, restarts=6) if seconds > 180 else workload(BACK_OFF, restarts=5)
        )
        return objects | {"kustomizations": [kustomization("root", str(seconds >= 30), "Progressing")]}

    assert wait(script)[0].why == ""


def test_the_deadline_ends_a_bootstrap_that_keeps_making_progress():
    result, seconds, _ = wait(lambda _: workload(CREATING), deadline=100)
    assert ("throwaway.deadline" in result.why, seconds) == (True, 100)


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        ({"sync": {"status": "Synced"}, "health": {"status": "Healthy"}}, None),
        ({"sync": {"status": "Synced"}, "health": {"status": "Progressing"}}, states.Blame.WAITING),
        (
            {"operationState": {"phase": "Running", "retryCount": 1, "message": "no CRD"}},
            states.Blame.FAILING,
        ),
        ({"operationState": {"phase": "Failed", "message": "no CRD"}}, states.Blame.PERMANENT),
        (
            {"conditions": [{"type": "ComparisonError", "message": "connection refused"}]},
            states.Blame.FAILING,
        ),
        ({}, states.Blame.WAITING),
    ],
)
def test_an_application_is_ready_only_if_it_is_synced_and_healthy(status, expected):
    application = {"metadata": {"namespace": "argocd", "name": "shop"}, "status": status}
    pending = states.observe(Cluster(lambda _: {"applications": [application]})).pending
    assert [state.blame for state in pending] == ([] if expected is None else [expected])


def service(name, kind, *ports):
    namespace, _, name = name.partition("/")
    spec = {"type": kind, "selector": {"app": name}, "ports": [{"port": port} for port in ports]}
    return {"metadata": {"namespace": namespace, "name": name}, "spec": spec}


def test_the_ingress_controller_is_preferred_to_its_webhook_and_to_other_load_balancers():
    services = [
        service("ingress-nginx/controller-admission", "ClusterIP", 443),
        service("apps/pihole", "LoadBalancer", 53, 80, 443),
        service("apps/wiki", "ClusterIP", 80),
        service(f"ingress-nginx/{routing.MIRROR_NAME}", "ClusterIP", 80, 443),
        service("ingress-nginx/controller", "LoadBalancer", 80, 443),
    ]
    ranked = routing.rank_ingress_services(services, None)
    assert [*map(routing.name_of, ranked)] == ["ingress-nginx/controller", "apps/pihole"]
    assert [*map(routing.name_of, routing.rank_ingress_services(services, "apps/wiki"))] == ["apps/wiki"]


def test_the_derived_inventory_has_no_access_to_production(tmp_path):
    in_cluster = {"kubernetes_secret": {"namespace": "git", "name": "admin", "key": "password"}}
    document = {
        "cluster": {"name": "home", "context": "home", "domain": "home.example", "ca_file": "ca.pem"},
        "vantages": {"vps": {"kind": "ssh", "host": "vps.example"}},
        "credentials": {
            "admin": in_cluster,
            "token": {"command": ["pass", "token"]},
            "alice": {"file": "alice", "hosts": ["git.home.example"]},
        },
        "extra": {"url": "https://git.home.example"},
        "throwaway": {"credentials": {"alice": in_cluster}},
    }
    production = validate_document(document, tmp_path / "inventory.toml", destroyed=True)
    derived = settings.derive_inventory(production, Workspace(tmp_path))
    assert (derived.cluster.context, derived.cluster.ca_file, [*derived.vantages]) == (
        None,
        None,
        ["workstation"],
    )
    assert {*derived.credentials} == {"admin", "alice", "kubeconfig"}
    assert (derived.credentials["alice"].file, derived.credentials["alice"].hosts) == (
        None,
        ("git.home.example",),
    )
    assert derived.credentials["kubeconfig"].file == tmp_path / "kubeconfig"
    assert (derived.extra["url"], settings.list_withheld_credentials(production)) == (
        "https://git.home.example",
        ["token"],
    )


def test_a_repository_that_is_no_folder_is_refused(tmp_path):
    inventory = validate_document({}, tmp_path / "inventory.toml")
    with pytest.raises(UserError, match="is not a folder"):
        settings.find_checkout(tmp_path / "absent", inventory, tmp_path / "inventory.toml")
