from datetime import UTC, datetime

from clusterspec.check import health
from clusterspec.check.health.ingress.ingresses import (
    CERTIFICATE_NOT_CREATED,
    CLASS_NOT_SERVED,
    HOST_CLAIMED_TWICE,
    NO_INGRESS_CLASS,
    UNKNOWN_AUTH_HOST,
    UNKNOWN_INGRESS_CLASS,
)
from clusterspec.check.health.ingress.proxy_settings import PREFIX_STRIPPED, PUBLIC_URL_INTERNAL
from clusterspec.check.health.ingress.routes import HOST_NOT_ROUTED
from clusterspec.check.health.network.policies import BLOCKS_TRAFFIC
from tests.apiserver.objects import READY
from tests.apiserver.site import ago, said
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.examples.certificates.validity import certificate


def address(ip):
    return {"loadBalancer": {"ingress": [{"ip": ip}]}}


def website(site, annotations=None, **more):
    site.add("IngressClass", "public", spec={"controller": "k8s.io/ingress-nginx"})
    site.web(READY, **more)
    site.item("Ingress")["metadata"] |= {"annotations": annotations or {}, "creationTimestamp": ago(3600)}
    return site.item("Ingress")


def served_neighbour(site):
    site.add("Ingress", "other", address("192.0.2.2"), spec={"ingressClassName": "public"})


def without_class(site, *options):
    del website(site)["spec"]["ingressClassName"]
    site.workload("controller", READY, app={"args": ["--controller-class=k8s.io/ingress-nginx", *options]})


@failing(NO_INGRESS_CLASS)
def controller_watches_only_its_class(site):
    without_class(site)


@harmless(NO_INGRESS_CLASS)
def controller_watches_all(site):
    without_class(site, "--watch-ingress-without-class=true")


def annotated(site):
    ingress = website(site, {"kubernetes.io/ingress.class": "private"})
    del ingress["spec"]["ingressClassName"]
    served_neighbour(site)
    return ingress


@failing(UNKNOWN_INGRESS_CLASS)
def annotation_names_no_class(site):
    annotated(site)


@harmless(UNKNOWN_INGRESS_CLASS)
def served_by_a_controller_without_class(site):
    annotated(site)["status"] = address("192.0.2.3")


@harmless(CLASS_NOT_SERVED)
def no_controller_writes_addresses(site):
    website(site)["spec"]["ingressClassName"] = "private"
    site.add("IngressClass", "private", spec={"controller": "example.org/private"})


@failing(CLASS_NOT_SERVED)
def only_the_other_class_has_addresses(site):
    no_controller_writes_addresses(site)
    served_neighbour(site)


def copied(site, **annotations):
    website(site)
    site.workload("next", READY)
    site.service("next")
    copy = site.ingress()
    copy["metadata"] |= {"name": "next", "creationTimestamp": ago(600), "annotations": annotations}
    copy["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]["name"] = "next"


@failing(HOST_CLAIMED_TWICE)
def copy_keeps_the_host(site):
    copied(site)


@harmless(HOST_CLAIMED_TWICE)
def canary(site):
    copied(site, **{"nginx.ingress.kubernetes.io/canary": "true"})


@failing(UNKNOWN_AUTH_HOST)
def login_server_renamed(site):
    website(site, {"nginx.ingress.kubernetes.io/auth-url": "https://login.example.org/check"})


@harmless(UNKNOWN_AUTH_HOST)
def login_server_has_an_ingress(site):
    login_server_renamed(site)
    site.add(
        "Ingress", "login", spec={"ingressClassName": "public", "rules": [{"host": "login.example.org"}]}
    )


def with_issuer(site):
    website(site, {"cert-manager.io/cluster-issuer": "public"})["spec"]["tls"] = [{"secretName": "tls"}]
    return health.snapshot_from_objects(
        site.items, taken=datetime.now(UTC), complete={"Certificate": ["*"], "Secret": ["*"]}
    )


@failing(CERTIFICATE_NOT_CREATED)
def tls_without_hosts(site):
    return with_issuer(site)


@harmless(CERTIFICATE_NOT_CREATED)
def certificate_issued(site):
    site.add("Certificate", "tls", said("Ready", "True"), spec={"secretName": "tls"})
    site.add("Secret", "tls", data=certificate())
    return with_issuer(site)


def rewritten(site, probed):
    probe = {"readinessProbe": {"httpGet": {"port": "http", "path": probed}}}
    ingress = website(site, {"nginx.ingress.kubernetes.io/rewrite-target": "/$2"}, app=probe)
    ingress["spec"]["rules"][0]["http"]["paths"][0]["path"] = "/maps(/|$)(.*)"


@failing(PREFIX_STRIPPED)
def serves_at_the_prefix(site):
    rewritten(site, "/maps/")


@harmless(PREFIX_STRIPPED)
def serves_at_the_root(site):
    rewritten(site, "/")


@failing(PUBLIC_URL_INTERNAL)
def root_url(site):
    website(site, app={"env": [{"name": "ROOT_URL", "value": "http://localhost:3000"}]})


@harmless(PUBLIC_URL_INTERNAL)
def local_root_url(site):
    website(site, app={"env": [{"name": "LOCAL_ROOT_URL", "value": "http://localhost:3000"}]})


@failing(HOST_NOT_ROUTED)
def only_a_neighbour_has_an_ingress(site):
    website(site)["spec"]["rules"][0]["host"] = "wiki.example.org"
    return health.snapshot_from_objects(site.items, taken=datetime.now(UTC), complete={"Ingress": ["*"]})


@harmless(HOST_NOT_ROUTED)
def the_cluster_serves_another_domain(site):
    website(site)["spec"]["rules"][0]["host"] = "wiki.example.net"
    return health.snapshot_from_objects(site.items, taken=datetime.now(UTC), complete={"Ingress": ["*"]})


@failing(BLOCKS_TRAFFIC)
def admits_nothing(site):
    website(site)
    site.add("NetworkPolicy", "closed", spec={"podSelector": {}})


@harmless(BLOCKS_TRAFFIC)
def admits_every_namespace(site):
    admits_nothing(site)
    site.item("NetworkPolicy")["spec"]["ingress"] = [
        {"from": [{"namespaceSelector": {}}], "ports": [{"port": 9090}]}
    ]
