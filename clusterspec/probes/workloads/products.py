"""The pods of a product, found by the name of its image, with their devices and volumes."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING

from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.probes.cluster.kubeapi import NOT_OURS
from clusterspec.probes.outcomes import CannotObserve

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api

IMAGES = {
    "ActivityWatch": r"activitywatch|aw-server(-rust)?",
    "Bazarr": r"bazarr",
    "Bazel Remote Cache": r"bazel-remote(-cache)?",
    "Gluetun": r"gluetun",
    "Guacamole": r"guacamole",
    "InvenTree": r"inventree",
    "Jellyfin": r"jellyfin",
    "Overseerr": r"overseerr",
    "Paperless-ngx": r"paperless-ngx",
    "Prowlarr": r"prowlarr",
    "Radarr": r"radarr",
    "Sonarr": r"sonarr",
    "Syncthing": r"syncthing",
    "Technitium": r"technitium/dns-server",
    "qBittorrent": r"qbittorrent(-nox)?",
    "the Google Drive client": r"[\w-]*(google-?drive|gdrive|drivefs)[\w-]*",
    "the RAC outpost": r"(go)?authentik/rac",
}
"""The end of the repository of each product's image, whoever publishes it."""
_GRAPHICS = re.compile(r"^/dev/dri\b|^(nvidia|amd)\.com/gpu|^gpu\.intel\.com/|/dri$")
"""The host's path, or the resource of a device plugin."""
_WEB = ("http", "web", "webui", "main")
"""Common names of a container's web UI port."""


@dataclass(frozen=True, slots=True)
class Container:
    """A container. port: its web UI port, if named. routes: it is privileged or has NET_ADMIN."""

    name: str
    image: str
    port: int | None = None
    routes: bool = False

    def runs(self, product: str) -> bool:
        """Whether the container runs this product from `IMAGES`."""
        return _is_of(self.image, product)


@dataclass(frozen=True, slots=True)
class Running:
    """A ready pod. volumes: those that outlive it, as "claim NAMESPACE/NAME" or "nfs SERVER:PATH"."""

    namespace: str
    name: str
    images: tuple[str, ...]
    graphics: bool
    volumes: frozenset[str]
    containers: tuple[Container, ...] = ()

    def runs(self, product: str) -> bool:
        """Whether one of its containers is of a product in `IMAGES`."""
        return any(_is_of(each, product) for each in self.images)

    def container(self, product: str) -> Container:
        """Return the container of a product that it runs."""
        return next(each for each in self.containers if each.runs(product))

    def __str__(self) -> str:
        has = (*self.images, *sorted(self.volumes), *["a graphics device"] * self.graphics)
        return f"Pod {self.namespace}/{self.name}: {', '.join(has)}"


def ready_pods(api: Api, product: str) -> tuple[Running, ...]:
    """Return the ready pods of a product in `IMAGES`, using two list requests. Raises CannotObserve."""
    exports = {
        f"claim {claim.get('namespace')}/{claim.get('name')}": _export(part(each, "spec"))
        for each in api.list("the PersistentVolumes", "/api/v1/persistentvolumes")
        if (claim := part(each, "spec", "claimRef"))
    }
    pods = api.list("the pods", "/api/v1/pods", labelSelector=NOT_OURS)
    found = (_running(each, exports) for each in pods if _is_ready(each))
    return tuple(each for each in found if each.runs(product))


def ready_pod(api: Api, product: str) -> Running:
    """Return one ready pod of a product. Raises CannotObserve, also if there is none."""
    for pod in ready_pods(api, product):
        return pod
    raise CannotObserve(product, api.vantage.name, "it has no ready pod")


def _is_of(image: str, product: str) -> bool:
    return re.search(rf"(^|/)({IMAGES[product]})([:@][^/]*)?$", image) is not None


def _is_ready(pod: JsonObject) -> bool:
    conditions = parts(pod, "status", "conditions")
    is_ready = any((each.get("type"), each.get("status")) == ("Ready", "True") for each in conditions)
    return is_ready and not part(pod, "metadata").get("deletionTimestamp")


def _container(spec: JsonObject) -> Container:
    ports = (int(each["containerPort"]) for each in parts(spec, "ports") if each.get("name") in _WEB)
    context = part(spec, "securityContext")
    routes = bool(context.get("privileged")) or "NET_ADMIN" in (
        part(context, "capabilities").get("add") or ()
    )
    return Container(str(spec.get("name")), str(spec.get("image")), next(ports, None), routes)


def _export(source: JsonObject) -> str:
    nfs = part(source, "nfs")
    return f"nfs {nfs.get('server')}:{nfs.get('path')}" if nfs else ""


def _running(pod: JsonObject, exports: dict[str, str]) -> Running:
    namespace, spec = pod["metadata"]["namespace"], part(pod, "spec")
    sidecars = [each for each in parts(spec, "initContainers") if each.get("restartPolicy") == "Always"]
    containers, volumes = [*parts(spec, "containers"), *sidecars], parts(spec, "volumes")
    devices = [name for each in containers for name in part(each, "resources", "limits")]
    devices += [part(each, "hostPath").get("path", "") for each in volumes]
    claims = [
        f"claim {namespace}/{name}"
        for each in volumes
        if (name := part(each, "persistentVolumeClaim").get("claimName"))
    ]
    # Claims of two namespaces share files if their volumes are the same export.
    kept = {*(exports.get(each) or each for each in claims), *map(_export, volumes)} - {""}
    images = tuple(str(each.get("image")) for each in containers)
    graphics = any(map(_GRAPHICS.search, devices))
    return Running(
        namespace,
        pod["metadata"]["name"],
        images,
        graphics,
        frozenset(kept),
        tuple(map(_container, containers)),
    )
