"""Does for the stand-ins of two database operators what Flux and the applications wait for. No database runs."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

from tests.products.throwaway.engine import Engine

KINDS = {"cloudnative-pg": "clusters.postgresql.cnpg.io", "dragonfly-operator": "dragonflies.dragonflydb.io"}
"""The custom resources, by the name of their operator."""
_READY = {
    "type": "Ready",
    "status": "True",
    "reason": "ClusterIsReady",
    "message": "stand-in",
    "lastTransitionTime": "2026-01-01T00:00:00Z",
}
_KEYS = ("username", "user", "password", "host", "dbname", "uri", "fqdn-uri", "jdbc-uri", "pgpass")


def _build_secrets(cluster: dict) -> list[dict]:
    data = dict.fromkeys(_KEYS, "stand-in") | {"port": "5432"}
    certificate = dict.fromkeys(("ca.crt", "tls.crt", "tls.key"), "stand-in")
    contents = {"app": data, "ca": certificate, "server": certificate}
    spec, metadata = cluster["spec"], cluster["metadata"]
    if spec.get("enableSuperuserAccess") and "superuserSecret" not in spec:
        contents["superuser"] = data
    return [
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"namespace": metadata["namespace"], "name": f"{metadata['name']}-{suffix}"},
            "stringData": content,
        }
        for suffix, content in contents.items()
    ]


def reconcile(engine: Engine, kubeconfig: Path, operator: str) -> None:
    """Mark the new custom resources of an operator as ready, but only while a pod of that operator runs."""

    def run_kubectl(*arguments: str, text: str = "") -> str:
        command = engine.build_command("kubectl", f"--kubeconfig={kubeconfig}", *arguments)
        return subprocess.run(command, input=text, capture_output=True, text=True, check=False).stdout

    items = json.loads(run_kubectl("get", KINDS[operator], "-A", "-o=json") or "{}").get("items", ())
    new = [item for item in items if not item.get("status", {}).get("phase")]
    pods = ("get", "pods", "-A", "--field-selector=status.phase=Running", "--show-labels")
    for item in new if new and operator in run_kubectl(*pods) else ():
        status = {"phase": "Ready"}
        if item["kind"] == "Cluster":
            count = item["spec"].get("instances", 1)
            status = {"phase": "Cluster in healthy state", "instances": count, "readyInstances": count}
            status["conditions"] = [_READY]
            run_kubectl("create", "--filename=-", text="\n".join(map(json.dumps, _build_secrets(item))))
        target = (KINDS[operator], item["metadata"]["name"], f"--namespace={item['metadata']['namespace']}")
        run_kubectl(
            "patch", *target, "--subresource=status", "--type=merge", "-p", json.dumps({"status": status})
        )
