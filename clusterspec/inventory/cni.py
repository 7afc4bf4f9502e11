"""The pod network. The string below a field is its explanation in the reference."""

from __future__ import annotations

from dataclasses import dataclass

from clusterspec.inventory import kinds
from clusterspec.inventory.cluster import Table


@dataclass(frozen=True, slots=True)
class Cilium(Table):
    """Cilium; the defaults are those of its chart."""

    replaces_kube_proxy: kinds.Flag
    """`true`: the agents translate Services, and no kube-proxy runs (`kubeProxyReplacement`)"""
    namespace: kinds.Label = "kube-system"
    """the namespace of its agents and its operator"""
    agent: kinds.Label = "cilium"
    """the DaemonSet of the agents"""
    operator: kinds.Label = "cilium-operator"
    """the Deployment of the operator"""


@dataclass(frozen=True, slots=True)
class Cni(Table):
    """The network plugin."""

    enforces_policies: kinds.Flag = False
    """`true` if it enforces NetworkPolicies, as Cilium and Calico do, and flannel does not"""
    cilium: Cilium | None = None
    """[Cilium](../docs/cilium.md), if that is the plugin"""
