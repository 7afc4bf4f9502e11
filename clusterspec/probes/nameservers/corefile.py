"""Read the configuration of cluster DNS (CoreDNS) and find which upstream servers responded to it."""

import re
from dataclasses import dataclass, field

from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import Vantage

METRICS_PORT = 9154
_CONFIG_MAP_PATH = "/api/v1/namespaces/kube-system/configmaps/coredns"
_METRICS_BLOCK = f"\n\nclusterspec.invalid:53 {{\n    prometheus :{METRICS_PORT}\n}}\n"
_UPSTREAM_METRIC = re.compile(
    r'^coredns_(?:proxy|forward)_request_duration_seconds_count\{[^}]*\bto="([^"]+):\d+"', re.MULTILINE
)
"""Extracts upstream addresses from a CoreDNS metric that counts only the queries that got a response."""


@dataclass(frozen=True, slots=True)
class ClusterDns:
    """The image, node and Corefile of a CoreDNS pod."""

    image: str
    node: str
    corefile: str = field(repr=False)

    @property
    def measured(self) -> str:
        """The Corefile with an extra block that exposes Prometheus metrics on `METRICS_PORT`."""
        return self.corefile + _METRICS_BLOCK

    def __str__(self) -> str:
        return f"{self.image} on {self.node}"


def cluster_dns(api: Api, namespace: str) -> ClusterDns:
    """Return the details of a running CoreDNS pod. Raises CannotObserve."""
    what = "the cluster DNS"
    pods = api.list(what, f"/api/v1/namespaces/{namespace}/pods", labelSelector="k8s-app=kube-dns")
    running = [
        get_mapping(pod, "spec") for pod in pods if get_mapping(pod, "status").get("phase") == "Running"
    ]
    if not running:
        raise CannotObserve(what, api.vantage.name, "no CoreDNS pod is running")
    return ClusterDns(
        get_list(running[0], "containers")[0]["image"], running[0]["nodeName"], _read_corefile(api)
    )


def list_responding_upstreams(vantage: Vantage, address: str) -> frozenset[str]:
    """Return the addresses of the upstream servers that have responded to the CoreDNS pod at `address`.

    The pod must run with the Corefile from `ClusterDns.measured`. Raises CannotObserve.
    """
    reply = http.get(vantage, f"http://{address}:{METRICS_PORT}/metrics")
    if not isinstance(reply, Response) or not reply.text.startswith("# HELP"):
        raise CannotObserve("the metrics of the cluster DNS", vantage.name, str(reply))
    return frozenset(_UPSTREAM_METRIC.findall(reply.text))


def get_forward_address(api: Api, zone: str) -> str:
    """Return the last address in the `forward` line of a zone's block; "" without one. Raises CannotObserve."""
    block = _read_corefile(api).partition(f"{zone}:53")[2]
    forwards = [line.split() for line in block.splitlines() if line.strip().startswith("forward ")]
    return forwards[0][-1] if forwards else ""


def has_forwarding_loop(api: Api) -> bool:
    """Return whether public names are forwarded to a loopback address, where CoreDNS itself answers."""
    return get_forward_address(api, ".").startswith("127.")


def _read_corefile(api: Api) -> str:
    config_map = api.get("the configuration of CoreDNS", _CONFIG_MAP_PATH) or {}
    return str(get_mapping(config_map, "data").get("Corefile", ""))
