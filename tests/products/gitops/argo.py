"""Argo CD's three controllers, Redis and a Git server as processes beside an API server, all on loopback.

No Application polls, so that a test chooses which one sees a commit first. There is no kubelet: `end_job` stands in.
"""

import json
import subprocess
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs import conda
from tests.apiserver.objects import READY, Namespace, k3s_node
from tests.apiserver.server import ApiServer, started
from tests.ports import free_port
from tests.products import built
from tests.products.conftest import await_page, running
from tests.products.definitions import await_established

VERSION = "Argo CD 3.1.16"
API = "/apis/argoproj.io/v1alpha1/namespaces/argocd"
_SOON = Timeouts(within=600.0, every=0.5)
_NEVER = 86400


def until(observe, expected):
    return eventually(observe, bool, expected=expected, timeouts=_SOON)


@dataclass
class Argo:
    server: ApiServer
    repositories: Path
    git: str
    """The address of the Git server."""

    def get(self, name, plural="applications"):
        return self.server.request("GET", f"{API}/{plural}/{name}")

    def patch(self, name, body, plural="applications"):
        path = f"{API}/{plural}/{name}"
        self.server.request("PATCH", path, body, content_type="application/merge-patch+json")

    def ask_to_refresh(self, name, plural="applications"):
        """Return when it has looked at its repository."""
        key, value = (
            ("refresh", "normal") if plural == "applications" else ("application-set-refresh", "true")
        )
        key = f"argocd.argoproj.io/{key}"
        self.patch(name, {"metadata": {"annotations": {key: value}}}, plural)
        until(
            lambda: key not in self.get(name, plural)["metadata"].get("annotations", {}),
            f"{name} is refreshed",
        )

    def await_rest(self, name):
        """Return when it has compared the cluster after its last operation."""

        def rests():
            item = self.get(name)
            phase = item.get("status", {}).get("operationState", {}).get("phase")
            return "operation" not in item and phase != "Running"

        self.ask_to_refresh(name)
        if not rests():
            until(rests, f"{name} has ended its sync")
            self.ask_to_refresh(name)

    def end_job(self, namespace, name, *, succeeds):
        path = f"/apis/batch/v1/namespaces/{namespace}/jobs"
        until(
            lambda: [job for job in self.server.request("GET", path)["items"] if not job["status"]],
            "a Job is made",
        )
        now = f"{datetime.now(UTC):%FT%TZ}"
        types = ("SuccessCriteriaMet", "Complete") if succeeds else ("FailureTarget", "Failed")
        why = (
            {}
            if succeeds
            else {"reason": "BackoffLimitExceeded", "message": "Job has reached the specified backoff limit"}
        )
        conditions = [{"type": one, "status": "True", "lastTransitionTime": now, **why} for one in types]
        counts = {"succeeded": 1, "completionTime": now} if succeeds else {"failed": 1}
        self.server.set_status(f"{path}/{name}", {"startTime": now, "conditions": conditions, **counts})

    def empty(self):
        """Remove the Applications, but not what they have made."""
        for path in (f"{API}/applicationsets", f"{API}/applications"):
            for item in self.server.request("GET", path)["items"]:
                self.patch(
                    item["metadata"]["name"], {"metadata": {"finalizers": None}}, path.rpartition("/")[2]
                )
            self.server.request("DELETE", path)
        self.server.request("DELETE", "/api/v1/namespaces/argocd/events")


def _install(server):
    for kind in ("application", "applicationset", "appproject"):
        server.kubectl(
            "create", "--validate=false", "-f", built.source_of("argocd") / f"manifests/crds/{kind}-crd.yaml"
        )
    await_established(server)
    k3s_node(server)
    Namespace(server, "shop").workload("web", READY, observedGeneration=1)
    argocd, labels = Namespace(server, "argocd"), {"app.kubernetes.io/part-of": "argocd"}
    watched = [
        {"apiGroups": ["*"], "kinds": ["Application", "ConfigMap", "Job", "Service"], "clusters": ["*"]}
    ]
    settings = {"resource.inclusions": json.dumps(watched)}
    argocd.create("configmaps", {"metadata": {"name": "argocd-cm", "labels": labels}, "data": settings})
    key = {"server.secretkey": "of the tests"}
    argocd.create("secrets", {"metadata": {"name": "argocd-secret", "labels": labels}, "stringData": key})
    project = {"sourceRepos": ["*"], "destinations": [{"server": "*", "namespace": "*"}]}
    body = {"apiVersion": "argoproj.io/v1alpha1", "kind": "AppProject", "metadata": {"name": "default"}}
    server.request("POST", f"{API}/appprojects", {**body, "spec": project})


@contextmanager
def installed(folder):
    """Yield an `Argo`."""
    argocd, redis = built.programs("argocd") / "argocd", built.programs("redis") / "redis-server"
    git, cache, repo_server, of_repo_server = (free_port() for _ in range(4))
    (folder / "git").mkdir()
    with started(folder) as server, ExitStack() as stack:
        _install(server)
        environment = {
            "PATH": f"{conda.programs('helm')}:{conda.programs('kustomize')}:/usr/bin:/bin",
            "HOME": str(folder),
            "TMPDIR": str(folder),
            "GOGC": "400",
            "KUBECONFIG": str(server.kubeconfig),
            "ARGOCD_FAKE_IN_CLUSTER": "true",
            "ARGOCD_GPG_ENABLED": "false",
            "ARGOCD_ASK_PASS_SOCK": "ask-pass.sock",
            "ARGOCD_PLUGINSOCKFILEPATH": str(folder / "git"),
            "ARGOCD_APPLICATIONSET_CONTROLLER_REQUEUE_AFTER": f"{_NEVER}s",
        }

        def start(name, *argv):
            (folder / name).mkdir()
            ends_with_the_tests = ("setpriv", "--pdeathsig", "KILL")
            stack.enter_context(running(folder / name, *ends_with_the_tests, *argv, environment=environment))

        daemon = Path(subprocess.check_output(["git", "--exec-path"], text=True).strip(), "git-daemon")
        start(
            "daemon",
            daemon,
            "--listen=127.0.0.1",
            f"--port={git}",
            "--export-all",
            f"--base-path={folder}/git",
        )
        start("redis", redis, "--bind", "127.0.0.1", "--port", cache, "--save", "")
        with_cache = f"--redis=127.0.0.1:{cache}"
        start(
            "repo-server",
            *(argocd, "argocd-repo-server", with_cache, "--disable-tls", "--address=127.0.0.1"),
            *(f"--port={repo_server}", "--metrics-address=127.0.0.1", f"--metrics-port={of_repo_server}"),
            f"--revision-cache-expiration={_NEVER}s",
        )
        await_page(f"http://127.0.0.1:{of_repo_server}/healthz")
        common = ("--namespace=argocd", "--repo-server-plaintext")
        start(
            "applications",
            *(argocd, "argocd-application-controller", *common, with_cache, f"--metrics-port={free_port()}"),
            *(f"--repo-server=127.0.0.1:{repo_server}", f"--app-resync={_NEVER}"),
        )
        start(
            "sets",
            *(argocd, "argocd-applicationset-controller", *common, "--metrics-addr=0", "--probe-addr=0"),
            f"--argocd-repo-server=127.0.0.1:{repo_server}",
        )
        yield Argo(server, folder / "git", f"git://127.0.0.1:{git}")
