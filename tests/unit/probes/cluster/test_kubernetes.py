"""Readers against a web server that answers as the Kubernetes API is documented to."""

import contextlib
import json
import socket
import time
from collections.abc import Callable
from datetime import UTC, datetime
from ipaddress import IPv4Address
from pathlib import Path
from typing import Any

import pytest

from clusterspec.probes import kubernetes as probe
from clusterspec.probes.network import metallb
from clusterspec.probes.network.metallb import Advertisement
from clusterspec.probes.outcomes import CannotObserve, Refused, TimedOut, Truncated
from clusterspec.probes.vantage import LocalVantage, NamespaceVantage
from tests.unit.probes.servers import Talk, WebServer

NODE: dict[str, Any] = {
    "metadata": {
        "name": "controlplane0",
        "labels": {"kubernetes.io/hostname": "controlplane0", "node-role.kubernetes.io/control-plane": ""},
    },
    "spec": {
        "podCIDR": "10.244.0.0/24",
        "taints": [{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}],
    },
    "status": {
        "addresses": [
            {"type": "InternalIP", "address": "10.0.1.1"},
            {"type": "Hostname", "address": "controlplane0"},
        ],
        "conditions": [
            {
                "type": "Ready",
                "status": "True",
                "reason": "KubeletReady",
                "message": "kubelet is posting ready status",
                "lastHeartbeatTime": "2025-11-24T14:00:00Z",
            },
            {"type": "MemoryPressure", "status": "False", "reason": "KubeletHasSufficientMemory"},
        ],
        "nodeInfo": {"kubeletVersion": "v1.36.3"},
    },
}


@pytest.fixture
def kubeconfig(tmp_path: Path) -> Callable[..., Path]:
    """Write a kubeconfig for a server."""

    def write(server: str, **user: str) -> Path:
        file = tmp_path / "kubeconfig"
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "c", "cluster": {"server": server}}],
            "users": [{"name": "u", "user": user}],
            "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
            "current-context": "x",
        }
        file.write_text(json.dumps(config))  # JSON is YAML
        return file

    return write


@pytest.fixture
def api(web: WebServer, kubeconfig: Callable[..., Path]) -> probe.Api:
    return probe.Api(kubeconfig(web.url, token="s3cr3t"), LocalVantage("the workstation"), timeout=5)


def collection(*items: dict[str, Any], resume: str = "") -> tuple[int, dict[str, Any]]:
    return 200, {"kind": "List", "metadata": {"continue": resume}, "items": list(items)}


def changed(item: dict[str, Any], **paths: Any) -> dict[str, Any]:
    """A copy with other values; `a__b` is the path a.b."""
    copy = json.loads(json.dumps(item))
    for path, value in paths.items():
        *folders, last = path.split("__")
        inner = copy
        for folder in folders:
            inner = inner[folder]
        inner[last] = value
    return copy


def test_nodes_are_read_with_their_conditions_and_taints(api: probe.Api, web: WebServer) -> None:
    worker = changed(NODE, metadata={"name": "a-worker"}, status__conditions=[], spec={"unschedulable": True})
    web.replies["/api/v1/nodes?limit=500"] = collection(NODE, worker)
    first, second = probe.nodes(api)
    assert second == probe.Node(
        name="controlplane0",
        ready=True,
        internal_addresses=("10.0.1.1",),
        roles=frozenset({"control-plane"}),
        kubelet_version="v1.36.3",
        pod_cidr="10.244.0.0/24",
        conditions=(
            probe.Condition("MemoryPressure", "False", "KubeletHasSufficientMemory"),
            probe.Condition("Ready", "True", "KubeletReady"),
        ),
        taints=("node-role.kubernetes.io/control-plane=:NoSchedule",),
    )
    assert (first.name, first.ready, str(first)) == (
        "a-worker",
        False,
        "a-worker not Ready, no condition Ready, cordoned",
    )
    assert web.asked[0][2]["authorization"] == "Bearer s3cr3t"


def test_a_dual_stack_node_is_read_with_its_ipv4_range_and_address(api: probe.Api, web: WebServer) -> None:
    networks, addresses = ["2001:db8:42::/64", "10.42.0.0/24"], ("2001:db8::10", "192.0.2.10")
    status = {"addresses": [{"type": "InternalIP", "address": one} for one in addresses]}
    spec = {"podCIDR": networks[0], "podCIDRs": networks}
    web.replies["/api/v1/nodes?limit=500"] = collection(
        {"metadata": {"name": "a.b"}, "spec": spec, "status": status}
    )
    (node,) = probe.nodes(api)
    assert (node.pod_cidr, node.ipv4) == ("10.42.0.0/24", ("192.0.2.10",))


def test_host_bits_in_the_cidr_of_an_address_pool_are_ignored() -> None:
    pool = metallb.AddressPool("all", ("10.0.3.100/28",), auto_assign=True)
    assert pool.ranges == {(IPv4Address("10.0.3.96"), IPv4Address("10.0.3.111"))}


def test_a_node_whose_ready_condition_is_unknown_is_not_ready(api: probe.Api, web: WebServer) -> None:
    lost = {"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown", "message": "Kubelet stopped"}
    web.replies["/api/v1/nodes?limit=500"] = collection(changed(NODE, status__conditions=[lost]))
    (node,) = probe.nodes(api)
    assert not node.ready
    assert str(node) == "controlplane0 not Ready, Ready=Unknown (NodeStatusUnknown: Kubelet stopped)"


def test_all_pages_of_a_paginated_list_are_read(api: probe.Api, web: WebServer) -> None:
    web.replies["/api/v1/nodes?limit=500"] = collection(NODE, resume="a b")
    web.replies["/api/v1/nodes?limit=500&continue=a+b"] = collection(
        changed(NODE, metadata__name="controlplane1")
    )
    assert [node.name for node in probe.nodes(api)] == ["controlplane0", "controlplane1"]


def test_an_expired_continue_token_raises_instead_of_returning_a_partial_list(
    api: probe.Api, web: WebServer
) -> None:
    web.replies["/api/v1/nodes?limit=500"] = collection(NODE, resume="old")
    gone = {
        "kind": "Status",
        "code": 410,
        "reason": "Expired",
        "message": "The provided continue parameter is too old",
    }
    web.replies["/api/v1/nodes?limit=500&continue=old"] = (410, gone)
    with pytest.raises(CannotObserve, match="too old"):
        probe.nodes(api)


@pytest.mark.parametrize(
    ("reply", "because"),
    [
        ((200, b'{"items": [<cut>'), "truncated"),
        ((200, b'{"kind": "NodeList"}'), "no items"),
        ((200, b"<html>a proxy</html>"), "not a JSON object"),
        ((401, {"kind": "Status", "message": "Unauthorized"}), r"not authenticated \(401\): Unauthorized"),
        (
            (403, {"kind": "Status", "message": "nodes is forbidden: User x"}),
            r"forbidden \(403\): nodes is forb",
        ),
        ((404, b"404 page not found"), r"not found \(404\)"),
        ((500, {"kind": "Status", "message": "etcdserver: request timed out"}), r"error \(500\): etcdserver"),
        ((503, b"service unavailable\n"), r"error \(503\): service unavailable"),
    ],
    ids=["cut", "no list", "no API", "401", "403", "404", "500", "503"],
)
def test_a_failed_list_response_raises_instead_of_returning_an_empty_list(
    api: probe.Api, web: WebServer, reply: tuple[int, Any], because: str
) -> None:
    web.replies["/api/v1/nodes?limit=500"] = reply
    with pytest.raises(CannotObserve, match=f"^cannot observe the nodes from the workstation: .*{because}"):
        probe.nodes(api)


def test_a_failed_connection_raises_instead_of_returning_an_empty_list(
    kubeconfig: Callable[..., Path], here: LocalVantage, talking: Callable[[Talk], int]
) -> None:
    with pytest.raises(CannotObserve, match="the nodes from here: connection refused"):
        probe.nodes(probe.Api(kubeconfig("http://127.0.0.1:1"), here))
    silent = talking(lambda connection: connection.recv(9999) and connection.recv(1))
    with pytest.raises(CannotObserve, match=r"no answer within 0\.3 s"):
        probe.nodes(probe.Api(kubeconfig(f"http://127.0.0.1:{silent}"), here, timeout=0.3))
    nowhere = NamespaceVantage("the VPS", "cs-probes-no-such")
    with pytest.raises(CannotObserve, match="from the VPS: cannot enter its namespace"):
        probe.nodes(probe.Api(kubeconfig("http://127.0.0.1:1"), nowhere))


def test_a_missing_or_invalid_kubeconfig_raises_cannot_observe(here: LocalVantage, tmp_path: Path) -> None:
    with pytest.raises(CannotObserve, match=r"the Kubernetes API from here: kubeconfig /.*/absent"):
        probe.Api(tmp_path / "absent", here)
    (tmp_path / "empty").write_text("a: [b")
    with pytest.raises(CannotObserve, match="kubeconfig"):
        probe.Api(tmp_path / "empty", here)


def test_the_environments_proxy_is_not_used_for_loopback(
    web: WebServer, kubeconfig: Callable[..., Path], here: LocalVantage, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTP_PROXY", "http://127.0.0.1:1")
    web.replies["/api/v1/nodes?limit=500"] = collection()
    assert probe.nodes(probe.Api(kubeconfig(web.url), here)) == ()


def test_pods_are_read_with_their_readiness_restarts_and_waiting_reason(
    api: probe.Api, web: WebServer
) -> None:
    pod: dict[str, Any] = {
        "metadata": {"name": "coredns-1", "namespace": "kube-system"},
        "spec": {
            "nodeName": "worker0",
            "securityContext": {"sysctls": [{"name": "net.ipv4.tcp_mtu_probing", "value": "1"}]},
        },
        "status": {
            "phase": "Running",
            "podIP": "10.244.3.2",
            "startTime": "2025-11-24T13:59:00Z",
            "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [
                {"restartCount": 2, "state": {"running": {"startedAt": "2025-11-24T13:59:01Z"}}},
                {"restartCount": 1, "state": {"terminated": {"reason": "Completed"}}},
            ],
        },
    }
    broken = changed(
        pod,
        metadata={"name": "broken", "namespace": "kube-system", "deletionTimestamp": "2025-11-24T14:00:00Z"},
        status={
            "phase": "Pending",
            "containerStatuses": [{"restartCount": 0, "state": {"waiting": {"reason": "ImagePullBackOff"}}}],
        },
    )
    web.replies["/api/v1/namespaces/kube-system/pods?limit=500&labelSelector=app%3Ddns"] = collection(
        pod, broken
    )
    second, first = probe.pods(api, "kube-system", "app=dns")
    assert first == probe.Pod(
        name="coredns-1",
        namespace="kube-system",
        node="worker0",
        phase="Running",
        ready=True,
        restarts=3,
        ip="10.244.3.2",
        started=datetime(2025, 11, 24, 13, 59, tzinfo=UTC),
        sysctls=("net.ipv4.tcp_mtu_probing",),
    )
    assert str(first) == "kube-system/coredns-1 on worker0: Ready, restarted 3 times"
    assert (second.terminating, second.reason, second.ready) == (True, "ImagePullBackOff", False)
    assert str(second) == "kube-system/broken on worker0: Terminating (ImagePullBackOff)"


def test_workloads_are_read_with_their_desired_ready_and_updated_counts(
    api: probe.Api, web: WebServer
) -> None:
    metadata = {"name": "w", "namespace": "n", "generation": 3}
    counted = {"observedGeneration": 3, "readyReplicas": 2, "updatedReplicas": 2}
    daemons = {
        "observedGeneration": 3,
        "desiredNumberScheduled": 5,
        "numberReady": 4,
        "updatedNumberScheduled": 5,
    }
    deployment = {"metadata": metadata, "spec": {"replicas": 2}, "status": counted}
    base = "/apis/apps/v1/namespaces/n"
    web.replies[f"{base}/deployments?limit=500"] = collection(deployment)
    web.replies[f"{base}/daemonsets?limit=500"] = collection({"metadata": metadata, "status": daemons})
    web.replies[f"{base}/statefulsets?limit=500"] = collection()
    assert probe.workloads(api, "n") == (
        probe.Workload("DaemonSet", "n", "w", desired=5, ready=4, updated=5),
        probe.Workload("Deployment", "n", "w", desired=2, ready=2, updated=2),
    )
    assert [workload.complete for workload in probe.workloads(api, "n")] == [False, True]
    assert str(probe.workloads(api, "n")[0]) == "DaemonSet n/w: 4 of 5 ready"


def test_a_deployment_with_an_outdated_observed_generation_is_not_complete(
    api: probe.Api, web: WebServer
) -> None:
    metadata = {"name": "w", "namespace": "n", "generation": 4}
    counted = {"observedGeneration": 3, "readyReplicas": 1, "updatedReplicas": 1}
    old = {"metadata": metadata, "spec": {"replicas": 1}, "status": counted}
    web.replies["/apis/apps/v1/namespaces/n/deployments/w"] = (200, old)
    found = probe.deployment(api, "n", "w")
    assert found is not None
    assert not found.complete
    assert str(found) == "Deployment n/w: 1 of 1 ready, of an older specification"
    assert probe.daemonset(api, "n", "absent") is None


def test_services_are_read_with_their_addresses_and_ports(api: probe.Api, web: WebServer) -> None:
    service = {
        "metadata": {"name": "ingress", "namespace": "n"},
        "spec": {
            "type": "LoadBalancer",
            "clusterIP": "10.96.4.4",
            "externalTrafficPolicy": "Local",
            "ports": [
                {"name": "https", "port": 443, "protocol": "TCP", "targetPort": "web", "nodePort": 30443}
            ],
        },
        "status": {"loadBalancer": {"ingress": [{"ip": "10.0.3.2", "ipMode": "VIP"}]}},
    }
    pending = changed(service, metadata__name="pending", status={"loadBalancer": {}})
    web.replies["/api/v1/services?limit=500"] = collection(service, pending)
    first, second = probe.services(api)
    assert first == probe.Service(
        name="ingress",
        namespace="n",
        type="LoadBalancer",
        cluster_ip="10.96.4.4",
        external_addresses=("10.0.3.2",),
        external_traffic_policy="Local",
        ports=(probe.Port(443, "TCP", "https", "web", 30443),),
    )
    assert str(first) == "LoadBalancer n/ingress at 10.96.4.4, outside 10.0.3.2, ports 443/TCP"
    assert second.external_addresses == ()
    assert probe.service(api, "n", "absent") is None


def test_events_are_sorted_by_their_last_occurrence(api: probe.Api, web: WebServer) -> None:
    def event(reason: str, **when: Any) -> dict[str, Any]:
        about = {"kind": "Pod", "name": "p"}
        return {
            "metadata": {},
            "type": "Warning",
            "reason": reason,
            "message": "m",
            "involvedObject": about,
            **when,
        }

    web.replies["/api/v1/namespaces/n/events?limit=500"] = collection(
        event("Late", lastTimestamp="2025-11-24T14:00:02Z", count=4),
        event("New", lastTimestamp=None, eventTime="2025-11-24T14:00:01.123456Z"),
        event(
            "Again",
            eventTime="2025-11-24T13:00:00Z",
            series={"count": 7, "lastObservedTime": "2025-11-24T14:00:03Z"},
        ),
    )
    found = probe.events(api, "n")
    assert [(one.reason, one.count) for one in found] == [("New", 1), ("Late", 4), ("Again", 7)]
    assert str(found[1]) == "14:00:02 Warning Pod/p Late (x4): m"


def test_node_metrics_are_parsed_and_an_unavailable_metrics_api_raises(
    api: probe.Api, web: WebServer
) -> None:
    path = "/apis/metrics.k8s.io/v1beta1/nodes?limit=500"
    web.replies[path] = collection(
        {
            "metadata": {"name": "worker0"},
            "timestamp": "2025-11-24T14:00:00Z",
            "window": "10.05s",
            "usage": {"cpu": "247183091n", "memory": "1258Mi"},
        }
    )
    assert probe.node_metrics(api) == (probe.NodeMetrics("worker0", 0.247183091, 1258 * 2**20),)
    web.replies[path] = (503, b"service unavailable\n")
    with pytest.raises(CannotObserve, match="the metrics of the nodes"):
        probe.node_metrics(api)


def test_lease_holder_and_cluster_identity_are_read(api: probe.Api, web: WebServer) -> None:
    base = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
    web.replies[f"{base}/held"] = (200, {"spec": {"holderIdentity": "controlplane1_3f"}})
    web.replies[f"{base}/free"] = (200, {"spec": {"holderIdentity": ""}})
    assert probe.lease_holder(api, "kube-system", "held") == "controlplane1_3f"
    assert probe.lease_holder(api, "kube-system", "free") == ""
    assert probe.lease_holder(api, "kube-system", "absent") is None
    web.replies[f"{base}/unserved"] = (404, b"404 page not found")  # the group itself is not there
    with pytest.raises(CannotObserve):
        probe.lease_holder(api, "kube-system", "unserved")
    web.replies["/api/v1/namespaces/kube-system"] = (200, {"metadata": {"uid": "f7ed953b"}})
    assert probe.identity(api) == "f7ed953b"
    web.replies["/api/v1/namespaces/kube-system"] = (200, {"metadata": {}})
    with pytest.raises(CannotObserve, match="identity"):
        probe.identity(api)


SERVICE = probe.Service("ingress", "ingress-nginx", "LoadBalancer")
GROUP = "/apis/metallb.io/v1beta1"


def test_address_pools_are_read_with_their_ranges_and_auto_assign_flag(
    api: probe.Api, web: WebServer
) -> None:
    web.replies[f"{GROUP}/ipaddresspools?limit=500"] = collection(
        {"metadata": {"name": "services"}, "spec": {"addresses": ["10.0.3.4-10.0.3.20"]}},
        {"metadata": {"name": "ingress"}, "spec": {"addresses": ["10.0.3.2/32"], "autoAssign": False}},
    )
    assert probe.address_pools(api) == (
        probe.AddressPool("ingress", ("10.0.3.2/32",), auto_assign=False),
        probe.AddressPool("services", ("10.0.3.4-10.0.3.20",)),
    )


def test_pool_ranges_are_parsed_from_cidr_and_range_notation() -> None:
    ends = frozenset({(IPv4Address("10.0.3.2"), IPv4Address("10.0.3.3"))})
    assert probe.AddressPool("a", ("10.0.3.2/31",)).ranges == ends
    assert probe.AddressPool("a", ("10.0.3.2 - 10.0.3.3",)).ranges == ends


def test_l2_advertisements_are_read_with_their_interfaces(api: probe.Api, web: WebServer) -> None:
    web.replies[f"{GROUP}/l2advertisements?limit=500"] = collection(
        {"metadata": {"name": "on-cards"}, "spec": {"interfaces": ["eth0"]}},
        {"metadata": {"name": "anywhere"}},
    )
    assert metallb.advertisements(api) == (Advertisement("anywhere"), Advertisement("on-cards", ("eth0",)))


def announced(node: str, service: str, created: str) -> dict[str, Any]:
    status = {"node": node, "serviceName": service, "serviceNamespace": "ingress-nginx"}
    return {"metadata": {"name": "l2-x", "creationTimestamp": created}, "status": status}


def assigned(node: str, at: str, name: str = "ingress") -> dict[str, Any]:
    return {
        "metadata": {},
        "type": "Normal",
        "reason": "nodeAssigned",
        "message": f'announcing from node "{node}" with protocol "layer2"',
        "involvedObject": {"kind": "Service", "name": name},
        "lastTimestamp": at,
    }


def test_the_announcing_node_is_read_from_the_metallb_status(api: probe.Api, web: WebServer) -> None:
    web.replies[GROUP] = (200, {"kind": "APIResourceList", "resources": [{"name": "servicel2statuses"}]})
    path = f"{GROUP}/servicel2statuses?limit=500"
    moved = announced("worker0", "ingress", "2025-11-24T14:00:00Z")
    moved["metadata"]["labels"] = {"metallb.io/node": "worker1"}  # as 0.15.2 leaves it when worker0 has died
    said = "/api/v1/namespaces/ingress-nginx/events?limit=500"
    web.replies[said] = collection()
    web.replies[path] = collection(moved)
    assert probe.l2_announcer(api, SERVICE) == "worker1"
    web.replies[said] = collection(assigned("worker2", "2025-11-24T14:00:30Z"))
    assert probe.l2_announcer(api, SERVICE) == "worker2"  # it took over while nothing could be written
    moved["metadata"]["managedFields"] = [{"time": "2025-11-24T14:00:40Z"}, {"manager": "without a time"}]
    assert probe.l2_announcer(api, SERVICE) == "worker1"
    web.replies[said] = collection()
    web.replies[path] = collection(
        announced("worker1", "ingress", "2025-11-24T14:00:09Z"),
        announced("worker0", "ingress", "2025-11-24T14:00:00Z"),
        announced("controlplane0", "other", "2025-11-24T15:00:00Z"),
        {"metadata": {"name": "l2-new"}, "status": {}},
    )
    assert probe.l2_announcer(api, SERVICE) == "worker1"
    web.replies[path] = web.replies[said] = collection()
    assert probe.l2_announcer(api, SERVICE) is None


@pytest.mark.parametrize("kind", ["ipaddresspools", "servicel2statuses"])
def test_the_announcing_node_is_read_from_events_if_there_is_no_metallb_status(
    api: probe.Api, web: WebServer, kind: str
) -> None:
    web.replies[GROUP] = (200, {"kind": "APIResourceList", "resources": [{"name": kind}]})
    web.replies[f"{GROUP}/servicel2statuses?limit=500"] = collection()
    web.replies["/api/v1/namespaces/ingress-nginx/events?limit=500"] = collection(
        assigned("worker1", "2025-11-24T14:00:09Z"),
        assigned("worker0", "2025-11-24T14:00:00Z"),
        assigned("worker2", "2025-11-24T14:01:00Z", "other"),
    )
    assert probe.l2_announcer(api, SERVICE) == "worker1"


def test_without_metallb_the_announcer_is_unknown(api: probe.Api, web: WebServer) -> None:
    web.replies[GROUP] = (404, b"404 page not found")
    with pytest.raises(CannotObserve, match="the announcer of ingress-nginx/ingress"):
        probe.l2_announcer(api, SERVICE)


def test_a_slow_response_times_out_and_a_refusal_names_server_and_kubeconfig(
    kubeconfig: Callable[..., Path], here: LocalVantage, talking: Callable[[Talk], int]
) -> None:
    def drip(connection: socket.socket) -> None:
        connection.recv(9999)
        connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 999\r\n\r\n")
        with contextlib.suppress(OSError):
            for _ in range(600):
                connection.sendall(b" ")
                time.sleep(0.1)

    began = time.monotonic()
    dripping = probe.Api(kubeconfig(f"http://127.0.0.1:{talking(drip)}"), here, timeout=0.3)
    assert dripping.request("GET", "/version", what="the version") == TimedOut()
    assert time.monotonic() - began < 30
    file = kubeconfig("http://127.0.0.1:1")
    with pytest.raises(CannotObserve, match=rf"connection refused \(http://127.0.0.1:1, {file}\)"):
        probe.Api(file, here).get("the version", "/version")


def test_api_health_returns_errors_and_timeouts_as_values(
    web: WebServer, kubeconfig: Callable[..., Path], here: LocalVantage, talking: Callable[[Talk], int]
) -> None:
    file = kubeconfig(web.url)
    web.replies["/readyz"] = (200, b"ok")
    assert probe.api_health(here, file) == probe.ApiHealth(answering=True, outcome=probe.HttpStatus(200))
    web.replies["/readyz"] = (500, b"[+]ping ok\n[-]etcd failed: reason withheld\nreadyz check failed")
    sick = probe.api_health(here, file)
    assert sick == probe.ApiHealth(answering=False, outcome=probe.HttpStatus(500))
    assert "[-]etcd failed" in str(sick)
    web.replies["/readyz"] = (403, {"kind": "Status", "message": "forbidden: User x"})
    assert "HTTP 403: forbidden (403): forbidden: User x" in str(probe.api_health(here, file))
    refused = probe.ApiHealth(answering=False, outcome=Refused())
    assert probe.api_health(here, file, "127.0.0.1:1") == refused
    assert str(refused) == "the API does not answer: connection refused"
    silent = talking(lambda connection: connection.recv(9999) and connection.recv(1))
    hung = probe.api_health(here, file, f"127.0.0.1:{silent}", timeout=0.3)
    assert hung == probe.ApiHealth(answering=False, outcome=TimedOut())
    with pytest.raises(CannotObserve):
        probe.api_health(NamespaceVantage("the VPS", "cs-probes-no-such"), file)


def test_an_address_without_a_port_uses_the_port_from_the_kubeconfig(
    kubeconfig: Callable[..., Path], here: LocalVantage
) -> None:
    file = kubeconfig("https://10.0.3.1:6443")
    assert probe.Api(file, here).server == "https://10.0.3.1:6443"
    assert probe.Api(file, here, address="10.0.1.2").server == "https://10.0.1.2:6443"
    assert probe.Api(file, here, address="10.0.1.2:8443").server == "https://10.0.1.2:8443"


@pytest.mark.parametrize(("aborted", "outcome"), [(2, probe.Written), (3, Truncated)])
def test_an_aborted_write_is_sent_again(
    web: WebServer, kubeconfig: Callable[..., Path], here: LocalVantage, aborted: int, outcome: type
) -> None:
    def answer(body: object) -> object:
        if len(web.asked) <= aborted:
            raise ConnectionAbortedError
        return body

    web.replies["/apis/coordination.k8s.io/v1/namespaces/n/leases/l?timeout=9s"] = (200, answer)
    assert isinstance(probe.can_write(here, kubeconfig(web.url), namespace="n", name="l"), outcome)


def test_a_write_succeeds_only_if_the_response_has_the_written_value(
    web: WebServer, kubeconfig: Callable[..., Path], here: LocalVantage
) -> None:
    file = kubeconfig(web.url)
    path = "/apis/coordination.k8s.io/v1/namespaces/n/leases/l?timeout=9s"

    def write() -> object:
        return probe.can_write(here, file, namespace="n", name="l")

    web.replies[path] = (200, lambda body: body)  # the Lease, as patched
    assert write() == probe.Written()
    method, _, headers, body = web.asked[-1]
    assert (method, headers["Content-Type"]) == ("PATCH", "application/merge-patch+json")
    web.replies[path] = (200, body)
    assert write() == probe.WriteRefused(200)  # an earlier value
    web.replies[path] = (500, {"kind": "Status", "message": "etcdserver: request timed out"})
    refused = write()
    assert refused == probe.WriteRefused(500)
    assert str(refused) == "write refused: error (500): etcdserver: request timed out"
    web.replies[path] = (403, {"kind": "Status", "message": "leases is forbidden"})
    with pytest.raises(CannotObserve, match="can write from here: forbidden"):
        write()
    del web.replies[path]
    with pytest.raises(CannotObserve, match="not found"):
        write()
    assert probe.can_write(here, file, "127.0.0.1:1", namespace="n", name="l") == Refused()


def test_each_request_opens_a_new_connection_if_reuse_is_disabled(api: probe.Api, web: WebServer) -> None:
    dialled: list[int] = []

    class Counting(LocalVantage):
        def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
            dialled.append(port)
            return LocalVantage.dial(self, host, port, timeout=timeout)

    from clusterspec.probes.network.pools import dial_from  # noqa: PLC0415

    dial_from(api.client.rest_client.pool_manager, Counting("the workstation"), reuse=False)
    web.replies["/api/v1/nodes?limit=500"] = collection()
    probe.nodes(api)
    probe.nodes(api)
    assert dialled == [web.port, web.port]
