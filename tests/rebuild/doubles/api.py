"""An API server on loopback that answers while the file `identity` exists, as a cluster of the owner's layers does."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

NODES = ("controlplane0", "worker0")


@contextmanager
def served(outside: Path) -> Iterator[int]:
    """Yield the port."""

    class Page(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            identity = outside / "identity"
            if not identity.exists() or (outside / "api-is-down").exists():
                self.close_connection = True
                return
            found = _answers(outside).get(self.path.partition("?")[0])
            missing = {
                "kind": "Status",
                "reason": "NotFound",
                "details": {"name": self.path.rpartition("/")[2]},
            }
            data = json.dumps(found or missing).encode()
            self.send_response(200 if found else 404)
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Page) as server:
        thread = Thread(target=server.serve_forever, args=(0.02,))
        thread.start()
        yield server.server_address[1]
        server.shutdown()
        thread.join()


_BATCH = {"groupVersion": "batch/v1", "version": "v1"}


def _answers(outside: Path) -> dict[str, Any]:
    """The file `backups` has the time of the last snapshots; each `claim-NAME` is a claim."""
    now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    identity = (outside / "identity").read_text().strip()
    ready = {"conditions": [{"type": "Ready", "status": "True"}]}
    claims = [{"metadata": {"namespace": "git", "name": each.name}} for each in outside.glob("claim-*")]
    found: dict[str, Any] = {
        "/api": {"versions": ["v1"]},
        "/apis": {"groups": [{"name": "batch", "preferredVersion": _BATCH, "versions": [_BATCH]}]},
        "/apis/batch/v1": {"resources": [_served("CronJob")]},
        "/apis/batch/v1/cronjobs": {"items": []},
        "/api/v1": {"resources": [_served("Pod"), _served("PersistentVolumeClaim")]},
        "/version": {"gitVersion": "v1.36.3"},
        "/api/v1/namespaces/kube-system": {"metadata": {"uid": identity, "creationTimestamp": now}},
        "/api/v1/nodes": {"items": [{"metadata": {"name": name}, "status": ready} for name in NODES]},
        "/api/v1/persistentvolumeclaims": {"items": claims},
        "/api/v1/namespaces/default/configmaps": {"items": [{"metadata": {"name": "kube-root-ca.crt"}}]},
        "/api/v1/pods": {"items": []},
        "/api/v1/events": {"items": []},
        "/apis/apps/v1/deployments": {"items": [_deployment(outside)]},
        "/apis/apps/v1/statefulsets": {"items": []},
        "/apis/apps/v1/daemonsets": {"items": []},
    }
    if (outside / "backups").exists():
        job = {
            "spec": {"schedule": "@daily"},
            "status": {"lastSuccessfulTime": (outside / "backups").read_text() or now},
        }
        found["/apis/batch/v1/namespaces/kube-system/cronjobs/etcd-snapshot"] = job
    return found


def _served(kind: str) -> dict[str, Any]:
    return {"name": f"{kind.lower()}s", "kind": kind, "namespaced": True, "verbs": ["list"]}


def _deployment(outside: Path) -> dict[str, Any]:
    """It has no pod while the file `starting` exists, which each request makes one character shorter."""
    starting = outside / "starting"
    left = starting.read_text() if starting.exists() else ""
    if left:
        starting.write_text(left[1:])
    status = {"readyReplicas": 0 if left else 1, "availableReplicas": 0 if left else 1}
    return {"metadata": {"namespace": "git", "name": "gitea"}, "spec": {"replicas": 1}, "status": status}
