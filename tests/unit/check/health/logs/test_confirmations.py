"""An error in a log is a warning; it is a problem if an object confirms it."""

import json

import pytest

from clusterspec.check import health
from clusterspec.check.health.access import rights
from clusterspec.check.health.logs import errors
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ended, said
from tests.unit.check.health.rawlogs import log, with_log

NO_NAME = "ERROR dial tcp: lookup cache on 10.96.0.10:53: no such host"
REFUSED = "ERROR java.net.ConnectException: Connection refused"
TRACES = 'level=error msg="traces export: dial tcp [::1]:4318: connect: connection refused"'
EVERY_TEN_SECONDS = range(5, 130, 10)


def shop(status=READY, app=None, **variables):
    site = Site("shop")
    site.workload("store", READY)
    site.service("store")
    env = [{"name": name, "value": value} for name, value in variables.items()]
    site.workload("web", status, app={"env": env, **(app or {})})
    return site


def causes(site, *given):
    snapshot = health.from_json(health.to_json(with_log(site, log(*given))))
    return [
        (str(root.finding.object), root.finding.reason, root.finding.level)
        for root in health.find_root_causes(snapshot)
    ]


def of_web(reason, level="warning"):
    return [("Deployment shop/web", reason, level)]


@pytest.mark.parametrize(
    ("text", "level"),
    [
        (NO_NAME, "warning"),
        (NO_NAME.replace("cache", "cache.shop.svc.cluster.local"), "problem"),
        ("ERROR dial tcp store:80: connection refused", "warning"),
    ],
)
def test_a_connection_error_is_a_problem_only_if_the_named_service_is_certainly_absent(text, level):
    assert causes(shop(), text) == of_web("CannotConnect", level)


def test_a_connection_error_is_a_problem_if_the_service_has_no_pods():
    site = shop()
    site.workload("queue", replicas=0)
    site.service("queue")
    found = health.list_confirmed_findings(with_log(site, log("ERROR dial tcp queue:80: connection refused")))
    assert [finding.level for finding in found if finding.reason == "CannotConnect"] == ["problem"]


@pytest.mark.parametrize(("ready_for", "level"), [(600, "problem"), (2, "warning")])
def test_a_log_error_is_a_problem_if_a_probe_fails_after_startup(ready_for, level):
    site = shop({**READY, **said("Ready", "True", since=ready_for)})
    site.item("Deployment")["status"]["readyReplicas"] = 1
    site.warn("Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 500")
    found = health.list_confirmed_findings(with_log(site, log("ERROR the queue is gone")))
    assert [finding.level for finding in found if finding.reason == "ErrorLogged"] == [level]


def test_a_recent_log_error_is_a_problem_when_tracing_a_failed_request():
    snapshot = with_log(shop(), log("ERROR the queue is gone", [5]))
    assert errors.find_last_logged_errors(snapshot, health.Ref("Pod", "shop", "web-0")).level == "problem"


@pytest.mark.parametrize(
    ("probe", "text", "counts"),
    [
        ({"tcpSocket": {"port": 9090}}, "ERROR invalid packet header", False),
        ({"tcpSocket": {"port": 9090}, "periodSeconds": 2}, "ERROR invalid packet header", True),
        ({"tcpSocket": {"port": 9090}}, "ERROR the queue is gone", True),
        ({"httpGet": {"port": 9090}}, "ERROR invalid packet header", True),
        ({"exec": {"command": ["ping"]}}, "ERROR login of root@localhost failed", False),
    ],
)
def test_an_error_caused_by_a_periodic_probe_is_ignored(probe, text, counts):
    assert (
        causes(shop(app={"livenessProbe": probe}), text, EVERY_TEN_SECONDS) == of_web("ErrorLogged") * counts
    )


def test_an_error_logged_with_a_periodic_node_connection_is_ignored():
    visits = [(age, "New connection from 10.42.0.1:52062 on port 8883.") for age in EVERY_TEN_SECONDS]
    assert causes(shop(), "OpenSSL Error[0]: wrong version number", EVERY_TEN_SECONDS, visits) == []


@pytest.mark.parametrize(
    ("text", "variables", "counts"),
    [
        (TRACES, {}, False),
        (TRACES, {"COLLECTOR": "http://localhost:4318"}, True),
        ("ERROR dial tcp 127.0.0.1:5432: connection refused", {}, True),
    ],
)
def test_a_telemetry_error_on_localhost_counts_only_if_the_endpoint_is_configured(text, variables, counts):
    assert causes(shop(**variables), text) == of_web("CannotConnect") * counts


@pytest.mark.parametrize(
    "variables", [{"CACHE_ADDR": "cache:6379"}, {"CACHE": "cache:6379"}, {"CACHE_HOST": "cache"}]
)
def test_an_unresolvable_short_name_from_a_variable_is_reported_as_a_missing_service(variables):
    assert causes(shop(**variables), NO_NAME) == [("Service shop/cache", "NotFound", "problem")]


def test_a_user_and_password_pair_is_not_stored_as_host_and_port():
    assert "12345" not in json.dumps(health.to_json(with_log(shop(LOGIN="admin:12345"), log(NO_NAME))))


@pytest.mark.parametrize(
    ("variables", "counts"),
    [
        ({"STORE_ADDR": "store:81"}, True),
        ({"DB_HOST": "store", "DB_PORT": "81"}, True),
        ({"DB_HOST": "store", "DB_PORT": "80"}, False),
        ({"DB_HOST": "store", "PORT": "81"}, False),
    ],
)
def test_a_wrong_port_that_no_log_confirms_is_a_warning(variables, counts):
    assert causes(shop(**variables), "served") == of_web("ServicePortNotFound") * counts


@pytest.mark.parametrize("status", [READY, ended()], ids=["ready", "crashing"])
@pytest.mark.parametrize(
    "values",
    [{"DB_HOST": "store", "DB_PORT": "33061"}, {"DB": "mysql://shop:opensesame@store.shop.svc:33061/shop"}],
)
def test_a_wrong_port_in_a_secret_explains_a_refused_connection(status, values):
    site = shop(status, app={"envFrom": [{"secretRef": {"name": "login"}}]})
    site.add("Secret", "login", stringData=values)
    assert causes(site, REFUSED) == [("Secret shop/login", "ServicePortNotFound", "problem")]
    saved = json.dumps(health.to_json(with_log(site, log(REFUSED))))
    assert ("33061" in saved, "opensesame" in saved) == (False, False)


@pytest.mark.parametrize(
    ("resources", "known", "answer"),
    [(["pods"], True, "confirmed"), (["secrets"], True, "granted"), (["pods"], False, "unknown")],
)
def test_a_logged_rbac_denial_is_verified_against_the_roles(resources, known, answer):
    site = Site("shop")
    site.add("Role", "reader", rules=[{"apiGroups": [""], "resources": resources, "verbs": ["list"]}])
    subjects = [{"kind": "ServiceAccount", "name": "web"}]
    site.add("RoleBinding", "reader", subjects=subjects, roleRef={"kind": "Role", "name": "reader"})
    site.item("Role")["apiVersion"] = site.item("RoleBinding")["apiVersion"]
    kinds = ["Role", "RoleBinding", *(["ClusterRole", "ClusterRoleBinding"] if known else [])]
    snapshot = health.snapshot_from_objects(site.items, complete={kind: ["*"] for kind in kinds})
    line = 'User "system:serviceaccount:shop:web" cannot list resource "secrets" in API group ""'
    line += ' in the namespace "shop"'
    assert rights.verify_denial(snapshot, json.dumps(line)) == answer


def test_custom_name_servers_are_a_possible_cause_of_a_failed_lookup():
    site = Site("shop")
    site.workload("web", READY, dnsPolicy="None", dnsConfig={"nameservers": ["192.0.2.53"]})
    (finding,) = health.list_confirmed_findings(with_log(site, log(NO_NAME)))
    assert "possible cause: the pod queries its own name servers 192.0.2.53" in finding.message
