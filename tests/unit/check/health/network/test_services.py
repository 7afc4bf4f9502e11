"""Services: their addresses, their ports, and workloads at zero behind them."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.check.health.settings.expectations import Expectations
from tests.apiserver.objects import READY, unschedulable
from tests.apiserver.site import Site, ago, running, said

EMPTY = ", and no free address is left in IPAddressPool shop/{}"


@pytest.mark.parametrize(
    ("asks_for", "free", "more"),
    [
        (None, {"common": 0, "reserved": 3}, EMPTY.format("common")),
        (None, {"common": 1, "reserved": 0}, ""),
        ("reserved", {"common": 1, "reserved": 0}, EMPTY.format("reserved")),
        ("reserved", {"common": 0, "reserved": None}, ""),
        ("absent", {"common": 0}, ""),
    ],
)
def test_only_exhausted_pools_that_could_serve_the_service_are_mentioned(asks_for, free, more):
    site = Site("shop")
    for name, left in free.items():
        status = None if left is None else {"availableIPv4": left, "availableIPv6": 0}
        site.add("IPAddressPool", name, status, spec={"autoAssign": name == "common"})["apiVersion"] = (
            "metallb.io/v1beta1"
        )
    notes = {"metallb.io/address-pool": asks_for} if asks_for else {}
    site.add(
        "Service",
        "web",
        metadata={"annotations": notes, "creationTimestamp": ago(600)},
        spec={"type": "LoadBalancer"},
    )
    site.warn("Other", "it marks the present", "Pod", "other")
    found = [
        one.message
        for one in health.list_confirmed_findings(health.snapshot_from_objects(site.items))
        if one.reason == "NoAddress"
    ]
    assert found == [f"no load balancer has given it an address{more}"]


def reported(site, **expectations):
    snapshot = health.snapshot_from_objects(site.items, site.logs, taken=datetime.now(UTC))
    return health.list_confirmed_findings(snapshot.with_expectations(Expectations(**expectations)))


def verdicts(site, **expectations):
    return [
        f"{found.level} {found.reason}"
        for found in reported(site, **expectations)
        if found.check == "services"
    ]


def test_a_service_without_an_address_quotes_its_own_condition():
    site = Site("shop")
    status = said("cilium.io/IPAMRequestSatisfied", "False", "no_pool", "no pool contains 192.0.2.7")
    site.add("Service", "web", status, spec={"type": "LoadBalancer"})
    (found,) = reported(site)
    assert found.message == "no load balancer has given it an address: no pool contains 192.0.2.7"


def test_on_k3s_a_missing_address_is_traced_to_the_svclb_daemon_set():
    site = Site("shop")
    site.add("Service", "web", spec={"type": "LoadBalancer"})
    site.workload("svclb-web", unschedulable("0/1 nodes are available: 1 node(s) didn't have free ports"))
    prefix = "svccontroller.k3s.cattle.io"
    balancer = site.item("Deployment")
    balancer.update(kind="DaemonSet", status={"desiredNumberScheduled": 1})
    balancer["metadata"]["labels"] = {f"{prefix}/svcname": "web", f"{prefix}/svcnamespace": "shop"}
    site.item("Pod")["metadata"].update(site.owned("DaemonSet", "svclb-web"))
    (cause,) = health.find_root_causes(health.snapshot_from_objects(site.items))
    assert str(cause.finding.object) == "DaemonSet shop/svclb-web"
    assert [found.reason for found in cause.symptoms] == ["NoAddress"]


def test_a_pod_with_an_outdated_label_is_reported_with_that_label():
    site = Site("shop")
    site.workload("web", READY)
    site.service(version="v1")
    site.item("Pod")["metadata"]["labels"] = {"app": "web", "version": "v0"}
    (found,) = reported(site)
    assert found.message == (
        "it selects the template of Deployment shop/web, but the running pod web-0 has version=v0 instead of v1"
    )


def at_zero():
    site = Site("shop")
    site.workload("other", READY)
    site.workload("web", replicas=0)
    site.service()
    return site


@pytest.mark.parametrize(
    ("kind", "spec", "ready", "found"),
    [
        ("ScaledObject", {}, "True", []),
        ("ScaledObject", {"minReplicaCount": 2, "idleReplicaCount": 0}, "True", []),
        ("ScaledObject", {"minReplicaCount": 1}, "True", ["problem NoReadyEndpoints"]),
        ("ScaledObject", {}, "False", ["problem NoReadyEndpoints"]),
        ("HorizontalPodAutoscaler", {"minReplicas": 0}, "True", []),
        ("HorizontalPodAutoscaler", {}, "True", ["problem NoReadyEndpoints"]),
    ],
)
def test_zero_replicas_are_accepted_if_a_working_autoscaler_allows_them(kind, spec, ready, found):
    site = at_zero()
    site.ingress()
    site.add(kind, "web", said("Ready", ready), spec={"scaleTargetRef": {"name": "web"}, **spec})
    assert verdicts(site) == found


def test_zero_replicas_are_accepted_if_declared_idle_or_started_on_demand():
    site = at_zero()
    site.ingress()
    assert verdicts(site) == ["problem NoReadyEndpoints"]
    assert verdicts(site, idle_workloads=("shop/web",)) == []
    site.item("Deployment")["metadata"]["labels"] = {"sablier.enable": "true"}
    assert verdicts(site) == []


@pytest.mark.parametrize(
    ("error", "level", "suspect"),
    [
        ("", "warning", False),
        ("ERROR cannot parse the web form", "warning", False),
        ("ERROR connect to 10.1.2.3:80: connection refused", "warning", True),
        ("ERROR No instances available for web", "problem", False),
    ],
)
def test_an_unreferenced_service_at_zero_replicas_is_rated_by_client_errors(error, level, suspect):
    site = at_zero()
    site.log("", pod="other-0", errors=error and f"{ago(5)} {error}")
    (found,) = (found for found in reported(site) if found.check == "services")
    assert (found.level, found.suspect) == (level, suspect)


@pytest.mark.parametrize(
    ("app", "found"),
    [
        ({}, ["problem TargetPortNotFound"]),
        ({"ports": [{"containerPort": 9090, "name": "metrics"}]}, []),
        ({"readinessProbe": {"tcpSocket": {"port": 8080}}}, []),
        ({"envFrom": [{"configMapRef": {"name": "not-in-the-file"}}]}, []),
    ],
)
def test_an_undeclared_target_port_is_a_problem_only_if_nothing_else_could_open_it(app, found):
    site = Site("shop")
    site.workload("web", READY, app=app)
    site.service(target=8080)
    assert verdicts(site) == found


def test_a_second_service_on_an_undeclared_port_is_only_a_warning():
    site = Site("shop")
    site.workload("web", READY)
    site.service()
    site.add("Service", "sync", spec={"selector": {"app": "web"}, "ports": [{"port": 22000}]})
    assert verdicts(site) == ["warning TargetPortNotFound"]


def test_a_protocol_mismatch_is_reported_with_both_protocols():
    site = Site("shop")
    site.workload("web", READY)
    site.service(target=9090)["spec"]["ports"][0]["protocol"] = "UDP"
    (found,) = reported(site)
    assert found.message == (
        "its port 80 has the protocol UDP, but the pods of Deployment shop/web have port 9090 only for TCP"
    )


@pytest.mark.parametrize(("optional", "found"), [((), ["problem NoReadyEndpoints"]), (("laptop",), [])])
def test_a_service_whose_pods_are_on_an_offline_optional_node_is_not_reported(optional, found):
    site = Site("shop")
    site.add("Node", "laptop", said("Ready", "Unknown"))
    site.workload("web", running(3600), nodeName="laptop")
    site.service()
    assert verdicts(site, optional_nodes=optional) == found


@pytest.mark.parametrize(("name", "exposed"), [("http", "8080 (http)"), ("8080", "8080"), (None, "8080")])
def test_a_named_port_is_listed_once(name, exposed):
    site = Site("shop")
    site.workload("web", READY)
    site.service(target=9999)["spec"]["ports"][0].update(port=8080, name=name)
    site.ingress()
    messages = {
        finding.reason: finding.message
        for finding in health.list_confirmed_findings(health.snapshot_from_objects(site.items))
    }
    assert messages["ServicePortNotFound"].endswith(f"port 80, but Service shop/web only exposes {exposed}")
    assert messages["TargetPortNotFound"].endswith("which only expose 9090 (http)")
