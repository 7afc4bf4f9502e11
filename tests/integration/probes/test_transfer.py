"""Tests that start programs; the related unit tests are in tests/unit/probes/nameservers/test_transfer.py."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from clusterspec.probes.nameservers import transfer, zone
from clusterspec.probes.nameservers.transfer import Record, RefusedTransfer, Transferred
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.name_servers import ZONE, PowerDns, powerdns

RECORDS = [
    ("www", "A", "192.0.2.1"),
    ("www", "A", "192.0.2.2"),
    ("Big", "TXT", '"' + "x" * 200 + '"'),
    ("mail", "MX", "10 www.home.example"),
]


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[PowerDns]:
    """A real PowerDNS on loopback that allows zone transfers."""
    many = [(f"host{number}", "A", f"198.51.100.{number % 250}") for number in range(2000)]
    with powerdns(tmp_path_factory.mktemp("pdns"), [*RECORDS, *many], disable_axfr="no") as running:
        yield running


def test_a_zone_transferred_from_powerdns_matches_its_database(here: LocalVantage, server: PowerDns) -> None:
    found = transfer.fetch(here, "127.0.0.1", ZONE, port=server.port)
    assert isinstance(found, Transferred)
    assert (found.serial, len(found.records), found.first_message_records) == (41, 2005, 1)
    assert found.messages > 2
    assert found.bytes > 2005 * 16
    assert Record("www.home.example.", "A", 300, "192.0.2.1") in found.records
    database = zone.parse(server.util("list-zone", ZONE))
    assert str(zone.compare(database, found.records)) == "no difference"
    assert str(found).startswith("complete: 2005 records of serial 41 (")


def test_a_transfer_is_refused_if_the_client_is_not_in_the_allowlist(
    here: LocalVantage, tmp_path: Path
) -> None:
    with powerdns(tmp_path, RECORDS, disable_axfr="no", allow_axfr_ips="192.0.2.0/24") as server:
        found = transfer.fetch(here, "127.0.0.1", ZONE, port=server.port)
    assert found == RefusedTransfer("NOTAUTH")
    assert str(found) == "refused by the server: NOTAUTH"


def test_a_transfer_is_refused_if_axfr_is_disabled(here: LocalVantage, tmp_path: Path) -> None:
    with powerdns(tmp_path, RECORDS, disable_axfr="yes") as server:
        found = transfer.fetch(here, "127.0.0.1", ZONE, port=server.port)
    assert isinstance(found, RefusedTransfer)
