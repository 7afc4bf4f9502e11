"""Locate the pod template and containers of a workload."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from clusterspec.repository.values import Object, maps

Path = tuple[str | int, ...]

_TEMPLATES: dict[str, Path] = {
    "CronJob": ("spec", "jobTemplate", "spec", "template"),
    "DaemonSet": ("spec", "template"),
    "Deployment": ("spec", "template"),
    "Job": ("spec", "template"),
    "Pod": (),
    "ReplicaSet": ("spec", "template"),
    "StatefulSet": ("spec", "template"),
}
KINDS = tuple(_TEMPLATES)


def template(one: Object) -> Path | None:
    """Return the field path of an object's pod template, or None if it has none."""
    return _TEMPLATES.get(one.kind) if one.group in {"", "apps", "batch"} else None


def containers(one: Object) -> Iterator[tuple[Path, dict[str, Any]]]:
    """Yield each container and init container of a workload, with its field path."""
    if (at := template(one)) is None:
        return
    for kind in ("initContainers", "containers"):
        path = (*at, "spec", kind)
        for number, container in enumerate(maps(one.get(*path, default=[]))):
            yield (*path, number), container
