"""Creates the objects that Argo CD's server and its Job for Redis create. Neither is in the available build."""

from __future__ import annotations

import json
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.products.throwaway.engine import Engine

_OBJECTS = """
apiVersion: v1
kind: Secret
metadata: {name: argocd-secret}
stringData: {server.secretkey: unused}
---
apiVersion: v1
kind: Secret
metadata: {name: argocd-redis}
stringData: {auth: ""}
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default}
spec:
  sourceRepos: ["*"]
  destinations: [{server: "*", namespace: "*"}]
  clusterResourceWhitelist: [{group: "*", kind: "*"}]
"""


def _try_to_create(engine: Engine, kubeconfig: Path) -> bool:
    def run_kubectl(*arguments: str) -> subprocess.CompletedProcess[str]:
        command = engine.build_command("kubectl", f"--kubeconfig={kubeconfig}", *arguments)
        return subprocess.run(command, input=_OBJECTS, capture_output=True, text=True, check=False)

    output = run_kubectl(
        "get", "deployments", "-A", "-l=app.kubernetes.io/name=argocd-server", "-o=json"
    ).stdout
    for server in json.loads(output or "{}").get("items", ()):
        options = ("--server-side", "--force-conflicts", "--field-manager=argocd-server", "--filename=-")
        return (
            run_kubectl("apply", f"--namespace={server['metadata']['namespace']}", *options).returncode == 0
        )
    return False


@contextmanager
def simulate(engine: Engine, state_folder: Path) -> Iterator[None]:
    """Wait in the background until the cluster of this XDG_STATE_HOME has the server's Deployment."""
    stopped = threading.Event()

    def wait() -> None:
        while not stopped.wait(4):
            if any(_try_to_create(engine, file) for file in state_folder.glob("*/throwaway/*/kubeconfig")):
                return

    threading.Thread(target=wait, daemon=True).start()
    try:
        yield
    finally:
        stopped.set()
