"""Steps that check that the DNS zone is replicated from the primary to the VPS by zone transfers (AXFR).

The last steps create a path MTU black hole, in which large packets are dropped silently, and check that TCP MTU
probing lets a transfer complete.
"""

from collections.abc import Callable, Generator, Iterable
from contextlib import contextmanager

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import describe_mismatch
from clusterspec.journeys.rules.dns import NAME_SERVER_ACCESS_DIFFERS, SOA_DIFFERS, TRANSFER_INCOMPLETE
from clusterspec.journeys.rules.names import ZONE_NOT_SERVED
from clusterspec.journeys.rules.shared import ZONE_NOT_TRANSFERRED
from clusterspec.journeys.shared.fault_injection import ActiveFaults
from clusterspec.journeys.shared.names import (
    Axfr,
    NameServers,
    PublishedIngress,
    PublishIngress,
    TimeoutsByName,
    VantageOf,
    ZoneRecords,
    await_at_primary,
    await_at_vps,
    await_zone_replication,
    request_axfr,
)
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import Attach, InjectFault, KillPod, ScratchZone, Wait
from clusterspec.probes.nameservers import dns, powerdns, zone
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.serials import InStep
from clusterspec.probes.nameservers.transfer import (
    CutAfterOpening,
    Record,
    RefusedTransfer,
    Stalled,
    TransferOutcome,
    Transferred,
)
from clusterspec.probes.nameservers.zone import Difference
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import CannotObserve, Refused, TimedOut, Unreachable
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory

scenarios("dns/zone_replication.feature")

DNS_PORT = 53


@when(parsers.parse("{client} requests an AXFR from the DNS VIP"), target_fixture="axfr")
def axfr_from_primary(
    vantage_of: VantageOf, names: NameServers, record: Recorder, attach: Attach, client: str
) -> Axfr:
    axfr = request_axfr(vantage_of(client), names.primary, names.domain)
    record(f"an AXFR of {names.domain} from the primary", axfr.outcome, axfr.vantage)
    return _attach_records(attach, axfr)


def _attach_records(attach: Attach, axfr: Axfr) -> Axfr:
    if isinstance(axfr.outcome, Transferred):
        attach("the transferred records", "\n".join(map(str, sorted(axfr.outcome.records))))
    return axfr


@then("the AXFR contains exactly the records in PowerDNS")
def axfr_is_the_zone(
    eventually: Wait, axfr: Axfr, in_powerdns: Callable[[], Vantage], names: NameServers, attach: Attach
) -> None:
    with blaming(TRANSFER_INCOMPLETE, subjects.host_ref(names.primary)), _showing_difference(attach) as keep:
        assert isinstance(axfr.outcome, Transferred), f"the AXFR from the DNS VIP failed: {axfr.outcome}"
        # The zone may change between the AXFR and the database query, so repeat both until they match.
        eventually(
            lambda: keep(
                _compare_with_database(request_axfr(axfr.vantage, axfr.server, axfr.zone), in_powerdns())
            ),
            lambda difference: isinstance(difference, Difference) and not difference,
            expected=f"an AXFR of {names.domain} returns the records in PowerDNS",
            timeouts="record_written",
            vantage=axfr.vantage.name,
        )


@contextmanager
def _showing_difference(attach: Attach) -> Generator[Callable[[Difference | str], Difference | str]]:
    """Yield a function that each comparison passes through, and attach all records that differ in the last one."""
    last: Difference | str = ""

    def keep(comparison: Difference | str) -> Difference | str:
        nonlocal last
        last = comparison
        return comparison

    try:
        yield keep
    finally:
        if isinstance(last, Difference) and last:
            attach("the differing records (- missing, + extra, ~ different)", last.format(limit=None))


def _compare_with_database(axfr: Axfr, pod: Vantage) -> Difference | str:
    """Compare an AXFR with the PowerDNS database. If the AXFR failed, return its outcome as text."""
    if not isinstance(axfr.outcome, Transferred):
        return str(axfr.outcome)
    return zone.compare(powerdns.read_records(pod, axfr.zone), axfr.outcome.records)


@then("within the refresh interval the VPS has the primary's serial")
@when("the VPS has the primary's serial")
def vps_has_serial(
    eventually: Wait, names: NameServers, inventory: Inventory, within_refresh: Timeouts
) -> None:
    with blaming(ZONE_NOT_TRANSFERRED, names.zone):
        assert isinstance(await_zone_replication(eventually, names, inventory, within_refresh), InStep)


@then("the VPS serves every record in PowerDNS")
def vps_serves_every_record(
    eventually: Wait,
    names: NameServers,
    zone_records: ZoneRecords,
    within_refresh: Timeouts,
    timeouts: TimeoutsByName,
    attach: Attach,
) -> None:
    # The zone may change during the comparison, so give the VPS time to catch up.
    with blaming(ZONE_NOT_TRANSFERRED, names.zone), _showing_difference(attach) as keep:
        eventually(
            lambda: keep(_compare_with_vps(zone_records(), names)),
            lambda difference: not difference,
            expected="the VPS serves every record in PowerDNS",
            timeouts=Timeouts(within=within_refresh.within + timeouts["record_written"].within),
            vantage=names.internet.name,
        )


def _compare_with_vps(records: frozenset[Record], names: NameServers) -> Difference:
    """Query the VPS for each name and type of these records, and compare."""
    answers = dns.queries(
        names.internet, names.vps, sorted({(dns_record.name, dns_record.rdtype) for dns_record in records})
    )
    served_records = (
        dns_record
        for (name, rdtype), answer in answers.items()
        for dns_record in _extract_records(name, rdtype, answer)
    )
    return zone.compare(records, served_records)


def _extract_records(name: str, rdtype: str, answer: object) -> Iterable[Record]:
    data = answer.data(rdtype) if isinstance(answer, Answer) else ()
    ttl = answer.ttl if isinstance(answer, Answer) and answer.ttl is not None else -1
    return (Record(name, rdtype, ttl, value) for value in data)


@then("the primary and the VPS have the SOA refresh and retry intervals in the inventory")
def soa_is_planned(names: NameServers, inventory: Inventory, record: Recorder) -> None:
    soas = {"the primary": names.soa(names.at_primary), "the VPS": names.soa(names.at_vps)}
    timers = {
        name: _describe_timers(soa.refresh, soa.retry) for name, soa in record("the SOAs", soas).items()
    }
    with blaming(SOA_DIFFERS, names.zone):
        assert timers == (
            expected := dict.fromkeys(soas, _describe_timers(inventory.dns.refresh, inventory.dns.retry))
        ), describe_mismatch("the SOA timers differ from the inventory", timers, expected)


def _describe_timers(refresh: float, retry: float) -> str:
    return f"refresh {refresh:.12g} s, retry {retry:.12g} s"


@then(parsers.parse("the VPS refuses an AXFR to {client}"))
def vps_refuses_axfr(vantage_of: VantageOf, names: NameServers, record: Recorder, client: str) -> None:
    axfr = request_axfr(vantage_of(client), names.vps, names.domain)
    outcome = record(f"an AXFR of {names.domain} from the VPS", axfr.outcome, axfr.vantage)
    with blaming(NAME_SERVER_ACCESS_DIFFERS, subjects.host_ref(names.vps)):
        assert isinstance(outcome, RefusedTransfer), f"the VPS did not refuse the AXFR: {outcome}"


@then("the public internet reaches the VPS, but not the DNS VIP")
def primary_is_unreachable(internet: Vantage, names: NameServers, record: Recorder) -> None:
    outcomes = {
        "a connection to the VPS": tcp.connect(internet, names.vps, DNS_PORT),
        "an AXFR from the DNS VIP": request_axfr(internet, names.primary, names.domain).outcome,
    }
    # A refused connection also proves that the VPS is reachable, because only the VPS can have sent the RST.
    vps, primary = record("the name servers", outcomes, internet).values()
    with blaming(
        NAME_SERVER_ACCESS_DIFFERS,
        subjects.host_ref(names.primary)
        if isinstance(vps, Connected | Refused)
        else subjects.host_ref(names.vps),
    ):
        assert (isinstance(vps, Connected | Refused), isinstance(primary, TimedOut | Unreachable)) == (
            True,
            True,
        ), (
            "expected the internet to reach the VPS but not the DNS VIP; a connection to the VPS: "
            f"{vps}; an AXFR from the DNS VIP: {primary}"
        )


@when(parsers.parse("{count:d} new names have A records at the primary"), target_fixture="ingress")
def new_names_at_primary(
    eventually: Wait, names: NameServers, publish_ingress: PublishIngress, count: int
) -> PublishedIngress:
    ingress = publish_ingress("grown", count)
    await_at_primary(eventually, names, ingress.hosts)
    return ingress


@then("within the refresh interval the VPS serves it")
@then("within the refresh interval the VPS serves them")
def vps_serves_hosts(
    eventually: Wait, names: NameServers, ingress: PublishedIngress, within_refresh: Timeouts
) -> None:
    with blaming(ZONE_NOT_TRANSFERRED, names.zone):
        assert await_at_vps(eventually, names, ingress.hosts, within_refresh) == {}


@given(
    parsers.re(r"a test zone with (?P<count>[\d,]+) records in PowerDNS"),
    target_fixture="test_records",
)
def zone_with_records(scratch_zone: ScratchZone, count: str) -> frozenset[Record]:
    """Fill the test zone and return its records, except SOA and NS."""
    records = scratch_zone.fill(int(count.replace(",", "")))
    with blaming(
        ZONE_NOT_SERVED, Ref("Zone", "", scratch_zone.name), "Check the PowerDNS log for failed API requests."
    ):
        assert f"{len(records):,}" == count, f"the zone has {len(records):,} records, not {count} records"
    return records


@then("an AXFR gives the VPS exactly these records")
def axfr_has_test_records(
    vps: Vantage,
    names: NameServers,
    scratch_zone: ScratchZone,
    test_records: frozenset[Record],
    record: Recorder,
) -> None:
    outcome = request_axfr(vps, names.primary, scratch_zone.name).outcome
    with blaming(TRANSFER_INCOMPLETE, subjects.host_ref(names.primary)):
        assert isinstance(record(f"an AXFR of {scratch_zone.name}", outcome, vps), Transferred), (
            f"the AXFR of the test zone failed: {outcome}"
        )
        assert (difference := str(zone.compare(test_records, _drop_apex_records(outcome)))) == str(
            Difference()
        ), f"the AXFR differs from the test zone: {difference}"


def _drop_apex_records(outcome: object) -> Iterable[Record]:
    records = outcome.records if isinstance(outcome, Transferred) else frozenset[Record]()
    return (dns_record for dns_record in records if dns_record.rdtype not in {"SOA", "NS"})


@then("the SOA's expire and minimum are within the limits in the inventory")
def soa_is_within_limits(names: NameServers, inventory: Inventory, record: Recorder) -> None:
    soa = record("the SOA at the primary", names.soa(names.at_primary))
    limits = inventory.dns.expire, inventory.dns.minimum
    with blaming(SOA_DIFFERS, names.zone):
        assert soa.expire >= limits[0] and soa.minimum <= limits[1], (  # noqa: PT018
            f"the SOA expire value is {soa.expire} s (expected at least {limits[0]} s) and the SOA "
            f"minimum is {soa.minimum} s (expected at most {limits[1]} s)"
        )


@given("the path to the VPS drops ICMP fragmentation-needed and does not clamp the MSS")
def drop_icmp(breaking: ActiveFaults, inventory: Inventory) -> None:
    breaking.inject("icmp_dropped_at_subnet_routers" if inventory.tailnet else "icmp_dropped_at_gateway")


@when("PowerDNS is restarted to clear its cached path MTU")
def restart_powerdns(
    kill_pod: KillPod,
    powerdns_pod: Callable[[], powerdns.Pod],
    eventually: Wait,
    vps: Vantage,
    names: NameServers,
) -> None:
    # The cache belongs to the pod's network namespace, and would hide the black hole for 10 minutes.
    _replace_pod(kill_pod, powerdns_pod, eventually, names)
    _wait_for_primary(eventually, vps, names)


def _replace_pod(
    kill_pod: KillPod, powerdns_pod: Callable[[], powerdns.Pod], eventually: Wait, names: NameServers
) -> None:
    old_pod = powerdns_pod()
    kill_pod(old_pod.namespace, old_pod.name)
    with blaming(ZONE_NOT_SERVED, names.zone):
        eventually(
            powerdns_pod,
            lambda pod: pod.name != old_pod.name,
            expected="a new PowerDNS pod is Ready",
            timeouts="workload",
        )


def _wait_for_primary(eventually: Wait, client: Vantage, names: NameServers) -> None:
    """Wait until the DNS VIP leads to the new pod. The SOA response is small enough for any path."""
    with blaming(ZONE_NOT_SERVED, names.zone):
        eventually(
            lambda: dns.query(client, names.primary, names.domain, "SOA", tcp=True, recurse=False),
            lambda response: isinstance(response, Answer) and response.authoritative,
            expected="the DNS VIP returns the SOA over TCP",
            timeouts="service_answers",
            vantage=client.name,
        )


@when("the AXFR is repeated with TCP MTU probing disabled", target_fixture="control_transfers")
def transfer_without_probing(
    inject: InjectFault, eventually: Wait, vps: Vantage, names: NameServers, scratch_zone: ScratchZone
) -> list[Axfr]:
    """Return the transfers to the VPS and to the workstation."""
    # Reverted within the step, so that a diagnosis does not blame the scenario's own change.
    with inject("mtu_probing_disabled"):
        _wait_for_primary(eventually, vps, names)
        return [request_axfr(client, names.primary, scratch_zone.name) for client in (vps, names.workstation)]


@then("the AXFR stalls for the VPS, but completes for the operator's workstation")
def check_black_hole(control_transfers: list[Axfr], names: NameServers, record: Recorder) -> None:
    to_vps, to_workstation = (
        record("an AXFR without TCP MTU probing", axfr.outcome, axfr.vantage) for axfr in control_transfers
    )
    with blaming(TRANSFER_INCOMPLETE, subjects.host_ref(names.primary)):
        assert isinstance(to_workstation, Transferred), (
            f"The AXFR to the workstation failed: {to_workstation}"
        )
    _require_stall(to_vps)


def _require_stall(to_vps: TransferOutcome) -> None:
    # Without a black hole the first transfer proved nothing, but the platform is not at fault.
    if not isinstance(to_vps, CutAfterOpening | Stalled):
        reason = f"the AXFR was expected to stall without TCP MTU probing, but its result was: {to_vps}"
        raise CannotObserve("the effect of TCP MTU probing", "the VPS", reason)
