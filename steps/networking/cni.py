"""Steps that check traffic between pods, Service routing and cluster DNS on every node."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.names import CLUSTER_DNS_FAILS
from clusterspec.journeys.rules.networking import POD_NOT_REACHED, SERVICE_NOT_REACHED
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared import node_addresses
from clusterspec.journeys.shared.egress_clients import EgressClients
from clusterspec.journeys.shared.load_balancers import REQUESTS_PER_POD, Balanced, ServiceCalls
from clusterspec.journeys.shared.pods import EchoPods, StartEchoPods
from clusterspec.journeys.shared.record import Recorder, nothing_found
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import GetNodeVantage, GetPodVantage, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Pod, Service
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.network import greeting
from clusterspec.probes.network.greeting import Greeting
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Acme, Inventory

scenarios("networking/cni.feature")

CLIENT = "client"
Call = Callable[[], "Greeting | NetworkFailure"]
# The host to request for a Service, keyed by the wording of the step.
HOSTS: Mapping[str, Callable[[Service], str]] = {
    "cluster IP": lambda service: service.cluster_ip,
    "DNS name": lambda service: f"{service.name}.{service.namespace}",
}
DNS_SERVICE = "kube-dns"
"""The name of the cluster DNS Service in most distributions, even where the server is CoreDNS."""
DNS_PORT = 53
ZONE = "svc.cluster.local"
"""The default domain of Services."""


@dataclass(frozen=True, slots=True)
class Resolver:
    """Queries cluster DNS from the pod `vantage`. `server` is the cluster IP of the DNS Service."""

    vantage: Vantage
    server: str

    def resolve(self, service: str, namespace: str) -> Answer | NetworkFailure:
        return dns.query(self.vantage, self.server, f"{service}.{namespace}.{ZONE}", "A")


@given(parsers.re("an echo pod runs on (?P<where>the .+)"), target_fixture="greeters")
def echo_pod_on(start_greeters: StartEchoPods, inventory: Inventory, where: str) -> EchoPods:
    return start_greeters([node_addresses.select_node_for_pod(inventory, where).name])


@when(parsers.re("a pod on (?P<where>the .+) sends a request to its IP"), target_fixture="call")
def pod_sends_request(
    greeters: EchoPods, start_greeters: StartEchoPods, inventory: Inventory, in_pod: GetPodVantage, where: str
) -> Call:
    client = _start_client(start_greeters, inventory, where)
    return _prepare_request(greeters, in_pod(client.namespace, client.name))


def _start_client(start_greeters: StartEchoPods, inventory: Inventory, where: str) -> Pod:
    node = node_addresses.select_node_for_pod(inventory, where).name
    return start_greeters([node], CLIENT).pods[node]


def _prepare_request(greeters: EchoPods, vantage: Vantage) -> Call:
    (pod,) = greeters.pods.values()
    return lambda: greeting.fetch_greeting(vantage, pod.ip)


@when(
    parsers.re("(?P<where>the .+ (worker|control-plane node)) sends a request to its IP"),
    target_fixture="call",
)
def node_sends_request(greeters: EchoPods, inventory: Inventory, at_node: GetNodeVantage, where: str) -> Call:
    return _prepare_request(greeters, at_node(node_addresses.select_node_for_pod(inventory, where).name))


@when("the API server sends a request to its IP", target_fixture="call")
def api_server_sends_request(greeters: EchoPods, api: Api) -> Call:
    (pod,) = greeters.pods.values()
    return lambda: greeting.fetch_greeting_via_api(api, pod.namespace, pod.name)


@then("that pod answers")
def that_pod_answers(eventually: Wait, call: Call, greeters: EchoPods) -> None:
    # A busy node may program the route to a new pod after the pod is ready.
    with blaming(POD_NOT_REACHED, subjects.first_name_ref("Node", greeters.pods)):
        eventually(
            call,
            lambda answer: answer in greeters.greetings(),
            expected=f"the pod {', '.join(map(str, greeters.greetings()))} responds",
            timeouts="service_answers",
        )


@given("echo pods run on all workers", target_fixture="greeters")
def echo_pods_on_workers(start_greeters: StartEchoPods, inventory: Inventory) -> EchoPods:
    return start_greeters([node.name for node in inventory.pod_nodes])


@when(parsers.parse("a pod on every node repeatedly calls their Service by {how}"), target_fixture="calls")
def pods_call_service(
    greeters: EchoPods,
    start_greeters: StartEchoPods,
    api: Api,
    inventory: Inventory,
    in_pod: GetPodVantage,
    how: str,
) -> ServiceCalls:
    # Use separate client pods: a pod reaching itself through its Service (hairpin) is not tested here.
    pods = start_greeters([node.name for node in inventory.nodes], CLIENT).pods
    clients = {node: in_pod(pod.namespace, pod.name) for node, pod in pods.items()}
    return ServiceCalls(clients, HOSTS[how](_get_service(api, greeters)))


def _get_service(api: Api, greeters: EchoPods) -> Service:
    (echo_service,) = (
        service
        for service in kubernetes.services(api, greeters.namespace)
        if service.name == greeters.service
    )
    return echo_service


@then("all echo pods answer, and no call fails")
def echo_pods_answer(eventually: Wait, calls: ServiceCalls, greeters: EchoPods) -> None:
    # A busy node may program a new Service after its pods are ready.
    with blaming_last_poll(
        SERVICE_NOT_REACHED,
        lambda responses: subjects.first_mismatch_ref(
            "Node", responses, dict.fromkeys(responses, Balanced(greeters.greetings()))
        ),
    ):
        eventually(
            lambda: calls.answers(REQUESTS_PER_POD * len(greeters.pods), greeters.pods),
            lambda responses: {*responses.values()} == {Balanced(greeters.greetings())},
            expected=f"requests from each node to {calls.host} reach every echo pod, and none fails",
            timeouts="service_answers",
            vantage="a pod on every node",
        )


@when("a pod on the last worker queries cluster DNS", target_fixture="resolver")
def pod_queries_dns(
    start_greeters: StartEchoPods, inventory: Inventory, api: Api, in_pod: GetPodVantage
) -> Resolver:
    client = _start_client(start_greeters, inventory, "the last worker")
    return Resolver(in_pod(client.namespace, client.name), _find_dns_server(api, inventory))


def _find_dns_server(api: Api, inventory: Inventory) -> str:
    namespace = inventory.services["coredns"].namespace
    service = kubernetes.service(api, namespace, DNS_SERVICE)
    candidates = () if service or inventory.conventions else kubernetes.services(api, namespace)
    service = service or next((candidate for candidate in candidates if _serves_dns(candidate)), None)
    with blaming(NONE_EXISTS, Ref("Service", namespace, DNS_SERVICE)):
        assert service is not None, f"there is no Service {DNS_SERVICE}"
    return service.cluster_ip


def _serves_dns(service: Service) -> bool:
    return service.cluster_ip not in {"", "None"} and any(port.port == DNS_PORT for port in service.ports)


@then("the echo Service resolves to its cluster IP")
def service_resolves(eventually: Wait, resolver: Resolver, api: Api, greeters: EchoPods) -> None:
    address = _get_service(api, greeters).cluster_ip
    # CoreDNS watches Services, so a new Service resolves only after a short delay.
    with blaming(CLUSTER_DNS_FAILS, subjects.host_ref(resolver.server)):
        eventually(
            lambda: resolver.resolve(greeters.service, greeters.namespace),
            lambda answer: isinstance(answer, Answer) and answer.data("A") == (address,),
            expected=f"{greeters.service}.{greeters.namespace} resolves to {address}",
            timeouts="service_answers",
            vantage=resolver.vantage.name,
        )


@then(parsers.parse("an unknown Service is answered {rcode}"))
def unknown_service(resolver: Resolver, greeters: EchoPods, record: Recorder, rcode: str) -> None:
    answer = record(
        "the answer for an unknown Service", resolver.resolve("absent", greeters.namespace), resolver.vantage
    )
    with blaming(CLUSTER_DNS_FAILS, subjects.host_ref(resolver.server)):
        assert isinstance(answer, Answer), f"the query to cluster DNS failed: {answer}"
        assert (answer.rcode, answer.records) == (rcode, ()), (
            f"the DNS response for an unknown Service is {answer}; expected {rcode} without records"
        )


@then("cluster DNS resolves the ACME directory's host on every node")
def public_names_are_resolved(
    api: Api, inventory: Inventory, acme: Acme, at_node: GetNodeVantage, record: Recorder
) -> None:
    server = _find_dns_server(api, inventory)
    answers = {
        node.name: dns.query(at_node(node.name), server, acme.chosen.host, "A") for node in inventory.nodes
    }
    with blaming(CLUSTER_DNS_FAILS, subjects.host_ref(server)):
        assert (
            failures := {
                name: str(answer)
                for name, answer in record(
                    f"the answers for {acme.chosen.host}", answers, "every node"
                ).items()
                if not isinstance(answer, Answer) or not answer.data("A")
            }
        ) == {}, f"cluster DNS returned no address for the ACME server: {format_value(failures)}"


@then("each pod resolves that host with its own DNS search list, and gets no answer from a wildcard record")
def pods_resolve(eventually: Wait, outside_clients: EgressClients, acme: Acme) -> None:
    eventually(
        lambda: outside_clients.check_resolution(acme.chosen.host),
        nothing_found,
        expected=f"every pod resolves {acme.chosen.host}",
        timeouts="service_answers",
    )
