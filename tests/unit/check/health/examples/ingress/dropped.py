from clusterspec.check.health.ingress.dropped import INGRESS_DROPPED
from tests.apiserver.objects import READY
from tests.apiserver.site import ago
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.examples.ingress.ingresses import address, served_neighbour, website


@failing(INGRESS_DROPPED)
def only_ingress_without_address(site):
    served_neighbour(site)
    site.item("Ingress")["metadata"]["creationTimestamp"] = ago(7200)
    website(site)


@harmless(INGRESS_DROPPED)
def new_ingress_without_address(site):
    only_ingress_without_address(site)
    site.item("Ingress")["metadata"]["creationTimestamp"] = ago(60)


def add_snippet(site, version, settings):
    website(site, {"nginx.ingress.kubernetes.io/server-snippet": "expires 1d;"})["status"] = address(
        "192.0.2.2"
    )
    site.workload("controller", READY, app={"image": f"registry.k8s.io/ingress-nginx/controller:{version}"})
    site.add("ConfigMap", "controller", data={"allow-snippet-annotations": "true", **settings})


@failing(INGRESS_DROPPED)
def snippet_after_upgrade_keeps_its_address(site):
    add_snippet(site, "v1.12.1", {})


@harmless(INGRESS_DROPPED)
def snippet_before_upgrade(site):
    add_snippet(site, "v1.11.5", {})


@harmless(INGRESS_DROPPED)
def snippet_with_raised_risk_level(site):
    add_snippet(site, "v1.12.1", {"annotations-risk-level": "Critical"})
