"""Steps that check that PowerDNS is the domain's primary name server, and that access to it is restricted.

The `copy` fixture is the IP address of a temporary copy of CoreDNS that cannot reach public resolvers.
"""

from collections.abc import Callable

from pytest_bdd import given, parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import describe_set_mismatch, format_value
from clusterspec.journeys.rules.dns import NAME_SERVER_ACCESS_DIFFERS, POWERDNS_SETTING_DIFFERS
from clusterspec.journeys.rules.names import CLUSTER_DNS_FAILS, ZONE_NOT_SERVED
from clusterspec.journeys.rules.shared import TEST_POD_NOT_READY
from clusterspec.journeys.shared.names import (
    NXDOMAIN,
    NameServers,
    RequireDnsProtocol,
    VantageOf,
    has_only_address,
)
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import GetNodeVantage, Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import corefile, dns, powerdns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.powerdns import Pod
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

scenarios("dns/powerdns.feature")

CLUSTER_DNS = "kube-dns"
"""The name of the cluster DNS Service, regardless of which DNS server implements it."""
DNS_PORT, DNS_PORTS = 53, {"53/TCP", "53/UDP"}
_POWERDNS = Ref("PowerDNS", "", "")


@then(parsers.parse("the DNS VIP returns an authoritative SOA to {client} over {protocol}"))
def vip_is_authoritative(
    vantage_of: VantageOf,
    speaking: RequireDnsProtocol,
    names: NameServers,
    record: Recorder,
    client: str,
    protocol: str,
) -> None:
    vantage, over_tcp = speaking(vantage_of(client), protocol), protocol == "TCP"
    answer = dns.query(vantage, names.primary, names.domain, "SOA", tcp=over_tcp, recurse=False)
    with blaming(ZONE_NOT_SERVED, subjects.host_ref(names.primary)):
        assert _summarize_response(record("the SOA at the DNS VIP", answer, vantage)) == (
            "NOERROR",
            True,
            [f"{names.domain}. SOA"],
        ), f"the DNS VIP returned no authoritative SOA for {names.domain}: {answer}"


def _summarize_response(answer: Answer | NetworkFailure) -> tuple[str, bool, list[str]] | str:
    """Return the rcode, the AA flag, and the name and type of each record."""
    if not isinstance(answer, Answer):
        return str(answer)
    return answer.rcode, answer.authoritative, _list_names_and_types(answer.records)


def _list_names_and_types(records: tuple[str, ...]) -> list[str]:
    return [" ".join(record.split()[:2]) for record in records]


@then("the DNS VIP answers an unknown name with an authoritative NXDOMAIN and the SOA")
def unknown_name_is_nxdomain(names: NameServers, record: Recorder) -> None:
    answer = record("an unknown name", names.at_primary(f"unknown-name.{names.domain}"))
    with blaming(ZONE_NOT_SERVED, subjects.host_ref(names.primary)):
        assert isinstance(answer, Answer), f"the query to the DNS VIP failed: {answer}"
        assert (answer.rcode, answer.authoritative, _list_names_and_types(answer.authority)) == (
            NXDOMAIN,
            True,
            [f"{names.domain}. SOA"],
        ), f"the DNS VIP did not return an authoritative NXDOMAIN with the SOA: {answer}"


@then("it answers REFUSED for the parent zone")
def other_zone_is_refused(names: NameServers, inventory: Inventory, record: Recorder) -> None:
    answer = record("the parent zone", names.at_primary(inventory.dns.parent, "SOA"))
    with blaming(ZONE_NOT_SERVED, subjects.host_ref(names.primary)):
        assert isinstance(answer, Answer), f"the query to the DNS VIP failed: {answer}"
        assert (answer.rcode, answer.records) == ("REFUSED", ()), (
            f"the DNS VIP's response for the parent zone is {answer}; expected REFUSED without records"
        )


@then("a pod on the second worker resolves the test website as the primary does")
def pod_resolves_website(
    api: Api, inventory: Inventory, names: NameServers, pod_on: GetNodeVantage, record: Recorder
) -> None:
    pod, website = pod_on(inventory.workers[1].name), inventory.host_of("test-app")
    answer = record("its addresses", dns.query(pod, _get_cluster_dns_ip(api, inventory), website, "A"), pod)
    with blaming(CLUSTER_DNS_FAILS, subjects.host_ref(website)):
        assert _extract_addresses(answer) == (expected := _query_primary(names, website, record)), (
            f"the cluster DNS returned {format_value(_extract_addresses(answer))}; the primary returns "
            f"{format_value(expected)}"
        )


@given("a copy of the cluster DNS that reaches no public resolver", target_fixture="copy")
def isolated_cluster_dns(api: Api, scratch: Scratch, eventually: Wait, inventory: Inventory) -> str:
    """Start the isolated DNS server and return its IP address."""
    dns_config = corefile.cluster_dns(api, inventory.services["coredns"].namespace)
    scratch.apply("cluster_dns.yaml", name=CLUSTER_DNS, found=dns_config)
    return _wait_for_pod_ip(eventually, api, scratch)


def _wait_for_pod_ip(eventually: Wait, api: Api, scratch: Scratch) -> str:
    with blaming(TEST_POD_NOT_READY, Ref("Namespace", "", scratch.namespace)):
        (pod,) = eventually(
            lambda: kubernetes.pods(api, scratch.namespace, f"app={CLUSTER_DNS}"),
            lambda pods: any(pod.ready for pod in pods),
            expected="the test copy of the cluster DNS server is running",
            timeouts="pod_ready",
        )
    return pod.ip


@then("the copy resolves the test website, and only the DNS VIP has answered its queries")
def copy_queries_primary(
    eventually: Wait,
    inventory: Inventory,
    names: NameServers,
    pod_on: GetNodeVantage,
    record: Recorder,
    copy: str,
) -> None:
    pod = pod_on(inventory.workers[0].name)
    _await_answer(eventually, pod, copy, inventory.host_of("test-app"), names)
    with blaming(CLUSTER_DNS_FAILS, names.zone):
        assert (
            upstreams := record("the servers that answered it", _read_upstreams(eventually, pod, copy), pod)
        ) == {names.primary}, (
            f"the cluster DNS received responses from {format_value(upstreams)}; expected only {names.primary}"
        )


def _read_upstreams(eventually: Wait, pod: Vantage, server: str) -> frozenset[str]:
    """Read the upstream servers from the metrics. Retry, because exec into the pod is slow on a busy workstation."""
    return eventually(
        lambda: corefile.list_responding_upstreams(pod, server),
        lambda _: True,
        expected="the test copy of the cluster DNS server serves its metrics",
        timeouts="service_answers",
        vantage=pod.name,
    )


def _await_answer(eventually: Wait, pod: Vantage, server: str, website: str, names: NameServers) -> None:
    with blaming(CLUSTER_DNS_FAILS, subjects.host_ref(website)):
        eventually(
            lambda: dns.query(pod, server, website, "A"),
            lambda answer: has_only_address(answer, names.vps),
            expected=f"the test copy of the cluster DNS server resolves {website}",
            # A new CoreDNS pod waits several seconds for the Kubernetes API before it responds.
            timeouts="pod_ready",
            vantage=pod.name,
        )


def _get_cluster_dns_ip(api: Api, inventory: Inventory) -> str:
    service = kubernetes.service(api, inventory.services["coredns"].namespace, CLUSTER_DNS)
    return service.cluster_ip if service else CLUSTER_DNS


def _extract_addresses(answer: Answer | NetworkFailure) -> tuple[str, ...] | str:
    """Return the addresses in a response, or the response as text if it has none."""
    return (answer.data("A") if isinstance(answer, Answer) else ()) or str(answer)


def _query_primary(names: NameServers, host: str, record: Recorder) -> tuple[str, ...]:
    answer = record("its addresses at the primary", names.at_primary(host))
    with blaming(ZONE_NOT_SERVED, subjects.host_ref(names.primary)):
        assert isinstance(answer, Answer), f"the query to the DNS VIP failed: {answer}"
    return answer.data("A")


@then(
    parsers.parse(
        'the LoadBalancer Services of PowerDNS have externalTrafficPolicy "{policy}" and port 53 over UDP and TCP'
    )
)
def services_have_policy(
    api: Api, inventory: Inventory, names: NameServers, record: Recorder, policy: str
) -> None:
    services = record(
        "PowerDNS' Services", powerdns.list_services(api, inventory.services["powerdns"].namespace)
    )
    vip_services = [service for service in services if names.primary in service.external_addresses]
    with blaming(POWERDNS_SETTING_DIFFERS, _POWERDNS):
        assert (
            actual := (
                {service.traffic_policy for service in vip_services},
                {port for service in vip_services for port in service.ports},
            )
        ) == (
            {policy},
            DNS_PORTS,
        ), (
            f"the PowerDNS Services have externalTrafficPolicy {format_value(actual[0])} and ports "
            f"{format_value(actual[1])}; expected {policy} and {format_value(DNS_PORTS)}"
        )


@then(parsers.parse('PowerDNS\' pod has the sysctl "{name}={value}"'))
def pod_has_sysctl(in_powerdns: Callable[[], Vantage], record: Recorder, name: str, value: str) -> None:
    pod = in_powerdns()
    with blaming(POWERDNS_SETTING_DIFFERS, _POWERDNS):
        actual = record(name, powerdns.read_sysctl(pod, name), pod)
        assert actual == value, f"the sysctl {name} is {actual}, not {value}"


@then("its namespace admits privileged pods")
def namespace_admits_privileged(api: Api, inventory: Inventory, record: Recorder) -> None:
    namespace = inventory.services["powerdns"].namespace
    level = record(f"the pod security level of {namespace}", powerdns.pod_security_level(api, namespace))
    with blaming(POWERDNS_SETTING_DIFFERS, Ref("Namespace", "", namespace)):
        assert level == "privileged", (
            f"the Pod Security level of namespace {namespace} is {format_value(level)}; expected privileged"
        )


@then(parsers.parse("PowerDNS' pod excludes \"{ports}\" from Cilium's proxy"))
def pod_excludes_ports(powerdns_pod: Callable[[], Pod], record: Recorder, ports: str) -> None:
    pod = powerdns_pod()
    excluded = record(f"{powerdns.DENYLIST} of {pod}", pod.annotations.get(powerdns.DENYLIST, ""))
    with blaming(POWERDNS_SETTING_DIFFERS, Ref("Pod", pod.namespace, pod.name)):
        assert excluded.split(",") == ports.split(","), (
            f"the PowerDNS pod's {powerdns.DENYLIST} annotation is {format_value(excluded)}; expected {ports}"
        )


@then("PowerDNS allows an AXFR to exactly the networks in the inventory")
def axfr_is_for_planned_networks(
    in_powerdns: Callable[[], Vantage], inventory: Inventory, record: Recorder
) -> None:
    settings = record("PowerDNS' settings", powerdns.read_settings(in_powerdns()))
    with blaming(NAME_SERVER_ACCESS_DIFFERS, _POWERDNS):
        assert settings["disable-axfr"] == "no", (
            f"the PowerDNS setting disable-axfr is {format_value(settings['disable-axfr'])}; expected no"
        )
        assert (networks := powerdns.parse_networks(settings["allow-axfr-ips"])) == (
            expected := set(map(str, inventory.dns.transfer_clients))
        ), describe_set_mismatch(
            "the PowerDNS setting allow-axfr-ips differs from dns.transfer_clients", networks, expected
        )


@then(parsers.parse("PowerDNS refuses {client} an update without a TSIG key"))
def unsigned_update_is_refused(
    vantage_of: VantageOf, names: NameServers, record: Recorder, client: str
) -> None:
    vantage = vantage_of(client)
    answer = record("an unsigned update", dns.unsigned_update(vantage, names.primary, names.domain), vantage)
    with blaming(NAME_SERVER_ACCESS_DIFFERS, subjects.host_ref(names.primary)):
        assert isinstance(answer, Answer) and answer.rcode in {"REFUSED", "NOTAUTH"}, (  # noqa: PT018
            f"the response to an unsigned DNS update is {answer}; expected REFUSED or NOTAUTH"
        )


@then("the API's only Service has type ClusterIP")
def api_is_internal(api: Api, inventory: Inventory, record: Recorder) -> None:
    services = record(
        "PowerDNS' Services", powerdns.list_services(api, inventory.services["powerdns"].namespace)
    )
    api_services = [
        (service.kind, service.external_addresses)
        for service in services
        if f"{powerdns.API_PORT}/TCP" in service.ports
    ]
    with blaming(NAME_SERVER_ACCESS_DIFFERS, _POWERDNS):
        assert api_services == [("ClusterIP", ())], (
            f"the PowerDNS API's Service types and external addresses are {format_value(api_services)}; "
            "expected one ClusterIP Service without an external address"
        )
