"""The container runtimes of a cluster, and the kernels that pods see."""

from __future__ import annotations

from typing import TYPE_CHECKING

from clusterspec.jsonobjects import part
from clusterspec.probes.outcomes import CannotObserve

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeapi import Api
    from clusterspec.probes.vantage import Vantage


def classes(api: Api) -> dict[str, str]:
    """Return the handler of each RuntimeClass, by its name. Raises CannotObserve."""
    found = api.list("the RuntimeClasses", "/apis/node.k8s.io/v1/runtimeclasses")
    return {each["metadata"]["name"]: each["handler"] for each in found}


def kernel_of_node(api: Api, name: str) -> str:
    """Return the release of the kernel that a kubelet reports. Raises CannotObserve."""
    found = api.get(f"the Node {name}", f"/api/v1/nodes/{name}")
    if release := part(found or {}, "status", "nodeInfo").get("kernelVersion"):
        return str(release)
    raise CannotObserve(f"the kernel of {name}", api.vantage.name, "the Node reports none")


def kernel_at(place: Vantage) -> str:
    """Return the release of the kernel that a program sees there. Raises CannotObserve."""
    done = place.run(["uname", "-r"])
    if done.returncode or not done.stdout.strip():
        raise CannotObserve("the kernel", place.name, str(done))
    return done.stdout.strip()
