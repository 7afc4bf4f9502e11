"""The path of a scenario follows from its words, its needs, its requests and its faults."""

import pytest

from clusterspec.check.health import Ref
from clusterspec.reports.record.model import Verdict
from clusterspec.verify.scenario_dependencies import ScenarioDependencies
from tests.unit.reports.made import scenario, step
from tests.unit.verify.changes.objects import by_name, fingerprint, made, service, shop, workload

SETTINGS = {
    "services.external-dns.namespace": "names",
    "logs.service": "watch/store",
    "logs.collector": "watch/vector",
    "alerts.service": "watch/alertmanager",
    "vips.dns": "192.0.2.53",
}
CONFIGURED = [{"name": "settings", "configMap": {"name": "routes"}}]
CLUSTER = shop() | by_name(
    [
        workload("Deployment names/external-dns"),
        service("Service names/bind") | {"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.53"}]}}},
        workload("Deployment names/bind"),
        service("Service watch/store"),
        workload("Deployment watch/store"),
        workload("DaemonSet watch/vector"),
        service("Service watch/alertmanager"),
        workload("Deployment watch/alertmanager", volumes=CONFIGURED),
        made("ConfigMap watch/routes"),
        made("Node worker-1", {}),
    ]
)


def written(name, text="Then it holds", **more):
    return scenario(
        name, **{"id": name, "steps": (step(text),), "chapter": "own", "feature_file": "own.feature", **more}
    )


SCENARIOS = [
    written("records", feature="external-dns publishes hosts"),
    written("zone", tags=("needs:vips.dns",)),
    written("lines", tags=("needs:logs",)),
    written("pages", tags=("needs:alerts",)),
    written("values", rights=("create externalsecrets.external-secrets.io in *",)),
    written("cart", 'When a visitor requests "https://shop.example.org/cart"'),
    written("posts", 'Then the Deployment "shop/blog" has 2 pods'),
    written("everything", "Then every website answers", tags=("readonly",)),
    written("clocks", "Then every node has the time"),
    written("workloads", "Then every node is Ready", tags=("health",)),
]


@pytest.mark.parametrize(
    ("changed", "touched"),
    [
        ("Deployment names/external-dns", ["records"]),
        ("Deployment names/bind", ["records", "zone"]),
        ("DaemonSet watch/vector", ["lines"]),
        ("Deployment watch/store", ["lines"]),
        ("ConfigMap watch/routes", ["pages"]),
        ("ClusterSecretStore vault", ["values"]),
        ("Deployment shop/db", ["cart", "everything"]),
        ("Deployment shop/blog", ["posts"]),
        ("Node worker-1", ["clocks"]),
        ("GitRepository flux-system/main", []),
    ],
)
def test_change_selects_only_the_scenarios_that_depend_on_the_object(changed, touched):
    found = ScenarioDependencies(fingerprint(CLUSTER), SETTINGS).touched(SCENARIOS, [Ref.parse(changed)])
    assert [record.id for record in found] == touched


def test_removed_ingress_selects_the_scenarios_of_its_host():
    after = {name: item for name, item in CLUSTER.items() if name != "Ingress shop/web"}
    found = ScenarioDependencies(fingerprint(after), SETTINGS, fingerprint(CLUSTER)).touched(
        SCENARIOS, [Ref.parse("Ingress shop/web")]
    )
    assert [record.id for record in found] == ["cart", "everything"]


def test_dns_failure_is_traced_to_the_hostname_without_its_backends():
    failed = step("Then every name resolves", Verdict.FAIL, error="shop.example.org: NXDOMAIN")
    (start,) = ScenarioDependencies(fingerprint(CLUSTER), SETTINGS).starts(written("names", steps=(failed,)))
    assert (str(start.ref), start.alone) == ("Host shop.example.org", True)


def select_ids(scenarios, changed, cluster=CLUSTER):
    dependencies = ScenarioDependencies(fingerprint(cluster), SETTINGS)
    return [record.id for record in dependencies.touched(scenarios, [Ref.parse(changed)])]


@pytest.mark.parametrize("link", ["subjects", "contacted"])
def test_journey_is_selected_by_a_recorded_host_that_its_text_does_not_mention(link):
    journey = written("journey", is_custom=True, **{link: ("Host shop.example.org",)})
    assert select_ids([journey], "Deployment shop/db") == ["journey"]
    assert select_ids([journey], "Deployment shop/blog") == []


def test_a_background_worker_selects_the_journeys_that_share_its_database():
    worker = workload("Deployment shop/mailer", env=[{"name": "DB_HOST", "value": "db.shop.svc"}])
    canary = written("canary", tags=("canary",), subjects=("Host shop.example.org",))
    assert select_ids([canary], "Deployment shop/mailer", CLUSTER | by_name([worker])) == ["canary"]


def test_certificate_checks_are_selected_by_ingress_or_certificate_changes_but_not_workloads():
    certificate = made("Certificate shop/tls", spec={"secretName": "tls"}) | {
        "apiVersion": "cert-manager.io/v1"
    }
    certificate["metadata"]["ownerReferences"] = [{"kind": "Ingress", "name": "web", "controller": True}]
    cluster = shop() | by_name([certificate, made("Secret shop/tls")])
    cluster["Ingress shop/web"]["spec"]["tls"] = [{"secretName": "tls", "hosts": ["shop.example.org"]}]
    check = written("tls", "Then every website has a certificate", chapter="certificates", tags=("readonly",))
    assert select_ids([check], "Deployment shop/web", cluster) == []
    assert select_ids([check], "Ingress shop/web", cluster) == ["tls"]
    assert select_ids([check], "Certificate shop/tls", cluster) == ["tls"]
