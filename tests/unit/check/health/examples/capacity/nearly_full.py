from clusterspec.core.findings.rules import (
    OBJECT_NEARLY_TOO_LARGE,
    POD_RANGE_NEARLY_FULL,
    POOL_NEARLY_FULL,
    QUOTA_NEARLY_FULL,
    TOO_MANY_PODS,
)
from tests.apiserver.objects import READY
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import node, of_cluster, placed


def quota(site, resource, used, hard):
    status = {"hard": {resource: hard}, "used": {resource: used}}
    site.add("ResourceQuota", "limits", status, spec={"hard": status["hard"]})


@failing(QUOTA_NEARLY_FULL)
def all_services_used(site):
    quota(site, "services", "11", "11")


@harmless(QUOTA_NEARLY_FULL)
def load_balancers_forbidden(site):
    quota(site, "services.loadbalancers", "0", "0")


@failing(TOO_MANY_PODS)
def three_of_three_pods(site):
    node(site, pods="3")
    placed(site, "aaa")


@harmless(TOO_MANY_PODS)
def ended_pods(site):
    node(site, pods="3")
    placed(site, "a")
    for name in ("first", "second"):
        spec = {"nodeName": "a", "restartPolicy": "Never", "containers": [{"name": "app", "image": "app"}]}
        site.add("Pod", name, {"phase": "Succeeded"}, spec=spec)


@failing(POD_RANGE_NEARLY_FULL)
def small_range(site):
    node(site, podCIDRs=["2001:db8::/64", "10.42.0.0/29"])
    placed(site, "aaaaa")


@harmless(POD_RANGE_NEARLY_FULL)
def range_of_cilium(site):
    small_range(site)
    of_cluster(site, "cilium.io/v2", "CiliumNode", "a", spec={"ipam": {"podCIDRs": ["10.0.0.0/24"]}})


@failing(POOL_NEARLY_FULL)
def pool_used_up(site, addresses=("192.0.2.1", "192.0.2.2")):
    pool = site.add("IPAddressPool", "lan", spec={"addresses": [f"{addresses[0]}-{addresses[-1]}"]})
    pool["apiVersion"] = "metallb.io/v1beta1"
    site.workload("web", READY)
    site.service()["status"] = {"loadBalancer": {"ingress": [{"ip": address} for address in addresses]}}


@harmless(POOL_NEARLY_FULL)
def pool_of_one_address(site):
    pool_used_up(site, ("192.0.2.1",))


@failing(OBJECT_NEARLY_TOO_LARGE)
def swollen(site, lines=200_000):
    site.add("ConfigMap", "dashboards", data={"all": "line\n" * lines})


@harmless(OBJECT_NEARLY_TOO_LARGE)
def half_the_size(site):
    swollen(site, 100_000)
