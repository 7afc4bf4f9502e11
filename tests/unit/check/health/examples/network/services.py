from clusterspec.check.health.network.load_balancers import NO_ADDRESS, NOT_A_LOAD_BALANCER, NOT_ADVERTISED
from clusterspec.check.health.network.local_traffic import NO_LOCAL_ENDPOINT
from clusterspec.check.health.network.refused_names import NAME_REFUSED
from clusterspec.check.health.network.rules import SELECTOR_TOO_WIDE
from clusterspec.check.health.network.service_ports import (
    PROTOCOL_MISMATCH,
    SCRAPE_PORT_NOT_FOUND,
    TARGET_PORT_NOT_FOUND,
)
from clusterspec.check.health.network.services import (
    ENDPOINTS_STALE,
    NO_ENDPOINTS,
    NO_READY_ENDPOINTS,
    SELECTOR_MATCHES_NO_POD,
)
from tests.apiserver.objects import READY
from tests.apiserver.site import ago, ended, running, said
from tests.unit.check.health.examples import failing, harmless

ADDRESS = {"loadBalancer": {"ingress": [{"ip": "192.0.2.7"}]}}


@failing(NO_READY_ENDPOINTS)
def only_pod_crashes(site):
    site.workload("web", ended())
    site.service()


@harmless(NO_READY_ENDPOINTS)
def one_pod_starts(site):
    site.workload("web", READY, running(5))
    site.service()


def endpoint_slice(site, *addresses):
    metadata = {"labels": {"kubernetes.io/service-name": "web"}}
    endpoints = [{"addresses": [address]} for address in addresses]
    site.add("EndpointSlice", "web-1", metadata=metadata, endpoints=endpoints)


def without_selector(site, *addresses):
    site.add("Service", "web", spec={"ports": [{"port": 80}]})
    site.ingress()
    endpoint_slice(site, *addresses)


@failing(NO_ENDPOINTS)
def empty_slice(site):
    without_selector(site)


@harmless(NO_ENDPOINTS)
def machine_outside(site):
    without_selector(site, "192.0.2.9")


def not_yet_listed(site, seconds):
    site.workload("web", {**READY, **said("Ready", "True", since=seconds)})
    site.service()
    endpoint_slice(site)


@failing(ENDPOINTS_STALE)
def ready_for_an_hour(site):
    not_yet_listed(site, 3600)


@harmless(ENDPOINTS_STALE)
def just_ready(site):
    not_yet_listed(site, 5)


@failing(SELECTOR_MATCHES_NO_POD)
def other_version(site):
    site.workload("web", READY)
    site.service(version="v2")


@harmless(SELECTOR_MATCHES_NO_POD)
def label_of_the_primary(site):
    site.workload("web", READY)
    site.item("Pod")["metadata"]["labels"] = {"app": "web", "version": "v1", "role": "primary"}
    site.service(role="primary")


def two_workloads(site, second_port):
    site.workload("web", READY)
    site.workload("cache", READY, app={"ports": [{"containerPort": second_port}]})
    site.service(target=9090)["spec"]["selector"] = {"version": "v1"}
    site.ingress()


@failing(SELECTOR_TOO_WIDE)
def selects_the_cache(site):
    two_workloads(site, 6379)


@harmless(SELECTOR_TOO_WIDE)
def both_have_the_port(site):
    two_workloads(site, 9090)


@failing(TARGET_PORT_NOT_FOUND)
def other_port(site):
    site.workload("web", READY)
    site.service(target=8080)


@harmless(TARGET_PORT_NOT_FOUND)
def no_port_declared(site):
    site.workload("web", READY, app={"ports": [], "readinessProbe": {"tcpSocket": {"port": 9000}}})
    site.service(target=8080)


def scraped(site, port):
    site.workload("web", READY)
    site.service()["metadata"]["annotations"] = {"prometheus.io/scrape": "true", "prometheus.io/port": port}


@failing(SCRAPE_PORT_NOT_FOUND)
def port_of_the_service(site):
    scraped(site, "80")


@harmless(SCRAPE_PORT_NOT_FOUND)
def port_of_the_pods(site):
    scraped(site, "9090")


def balancer(site, seconds, status=None, **annotations):
    metadata = {"creationTimestamp": ago(seconds), "annotations": annotations}
    site.add("Service", "public", status, metadata, spec={"type": "LoadBalancer"})


@failing(NO_ADDRESS)
def waits_for_ten_minutes(site):
    balancer(site, 600)


@harmless(NO_ADDRESS)
def just_created(site):
    balancer(site, 5)


@failing(NOT_A_LOAD_BALANCER)
def annotation_without_type(site):
    site.workload("web", READY)
    site.service()["metadata"]["annotations"] = {"metallb.io/loadBalancerIPs": "192.0.2.7"}


@harmless(NOT_A_LOAD_BALANCER)
def beside_a_balancer(site):
    annotation_without_type(site)
    balancer(site, 600, ADDRESS)


def advertised(site, *pools):
    balancer(site, 600, ADDRESS, **{"metallb.io/ip-allocated-from-pool": "home"})
    site.add("IPAddressPool", "home", spec={})["apiVersion"] = "metallb.io/v1beta1"
    site.add("L2Advertisement", "l2", spec={"ipAddressPools": [*pools]})["apiVersion"] = "metallb.io/v1beta1"


@failing(NOT_ADVERTISED)
def other_pool(site):
    advertised(site, "office")


@harmless(NOT_ADVERTISED)
def all_pools(site):
    advertised(site)


def on_port_9090(site, *protocols):
    site.workload("web", READY)
    site.service()["spec"]["ports"] = [{"port": 9090, "protocol": protocol} for protocol in protocols]


@failing(PROTOCOL_MISMATCH)
def udp_before_tcp(site):
    on_port_9090(site, "UDP")


@harmless(PROTOCOL_MISMATCH)
def both_protocols(site):
    on_port_9090(site, "UDP", "TCP")


def local_only(site, *, client_node, errors=""):
    site.workload("prices", READY, nodeName="n1")
    site.service("prices")["spec"]["internalTrafficPolicy"] = "Local"
    site.workload(
        "web", READY, nodeName=client_node, app={"env": [{"name": "URL", "value": "http://prices"}]}
    )
    site.log("", errors=errors)


@failing(NO_LOCAL_ENDPOINT)
def client_on_another_node(site):
    local_only(site, client_node="n2")


@harmless(NO_LOCAL_ENDPOINT)
def client_on_the_same_node(site):
    local_only(site, client_node="n1")


def corefile(site, template, servers=""):
    site.workload("web", READY)
    site.service()
    kubernetes = "kubernetes cluster.local in-addr.arpa {\n  pods insecure\n }"
    text = f".:53 {{\n errors\n {kubernetes}\n {template}\n}}\n{servers}"
    site.add("ConfigMap", "coredns", metadata={"namespace": "kube-system"}, data={"Corefile": text})


@failing(NAME_REFUSED)
def refuses_a_namespace(site):
    corefile(site, "template IN A shop.svc.cluster.local {\n rcode NXDOMAIN\n }")


@harmless(NAME_REFUSED)
def refuses_ipv6(site):
    corefile(site, "template IN AAAA cluster.local {\n rcode NXDOMAIN\n }")


@harmless(NAME_REFUSED)
def refuses_what_the_search_list_makes(site):
    match = r'match "\.(com|org)\.shop\.svc\.cluster\.local\.$"'
    corefile(site, f"template ANY ANY cluster.local {{\n {match}\n rcode NXDOMAIN\n fallthrough\n }}")
