"""The `[out_of_reach]` inventory table: endpoints and programs that are unavailable on the workstation."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

from clusterspec.target.inventory.cluster import Table

EndpointName = Literal[
    "api-servers",
    "api-vip",
    "etcd",
    "git-server",
    "ingress-vip",
    "kubelets",
    "node-proxy",
    "pods",
    "talos",
    "websites",
]
Program = Literal["certutil", "chromium", "git", "kubectl", "talosctl"]

ENDPOINT_DESCRIPTIONS: Mapping[EndpointName, str] = {
    "api-servers": "the API server at port 6443 of every control-plane node",
    "api-vip": "the API server at port 6443 of its VIP",
    "etcd": "etcd at port 2379 of every control-plane node",
    "git-server": "the Git server of Flux",
    "ingress-vip": "the ingress VIP",
    "kubelets": "the kubelet at port 10250 of every node",
    "node-proxy": "the kubelets through the API server",
    "pods": "pods through the API server (exec, port-forward)",
    "talos": "Talos' API at port 50000 of every node",
    "websites": "any host that the cluster publishes",
}
"""Endpoint descriptions, each of which completes "the workstation does not reach …"."""


@dataclass(frozen=True, slots=True)
class OutOfReach(Table):
    """Unavailable endpoints and programs, as detected by `init`. Scenarios that need one are *unsupported*."""

    places: tuple[EndpointName, ...] = ()
    """the [endpoints](../docs/requirements.md#out-of-reach) that the workstation does not reach"""
    programs: tuple[Program, ...] = ()
    """the programs that the workstation lacks, or cannot use for this cluster"""
