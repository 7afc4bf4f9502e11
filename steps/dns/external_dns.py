"""Steps that check that external-dns publishes a DNS record for every Ingress host, and for nothing else.

external-dns marks each record that it manages with an ownership TXT record.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from pytest_bdd import given, scenarios, then, when

from clusterspec.check.websites import routes
from clusterspec.core.findings.blame import blaming
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.names import OTHER_RECORD_CHANGED, RECORD_LEFT_BEHIND
from clusterspec.journeys.rules.shared import RECORD_NOT_WRITTEN, ZONE_NOT_TRANSFERRED
from clusterspec.journeys.shared.names import (
    NameServers,
    PublishedIngress,
    PublishIngress,
    TimeoutsByName,
    ZoneRecords,
    await_at_primary,
    await_at_vps,
    has_only_address,
    is_nxdomain,
)
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.wiring import Scratch, Wait
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import published, zone
from clusterspec.probes.nameservers.published import Host, OwnershipRecord
from clusterspec.probes.nameservers.transfer import Record
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Inventory

scenarios("dns/external_dns.feature")

IngressPair = tuple[PublishedIngress, PublishedIngress]


@dataclass(frozen=True, slots=True)
class ConflictingIngress:
    """An Ingress that also requests a host that external-dns does not own. `before` holds that host's records."""

    ingress: PublishedIngress
    before: frozenset[Record]

    @property
    def requested(self) -> str:
        """The host whose existing DNS records external-dns must not modify."""
        return self.ingress.hosts[0]

    @property
    def own(self) -> tuple[str, ...]:
        """The Ingress's other hosts, which external-dns should publish normally."""
        return self.ingress.hosts[1:]


@when("an Ingress is created", target_fixture="ingress")
def create_ingress(publish_ingress: PublishIngress) -> PublishedIngress:
    return publish_ingress("new")


@then("the primary has its A record and its ownership TXT record in time")
def primary_has_records(
    eventually: Wait,
    names: NameServers,
    ingress: PublishedIngress,
    zone_records: ZoneRecords,
    timeouts: TimeoutsByName,
) -> None:
    (host,), within = ingress.hosts, Timeouts(within=timeouts["record_written"].within)
    await_at_primary(eventually, names, ingress.hosts, within)
    # A wildcard record can answer the A query before external-dns has written anything, so check the TXT record too.
    with blaming(RECORD_NOT_WRITTEN, subjects.host_ref(host)):
        eventually(
            lambda: ingress.ownership_records(zone_records(), host),
            bool,
            expected=f"the primary name server has an ownership TXT record for {host}",
            timeouts=within,
        )


@given("two Ingresses with A records at the primary and the VPS", target_fixture="pair")
def two_ingresses(
    eventually: Wait, names: NameServers, publish_ingress: PublishIngress, within_refresh: Timeouts
) -> IngressPair:
    pair = (publish_ingress("first"), publish_ingress("second"))
    _wait_for_both_servers(eventually, names, pair, within_refresh)
    return pair


def _wait_for_both_servers(
    eventually: Wait, names: NameServers, pair: IngressPair, within_refresh: Timeouts
) -> None:
    hosts = [host for ingress in pair for host in ingress.hosts]
    await_at_primary(eventually, names, hosts)
    # Otherwise, a later NXDOMAIN from the VPS could mean that it never received the record, not that it was deleted.
    await_at_vps(eventually, names, hosts, within_refresh)


@when("the first Ingress is deleted")
def delete_first(scratch: Scratch, pair: IngressPair) -> None:
    scratch.delete("Ingress", pair[0].name)


@then("the primary deletes its records in time")
def records_are_deleted(
    eventually: Wait, zone_records: ZoneRecords, pair: IngressPair, timeouts: TimeoutsByName
) -> None:
    with blaming(RECORD_LEFT_BEHIND, subjects.host_ref(pair[0].hosts[0])):
        eventually(
            lambda: sorted(
                str(dns_record)
                for host in pair[0].hosts
                for dns_record in _select_host_records(zone_records(), host)
            ),
            lambda remaining: not remaining,
            expected=f"the primary name server has no record for {', '.join(pair[0].hosts)}",
            timeouts=Timeouts(within=timeouts["record_written"].within, every=1.0),
        )


def _select_host_records(records: frozenset[Record], host: str) -> frozenset[Record]:
    """Return the records of a host, and its ownership TXT records."""
    ownership_names = {
        ownership.name for ownership in published.ownership_records(records) if ownership.is_for(host)
    }
    return frozenset(
        dns_record
        for dns_record in records
        if dns_record.name.rstrip(".") == host or dns_record.name in ownership_names
    )


@then("within the refresh interval the VPS answers NXDOMAIN")
def vps_answers_nxdomain(
    eventually: Wait, names: NameServers, pair: IngressPair, within_refresh: Timeouts
) -> None:
    with blaming(ZONE_NOT_TRANSFERRED, names.zone):
        eventually(
            lambda: {host: names.at_vps(host) for host in pair[0].hosts},
            lambda answers: all(map(is_nxdomain, answers.values())),
            expected=f"the VPS returns NXDOMAIN for {', '.join(pair[0].hosts)}",
            timeouts=within_refresh,
            vantage=names.internet.name,
        )


@then("the second Ingress keeps its A record at the primary and the VPS")
def second_keeps_record(names: NameServers, pair: IngressPair, record: Recorder) -> None:
    (host,) = pair[1].hosts
    responses = record(f"{host} at the primary and at the VPS", [names.at_primary(host), names.at_vps(host)])
    with blaming(OTHER_RECORD_CHANGED, subjects.host_ref(host)):
        assert (
            wrong_responses := [
                str(answer) for answer in responses if not has_only_address(answer, names.vps)
            ]
        ) == [], f"the remaining Ingress lost its A record for {names.vps}: {format_value(wrong_responses)}"


@then("the primary has an A record and an ownership TXT record for every Ingress host")
def every_host_has_records(
    eventually: Wait, api: Api, zone_records: ZoneRecords, names: NameServers, inventory: Inventory
) -> None:
    require_any(
        "Ingress with a host of the domain",
        published.extract_route_hosts(routes.list_http_routes(api), names.domain),
    )
    with blaming(RECORD_NOT_WRITTEN, names.zone):
        eventually(
            lambda: _find_unpublished(
                published.extract_route_hosts(routes.list_http_routes(api), names.domain),
                zone_records(),
                names.vps,
                inventory.dns.owner_id,
            ),
            lambda unpublished: not unpublished,
            expected="every Ingress host resolves to the VPS and has an ownership TXT record",
            timeouts="record_written",
        )


def _find_unpublished(
    hosts: tuple[Host, ...], records: frozenset[Record], address: str, owner_id: str
) -> Mapping[str, str]:
    """Describe the records of each host that lacks exactly this address or an ownership TXT record."""
    ownership_records = [
        ownership for ownership in published.ownership_records(records) if ownership.owner == owner_id
    ]
    unpublished: dict[str, str] = {}
    for host in hosts:
        addresses = zone.get_record_values(records, host.name, "A")
        # If several Ingresses have this host, the record names only one of them.
        has_owner = any(ownership.is_for(host.name) for ownership in ownership_records)
        if addresses != (address,) or not (has_owner or host.name == _get_apex(records)):
            article = "an" if has_owner else "no"
            unpublished[str(host)] = f"addresses {format_value(addresses)}, {article} ownership TXT record"
    return unpublished


def _get_apex(records: frozenset[Record]) -> str:
    """Return the domain itself, which has no ownership TXT record: its name would be outside the zone."""
    return next((dns_record.name.rstrip(".") for dns_record in records if dns_record.rdtype == "SOA"), "")


@then("within the refresh interval the VPS serves every Ingress host")
def vps_serves_every_host(eventually: Wait, api: Api, names: NameServers, within_refresh: Timeouts) -> None:
    hosts = sorted(
        {host.name for host in published.extract_route_hosts(routes.list_http_routes(api), names.domain)}
    )
    require_any("Ingress with a host of the domain", hosts)
    with blaming(ZONE_NOT_TRANSFERRED, names.zone):
        assert await_at_vps(eventually, names, hosts, within_refresh) == {}


@then(
    "every ownership TXT record has the owner ID from the inventory and belongs to an existing Ingress host"
)
def no_orphans(
    eventually: Wait, api: Api, zone_records: ZoneRecords, names: NameServers, inventory: Inventory
) -> None:
    with blaming(RECORD_NOT_WRITTEN, names.zone):
        assert published.ownership_records(zone_records()), "the zone has no ownership TXT record"
    with blaming(RECORD_LEFT_BEHIND, names.zone):
        eventually(
            # Read the zone first: an Ingress that is deleted in between still existed when the zone was read.
            lambda: _find_orphans(
                published.ownership_records(zone_records()),
                published.extract_route_hosts(routes.list_http_routes(api, selector=""), names.domain),
                inventory.dns.owner_id,
            ),
            lambda orphans: not orphans,
            expected="every ownership TXT record has the owner ID from the inventory and belongs to an existing "
            "Ingress host",
            timeouts="record_written",
        )


def _find_orphans(records: tuple[OwnershipRecord, ...], hosts: tuple[Host, ...], owner_id: str) -> list[str]:
    """Return the records with another owner ID, which external-dns never deletes, or without an Ingress host."""
    return [
        str(ownership)
        for ownership in records
        if ownership.owner != owner_id or not any(ownership.is_for(host.name) for host in hosts)
    ]


@given(
    "an Ingress with its own host, and with the first name server's hostname as a second host",
    target_fixture="contested",
)
def contested_name(
    publish_ingress: PublishIngress, inventory: Inventory, zone_records: ZoneRecords
) -> ConflictingIngress:
    name_server = inventory.dns.nameservers[0]
    before = require_any(f"record of {name_server}", _select_host_records(zone_records(), name_server))
    return ConflictingIngress(publish_ingress("contested", beside=(name_server,)), before)


@when("the primary has the Ingress' own A record")
def primary_has_own(eventually: Wait, names: NameServers, contested: ConflictingIngress) -> None:
    await_at_primary(eventually, names, contested.own)


@then("external-dns has neither changed nor claimed the name server's records")
def contested_is_unchanged(
    contested: ConflictingIngress, zone_records: ZoneRecords, record: Recorder
) -> None:
    records = record(
        f"the records of {contested.requested}", _select_host_records(zone_records(), contested.requested)
    )
    with blaming(OTHER_RECORD_CHANGED, subjects.host_ref(contested.requested)):
        assert (difference := str(zone.compare(contested.before, records))) == str(zone.Difference()), (
            f"the name server's DNS records changed: {difference}"
        )
        assert (ownership := published.ownership_records(records)) == (), (
            f"external-dns added ownership TXT records for the name server: {format_value(ownership)}"
        )


@when("the Ingress and its own A record are deleted")
def delete_contested(
    eventually: Wait, scratch: Scratch, names: NameServers, contested: ConflictingIngress
) -> None:
    scratch.delete("Ingress", contested.ingress.name)
    with blaming(RECORD_LEFT_BEHIND, subjects.host_ref(contested.own[0])):
        eventually(
            lambda: {host: names.at_primary(host) for host in contested.own},
            lambda answers: all(map(is_nxdomain, answers.values())),
            expected=f"the primary name server returns NXDOMAIN for {', '.join(contested.own)}",
            timeouts="record_written",
        )
