"""The commits of the benchmark. Each changes the objects of ``shop.yaml``, which are named like "Deployment/web"."""

from __future__ import annotations

import copy
from collections.abc import Callable, Mapping
from typing import Any

Objects = dict[str, Any]
Edit = Callable[[Objects, int], object]
"""The number is another at each call, so that a harmless edit always changes something."""
_POD = "spec.template.spec"
_CONTAINER = f"{_POD}.containers.0"


def is_applied(edit: Edit, objects: Objects) -> bool:
    """Whether an edit would change nothing."""
    again = copy.deepcopy(objects)
    edit(again, 0)
    return again == objects


def _set(name: str, field: str, value: object) -> Edit:
    """Return the edit of one field. value: also a function of the number."""

    def edit(objects: Objects, number: int) -> None:
        *above, last = (int(step) if step.isdecimal() else step for step in field.split("."))
        holder = objects[name]
        for step in above:
            holder = holder[step] if isinstance(step, int) else holder.setdefault(step, {})
        holder[last] = value(number) if callable(value) else copy.deepcopy(value)

    return edit


def _removed(name: str) -> Edit:
    return lambda objects, _: objects.pop(name, None)


def _toggled(name: str, item: Mapping[str, object]) -> Edit:
    """Return the edit that adds an object, or removes it if it is there."""
    return lambda objects, _: objects.pop(name, None) or objects.update({name: dict(item)})


def _scaled(objects: Objects, _number: int) -> None:
    spec = objects["Deployment/web"]["spec"]
    spec["replicas"] = 3 if spec["replicas"] == 2 else 2  # noqa: PLR2004


def _shell(script: str) -> list[str]:
    return ["sh", "-c", script]


_FLAGS = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "flags", "labels": {"folder": "back"}},
}
_SLOW_START = "sleep {}; exec httpd -f -p 8080 -h /www"
_BACKEND = "spec.rules.0.http.paths.0.backend.service"

HARMLESS: Mapping[str, Edit] = {
    "roll out the website": _set("Deployment/web", "spec.template.metadata.annotations.restartedAt", str),
    "roll out the worker": _set("Deployment/worker", "spec.template.metadata.annotations.restartedAt", str),
    "roll out the cache": _set("StatefulSet/cache", "spec.template.metadata.annotations.restartedAt", str),
    "start the website slowly": _set(
        "Deployment/web",
        f"{_CONTAINER}.command",
        lambda number: _shell(f"{_SLOW_START.format(2 + number % 4)} # {number}"),
    ),
    "raise the worker's limit": _set(
        "Deployment/worker", f"{_CONTAINER}.resources.limits.memory", lambda number: f"{32 + number}Mi"
    ),
    "scale the website": _scaled,
    "edit the page": _set("ConfigMap/pages", "data.notice", str),
    "rotate the password": _set("Secret/queue", "stringData.password", "of-the-benchmark-{}".format),
    "label the Service": _set("Service/web", "metadata.labels.release", str),
    "annotate the Ingress": _set("Ingress/web", "metadata.annotations.release", str),
    "label the broken application": _set("Deployment/legacy", "metadata.labels.release", str),
    "move the report": _set("CronJob/report", "spec.schedule", lambda number: f"{number % 60} 3 1 1 *"),
    "add or remove the flags": _toggled("ConfigMap/flags", _FLAGS),
    "edit the README": _set("README", "text", str),
}

BAD: Mapping[str, Edit] = {
    "a tag that does not exist": _set("Deployment/web", f"{_CONTAINER}.image", "$image-absent"),
    "an invalid name of an image": _set("Deployment/worker", f"{_CONTAINER}.image", "Worker:Latest"),
    "an option that the program refuses": _set(
        "Deployment/web", f"{_CONTAINER}.command", ["httpd", "-f", "--no-such-option"]
    ),
    "a program that the image lacks": _set("Deployment/worker", f"{_CONTAINER}.command", ["/bin/worker"]),
    "a crash soon after the start": _set(
        "Deployment/worker", f"{_CONTAINER}.command", _shell("sleep 2; exit 3")
    ),
    "more memory than the limit": _set(
        "Deployment/worker", f"{_CONTAINER}.command", _shell("tail /dev/zero")
    ),
    "an init container that fails": _set(
        "Deployment/worker",
        f"{_POD}.initContainers",
        [{"name": "migrate", "image": "$image", "command": _shell("echo 'no such table'; exit 1")}],
    ),
    "a readiness probe on the wrong port": _set(
        "Deployment/web", f"{_CONTAINER}.readinessProbe.tcpSocket.port", 9090
    ),
    "a node that does not exist": _set("Deployment/worker", f"{_POD}.nodeSelector.disk", "tape"),
    "a renamed key of a Secret": _set("Secret/queue", "stringData", {"passphrase": "of-the-benchmark"}),
    "a deleted ConfigMap": _removed("ConfigMap/pages"),
    "a deleted ServiceAccount": _removed("ServiceAccount/worker"),
    "a claim that does not exist": _set(
        "Deployment/worker",
        f"{_POD}.volumes",
        [{"name": "data", "persistentVolumeClaim": {"claimName": "dta"}}],
    ),
    "a selector that matches no pod": _set("Service/web", "spec.selector.app", "website"),
    "a target port that no container has": _set("Service/web", "spec.ports.0.targetPort", "https"),
    "an Ingress to a misspelt Service": _set("Ingress/web", f"{_BACKEND}.name", "wbe"),
    "a change of an immutable field": _set("StatefulSet/cache", "spec.serviceName", "caches"),
    "a value that the API refuses": _set("Deployment/web", "spec.minReadySeconds", -1),
    "a CronJob with an absent Secret": _set(
        "CronJob/report",
        "spec.jobTemplate.spec.template.spec.containers.0.envFrom",
        [{"secretRef": {"name": "mail"}}],
    ),
    "a ready program on another port": _set("Service/web", "spec.ports.0.targetPort", 8081),
}
