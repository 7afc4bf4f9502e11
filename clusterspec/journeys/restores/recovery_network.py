"""Builds the two NetworkPolicies for a CloudNativePG Cluster that a restore test recovers from a backup.

One policy isolates the recovered Cluster from production. The other allows DNS and object store traffic during the
recovery. Both are created before the Cluster.
"""

import ipaddress
from collections.abc import Iterator, Sequence
from urllib.parse import urlsplit

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.text import parse_ip_address
from clusterspec.journeys.restores import pods
from clusterspec.journeys.restores.site import RestoreNamespace

CLUSTER_LABEL = "cnpg.io/cluster"
_ROLE_LABEL = "cnpg.io/instanceRole"
"""The label that the operator adds to a pod once its server has started."""
_STATUS_PORT, _HTTP_PORT, _HTTPS_PORT, _DNS_PORT = 8000, 80, 443, 53
_PROXY_VARIABLES = frozenset({"http_proxy", "https_proxy", "all_proxy"})


def list_api_endpoint_slices(site: RestoreNamespace) -> list[JsonObject]:
    """Return the EndpointSlices of the API server."""
    path = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
    return site.api.list("the API servers", path, labelSelector="kubernetes.io/service-name=kubernetes")


def build_isolation_policy(name: str, api_servers: list[JsonObject]) -> JsonObject:
    """Build the NetworkPolicy that isolates the recovered Cluster `name`.

    The policy allows traffic with other restored pods, egress to the API server, which the instance manager needs,
    and ingress to the status port, which the operator polls.
    """
    restored_pods = [{"podSelector": {"matchLabels": {pods.ROLE_LABEL: "copy"}}}]
    spec = {
        "podSelector": {"matchLabels": {CLUSTER_LABEL: name}},
        "policyTypes": ["Ingress", "Egress"],
        "ingress": [{"from": restored_pods}, {"ports": [{"port": _STATUS_PORT}]}],
        "egress": [
            {"to": restored_pods},
            *(rule for endpoints in api_servers for rule in _build_endpoint_rules(endpoints)),
        ],
    }
    return _build_manifest(name, spec)


def _build_manifest(name: str, spec: JsonObject) -> JsonObject:
    metadata = {"name": name, "labels": {pods.ROLE_LABEL: "policy"}}
    return {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata, "spec": spec}


def _build_ip_block(address: str) -> JsonObject:
    return {"ipBlock": {"cidr": str(ipaddress.ip_network(address))}}


def _build_endpoint_rules(endpoints: JsonObject) -> Iterator[JsonObject]:
    blocks = [
        _build_ip_block(address)
        for endpoint in get_list(endpoints, "endpoints")
        for address in endpoint["addresses"]
    ]
    for port in (port["port"] for port in get_list(endpoints, "ports")):
        # In Cilium, ipBlock never matches nodes, so allow the port alone, unless that would open all HTTPS traffic.
        if port != _HTTPS_PORT:
            yield {"ports": [{"port": port}]}
        elif blocks:
            yield {"to": blocks, "ports": [{"port": port}]}


def build_storage_policy(
    site: RestoreNamespace, name: str, store: JsonObject, env: Sequence[JsonObject]
) -> JsonObject:
    """Build the policy that allows DNS and object store traffic until the recovered server has started.

    `env` holds the Cluster's environment variables, which may set a proxy.
    """
    path = store.get("destinationPath", "")
    urls = [store.get("endpointURL") or (path if path.startswith("http") else "https://")]
    urls += [
        variable["value"]
        for variable in env
        if variable["name"].lower() in _PROXY_VARIABLES and variable.get("value")
    ]
    services = site.api.list("the Services", "/api/v1/services")
    nodes = site.api.list("the nodes", "/api/v1/nodes")
    node_addresses = {
        address["address"] for node in nodes for address in get_list(node, "status", "addresses")
    }
    rules: list[JsonObject] = [
        {"ports": [{"port": _DNS_PORT, "protocol": protocol} for protocol in ("UDP", "TCP")]}
    ]
    for text in urls:
        url = urlsplit(text if "://" in text else f"http://{text}")
        host, port = url.hostname or "", url.port or (_HTTP_PORT if url.scheme == "http" else _HTTPS_PORT)
        # NetworkPolicies cannot match hostnames, and in Cilium ipBlock never matches nodes or pods.
        if parse_ip_address(host) and host not in node_addresses:
            rules.append({"to": [_build_ip_block(host)], "ports": [{"port": port}]})
        else:
            rules.append({"ports": [{"port": port}]})
        for service in services:
            rules += _build_backend_rules(service, host, port)
    selector = {
        "matchLabels": {CLUSTER_LABEL: name},
        "matchExpressions": [{"key": _ROLE_LABEL, "operator": "DoesNotExist"}],
    }
    return _build_manifest(
        f"{name}-store", {"podSelector": selector, "policyTypes": ["Egress"], "egress": rules}
    )


def _build_backend_rules(service: JsonObject, host: str, port: int) -> Iterator[JsonObject]:
    """Yield egress rules for a Service's pods if a connection to `host` and `port` may go to that Service.

    A LoadBalancer or external IP matches any host, because any hostname could resolve to its address.
    """
    spec, metadata = get_mapping(service, "spec"), service["metadata"]
    is_named = host.split(".")[:2] == [metadata["name"], metadata.get("namespace")]
    is_exposed = spec.get("type") == "LoadBalancer" or bool(spec.get("externalIPs"))
    matches_host = is_named or is_exposed or host == spec.get("clusterIP")
    peer = {
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": metadata.get("namespace")}},
        "podSelector": {"matchLabels": spec.get("selector")},
    }
    for service_port in get_list(spec, "ports"):
        if service_port.get("nodePort") == port or (matches_host and service_port.get("port") == port):
            to = {"to": [peer]} if spec.get("selector") else {}
            yield {**to, "ports": [{"port": service_port.get("targetPort", service_port["port"])}]}
