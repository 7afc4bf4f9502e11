from clusterspec.check.health.network.peers import MEMBER_ABSENT
from clusterspec.check.health.network.rules import SELECTOR_TOO_WIDE
from tests.apiserver.objects import READY
from tests.apiserver.site import running
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.rawlogs import log, with_log


def mixed(site, image):
    site.workload("web", READY)
    for name, app in (("store", {}), ("other", {"image": image})):
        site.workload(name, READY, app=app)
        site.item("Pod")["metadata"]["labels"]["release"] = "logs"
    site.service("store")["spec"]["selector"] = {"release": "logs"}
    return with_log(site, log("error: http://store/push answers 404"))


@failing(SELECTOR_TOO_WIDE)
def store_and_agent(site):
    return mixed(site, "example.org/agent:1")


@harmless(SELECTOR_TOO_WIDE)
def canary(site):
    return mixed(site, "example.org/app:2")


def two_members_of_one(site, status):
    members = {"name": "NODES", "value": "web-0.web.shop.svc web-1.web.shop.svc"}
    site.workload("web", status, app={"env": [members], "readinessProbe": {"tcpSocket": {"port": "http"}}})
    site.item("Deployment")["kind"] = "StatefulSet"
    site.item("Pod")["metadata"].update(site.owned("StatefulSet", "web"))


@failing(MEMBER_ABSENT)
def waits_for_a_member(site):
    two_members_of_one(site, running(600))


@harmless(MEMBER_ABSENT)
def does_without_a_member(site):
    two_members_of_one(site, READY)
