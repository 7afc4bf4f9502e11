"""Network faults: pod routes, cluster DNS and the tailnet."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.catalogue.names import (
    DNS_DEPENDENT_FEATURES,
    POD_RESOLUTION_SCENARIO,
    PUBLIC_HOST_FEATURES,
)
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes, network
from clusterspec.lab.faults.kinds.builders import edit_service_config
from clusterspec.lab.faults.kinds.together import Together

_POD_TO_SERVICE_SCENARIO = "pod-to-service"
_LOAD_BALANCED_SCENARIOS = (
    "cluster-dns",
    "services-pool-auto-assigned",
)
"""Scenarios whose requests go to a random pod, which may be unreachable."""

_ADVERTISED_ROUTE = "route {routes.advertised}"


def _block_pod_route(source: str, destination: str) -> network.NetworkChanged:
    return network.NetworkChanged(source, f"unreachable {{pods of {destination}}}")


POD_ROUTE_MISSING = Fault(
    slug="pod_route_missing",
    kind=_block_pod_route("first worker", "second worker"),
    says="the first worker has no route to the pods of the second worker",
    cause="pod-route-missing",
    object="Node {name of first worker}",
    must_fail=(
        "pod-to-pod[a pod on the first worker, second worker]",
        "pod-to-pod[the first worker, second worker]",
        _POD_TO_SERVICE_SCENARIO,
    ),
    may_fail=(*_LOAD_BALANCED_SCENARIOS, "storage/restore", "platform/canaries"),
)
CONTROLLER_WITHOUT_POD_ROUTES = Fault(
    slug="controller_without_pod_routes",
    kind=Together(
        (
            _block_pod_route("first control-plane node", "first worker"),
            _block_pod_route("first control-plane node", "second worker"),
            _block_pod_route("first control-plane node", "second control-plane node"),
        )
    ),
    says="the first control-plane node has no route to the pods of any other node",
    cause="pod-route-missing",
    object="Node {name of first control-plane node}",
    must_fail=(
        "pod-to-pod[a pod on the first worker, first control-plane node]",
        "pod-to-pod[a pod on the first control-plane node, second worker]",
        "pod-to-pod[a pod on the first control-plane node, second control-plane node]",
        "pod-to-pod[the first control-plane node, first worker]",
        _POD_TO_SERVICE_SCENARIO,
    ),
    # The API VIP may be on the first control-plane node, whose API server then reaches no pods.
    may_fail=(
        "storage/restore",
        *_LOAD_BALANCED_SCENARIOS,
        "pod-to-pod[the API server, second worker]",
        "networking/metallb",
        "observability/metrics_server",
    ),
)
PODS_OF_A_NODE_ISOLATED = Fault(
    slug="pods_of_a_node_isolated",
    kind=network.NetworkChanged(
        "first worker",
        "iptables filter FORWARD -s {pods of first worker} -d {pods of first worker} -j DROP",
    ),
    says="pods on the first worker cannot reach each other",
    cause="pods-filtered",
    object="PodNetwork {cluster.pod_network}",
    must_fail=("pod-to-pod[a pod on the first worker, first worker]", _POD_TO_SERVICE_SCENARIO),
    may_fail=(*_LOAD_BALANCED_SCENARIOS, "storage/restore"),
)
PODS_CLOSED_TO_THE_API = Fault(
    slug="pods_closed_to_the_api",
    kind=Together(
        (
            _block_pod_route("first control-plane node", "second worker"),
            _block_pod_route("second control-plane node", "second worker"),
            _block_pod_route("third control-plane node", "second worker"),
        )
    ),
    says="no control-plane node has a route to the pods of the second worker",
    cause="apiserver-to-pod-blocked",
    object="PodNetwork {cluster.pod_network}",
    must_fail=(
        "pod-to-pod[the API server, second worker]",
        "pod-to-pod[a pod on the first control-plane node, second worker]",
        _POD_TO_SERVICE_SCENARIO,
    ),
    may_fail=(
        *_LOAD_BALANCED_SCENARIOS,
        "networking/metallb",
        "observability/metrics_server",
        "storage/restore",
    ),
)
COREDNS_ABSENT = Fault(
    slug="coredns_absent",
    kind=kubernetes.scale_to_zero("coredns"),
    says="cluster DNS has no pod",
    cause="coredns-down",
    object="Deployment {services.coredns.namespace}/{services.coredns.workload}",
    must_fail=(
        "pod-to-service[DNS name]",
        "cluster-dns",
        "pods-resolve-public-names",
        "pods-resolve-owner-names",
        POD_RESOLUTION_SCENARIO,
        "bootstrap/second_run",  # a second bootstrap repairs this fault
    ),
    # Pods find PowerDNS, Vault, the identity provider and the Git server by their names.
    may_fail=(
        *PUBLIC_HOST_FEATURES,
        "gitops/*",
        "secrets/*",
        "workloads-have-pods",
        "storage/restore",
        "platform/canaries",
    ),
    shows=symptoms.detect_no_pods("coredns"),
)
METRICS_SERVER_ABSENT = Fault(
    slug="metrics_server_absent",
    kind=kubernetes.scale_to_zero("metrics-server"),
    says="metrics-server has no pod",
    cause="metrics-api-down",
    object="Deployment {services.metrics-server.namespace}/{services.metrics-server.workload}",
    must_fail=("observability/metrics_server",),
    may_fail=("workloads-have-pods",),
    shows=symptoms.detect_no_pods("metrics-server"),
)
ADVERTISED_ROUTE_MISSING = Fault(
    slug="advertised_route_missing",
    kind=network.NetworkChanged("vps", _ADVERTISED_ROUTE, value=None),
    says="the VPS has lost the route that the control-plane nodes advertise",
    cause="tailscale-bad-cidr",
    object="Tunnel vps",
    must_fail=(
        "vps-route-over-tailnet",
        "route-covers-vips",
        "tailnet-mtu",
        "services-pool-auto-assigned",
        "powerdns-answers-at-vip[the VPS, UDP]",
        "powerdns-answers-at-vip[the VPS, TCP]",
        "axfr-complete[the VPS]",
        "websites-answer-visitor",
        "vps-same-certificate",
        "ingress-answers-at-vip[the VPS]",
    ),
    # No client on the internet reaches the cluster: single sign-on fails, too.
    may_fail=PUBLIC_HOST_FEATURES,
    alone=True,
)
TAILNET_WITH_LARGE_PACKETS = Fault(
    slug="tailnet_with_large_packets",
    kind=network.NetworkChanged("vps", "mtu tailnet0", value=1500),
    says="the VPS' tailnet interface has an MTU of 1500 bytes",
    cause="axfr-pmtud-blackhole",
    object="Tunnel vps",
    must_fail=("tailnet-mtu",),
)
OPEN_TO_THE_WORLD = Fault(
    slug="open_to_the_world",
    kind=Together(
        (
            network.NetworkChanged("internet", _ADVERTISED_ROUTE, value="via {vantages.vps.address}"),
            network.NetworkChanged("vps", "sysctl net.ipv4.ip_forward", value="1"),
            network.NetworkChanged("vps", "iptables nat POSTROUTING -o tailnet0 -j MASQUERADE"),
        )
    ),
    says="the VPS forwards packets from the public internet to the cluster",
    cause="open-to-the-world",
    object="VPS {vantages.vps.address}",
    must_fail=(
        "api-vip-unreachable-from-internet",
        "primary-unreachable-from-internet",
    ),
)
CLUSTER_DNS_ASKS_ITSELF = Fault(
    slug="cluster_dns_asks_itself",
    kind=edit_service_config("coredns", "Corefile", r"forward \. /etc/resolv.conf", "forward . 127.0.0.1"),
    says="the cluster DNS forwards queries for public hostnames to itself",
    cause="dns-forward-loop",
    object="ConfigMap {services.coredns.namespace}/coredns",
    must_fail=("pods-resolve-public-names",),
    # Pods cannot resolve the ACME server.
    may_fail=(*DNS_DEPENDENT_FEATURES, "identity/*", "platform/*"),
    alone=True,
)
