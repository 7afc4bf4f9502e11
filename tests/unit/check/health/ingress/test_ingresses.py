"""An IngressClass does not show whether its controller runs; only the addresses of its Ingresses do."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago

ADDRESS = {"loadBalancer": {"ingress": [{"ip": "192.0.2.2"}]}}


def traced(*, served, age):
    """Why a host fails whose Ingress has the class "private" and no address. served: the classes of those with one."""
    site = Site("shop")
    site.web(READY)
    site.items[-1]["spec"]["ingressClassName"] = "private"
    site.items[-1]["metadata"]["creationTimestamp"] = ago(age)
    site.items[-1].pop("status", None)
    for name in ("public", "private"):
        site.add("IngressClass", name, spec={"controller": f"example.org/{name}"})
    for name in served:
        site.add("Ingress", name, ADDRESS, spec={"ingressClassName": name})
    snapshot = health.snapshot_from_objects(site.items, taken=datetime.now(UTC))
    assert health.list_confirmed_findings(snapshot) == ()
    return health.trace_root_cause(snapshot, site.host, "tls")


def test_the_only_ingress_class_without_addresses_is_suspected_when_its_host_fails():
    cause = traced(served=["public"], age=3600)
    assert cause.certainty == "suspect"
    assert str(cause.finding).startswith("Ingress shop/web: ClassNotServed: ")
    assert "its class private" in cause.finding.message


@pytest.mark.parametrize(
    ("served", "age"),
    [(["public"], 5), (["public", "private"], 3600), ([], 3600)],
    ids=["it is new", "another of its class has one", "no controller writes addresses"],
)
def test_a_missing_address_alone_does_not_blame_the_ingress_class(served, age):
    assert traced(served=served, age=age).finding is None


def reasons(site):
    site.add("IngressClass", "public")
    return [
        one.reason
        for one in health.list_confirmed_findings(
            health.snapshot_from_objects(site.items, taken=datetime.now(UTC))
        )
    ]


@pytest.mark.parametrize(
    ("target", "probed", "count"),
    [("/$2", "/maps/", 1), ("/maps/$2", "/maps/", 0), ("/$2", "/", 0), ("/$2", "/maps/health", 0)],
)
def test_a_rewrite_that_strips_the_prefix_of_the_backend_is_reported(target, probed, count):
    site = Site("shop")
    site.web(READY, app={"readinessProbe": {"httpGet": {"port": "http", "path": probed}}})
    ingress = site.item("Ingress")
    ingress["metadata"]["annotations"] = {"nginx.ingress.kubernetes.io/rewrite-target": target}
    ingress["spec"]["rules"][0]["http"]["paths"][0]["path"] = "/maps(/|$)(.*)"
    assert reasons(site) == ["PrefixStripped"] * count


@pytest.mark.parametrize(
    ("name", "value", "count"),
    [
        ("GF_SERVER_ROOT_URL", "http://localhost:3000", 1),
        ("OIDC_REDIRECT_URI", "http://web.shop.svc.cluster.local/callback", 1),
        ("ROOT_URL", "https://shop.example.org", 0),
        ("GITEA__server__LOCAL_ROOT_URL", "http://localhost:3000", 0),
        ("API_URL", "http://localhost:3000", 0),
    ],
)
def test_a_public_url_setting_with_an_internal_address_is_reported(name, value, count):
    site = Site("shop")
    site.web(READY, app={"env": [{"name": name, "value": value}]})
    assert reasons(site) == ["PublicUrlInternal"] * count
