"""The ways in which a Service is not reached although it has ready pods, and what is said of one without any."""

import json
from datetime import date

import pytest

from clusterspec.check.health.scenarios import results as judging
from clusterspec.check.health.scenarios.definitions import SCENARIOS
from clusterspec.cli import main
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended, said
from tests.unit.check.health.examples.network.services import corefile, endpoint_slice, local_only
from tests.unit.check.health.verdicts import taken


def reported(site):
    """What all scenarios of a check say, by object and reason."""
    snapshot = taken(site)
    results = [judging.evaluate_scenario(snapshot, check, (), date.min) for check in SCENARIOS]
    return {
        f"{'warning' if finding.warning else 'problem'} {finding.object}: {finding.reason}": finding
        for result in results
        for finding in (*result.open, *result.warnings)
    }


def repeated(error):
    return "\n".join(f"{ago(seconds)} ERROR {error}" for seconds in (600, 40, 20))


@pytest.mark.parametrize(
    ("ports", "own_service", "more", "said"),
    [
        ([{"containerPort": 8082}], True, {}, ["problem"]),
        ([{"containerPort": 8082}], False, {}, ["warning"]),
        ([], False, {}, ["warning"]),
        ([{"containerPort": 9090}], True, {}, []),
        ([{"containerPort": 8082}], True, {"clusterIP": "None"}, []),
    ],
)
def test_a_too_wide_selector_is_reported_even_if_nothing_references_the_service(
    ports, own_service, more, said
):
    site = Site("shop")
    site.workload("web", READY)
    site.workload("search", READY, app={"ports": ports})
    site.service(target=9090)["spec"].update(selector={"version": "v1"}, **more)
    if own_service:
        site.service("search", ports[0]["containerPort"])
    assert [*reported(site)] == [f"{level} Service shop/web: SelectorTooWide" for level in said]


def test_a_canary_without_the_metrics_port_is_not_reported():
    site = Site("shop")
    site.workload("web", READY, app={"ports": [{"containerPort": 9090}, {"containerPort": 9100}]})
    site.workload("canary", READY)
    ports = [{"name": "http", "port": 9090}, {"name": "metrics", "port": 9100}]
    site.add("Service", "web", spec={"selector": {"version": "v1"}, "ports": ports})
    assert reported(site) == {}


@pytest.mark.parametrize("crashes", [False, True])
def test_a_missing_service_and_an_exhausted_quota_are_one_finding(crashes):
    site = Site("shop")
    site.add("ResourceQuota", "team", {"hard": {"services": "1"}, "used": {"services": "1"}})
    site.workload(
        "web", ended() if crashes else READY, app={"env": [{"name": "URL", "value": "http://prices"}]}
    )
    site.add("Service", "outside", spec={"type": "ExternalName", "externalName": "www.example.org"})
    errors = repeated("dial tcp: lookup prices on 10.43.0.10:53: no such host")
    site.log(errors, errors=errors)
    found = reported(site)
    assert [*found] == ["problem Service shop/prices: NotFound"]
    (finding,) = found.values()
    assert finding.message.count("ResourceQuota shop/team may refuse it") == 1
    assert "ResourceQuota shop/team" not in finding.effects


def test_a_quota_that_rejects_pods_is_reported_as_a_single_problem():
    site = Site("shop")
    site.add("ResourceQuota", "team", {"hard": {"pods": "1"}, "used": {"pods": "1"}})
    refusal = (
        'pods "web-x" is forbidden: exceeded quota: team, requested: pods=1, used: pods=1, limited: pods=1'
    )
    site.workload("web", READY, replicas=2, status=said("ReplicaFailure", "True", "FailedCreate", refusal))
    assert [*reported(site)] == ["problem ResourceQuota shop/team: QuotaExceeded"]
    assert judging.evaluate_scenario(taken(site), "quotas", (), date.min).open


@pytest.mark.parametrize("crashes", [False, True])
def test_a_client_timeout_confirms_that_a_local_traffic_policy_has_no_endpoint(crashes):
    site = Site("shop")
    errors = repeated("dial tcp prices:80: i/o timeout")
    local_only(site, client_node="n2", errors=errors)
    if crashes:
        site.item("Pod")["status"] = ended()
        site.logs.clear()
        site.log(errors)
    found = reported(site)
    assert [*found] == ["problem Service shop/prices: NoLocalEndpoint"]
    (finding,) = found.values()
    assert "are on n1, but the pods of Deployment shop/web on n2 fail to reach it" in finding.message


def test_a_timeout_on_the_endpoint_node_is_not_blamed_on_the_traffic_policy():
    site = Site("shop")
    local_only(site, client_node="n1", errors=repeated("dial tcp prices:80: i/o timeout"))
    assert [*reported(site)] == ["warning Deployment shop/web: CannotConnect"]


@pytest.mark.parametrize(
    ("template", "servers", "answer"),
    [
        ("template ANY ANY {\n match web[.]shop\n rcode SERVFAIL\n fallthrough\n }", "", "SERVFAIL"),
        ("template IN A cluster.local { rcode REFUSED }", "", "REFUSED"),
        ("template IN A {\n match ^ads\n rcode NXDOMAIN\n }", "", "SERVFAIL"),
        ("", "svc.cluster.local:53 {\n template ANY ANY {\n rcode NXDOMAIN\n }\n}", "NXDOMAIN"),
        ("", "ads.example:53 {\n template ANY ANY {\n rcode NXDOMAIN\n }\n}", ""),
        ("", "cluster.local:5353 {\n template ANY ANY {\n rcode NXDOMAIN\n }\n}", ""),
        ("# template IN A { rcode NXDOMAIN }", "", ""),
        ('template IN A example.org {\n answer "{{ .Name }} 60 IN A 192.0.2.1"\n }', "", ""),
        ("template IN A {\n match ^(.*)*x$\n rcode NXDOMAIN\n }", "", ""),
    ],
)
def test_a_coredns_template_that_breaks_a_service_name_is_reported(template, servers, answer):
    site = Site("shop")
    corefile(site, template, servers)
    expected = [f"a template in its Corefile answers {answer} for Service shop/web"] if answer else []
    assert [finding.message for finding in reported(site).values()] == expected


def test_a_failed_lookup_makes_the_coredns_template_a_problem():
    site = Site("shop")
    corefile(site, "template IN A shop.svc.cluster.local {\n rcode NXDOMAIN\n }")
    site.workload("client", ended())
    site.log("FATAL dial tcp: lookup web on 10.43.0.10:53: no such host", pod="client-0")
    assert [*reported(site)] == ["problem ConfigMap kube-system/coredns: NameRefused"]


ROUTES = {
    "route.openshift.io/v1 Route": lambda name: {"to": {"kind": "Service", "name": name}},
    "projectcontour.io/v1 HTTPProxy": lambda name: {"routes": [{"services": [{"name": name, "port": 80}]}]},
    "traefik.io/v1alpha1 IngressRouteTCP": lambda name: {
        "routes": [{"services": [{"name": name, "port": 80}]}]
    },
    "apisix.apache.org/v2 ApisixRoute": lambda name: {
        "http": [{"backends": [{"serviceName": name, "servicePort": 80}]}]
    },
}


@pytest.mark.parametrize("kind", ROUTES)
@pytest.mark.parametrize(("name", "said"), [("web", []), ("next", ["problem Service shop/next: NotFound"])])
def test_a_missing_backend_service_is_reported_for_every_route_kind(kind, name, said):
    site = Site("shop")
    site.workload("web", READY)
    site.service()
    version, plain = kind.split()
    site.add(plain, "front", spec=ROUTES[kind](name))["apiVersion"] = version
    assert [*reported(site)] == said


@pytest.mark.parametrize(
    ("selector", "is_pointed_at"),
    [
        ({"app": "web", "version": "v2"}, True),
        ({"app": "webb", "version": "v1"}, True),
        ({"app": "exporter", "version": "v1"}, False),
        ({"tier": "cache", "version": "v1"}, False),
    ],
)
def test_a_workload_is_suggested_only_if_its_labels_nearly_match_the_selector(selector, is_pointed_at):
    site = Site("shop")
    site.workload("web", READY)
    site.service()
    site.service("old")["spec"]["selector"] = selector
    (finding,) = reported(site).values()
    assert ("Deployment shop/web" in finding.message) == is_pointed_at


@pytest.mark.parametrize(
    ("days", "used", "level"),
    [(90, False, "warning"), (90, True, "problem"), (1, False, "warning"), (0.01, False, "problem")],
)
def test_an_unreferenced_service_without_pods_for_an_hour_is_only_a_warning(days, used, level):
    site, since = Site("shop"), ago(days * 86400)
    site.workload("other", READY)
    site.service()
    endpoint_slice(site)
    site.item("EndpointSlice")["metadata"]["annotations"] = {
        "endpoints.kubernetes.io/last-change-trigger-time": since
    }
    if used:
        site.ingress()
    assert reported(site)[f"{level} Service shop/web: SelectorMatchesNoPod"].since == since


def test_a_recent_outage_is_printed_before_a_long_abandoned_service(tmp_path, capsys):
    site = Site("shop")
    site.workload("web", replicas=0)
    site.workload("other", READY)
    for name, seconds in (("abandoned", 90 * 86400), ("web", 600)):
        site.service(name)
        annotations = {"endpoints.kubernetes.io/last-change-trigger-time": ago(seconds)}
        labels = {"kubernetes.io/service-name": name}
        site.add("EndpointSlice", name, metadata={"labels": labels, "annotations": annotations})
    for item in site.items:
        item["metadata"].update(uid=item["metadata"]["name"], creationTimestamp=ago(100 * 86400))
    site.item("Pod")["metadata"]["creationTimestamp"] = ago(60)  # a dump is as old as its newest object
    (tmp_path / "dump.json").write_text(json.dumps({"kind": "List", "items": site.items}))
    main(["check", f"--snapshot={tmp_path / 'dump.json'}"])
    printed = capsys.readouterr().out
    assert printed.index("shop/web") < printed.index("Service shop/abandoned")
