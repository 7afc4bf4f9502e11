"""A minimal API client over `kubectl proxy`; a process per request would cost more than the backups."""

from __future__ import annotations

import http.client
import json
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

Object = dict[str, Any]

TIMEOUT_SECONDS = 1500
"""The timeout of one step, which may be queued behind the steps of all other stories."""
_VERSIONS = {
    "v1": "configmaps namespaces persistentvolumeclaims persistentvolumes pods secrets serviceaccounts",
    "apps/v1": "deployments statefulsets",
    "batch/v1": "jobs",
    "storage.k8s.io/v1": "storageclasses",
    "velero.io/v1": "backuprepositories backups.velero backupstoragelocations restores.velero schedules.velero",
    "k8up.io/v1": "backups.k8up restores.k8up schedules.k8up snapshots",
    "postgresql.cnpg.io/v1": "backups.cnpg clusters scheduledbackups",
    "barmancloud.cnpg.io/v1": "objectstores",
}
_VERSION_OF = {
    resource: version for version, resources in _VERSIONS.items() for resource in resources.split()
}


class Failed(Exception):
    """The benchmark itself failed, which says nothing about a backup."""


def wait[T](what: str, observe: Callable[[], T | None], every: float = 3) -> T:
    """Poll `observe` until it returns a true value, and return that value. Raises `Failed` on timeout."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (observation := observe()):
        if time.monotonic() > deadline:
            raise Failed(f"timed out after {TIMEOUT_SECONDS} s waiting until {what}")
        time.sleep(every)
    return observation


def at(item: Object | None, path: str) -> Any:
    """Return the value at a dotted path such as "status.phase", or None."""
    value: Any = item
    for key in path.split("."):
        value = value.get(key) if value else None
    return value


def name_of(item: Object) -> str:
    """Return an object's name."""
    return item["metadata"]["name"]


def is_true(item: Object | None, condition: str) -> bool:
    """Return whether an object has this condition with status True."""
    conditions: list[Object] = at(item, "status.conditions") or []
    return any((entry["type"], entry["status"]) == (condition, "True") for entry in conditions)


class Kubectl:
    """An API client. Resources are named as in `_VERSIONS`; the namespace "" means cluster-wide."""

    def __init__(self, workstation: Path, proxy: Path) -> None:
        self.workstation, self._proxy = workstation, proxy

    def get(self, resource: str, namespace: str, name: str) -> Object | None:
        """Return an object; None if there is none."""
        body = self._request("GET", _path(resource, namespace, name))
        return json.loads(body) if body else None

    def list(self, resource: str, namespace: str, selector: str = "") -> list[Object]:
        """Return the objects with these labels, the oldest first."""
        body = self._request("GET", f"{_path(resource, namespace)}?{urlencode({'labelSelector': selector})}")
        if not body:
            raise Failed(f"the cluster has no {resource}: it is not the variant backups")
        return sorted(json.loads(body)["items"], key=lambda item: item["metadata"]["creationTimestamp"])

    def create(self, resource: str, namespace: str, item: Object) -> None:
        """Create an object, which needs no apiVersion."""
        if not self._request(
            "POST", _path(resource, namespace), {"apiVersion": _VERSION_OF[resource], **item}
        ):
            raise Failed(
                f"cannot create {resource} in {namespace}: the namespace or resource type does not exist"
            )

    def patch(self, resource: str, namespace: str, name: str, change: Object) -> None:
        """Merge a change into an object."""
        self._request("PATCH", _path(resource, namespace, name), change)

    def delete(self, resource: str, namespace: str, name: str) -> None:
        """Delete an object, and what it owns; do not wait."""
        self._request("DELETE", f"{_path(resource, namespace, name)}?propagationPolicy=Background")

    def log(self, namespace: str, pod: str, container: str) -> str:
        """Return all that a container has printed."""
        return self._request("GET", f"{_path('pods', namespace, pod)}/log?container={container}")

    def execute(self, namespace: str, pod: str, container: str, *command: str) -> str:
        """Return what a command prints in a container."""
        words = ("kubectl", "exec", f"--namespace={namespace}", pod, f"--container={container}", "--")
        process = subprocess.run(
            [self.workstation, *words, *command], capture_output=True, text=True, check=False
        )
        if process.returncode:
            raise Failed(f"{command[0]} has failed in {namespace}/{pod}: {process.stderr.strip()}")
        return process.stdout

    def _request(self, method: str, path: str, body: Object | None = None) -> str:
        """Send a request and return the body, or "" for HTTP 404."""
        kind = "merge-patch+json" if method == "PATCH" else "json"
        connection = http.client.HTTPConnection("localhost")
        with socket.socket(socket.AF_UNIX) as connection.sock:
            connection.sock.settimeout(TIMEOUT_SECONDS)
            connection.sock.connect(str(self._proxy))
            connection.request(
                method, path, json.dumps(body) if body else None, {"Content-Type": f"application/{kind}"}
            )
            with connection.getresponse() as response:
                status, text = response.status, response.read().decode()
        if status == HTTPStatus.NOT_FOUND:
            return ""
        if status >= HTTPStatus.BAD_REQUEST:
            raise Failed(f"{method} {path}: {status} {text[:600]}")
        return text


def _path(resource: str, namespace: str, name: str = "") -> str:
    version = _VERSION_OF[resource]
    parts = (
        "/api" if version == "v1" else "/apis",
        version,
        namespace and f"namespaces/{namespace}",
        resource.partition(".")[0],
        name,
    )
    return "/".join(filter(None, parts))


@contextmanager
def connect_to_lab(workstation: Path) -> Iterator[Kubectl]:
    """Start a proxy and yield a client. `workstation` is the lab's wrapper script that sets the kubeconfig."""
    with tempfile.TemporaryDirectory() as folder:
        proxy = Path(folder, "proxy")
        argv = [workstation, "kubectl", "proxy", f"--unix-socket={proxy}"]
        with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True) as process:
            try:
                if not (process.stdout and process.stdout.readline()):
                    raise Failed("kubectl has no connection to the lab")
                yield Kubectl(workstation, proxy)
            finally:
                process.terminate()
