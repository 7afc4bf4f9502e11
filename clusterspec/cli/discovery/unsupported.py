"""Detect products that the cluster runs but no inventory table can describe.

`clusterspec init` lists these products at the end of the inventory that it drafts.
"""

from collections.abc import Iterator, Mapping

from clusterspec.cli.discovery import networks
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.cli.discovery.workloads import list_hostnames
from clusterspec.core import text

_UNSUPPORTED_PRODUCTS: Mapping[str, str] = {
    "[metrics] describes only Prometheus": "cortex mimir thanos victoria-metrics vmselect vmsingle",
    "[logs] supports only Loki and VictoriaLogs": "elasticsearch graylog openobserve opensearch",
    "[traces] supports only Jaeger and Tempo": "victoria-traces zipkin",
    "[gitops] supports only Flux; this tool's objects are still checked": "argocd fleet-agent",
    "[identity] supports only Keycloak and authentik; [sign_in] works with any OIDC provider": (
        "authelia dex kanidm pocket-id zitadel"
    ),
    "Gitea is the only Git server with scenarios": "forgejo gitlab-ce gitlab-webservice-ce gogs",
    "[registry] supports only Harbor and Distribution": "spegel zot zot-linux-amd64 zot-linux-arm64",
    "[dns] describes only PowerDNS": "bind9 k8s_gateway knot technitium",
    "[[pools]] describes only MetalLB": "kube-vip-cloud-provider purelb",
}
"""Maps each explanation to the space-separated image names or label values of the products it applies to."""


def describe_unsupported(known: DiscoveredCluster) -> Iterator[str]:
    """Yield a line for each unsupported product, and one for the websites of all other applications."""
    explained = set(known.products.values())
    for explanation, programs in _UNSUPPORTED_PRODUCTS.items():
        for program in programs.split():
            if matches := [workload for workload in known.workloads if program in workload.names]:
                explained.update(matches)
                yield f"{program} ({matches[0]}): {explanation}"
    talos, all_nodes = networks.list_talos_nodes(known), known.snapshot.all("Node")
    if 0 < len(talos) < len(all_nodes):
        yield f"Talos on {len(talos)} of {len(all_nodes)} nodes: the Talos scenarios require Talos on every node"
    others = (workload for workload in known.workloads if workload not in explained)
    if hosts := sorted({host for workload in others for host in list_hostnames(known.cluster, workload)}):
        yield f"the applications at {text.join_with_and(hosts)}: only the generic website checks apply"
