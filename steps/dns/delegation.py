"""Steps that check that the parent DNS zone delegates the cluster's domain to the VPS."""

from collections.abc import Callable, Mapping, Sequence
from ipaddress import IPv4Address

import pytest
from pytest_bdd import parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.dns import (
    DELEGATION_DIFFERS,
    PRIVATE_ADDRESS_IN_ZONE,
    SOA_DIFFERS,
    ZONEMASTER_DIFFERS,
)
from clusterspec.journeys.rules.names import ZONE_NOT_SERVED
from clusterspec.journeys.rules.shared import UNEXPECTED_DNS_ANSWER
from clusterspec.journeys.shared.names import NameServers, RequireDnsProtocol, ZoneRecords, has_only_address
from clusterspec.journeys.shared.node_addresses import RequireProgram
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.wiring import StopAsUnsupported
from clusterspec.probes.nameservers import dns, zone, zonemaster
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.zonemaster import Message
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

scenarios("dns/delegation.feature")


@pytest.fixture
def parent(inventory: Inventory, unsupported: StopAsUnsupported) -> str:
    """The address of a name server of the parent zone."""
    return str(inventory.dns.parent_server or unsupported("the inventory has no dns.parent_server"))


@pytest.fixture
def website(inventory: Inventory) -> str:
    """The test website's host."""
    return inventory.services["test-app"].host or inventory.cluster.domain


@then("the parent's referral has exactly the name servers in the inventory, with the VPS' address as glue")
def parent_delegates(
    internet: Vantage, parent: str, website: str, inventory: Inventory, names: NameServers, record: Recorder
) -> None:
    answer = record("the referral", dns.query(internet, parent, website, "A", recurse=False), internet)
    with blaming(DELEGATION_DIFFERS, names.zone):
        assert isinstance(answer, Answer), f"the query to the parent zone's name server failed: {answer}"
        assert (delegation := _parse_delegation(answer, names.domain, inventory)) == (
            tuple(sorted(inventory.dns.nameservers)),
            dict.fromkeys(inventory.dns.nameservers, (names.vps,)),
        ), (
            f"the parent zone delegates to {format_value(delegation[0])} with glue "
            f"{format_value(delegation[1])}; expected {format_value(inventory.dns.nameservers)} with "
            f"glue {names.vps}"
        )


def _parse_delegation(
    referral: Answer, domain: str, inventory: Inventory
) -> tuple[tuple[str, ...], Mapping[str, tuple[str, ...]]]:
    """Return the name servers in a referral, and the glue records of each name server in the inventory."""
    return referral.referred_to(domain), {name: referral.glue(name) for name in inventory.dns.nameservers}


@then("the NS records at the parent, the primary and the VPS list exactly the name servers in the inventory")
def ns_records_agree(
    names: NameServers, internet: Vantage, parent: str, inventory: Inventory, record: Recorder
) -> None:
    at_parent = dns.query(internet, parent, names.domain, "NS", recurse=False)
    answers = (at_parent, names.at_primary(names.domain, "NS"), names.at_vps(names.domain, "NS"))
    with blaming(DELEGATION_DIFFERS, names.zone):
        assert (
            servers := record(
                "the name servers at the parent, the primary and the VPS",
                [_extract_name_servers(answer, names) for answer in answers],
            )
        ) == [tuple(sorted(inventory.dns.nameservers))] * len(answers), (
            f"the NS records are {format_value(servers[0])} at the parent, {format_value(servers[1])} "
            f"at the primary and {format_value(servers[2])} at the VPS; expected "
            f"{format_value(inventory.dns.nameservers)}"
        )


def _extract_name_servers(answer: Answer | NetworkFailure, names: NameServers) -> tuple[str, ...] | str:
    """Return the name servers in a response or referral, or the response as text if it has none."""
    if not isinstance(answer, Answer):
        return str(answer)
    servers = tuple(name.rstrip(".").lower() for name in answer.data("NS"))
    return servers or answer.referred_to(names.domain) or str(answer)


@then("the primary and the VPS have the VPS' address for every name server in the inventory")
def name_servers_have_addresses(names: NameServers, inventory: Inventory, record: Recorder) -> None:
    at_primary = record("addresses at the primary", _query_addresses(names.at_primary, inventory))
    at_vps = record("addresses at the VPS", _query_addresses(names.at_vps, inventory), names.internet)
    with blaming(DELEGATION_DIFFERS, names.zone):
        assert at_primary == at_vps == dict.fromkeys(inventory.dns.nameservers, (names.vps,)), (
            f"the name servers' A records are {format_value(at_primary)} at the primary and "
            f"{format_value(at_vps)} at the VPS; expected {names.vps}"
        )


def _query_addresses(
    query: Callable[[str, str], Answer | NetworkFailure], inventory: Inventory
) -> Mapping[str, tuple[str, ...] | str]:
    """Return the addresses of each name server in the inventory, or the response as text if it has none."""
    answers = {name: query(name, "A") for name in inventory.dns.nameservers}
    return {
        name: (answer.data("A") if isinstance(answer, Answer) else ()) or str(answer)
        for name, answer in answers.items()
    }


@then(parsers.parse("every name server in the inventory returns an authoritative SOA over {protocol}"))
def name_servers_are_authoritative(
    internet: Vantage,
    speaking: RequireDnsProtocol,
    parent: str,
    inventory: Inventory,
    names: NameServers,
    record: Recorder,
    protocol: str,
) -> None:
    referral = dns.query(speaking(internet, protocol), parent, names.domain, "NS", recurse=False)
    servers = {name: _get_glue(referral, name) for name in inventory.dns.nameservers}
    with blaming(ZONE_NOT_SERVED, names.zone):
        assert (
            failures := record(
                f"name servers without an authoritative SOA over {protocol}",
                _find_lame_servers(names, servers, tcp=protocol == "TCP"),
                internet,
            )
        ) == {}, f"name servers return no authoritative SOA over {protocol}: {format_value(failures)}"


def _get_glue(referral: Answer | NetworkFailure, name: str) -> tuple[str, ...]:
    return referral.glue(name) if isinstance(referral, Answer) else ()


def _find_lame_servers(
    names: NameServers, servers: Mapping[str, tuple[str, ...]], *, tcp: bool
) -> Mapping[str, str]:
    """Return the responses of the name servers that lack an authoritative SOA at any of their addresses."""
    responses = {
        name: [
            dns.query(names.internet, address, names.domain, "SOA", tcp=tcp, recurse=False)
            for address in addresses
        ]
        for name, addresses in servers.items()
    }
    return {
        name: "; ".join(map(str, answers)) or "no glue record in the parent zone"
        for name, answers in responses.items()
        if not answers or not all(map(_is_authoritative, answers))
    }


def _is_authoritative(answer: Answer | NetworkFailure) -> bool:
    return isinstance(answer, Answer) and answer.authoritative and len(answer.data("SOA")) == 1


@then("the SOA has a name server from the inventory, and a mailbox in the parent's domain")
def soa_is_valid(names: NameServers, inventory: Inventory, record: Recorder) -> None:
    soa = record("the SOA", names.soa(names.at_primary))
    with blaming(SOA_DIFFERS, names.zone):
        assert soa.mname.rstrip(".").lower() in inventory.dns.nameservers, (
            f"the SOA's name server is {soa.mname}; expected one of {format_value(inventory.dns.nameservers)}"
        )
        assert f".{soa.rname}".endswith(f".{inventory.dns.parent}."), (
            f"the SOA's mailbox is {soa.rname}; expected a mailbox in {inventory.dns.parent}"
        )


@then(parsers.parse("the VPS returns all NS records in at most {size:d} bytes"))
def ns_answer_fits(
    internet: Vantage,
    speaking: RequireDnsProtocol,
    inventory: Inventory,
    names: NameServers,
    record: Recorder,
    size: int,
) -> None:
    answer = record("the NS records", _query_ns_records(speaking(internet, "UDP"), names, size), internet)
    with blaming(ZONE_NOT_SERVED, subjects.host_ref(names.vps)):
        assert isinstance(answer, Answer), f"the NS query to the VPS failed: {answer}"
        assert (_extract_name_servers(answer, names), answer.size <= size) == (
            tuple(sorted(inventory.dns.nameservers)),
            True,
        ), (
            f"the NS response has {answer.size} bytes and lists "
            f"{format_value(_extract_name_servers(answer, names))}; expected "
            f"{format_value(inventory.dns.nameservers)} in at most {size} bytes"
        )


def _query_ns_records(vantage: Vantage, names: NameServers, size: int) -> Answer | NetworkFailure:
    return dns.query(vantage, names.vps, names.domain, "NS", recurse=False, takes=size)


@then("no record of the zone has a private address")
def no_private_address(zone_records: ZoneRecords, record: Recorder) -> None:
    private = record(
        "private addresses", zone.find_private_records(require_any("record of the zone", zone_records()))
    )
    with blaming(
        PRIVATE_ADDRESS_IN_ZONE,
        subjects.first_name_ref("Host", (dns_record.name.rstrip(".") for dns_record in private)),
    ):
        assert [str(dns_record) for dns_record in private] == [], (
            f"public DNS records have private addresses: {format_value(private)}"
        )


@then("a public resolver returns the VPS' address for the test website")
def public_resolver_finds_website(
    internet: Vantage, inventory: Inventory, website: str, names: NameServers, record: Recorder
) -> None:
    resolver = inventory.resolver
    answer = record(f"{website} at a resolver", dns.query(internet, resolver, website, "A"), internet)
    with blaming(UNEXPECTED_DNS_ANSWER, subjects.host_ref(website)):
        assert has_only_address(answer, names.vps), (
            f"the public resolver's response is {answer}; expected only {names.vps}"
        )


@then("Zonemaster's findings of level WARNING or above are exactly:")
def findings_are_known(
    internet: Vantage,
    parent: str,
    names: NameServers,
    record: Recorder,
    having: RequireProgram,
    datatable: Sequence[Sequence[str]],
) -> None:
    report = zonemaster.check_delegation(
        having(internet, "zonemaster-cli"), names.domain, root=_find_root_server(internet, parent)
    )
    findings, expected_rows = (
        record("Zonemaster's findings", report, internet).findings,
        _select_expected_findings(names, datatable),
    )
    with blaming(ZONEMASTER_DIFFERS, names.zone):
        assert (
            differences := (
                [
                    str(finding)
                    for finding in findings
                    if not any(_is_matching_finding(finding, *row) for row in expected_rows)
                ],
                [
                    row
                    for row in expected_rows
                    if not any(_is_matching_finding(finding, *row) for finding in findings)
                ],
            )
        ) == ([], []), (
            f"unexpected Zonemaster findings: {format_value(differences[0])}; listed findings that were "
            f"not reported: {format_value(differences[1])}"
        )


def _find_root_server(internet: Vantage, parent: str) -> str | None:
    """Return the parent's name server if it also serves the root zone, as in the lab.

    None means that the public root servers are used.
    """
    return parent if _is_authoritative(dns.query(internet, parent, ".", "SOA", recurse=False)) else None


def _select_expected_findings(names: NameServers, table: Sequence[Sequence[str]]) -> list[tuple[str, str]]:
    """Return the expected Zonemaster findings from the step's table, as (tag, substring of the arguments) pairs.

    Rows marked "documentation" apply only if the VPS has an address that is not globally routable.
    """
    address = "any" if IPv4Address(names.vps).is_global else "documentation"
    return [
        (tag, argument) for tag, argument, address_kind, _why in table[1:] if address_kind in {"any", address}
    ]


def _is_matching_finding(finding: Message, tag: str, argument: str) -> bool:
    return finding.tag == tag and argument in finding.arguments
