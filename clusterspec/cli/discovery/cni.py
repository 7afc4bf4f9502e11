"""Discover the CNI plugin."""

from collections.abc import Iterator

from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.cli.discovery.workloads import Workload


def discover_cni(known: DiscoveredCluster) -> Iterator[Fact]:
    """Yield Cilium's settings, or for Calico only that NetworkPolicies are enforced."""
    if agent := _find_workload_with_container(known, "cilium-agent"):
        settings = known.cluster.configmap(agent.namespace, "cilium-config")
        source = f"the ConfigMap {agent.namespace}/cilium-config"
        enforces = (
            settings.get("enable-policy") != "never" and settings.get("enable-k8s-networkpolicy") != "false"
        )
        yield Fact("cni.enforces_policies", enforces, source)
        yield Fact("cni.cilium.namespace", agent.namespace, str(agent))
        yield Fact("cni.cilium.agent", agent.name)
        if operator := _find_workload_with_container(known, "cilium-operator"):
            yield Fact("cni.cilium.operator", operator.name)
        replaces = settings.get("kube-proxy-replacement") in {"true", "strict"}
        yield Fact("cni.cilium.replaces_kube_proxy", replaces, source)
    elif calico := _find_workload_with_container(known, "calico-node"):
        yield Fact("cni.enforces_policies", value=True, source=str(calico))


def _find_workload_with_container(known: DiscoveredCluster, container: str) -> Workload | None:
    matches = (
        workload
        for workload in known.workloads
        if any(spec.get("name") == container for spec in workload.containers)
    )
    return next(matches, None)
