"""Creates the objects that Argo CD's server and its Job for Redis create. Neither is in the available build."""

from __future__ import annotations

import json
import subprocess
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


def create_objects(engine: Engine, kubeconfig: Path) -> bool:
    """Return whether the objects were created, which waits for the server's Deployment."""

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
