"""Find a product's pods by their image name, with their devices and volumes."""

import re
from dataclasses import dataclass

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.pods import is_pod_ready, list_pvc_names
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api
from clusterspec.probes.outcomes import CannotObserve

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
"""For each product, a pattern for the end of its image repository, so that any publisher's image matches."""
_GPU_DEVICE = re.compile(r"^/dev/dri\b|^(nvidia|amd)\.com/gpu|^gpu\.intel\.com/|/dri$")
"""Matches a hostPath or a device plugin resource that provides a GPU."""
_WEB_PORT_NAMES = ("http", "web", "webui", "main")
"""Common names of a container's web UI port."""


@dataclass(frozen=True, slots=True)
class Container:
    """A container of a product's pod.

    `port` is the port of its web UI, or None if no port has one of the usual names. `routes` means that it can change
    the pod's network routes, because it is privileged or has NET_ADMIN.
    """

    name: str
    image: str
    port: int | None = None
    routes: bool = False

    def runs(self, product: str) -> bool:
        """Whether the container runs this product from `IMAGES`."""
        return _is_product_image(self.image, product)


@dataclass(frozen=True, slots=True)
class Running:
    """A ready pod.

    `graphics` means that it has a GPU. `volumes` are "claim NAMESPACE/NAME" for a PVC or "nfs SERVER:PATH" for NFS.
    """

    namespace: str
    name: str
    images: tuple[str, ...]
    graphics: bool
    volumes: frozenset[str]
    containers: tuple[Container, ...] = ()

    def runs(self, product: str) -> bool:
        """Whether one of its containers runs this product from `IMAGES`."""
        return any(_is_product_image(image, product) for image in self.images)

    def container(self, product: str) -> Container:
        """Return the container that runs this product."""
        return next(container for container in self.containers if container.runs(product))

    def __str__(self) -> str:
        details = (*self.images, *sorted(self.volumes), *["a graphics device"] * self.graphics)
        return f"Pod {self.namespace}/{self.name}: {', '.join(details)}"


def ready_pods(api: Api, product: str) -> tuple[Running, ...]:
    """Return the ready pods of a product in `IMAGES`, using two list requests. Raises CannotObserve."""
    nfs_export_by_pvc = {
        f"claim {claim.get('namespace')}/{claim.get('name')}": _format_nfs_export(get_mapping(volume, "spec"))
        for volume in api.list("the PersistentVolumes", "/api/v1/persistentvolumes")
        if (claim := get_mapping(volume, "spec", "claimRef"))
    }
    pods = api.list("the pods", "/api/v1/pods", labelSelector=NON_TEST_SELECTOR)
    running_pods = (_parse_pod(pod, nfs_export_by_pvc) for pod in pods if is_pod_ready(pod))
    return tuple(pod for pod in running_pods if pod.runs(product))


def ready_pod(api: Api, product: str) -> Running:
    """Return one ready pod of a product. Raises CannotObserve, also if there is none."""
    for pod in ready_pods(api, product):
        return pod
    raise CannotObserve(product, api.vantage.name, "the product has no ready pod")


def _is_product_image(image: str, product: str) -> bool:
    return re.search(rf"(^|/)({IMAGES[product]})([:@][^/]*)?$", image) is not None


def _parse_container(spec: JsonObject) -> Container:
    ports = (
        int(port["containerPort"]) for port in get_list(spec, "ports") if port.get("name") in _WEB_PORT_NAMES
    )
    context = get_mapping(spec, "securityContext")
    can_change_routes = bool(context.get("privileged")) or "NET_ADMIN" in (
        get_mapping(context, "capabilities").get("add") or ()
    )
    return Container(str(spec.get("name")), str(spec.get("image")), next(ports, None), can_change_routes)


def _format_nfs_export(source: JsonObject) -> str:
    nfs = get_mapping(source, "nfs")
    return f"nfs {nfs.get('server')}:{nfs.get('path')}" if nfs else ""


def _parse_pod(pod: JsonObject, nfs_export_by_pvc: dict[str, str]) -> Running:
    namespace, spec = pod["metadata"]["namespace"], get_mapping(pod, "spec")
    sidecars = [
        container
        for container in get_list(spec, "initContainers")
        if container.get("restartPolicy") == "Always"
    ]
    containers, volumes = [*get_list(spec, "containers"), *sidecars], get_list(spec, "volumes")
    devices = [name for container in containers for name in get_mapping(container, "resources", "limits")]
    devices += [get_mapping(volume, "hostPath").get("path", "") for volume in volumes]
    claims = [f"claim {namespace}/{name}" for name in list_pvc_names(spec)]
    # PVCs in two namespaces share files if their volumes are the same export.
    persistent = {
        *(nfs_export_by_pvc.get(claim) or claim for claim in claims),
        *map(_format_nfs_export, volumes),
    } - {""}
    images = tuple(str(container.get("image")) for container in containers)
    has_gpu = any(map(_GPU_DEVICE.search, devices))
    return Running(
        namespace,
        pod["metadata"]["name"],
        images,
        has_gpu,
        frozenset(persistent),
        tuple(map(_parse_container, containers)),
    )
