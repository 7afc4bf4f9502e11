from clusterspec.check.health.references.missing import KEY_NOT_FOUND, SERVICE_PORT_NOT_FOUND
from clusterspec.core.findings.rules import NOT_FOUND
from tests.apiserver.objects import READY
from tests.apiserver.site import said
from tests.unit.check.health.examples import failing, harmless


def reads(site, secret, key, **more):
    site.add("Secret", "login", data={"pass": "eHl6enk="})
    source = {"secretKeyRef": {"name": secret, "key": key, **more}}
    site.workload("web", READY, app={"env": [{"name": "LOGIN", "valueFrom": source}]})


@failing(NOT_FOUND)
def absent_secret(site):
    reads(site, "gone", "pass")


@harmless(NOT_FOUND)
def absent_optional_secret(site):
    reads(site, "gone", "pass", optional=True)


@failing(KEY_NOT_FOUND)
def absent_key(site):
    reads(site, "login", "password")


@harmless(KEY_NOT_FOUND)
def absent_optional_key(site):
    reads(site, "login", "password", optional=True)


@failing(SERVICE_PORT_NOT_FOUND)
def ingress_to_another_port(site):
    site.web(READY)
    site.item("Service")["spec"]["ports"][0]["port"] = 8080


@harmless(SERVICE_PORT_NOT_FOUND)
def another_port_of_a_headless_service(site):
    site.workload("web", READY, app={"env": [{"name": "PEER", "value": "http://web.shop.svc:7000"}]})
    site.service()["spec"]["clusterIP"] = "None"


def external_secret(site, entry):
    site.add("SecretStore", "other", said("Ready", "True"))
    spec = {"secretStoreRef": {"name": "gone"}, "dataFrom": [entry]}
    site.add("ExternalSecret", "login", said("Ready", "True"), spec=spec)


@failing(NOT_FOUND)
def absent_store(site):
    external_secret(site, {"extract": {"key": "login"}})


@harmless(NOT_FOUND)
def absent_store_beside_a_generator(site):
    external_secret(site, {"sourceRef": {"generatorRef": {"kind": "Password", "name": "random"}}})
