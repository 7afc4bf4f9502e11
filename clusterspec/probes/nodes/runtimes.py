"""The container runtimes of a cluster, and the kernels that pods see."""

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import Vantage


def read_runtime_handlers(api: Api) -> dict[str, str]:
    """Return the handler of each RuntimeClass, by its name. Raises CannotObserve."""
    runtime_classes = api.list("the RuntimeClasses", "/apis/node.k8s.io/v1/runtimeclasses")
    return {runtime_class["metadata"]["name"]: runtime_class["handler"] for runtime_class in runtime_classes}


def kernel_of_node(api: Api, name: str) -> str:
    """Return the release of the kernel that a kubelet reports. Raises CannotObserve."""
    node = api.get(f"the Node {name}", f"/api/v1/nodes/{name}")
    if release := get_mapping(node or {}, "status", "nodeInfo").get("kernelVersion"):
        return str(release)
    raise CannotObserve(f"the kernel of {name}", api.vantage.name, "the Node reports none")


def read_kernel_release(pod_or_machine: Vantage) -> str:
    """Return the kernel release that `uname -r` prints in a pod or on a machine. Raises CannotObserve."""
    process = pod_or_machine.run(["uname", "-r"])
    if process.returncode or not process.stdout.strip():
        raise CannotObserve("the kernel", pod_or_machine.name, str(process))
    return process.stdout.strip()
