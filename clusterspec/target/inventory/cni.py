"""The inventory file's `[cni]` tables. Field docstrings are published as the inventory reference."""

from dataclasses import dataclass

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table


@dataclass(frozen=True, slots=True)
class Cilium(Table):
    """Cilium settings. The defaults match the Helm chart."""

    replaces_kube_proxy: kinds.Flag
    """`true`: Cilium handles Service traffic and kube-proxy does not run (`kubeProxyReplacement`)"""
    namespace: kinds.Label = "kube-system"
    """the namespace of the Cilium agents and operator"""
    agent: kinds.Label = "cilium"
    """the DaemonSet of the agents"""
    operator: kinds.Label = "cilium-operator"
    """the Deployment of the operator"""


@dataclass(frozen=True, slots=True)
class Cni(Table):
    """The CNI plugin."""

    enforces_policies: kinds.Flag = False
    """`true` if the plugin enforces NetworkPolicies (Cilium and Calico do; flannel does not)"""
    cilium: Cilium | None = None
    """[Cilium](../docs/journeys/cilium.md), if that is the plugin"""
