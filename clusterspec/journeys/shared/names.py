"""Shared DNS steps and fixtures: query the name servers, publish test hosts and wait for zone transfers.

The primary is the cluster's authoritative name server. external-dns writes a record there for each Ingress host.
The secondary name server runs on the VPS and copies the zone from the primary.
"""

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, replace
from functools import partial

import pytest
from pytest_bdd import given, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import RECORD_NOT_WRITTEN, UNEXPECTED_DNS_ANSWER, ZONE_NOT_TRANSFERRED
from clusterspec.journeys.shared import node_addresses
from clusterspec.journeys.shared.node_addresses import AddressOf
from clusterspec.journeys.shared.record import no_findings
from clusterspec.journeys.wiring import GetNodeVantage, GetPodVantage, Scratch, StopAsUnsupported, Wait
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import dns, powerdns, published, search_list, serials, transfer
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.powerdns import Pod
from clusterspec.probes.nameservers.published import Host, OwnershipRecord
from clusterspec.probes.nameservers.serials import ReplicationState, Soa
from clusterspec.probes.nameservers.transfer import Record, TransferOutcome
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import SYSTEM_CLOCK, Timeouts
from clusterspec.target.inventory import Inventory

NXDOMAIN = "NXDOMAIN"

VantageOf = Callable[[str], Vantage]
RequireDnsProtocol = Callable[[Vantage, str], Vantage]
# The inventory's timeouts, keyed by name.
TimeoutsByName = Mapping[str, Timeouts]
ZoneRecords = Callable[[], frozenset[Record]]


@dataclass(frozen=True, slots=True)
class NameServers:
    """Sends non-recursive queries to the domain's two name servers.

    `workstation` queries the IP address `primary`, the DNS VIP. `internet` queries the IP address `vps`.
    """

    domain: str
    primary: str
    vps: str
    workstation: Vantage
    internet: Vantage

    @property
    def zone(self) -> Ref:
        """The domain's zone."""
        return Ref("Zone", "", self.domain)

    def at_primary(self, name: str, rdtype: str = "A", **how: bool) -> Answer | NetworkFailure:
        """Query the primary name server. Further keyword arguments are passed to `dns.query`."""
        return dns.query(self.workstation, self.primary, name, rdtype, recurse=False, **how)

    def at_vps(self, name: str, rdtype: str = "A", **how: bool) -> Answer | NetworkFailure:
        """Query the name server on the VPS. Further keyword arguments are passed to `dns.query`."""
        return dns.query(self.internet, self.vps, name, rdtype, recurse=False, **how)

    def soa(self, query: Callable[[str, str], Answer | NetworkFailure]) -> Soa:
        """Return the domain's SOA, using `at_primary` or `at_vps` as the query function."""
        answer = query(self.domain, "SOA")
        soa = serials.extract_soa(answer)
        with blaming(UNEXPECTED_DNS_ANSWER, self.zone):
            assert soa is not None, f"the DNS response has no SOA record for {self.domain}: {answer}"
        return soa


@pytest.fixture
def names(
    workstation: Vantage, internet: Vantage, inventory: Inventory, address_of: AddressOf
) -> NameServers:
    """The domain's name servers."""
    primary, vps = str(inventory.vips.dns), address_of("vps")
    return NameServers(inventory.cluster.domain, primary, vps, workstation, internet)


@given("no wildcard answers for unknown names of the domain")
def no_wildcard(workstation: Vantage, inventory: Inventory, unsupported: StopAsUnsupported) -> None:
    no_findings(findings := _find_wildcard(workstation, str(inventory.vips.dns), inventory.cluster.domain))
    if findings:
        unsupported(
            f"the accepted wildcard *.{inventory.cluster.domain} makes every hostname in the domain resolve"
        )


def _find_wildcard(client: Vantage, server: str, domain: str) -> tuple[Finding, ...]:
    """Return a finding if the zone has a wildcard record. The next step reports an unresponsive server."""
    query = partial(dns.query, client, server, search_list.generate_unknown_hostname(domain), recurse=False)
    a_response = query("A")
    exists = isinstance(a_response, Answer) and not is_nxdomain(a_response)
    return tuple(search_list.find_zone_wildcard(domain, (a_response, query("AAAA")))) if exists else ()


@pytest.fixture
def vantage_of(
    workstation: Vantage, vps: Vantage, internet: Vantage, inventory: Inventory, pod_on: GetNodeVantage
) -> VantageOf:
    """Return a function that maps a step's wording, such as "a pod on the first worker", to a vantage point."""
    vantages = {"the operator's workstation": workstation, "the VPS": vps, "the public internet": internet}

    def vantage(client: str) -> Vantage:
        return vantages.get(client) or pod_on(
            node_addresses.select_node(inventory, client.removeprefix("a pod on ")).name
        )

    return vantage


@pytest.fixture
def speaking(unsupported: StopAsUnsupported) -> RequireDnsProtocol:
    """Return a function that checks that a vantage point can send DNS queries over a protocol such as "UDP".

    The function returns the vantage point, or marks the scenario as unsupported. SSH hosts and pods support only
    TCP.
    """

    def vantage_speaking(vantage: Vantage, protocol: str) -> Vantage:
        if protocol not in dns.transports(vantage):
            unsupported(f"{vantage.name} can send DNS queries over TCP only")
        return vantage

    return vantage_speaking


@pytest.fixture
def powerdns_pod(api: Api, inventory: Inventory) -> Callable[[], Pod]:
    """``powerdns_pod()``: the pod behind the DNS VIP."""
    return lambda: powerdns.find_ready_pod(
        api, inventory.services["powerdns"].namespace, str(inventory.vips.dns)
    )


@pytest.fixture
def in_powerdns(powerdns_pod: Callable[[], Pod], in_pod: GetPodVantage) -> Callable[[], Vantage]:
    """Return a function that gives access to the PowerDNS pod, for running the PowerDNS command-line tools."""

    def inside() -> Vantage:
        pod = powerdns_pod()
        return in_pod(pod.namespace, pod.name)

    return inside


@pytest.fixture
def zone_records(in_powerdns: Callable[[], Vantage], inventory: Inventory) -> ZoneRecords:
    """``zone_records()``: the domain's records in PowerDNS' database."""
    return lambda: powerdns.read_records(in_powerdns(), inventory.cluster.domain)


@pytest.fixture
def within_refresh(inventory: Inventory, timeouts: TimeoutsByName) -> Timeouts:
    """The timeout for a change to reach the VPS: the SOA's refresh interval and the time of a transfer."""
    return Timeouts(within=inventory.dns.refresh + timeouts["zone_transfer"].within, every=0.5)


@pytest.fixture
def within_issuance(within_refresh: Timeouts, timeouts: TimeoutsByName) -> Timeouts:
    """The timeout for issuing a new host's certificate, whose DNS-01 record needs a zone refresh to reach the VPS."""
    issuance_timeouts = timeouts["certificate_issued"]
    return replace(issuance_timeouts, within=max(issuance_timeouts.within, within_refresh.within))


@dataclass(frozen=True, slots=True)
class PublishedIngress:
    """A test Ingress whose hosts external-dns publishes. `owner` is the TXT owner ID of external-dns."""

    owner: str
    name: str
    namespace: str
    hosts: tuple[str, ...]

    def ownership_records(self, records: Collection[Record], host: str) -> tuple[OwnershipRecord, ...]:
        """Return the ownership TXT records that name this Ingress as the owner of one of its hosts."""
        owned = Host(host, self.namespace, self.name)
        ownerships = published.ownership_records(records)
        return tuple(record for record in ownerships if owned.owned_by(record) and record.owner == self.owner)


class PublishIngress:
    """Creates Ingresses, whose hosts external-dns publishes."""

    def __init__(self, scratch: Scratch, inventory: Inventory) -> None:
        self._scratch, self._inventory = scratch, inventory

    def __call__(self, name: str, count: int = 1, *, beside: tuple[str, ...] = ()) -> PublishedIngress:
        """Create an Ingress with the hosts in `beside`, followed by `count` unique hosts."""
        suffix = f"{self._scratch.host_label}.{self._inventory.cluster.domain}"
        hosts = (*beside, *(f"{name}-{number}-{suffix}" for number in range(count)))
        self._scratch.apply(
            "names.yaml", name=name, class_name=self._inventory.ingress.class_name, hosts=hosts
        )
        return PublishedIngress(self._inventory.dns.owner_id, name, self._scratch.namespace, hosts)


@pytest.fixture
def publish_ingress(scratch: Scratch, inventory: Inventory) -> PublishIngress:
    """Create Ingresses whose hosts external-dns publishes."""
    return PublishIngress(scratch, inventory)


@when("a new Ingress has its A record at the primary", target_fixture="ingress")
def new_ingress_at_primary(
    eventually: Wait, names: NameServers, publish_ingress: PublishIngress
) -> PublishedIngress:
    ingress = publish_ingress("new")
    await_at_primary(eventually, names, ingress.hosts)
    return ingress


def await_at_primary(
    eventually: Wait, names: NameServers, hosts: Collection[str], timeouts: str | Timeouts = "record_written"
) -> Mapping[str, str]:
    """Wait until the primary resolves every host to the VPS only. Return the (empty) last set of failures."""
    with blaming(RECORD_NOT_WRITTEN, names.zone):
        return eventually(
            lambda: find_unresolved_hosts(names.workstation, names.primary, hosts, names.vps),
            lambda unresolved: not unresolved,
            expected=f"the primary name server resolves {_describe_hosts(hosts)} to the VPS",
            timeouts=timeouts,
            vantage=names.workstation.name,
        )


def await_at_vps(
    eventually: Wait, names: NameServers, hosts: Collection[str], timeouts: Timeouts
) -> Mapping[str, str]:
    """Wait until the VPS resolves every host to itself only. Return the (empty) last set of failures."""
    query = partial(find_unresolved_hosts, names.internet, names.vps, address=names.vps)
    with blaming(ZONE_NOT_TRANSFERRED, names.zone):
        return eventually(
            # A zone transfer delivers all records at once, so poll a single host until it arrives.
            lambda: query([*hosts][-1:]) or query(hosts),
            lambda unresolved: not unresolved,
            expected=f"the name server on the VPS resolves {_describe_hosts(hosts)} to the VPS's address",
            timeouts=timeouts,
            vantage=names.internet.name,
        )


def _describe_hosts(hosts: Collection[str]) -> str:
    return next(iter(hosts)) if len(hosts) == 1 else f"{len(hosts)} host names"


def find_unresolved_hosts(
    client: Vantage, server: str, hosts: Collection[str], address: str
) -> Mapping[str, str]:
    """Return the hosts that do not resolve to exactly this address, each with its DNS response."""
    answers = dns.queries(client, server, ((host, "A") for host in hosts))
    return {
        host: str(answer) for (host, _), answer in answers.items() if not has_only_address(answer, address)
    }


def has_only_address(answer: Answer | NetworkFailure, address: str) -> bool:
    """Return whether a DNS response has exactly this address."""
    return isinstance(answer, Answer) and answer.data("A") == (address,)


def is_nxdomain(answer: Answer | NetworkFailure) -> bool:
    """Return whether a DNS response is NXDOMAIN."""
    return isinstance(answer, Answer) and answer.rcode == NXDOMAIN


def await_zone_replication(
    eventually: Wait, names: NameServers, inventory: Inventory, timeouts: Timeouts
) -> object:
    """Wait until the VPS has at least the primary's current serial, and return its replication state."""
    target_serial, first_seen = names.soa(names.at_primary).serial, SYSTEM_CLOCK.now()
    with blaming(ZONE_NOT_TRANSFERRED, names.zone):
        return eventually(
            lambda: _measure_replication_lag(names, inventory, target_serial, first_seen),
            lambda state: isinstance(state, serials.InStep),
            expected=f"the zone on the VPS has SOA serial {target_serial}",
            timeouts=timeouts,
            # Keep waiting if the VPS is merely late (`serials.Late`), because `timeouts` also allows time for the
            # transfer.
            abort_if=lambda state: str(state) if isinstance(state, serials.Ahead) else None,
            vantage=names.internet.name,
        )


def _measure_replication_lag(
    names: NameServers, inventory: Inventory, target_serial: int, first_seen: float
) -> ReplicationState | Answer | NetworkFailure:
    """Return the VPS's replication state relative to `target_serial`, or its raw response if that has no SOA record."""
    answer = names.at_vps(names.domain, "SOA")
    # Query the primary after the VPS, so that a zone update in between cannot make the VPS appear to be ahead.
    vps_soa, latest = serials.extract_soa(answer), serials.extract_soa(names.at_primary(names.domain, "SOA"))
    if vps_soa is None:
        return answer
    return serials.compare_serials(
        target_serial,
        vps_soa.serial,
        refresh=inventory.dns.refresh,
        retry=inventory.dns.retry,
        first_seen=first_seen,
        now=SYSTEM_CLOCK.now(),
        latest=latest.serial if latest else vps_soa.serial,
    )


@dataclass(frozen=True, slots=True)
class Axfr:
    """A zone transfer that a client requested from a server."""

    vantage: Vantage
    server: str
    zone: str
    outcome: TransferOutcome


def request_axfr(vantage: Vantage, server: str, zone: str) -> Axfr:
    """Request a zone transfer."""
    return Axfr(vantage, server, zone, transfer.fetch(vantage, server, zone))
