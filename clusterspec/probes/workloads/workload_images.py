"""Read the container images of workloads and nodes."""

import re
lazy from collections.abc import Mapping

from clusterspec.core.jsonobjects import get_list
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.cluster.kubeapi import Api

_IMAGE = re.compile(r"(.+?)(?::([\w.-]+))?(?:@sha256:\w+)?$")
"""The repository and the tag of an image's name."""
_SHORT_DIGEST_LENGTH = 12


def image_of(api: Api, namespace: str, daemonset: str) -> str:
    """Return the image of a DaemonSet's first container. Raises CannotObserve if the DaemonSet cannot be read."""
    what = f"the image of DaemonSet {namespace}/{daemonset}"
    resource = api.get(what, f"/apis/apps/v1/namespaces/{namespace}/daemonsets/{daemonset}") or {}
    containers = get_list(resource, "spec", "template", "spec", "containers")
    if not containers:
        raise CannotObserve(what, api.vantage.name, "it has no container")
    return str(containers[0]["image"])


def list_node_images(api: Api) -> frozenset[str]:
    """Return the images in the status of the nodes; a kubelet lists 50 of them by default."""
    nodes = api.list("the images of the nodes", "/api/v1/nodes")
    return frozenset(
        name
        for node in nodes
        for image in get_list(node, "status", "images")
        for name in image.get("names") or ()
    )


def list_running_images(api: Api) -> Mapping[str, str]:
    """Map each image repository that pods run to its tags and short digests, such as "1.24 3f1c0a9be2d4".

    Raises CannotObserve if the pods cannot be listed.
    """
    by_repository: dict[str, set[str]] = {}
    for pod in api.list("the pods of all namespaces", "/api/v1/pods"):
        images = {
            container["name"]: _IMAGE.match(container["image"])
            for container in get_list(pod, "spec", "containers")
        }
        for status in get_list(pod, "status", "containerStatuses"):
            image, digest = images.get(status["name"]), status.get("imageID", "").rpartition("sha256:")[2]
            if image and digest:
                by_repository.setdefault(image[1], set()).add(
                    f"{image[2] or ''} {digest[:_SHORT_DIGEST_LENGTH]}".lstrip()
                )
    return {name: ", ".join(sorted(versions)) for name, versions in sorted(by_repository.items())}
