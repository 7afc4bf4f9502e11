"""Locate the pod template and containers of a workload."""

from collections.abc import Iterator
from typing import Any

from clusterspec.bootstrap.repository.values import RenderedObject
from clusterspec.core.jsonobjects import filter_mappings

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


def find_template_path(workload: RenderedObject) -> Path | None:
    """Return the field path of an object's pod template, or None if it has none."""
    return _TEMPLATES.get(workload.kind) if workload.group in {"", "apps", "batch"} else None


def list_containers(workload: RenderedObject) -> Iterator[tuple[Path, dict[str, Any]]]:
    """Yield each container and init container of a workload, with its field path."""
    if (template_path := find_template_path(workload)) is None:
        return
    for kind in ("initContainers", "containers"):
        path = (*template_path, "spec", kind)
        for number, container in enumerate(filter_mappings(workload.get(*path, default=[]))):
            yield (*path, number), container
