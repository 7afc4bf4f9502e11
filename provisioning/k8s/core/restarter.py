"""Restart the workloads that use a Secret or a ConfigMap after it has changed. Stands for stakater's Reloader.

It supports Reloader's annotations (`reloader.stakater.com/auto`, `secret.reloader.stakater.com/reload`, and so on) on
a Deployment, StatefulSet or DaemonSet, and restarts it by an annotation of the pod template, like Reloader. Both miss
changes while they do not run.

It runs as a program in a pod, with only the standard library.
"""

from __future__ import annotations

import hashlib
import json
import ssl
import sys
import threading
import urllib.request
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
SERVER = "https://kubernetes.default.svc"
PREFIX = "reloader.stakater.com"
WORKLOADS = ("deployments", "statefulsets", "daemonsets")
_WATCH = 240
"""Seconds after which a watch is renewed."""
_PAUSE = 2.0
"""Seconds to wait after an error of the API."""


@dataclass(frozen=True, slots=True)
class Kind:
    """A kind of object that pods read values from, and its keys in a pod's specification."""

    name: str
    collection: str
    variable: str
    variables: str
    volume: str
    named: str

    @property
    def prefix(self) -> str:
        """The prefix of the annotations for this kind."""
        return self.name.lower()


KINDS = (
    Kind("Secret", "secrets", "secretKeyRef", "secretRef", "secret", "secretName"),
    Kind("ConfigMap", "configmaps", "configMapKeyRef", "configMapRef", "configMap", "name"),
)


def used(kind: Kind, pod: Mapping[str, Any]) -> set[str]:
    """Return the names of the objects of a kind that a pod's specification refers to."""
    return {name for name in _names(kind, pod) if name}


def _names(kind: Kind, pod: Mapping[str, Any]) -> Iterator[str | None]:
    for container in (*_each(pod, "containers"), *_each(pod, "initContainers")):
        for variable in _each(container, "env"):
            yield _part(variable, "valueFrom", kind.variable).get("name")
        for variables in _each(container, "envFrom"):
            yield _part(variables, kind.variables).get("name")
    for volume in _each(pod, "volumes"):
        yield _part(volume, kind.volume).get(kind.named)
        for source in _each(_part(volume, "projected"), "sources"):
            yield _part(source, kind.volume).get("name")


def _part(item: Mapping[str, Any], *keys: str) -> dict[str, Any]:
    """Return the value below the keys; an empty one if a key is missing or null."""
    found: Any = item
    for key in keys:
        found = found.get(key) or {}
    return found


def _each(item: Mapping[str, Any], key: str) -> list[dict[str, Any]]:
    return item.get(key) or []


def concerned(kind: Kind, name: str, workload: Mapping[str, Any]) -> bool:
    """Return whether a workload's annotations request a restart after the object of this kind and name changed."""
    template = _part(workload, "spec", "template")
    annotations = {**_part(workload, "metadata", "annotations"), **_part(template, "metadata", "annotations")}
    listed = annotations.get(f"{kind.prefix}.{PREFIX}/reload", "")
    if name in {one.strip() for one in listed.split(",")}:
        return True
    automatic = (f"{PREFIX}/auto", f"{kind.prefix}.{PREFIX}/auto")
    return any(annotations.get(one) == "true" for one in automatic) and name in used(
        kind, _part(template, "spec")
    )


def digest(item: Mapping[str, Any]) -> str:
    """Return a digest of the values of a Secret or ConfigMap."""
    values = {key: item.get(key) for key in ("data", "binaryData")}
    return hashlib.sha256(json.dumps(values, sort_keys=True).encode()).hexdigest()


class Api:
    """The cluster's API, with the pod's service account."""

    def __init__(self) -> None:
        self.context = ssl.create_default_context(cafile=str(ACCOUNT / "ca.crt"))

    def open(self, method: str, path: str, body: object = None, *, timeout: float = 30.0) -> Any:
        """Send a request and return the open response. Raises OSError."""
        request = urllib.request.Request(  # noqa: S310 - https only
            SERVER + path, method=method, data=None if body is None else json.dumps(body).encode()
        )
        # Read for each request: the kubelet replaces the token before it expires.
        request.add_header("Authorization", f"Bearer {(ACCOUNT / 'token').read_text()}")
        if body is not None:
            request.add_header("Content-Type", "application/strategic-merge-patch+json")
        return urllib.request.urlopen(request, timeout=timeout, context=self.context)  # noqa: S310

    def get(self, path: str) -> dict[str, Any]:
        """Return an object or a list."""
        with self.open("GET", path) as answer:
            return json.load(answer)

    def events(self, path: str, version: str) -> Iterator[dict[str, Any]]:
        """Yield the events of a collection from a resource version on, until the watch ends."""
        query = f"watch=true&resourceVersion={version}&timeoutSeconds={_WATCH}"
        with self.open("GET", f"{path}?{query}", timeout=_WATCH + 30.0) as answer:
            for line in answer:
                yield json.loads(line)


class Watcher:
    """Watches one kind of object, and restarts the workloads that use a changed one."""

    def __init__(self, api: Api, kind: Kind) -> None:
        self.api, self.kind = api, kind
        self.known: dict[tuple[str, str], str] = {}

    def run(self) -> None:
        """Watch for ever; start again with a new list after an error of the API."""
        first = True
        while True:
            try:
                self.follow(first=first)
                first = False
            except (OSError, ValueError, LookupError) as error:
                say(f"{self.kind.name}s cannot be watched: {error}")
                threading.Event().wait(_PAUSE)

    def follow(self, *, first: bool) -> None:
        """Compare all objects with their known digests, and then each one that changes."""
        path = f"/api/v1/{self.kind.collection}"
        page = self.api.get(path)
        for item in page["items"]:
            self.look(item, first=first)
        if first:
            say(f"watches {len(self.known)} {self.kind.name}s")
        for event in self.api.events(path, page["metadata"]["resourceVersion"]):
            if event["type"] == "ERROR":
                return
            if event["type"] in {"ADDED", "MODIFIED"}:
                self.look(event["object"], first=False)

    def look(self, item: Mapping[str, Any], *, first: bool) -> None:
        """Store an object's digest; restart the workloads that use it if the digest changed."""
        metadata = item["metadata"]
        where, now = (metadata["namespace"], metadata["name"]), digest(item)
        # The digest of a deleted object is kept: the object may be created again with other values.
        if self.known.get(where) not in {None, now} and not first:
            self.restart(*where, now)
        # After the restarts: if the API refused one, the next list leads to another attempt.
        self.known[where] = now

    def restart(self, namespace: str, name: str, now: str) -> None:
        """Restart the workloads of a namespace that use an object."""
        cause = json.dumps({"kind": self.kind.name, "name": name, "namespace": namespace, "hash": now})
        patch = {"spec": {"template": {"metadata": {"annotations": {f"{PREFIX}/last-reloaded-from": cause}}}}}
        for collection in WORKLOADS:
            path = f"/apis/apps/v1/namespaces/{namespace}/{collection}"
            for workload in self.api.get(path)["items"]:
                if concerned(self.kind, name, workload):
                    called = workload["metadata"]["name"]
                    say(f"{self.kind.name} {namespace}/{name} has changed: restarts {collection}/{called}")
                    with self.api.open("PATCH", f"{path}/{called}", patch) as answer:
                        answer.read()


def say(text: str) -> None:
    """Write a line to the pod's log."""
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


def main() -> None:
    """Watch Secrets and ConfigMaps until the pod ends."""
    api = Api()
    threads = [threading.Thread(target=Watcher(api, kind).run) for kind in KINDS]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


if __name__ == "__main__":
    main()
