"""Workloads that fail together have one cause, which is named only on evidence."""

import pytest

from tests.apiserver import failures
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended
from tests.unit.check.health.examples.workloads.availability import (
    TOO_MANY_CONNECTIONS,
    clients_of_a_database,
    starved,
)
from tests.unit.check.health.verdicts import names, only_cause

MYSQL, UNKNOWN = ["Deployment shop/mysql: ClientsRefused"], ["Namespace shop: ClientsRefused"]
PLAIN = "Caused by: java.sql.SQLNonTransientConnectionException: Too many connections"


@pytest.mark.parametrize(
    ("log", "count", "named"),
    [
        (TOO_MANY_CONNECTIONS, 3, MYSQL),
        ("Caused by: java.sql.SQLException: Access denied for user 'ts'@'10.1.0.7'", 4, MYSQL),
        (f"ERROR cannot leave http://registry:80\n{PLAIN}", 3, MYSQL),
        ("Error: GET http://registry/v1: 401 Unauthorized", 3, ["Deployment shop/registry: ClientsRefused"]),
        ("FATAL: sorry, too many clients already", 3, UNKNOWN),
        ("joined the registry, using mysql\nError: 401 Unauthorized", 3, UNKNOWN),
        ("Error: mysql://db.example.org:3306: Too many connections", 3, UNKNOWN),
        (TOO_MANY_CONNECTIONS, 2, None),
        ("mysql driver: error: too many open files", 3, None),
    ],
)
def test_clients_that_fail_with_the_same_refusal_are_grouped_into_one_cause(log, count, named):
    site = Site("shop")
    clients_of_a_database(site, ended(), log, count)
    assert names(site) == (named or [f"Deployment shop/client{n}: CrashLoopBackOff" for n in range(count)])


def clients_of_the_registry(status):
    site = Site("shop")
    site.workload("registry", READY)
    site.service("registry")
    site.log(PLAIN, pod="registry-0")
    for name in ("orders", "billing", "stock"):
        site.workload(name, status, app={"env": [{"name": "REGISTRY", "value": "http://registry"}]})
    return site


def test_another_refused_client_is_not_blamed_as_the_server():
    cause = only_cause(clients_of_the_registry(ended(message=PLAIN)))
    assert "registry" not in f"{cause} {cause.remediation}"


@pytest.mark.parametrize("logs_it", [True, False])
def test_an_unreferenced_server_is_only_a_suspect_unless_it_logs_the_refusal(logs_it):
    site = clients_of_the_registry(ended(message=PLAIN))
    site.workload("store", READY, app={"image": "example.org/mariadb:11"})
    site.service("store")
    site.log("[Warning] Too many connections" if logs_it else "ready for connections", pod="store-0")
    cause = only_cause(site)
    assert str(cause.object) == ("Deployment shop/store" if logs_it else "Namespace shop")
    assert ("(suspect: Deployment shop/store)" in cause.message) != logs_it


def test_different_refusals_are_not_grouped():
    site = Site("shop")
    for name, error in enumerate((PLAIN, "FATAL: too many clients already", "Error: 401 Unauthorized")):
        site.workload(f"client{name}", ended(message=error))
    assert len(names(site)) == 3


def on_a_node(**options):
    site = Site("shop")
    failures.node(site, "east")
    starved(site, **options)
    return site


def test_a_starved_node_is_not_blamed_for_a_container_with_its_own_error():
    site = on_a_node()
    site.workload("wiki", ended(message="fatal: no such table"), nodeName="east")
    site.workload("far", ended(137), nodeName="west")
    assert names(site) == [
        "Node east: NodeStarved",
        "Deployment shop/far: CrashLoopBackOff",
        "Deployment shop/wiki: CrashLoopBackOff",
    ]


@pytest.mark.parametrize(
    ("sign", "named"),
    [("", ""), ("event", "NodeStarved"), ("True", "MemoryPressure"), ("False", "NodeStarved")],
)
def test_killed_containers_are_grouped_only_on_evidence_of_node_memory_shortage(sign, named):
    site = on_a_node(limit={"memory": "1Gi"})
    site.workload("third", ended(137), nodeName="east")
    if sign == "event":
        site.warn("SystemOOM", "System OOM encountered, victim process: java", "Node", "east")
    elif sign:
        pressure = {"type": "MemoryPressure", "status": sign, "lastTransitionTime": ago(100)}
        site.item("Node")["status"]["conditions"].append(pressure)
    if named:
        assert names(site) == [f"Node east: {named}", "Deployment shop/cache: OOMKilled"]
    else:
        assert len(names(site)) == 4


def test_a_lost_node_is_reported_with_its_last_warnings_regardless_of_age():
    site = Site("shop")
    failures.node(site, "east", "Unknown")
    site.item("Node")["status"]["conditions"][0]["lastTransitionTime"] = ago(86400)
    for reason, before in (("InvalidDiskCapacity", 90000), ("SystemOOM", 48), ("ContainerGCFailed", 20)):
        site.warn(reason, "details", "Node", "east")
        site.item("Event")["lastTimestamp"] = ago(86400 + before)
    cause = only_cause(site)
    assert cause.message.endswith("it warned of SystemOOM: details")
    assert [quote.text for quote in cause.evidence[1:]] == [
        "SystemOOM: details",
        "ContainerGCFailed: details",
    ]


@pytest.mark.parametrize(
    ("error", "blamed"),
    [
        ("Error: connection refused", True),
        ("Error: GET https://pay.example.net/v1: connection refused", False),
    ],
)
def test_a_broken_dependency_is_not_blamed_for_an_error_about_an_external_host(error, blamed):
    site = Site("shop")
    site.workload("cache", ended(137))
    site.service("cache")
    site.workload("web", ended(), app={"env": [{"name": "CACHE", "value": "http://cache"}]})
    site.log(error)
    assert ("Deployment shop/web: CrashLoopBackOff" not in names(site)) == blamed
