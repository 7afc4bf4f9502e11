"""Cilium's agents, endpoints and responders: each failure, and the healthy state that looks most like it."""

import json
from types import SimpleNamespace

import pytest

from clusterspec.probes.network import cilium, cilium_mesh
from clusterspec.probes.network.cilium import Agents
from clusterspec.probes.network.cilium_mesh import Responder
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed
from tests.unit.probes.listings import item, named

HEALTHY = {
    "cilium": {"state": "Ok", "msg": "1.20.2"},
    "kvstore": {"state": "Disabled"},
    "kubernetes": {"state": "Ok"},
    "kube-proxy-replacement": {"mode": "True"},
    "routing": {"inter-host-routing-mode": "Native"},
    "attach-mode": "tcx",
    "controllers": [{"name": "sync-host-ips", "status": {"success-count": 3}}],
}
DAEMONSET = item(
    "DaemonSet", "cilium", "kube-system", spec={"selector": {"matchLabels": {"k8s-app": "cilium"}}}
)
NODES = [item("Node", name, "", spec={}, status={}) for name in "ab"]


def cluster(*objects):
    def of(plural):
        return [one for one in objects if f"{one['kind'].lower()}s" == plural]

    def listed(_what, path, **selectors):
        key, _, value = selectors.get("labelSelector", "").partition("=")
        found = of(path.rpartition("/")[2])
        return [one for one in found if not key or one["metadata"].get("labels", {}).get(key) == value]

    def get(_what, path, **_):
        *_, plural, name = path.split("/")
        return next((one for one in of(plural) if one["metadata"]["name"] == name), None)

    return SimpleNamespace(list=listed, get=get)


def pod(name, on="a", *, ready=True, metadata=(), **spec):
    conditions = [{"type": "Ready", "status": str(ready)}]
    status = {"phase": "Running", "podIP": "192.0.2.9", "conditions": conditions}
    return item("Pod", name, "kube-system", metadata, spec={"nodeName": on, **spec}, status=status)


def agent(on, **more):
    return pod(f"cilium-{on}", on, metadata={"labels": {"k8s-app": "cilium"}}, **more)


def agents(*objects, a=HEALTHY, b=HEALTHY):
    """The agents on the nodes a and b, with their answers."""

    def enter(_namespace, name, _container):
        answer = {"cilium-a": a, "cilium-b": b}[name]
        done = answer if isinstance(answer, Completed) else Completed((), 0, json.dumps(answer), "")
        return SimpleNamespace(name=name, run=lambda *_, **__: done)

    return Agents(cluster(*NODES, *(objects or BOTH)), "kube-system", "cilium", enter)


BOTH = (DAEMONSET, agent("a"), agent("b"))


def failing(times):
    return [
        {"name": "sync", "status": {"consecutive-failure-count": times, "last-failure-msg": "map is full"}}
    ]


@pytest.mark.parametrize(
    ("change", "reason", "says"),
    [
        (
            {"kubernetes": {"state": "Failure", "msg": "connection refused"}},
            "ComponentFailing",
            "connection refused",
        ),
        ({"cni-file": {"state": "Warning", "msg": "read-only"}}, "ComponentFailing", "cni-file: Warning"),
        ({"stale": {"kubernetes": "2026-01-02T00:00:00Z"}}, "ComponentFailing", "has not responded"),
        ({"controllers": failing(3)}, "ControllerFailing", "sync: map is full"),
    ],
)
def test_an_unhealthy_agent_is_reported_with_its_error(change, reason, says):
    (found,) = cilium.find_unhealthy_agents(agents(b=HEALTHY | change))
    assert (found.object, found.reason) == ("Pod kube-system/cilium-b", reason)
    assert says in found.message


@pytest.mark.parametrize("change", [{}, {"controllers": failing(2)}, {"hubble": {"state": "Warning"}}])
def test_harmless_agent_warnings_are_not_reported(change):
    assert named(cilium.find_unhealthy_agents(agents(b=HEALTHY | change))) == []


def test_an_empty_status_is_not_healthy():
    assert named(cilium.find_unhealthy_agents(agents(b={}))) == ["Pod kube-system/cilium-b: ComponentFailing"]


def test_agent_status_is_unknown_if_the_status_command_fails():
    with pytest.raises(CannotObserve, match="cilium-dbg: not found"):
        list(
            cilium.find_unhealthy_agents(
                agents(b=Completed(("cilium-dbg",), 127, "", "cilium-dbg: not found"))
            )
        )


@pytest.mark.parametrize(
    ("objects", "found"),
    [
        ((agent("a"),), "DaemonSet kube-system/cilium: NotFound"),
        ((DAEMONSET, agent("a"), pod("cilium-envoy-b", "b")), "Node b: NoAgent"),
        ((DAEMONSET, agent("a"), agent("b", ready=False)), "Pod kube-system/cilium-b: AgentNotReady"),
    ],
)
def test_a_node_without_a_ready_agent_is_reported(objects, found):
    assert named(cilium.find_unhealthy_agents(agents(*objects))) == [found]


@pytest.mark.parametrize(("ready", "found"), [(0, ["Deployment kube-system/operator: NoOperator"]), (1, [])])
def test_operator_is_reported_only_if_no_replica_is_ready(ready, found):
    operator = item(
        "Deployment", "operator", "kube-system", spec={"replicas": 2}, status={"readyReplicas": ready}
    )
    assert named(cilium.check_operator(cluster(operator), "kube-system", "operator")) == found


def endpoint(name, address="192.0.2.9", state="ready"):
    status = {"state": state, "networking": {"addressing": [{"ipv4": address, "ipv6": "fd00::9"}]}}
    return item("CiliumEndpoint", name, "kube-system", status=status)


def test_a_pod_with_a_missing_stale_or_unready_endpoint_is_reported():
    found = cluster(
        *map(pod, ("managed", "unmanaged", "moved", "waiting")),
        pod("of-the-node", hostNetwork=True),
        pod("ending", metadata={"deletionTimestamp": "2026-01-02T00:00:00Z"}),
        *(
            endpoint("managed"),
            endpoint("moved", "192.0.2.8"),
            endpoint("waiting", state="waiting-for-identity"),
        ),
    )
    assert named(cilium.find_unmanaged_pods(found)) == [
        "Pod kube-system/unmanaged: NoEndpoint",
        "Pod kube-system/moved: StaleEndpoint",
        "Pod kube-system/waiting: EndpointNotReady",
    ]


def test_running_kube_proxy_and_an_agent_that_does_not_replace_it_are_reported():
    assert named(cilium.check_kube_proxy_replacement(agents())) == []
    mixed = agents(*BOTH, pod("kube-proxy-x"), b=HEALTHY | {"kube-proxy-replacement": {"mode": "False"}})
    assert named(cilium.check_kube_proxy_replacement(mixed)) == [
        "Pod kube-system/kube-proxy-x: KubeProxyRuns",
        "Node b: KubeProxyNotReplaced",
    ]
    assert next(cilium.check_kube_proxy_replacement(mixed)).remediation.startswith("Keep kube-proxy until")
    (needless,) = cilium.check_kube_proxy_replacement(agents(*BOTH, pod("kube-proxy-x")))
    assert needless.remediation.startswith("Remove kube-proxy")


@pytest.mark.parametrize(
    ("owners", "advice"), [([{"kind": "ReplicaSet"}], "Delete the pod"), ([], "Save the")]
)
def test_deleting_an_unmanaged_pod_is_advised_only_if_it_has_an_owner(owners, advice):
    (found,) = cilium.find_unmanaged_pods(cluster(pod("unmanaged", metadata={"ownerReferences": owners})))
    assert found.remediation.startswith(advice)


def service(name, address, *balanced, metadata=()):
    spec, status = {"clusterIP": address, "ports": [{"port": 80}]}, {"loadBalancer": {"ingress": balanced}}
    return item("Service", name, "shop", metadata, spec=spec, status=status)


def test_a_service_address_that_an_agent_does_not_translate_is_reported():
    wanted = cilium.map_service_frontends(
        cluster(
            service(
                "web",
                "10.96.0.5",
                {"ip": "192.0.2.1"},
                {"hostname": "lb.example"},
                {"ip": "192.0.2.2", "ipMode": "Proxy"},
            ),
            service("headless", "None"),
            service(
                "foreign",
                "10.96.0.6",
                metadata={"labels": {"service.kubernetes.io/service-proxy-name": "other"}},
            ),
        )
    )
    assert wanted == {("10.96.0.5", 80): "shop/web", ("192.0.2.1", 80): "shop/web"}
    every = [{"status": {"realized": {"frontend-address": {"ip": ip, "port": port}}}} for ip, port in wanted]
    (found,) = cilium.find_untranslated_services(agents(a=every, b=every[:1]), wanted)
    assert str(found) == "Node b: ServiceNotTranslated: its agent does not translate shop/web at 192.0.2.1:80"


def test_health_responders_are_listed_from_cilium_nodes():
    addresses = [("InternalIP", "fd00::1"), ("InternalIP", "192.0.2.1"), ("CiliumInternalIP", "10.0.0.1")]
    spec = {"addresses": [{"type": kind, "ip": ip} for kind, ip in addresses], "health": {"ipv4": "10.0.0.7"}}
    found = cilium_mesh.list_health_responders(cluster(item("CiliumNode", "a", "", spec=spec)))
    assert list(map(str, found)) == ["a at 192.0.2.1", "the pods of a at 10.0.0.7"]


def test_responder_check_is_unknown_if_its_command_is_killed():
    place = SimpleNamespace(name="a", run=lambda *_, **__: Completed(("sh",), 137, "", ""))
    with pytest.raises(CannotObserve):
        cilium_mesh.find_unreachable_responders(place, [Responder("b", "127.0.0.1", of_pods=True)])


def test_a_node_is_blamed_if_several_peers_cannot_reach_it_and_otherwise_the_caller():
    lost = {Responder("c", "10.0.2.7", of_pods=True): "no answer"}
    assert named(cilium_mesh.attribute_failures({"a": lost, "b": lost, "c": {}})) == ["Node c: Unreachable"]
    assert named(cilium_mesh.attribute_failures({"a": lost, "b": {}, "c": {}})) == ["Node a: PeerUnreachable"]
    assert named(cilium_mesh.attribute_failures({"a": lost, "c": {}})) == ["Node a: PeerUnreachable"]
