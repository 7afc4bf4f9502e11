"""Explains why a pod cannot be scheduled when it needs a host port or a device, rather than CPU or memory."""

from collections.abc import Sequence
from dataclasses import dataclass

from clusterspec.check.health.fields import PodIndex, get_containers, get_pod_template
from clusterspec.check.health.scheduling import node_fit
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.fields import occupies_node
from clusterspec.core.kube.pods import list_host_paths, list_host_ports
from clusterspec.core.text import join_with_and

PORT_IN_USE = "free ports"
"""The words with which the scheduler reports a host port conflict."""
_SERVICE_LB_LABEL = "svccontroller.k3s.cattle.io/svcname"


@dataclass(frozen=True, slots=True)
class Shortage:
    """A description of the shortage, its remediation, and the workloads that may be the cause."""

    fact: str
    remediation: str
    providers: Sequence[Ref] = ()


def explain_taken_port(snapshot: Snapshot, workload: Ref, pod: Ref, nodes: Sequence[Ref]) -> Shortage | None:
    """Name the workloads that use one of a pod's host ports on these nodes; None if there are none."""
    host_ports = list_host_ports(get_mapping(snapshot.get(pod), "spec"))
    holders = {
        snapshot.derived(PodIndex).top(ref): min(taken)
        for ref, other in snapshot.of("Pod").items()
        if occupies_node(other)
        and node_fit.node_of(other) in nodes
        and (taken := host_ports & list_host_ports(other["spec"]))
    }
    if not holders:
        return None
    holder = min(holders, key=lambda ref: (ref != workload, ref))
    fact = f"host port {holders[holder]} is used by {'its other pods' if holder == workload else holder}"
    if holder == workload:
        rollout = ", and use the Recreate strategy or maxSurge: 0" if workload.kind == "Deployment" else ""
        return Shortage(
            fact, f"A node can run only one of its pods. Run at most one replica per node{rollout}."
        )
    if service := get_mapping(snapshot.get(pod), "metadata", "labels").get(_SERVICE_LB_LABEL):
        return Shortage(
            fact, f"Give the LoadBalancer Service {service} another port, or use an Ingress instead."
        )
    return Shortage(fact, f"Use another host port, or run it on other nodes than {holder}.")


def explain_missing_device(snapshot: Snapshot, pod: Ref, scheduler_message: str) -> Shortage | None:
    """Name the extended resources that the scheduler lacks and no node offers; None if there are none."""
    node_allocatables = [get_mapping(node, "status", "allocatable") for node in snapshot.of("Node").values()]
    if not (node_allocatables and all(node_allocatables) and snapshot.knows("Node")):
        return None
    missing = sorted(
        {
            resource
            for container in get_containers(snapshot.get(pod))
            for resource in get_mapping(container, "resources", "requests")
            if "/" in resource
            and f"Insufficient {resource}" in scheduler_message
            and all(str(allocatable.get(resource, 0)) == "0" for allocatable in node_allocatables)
        }
    )
    if not missing:
        return None
    fact = f"no node offers {join_with_and(missing)}"
    if plugins := _find_device_plugins(snapshot, missing[0]):
        advice = f"Find out why the device plugin registers no device: `{plugins[0].kubectl('logs')}`"
        return Shortage(fact, advice, plugins)
    return Shortage(fact, f"Install the device plugin for {missing[0]}, or correct the name of the resource.")


def _find_device_plugins(snapshot: Snapshot, resource: str) -> list[Ref]:
    """Return the DaemonSets that register devices with the kubelet and are named after the resource's vendor."""
    vendor = resource.partition("/")[0].split(".")[-2:][0]
    templates = {ref: get_pod_template(item) for ref, item in snapshot.of("DaemonSet").items()}
    return [
        ref
        for ref, template in templates.items()
        if any(vendor in f"{ref.name} {container.get('image')}" for container in get_containers(template))
        and any("device-plugins" in path for path in list_host_paths(template))
    ]
