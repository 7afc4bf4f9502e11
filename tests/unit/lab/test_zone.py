"""The changes that a zone needs; none if it is correct."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from clusterspec.lab.units.layer_02_services.zone import desired_records, record_changes
from clusterspec.target.inventory import load

LAB = load(Path(__file__).parents[3] / "inventories" / "lab.toml")
ZONE = f"{LAB.cluster.domain}."
RECORDS = desired_records(LAB)


def as_told(records: dict[tuple[str, str], tuple[str, ...]], serial: int) -> dict[str, Any]:
    """Return the zone as PowerDNS' API does."""
    return {
        "serial": serial,
        "rrsets": [
            {"name": name, "type": kind, "records": [{"content": text} for text in reversed(contents)]}
            for (name, kind), contents in records.items()
        ],
    }


def with_serial(serial: int) -> dict[tuple[str, str], tuple[str, ...]]:
    fields = RECORDS[ZONE, "SOA"][0].split()
    return {**RECORDS, (ZONE, "SOA"): (" ".join([*fields[:2], str(serial), *fields[3:]]),)}


def test_in_zone_name_servers_get_address_records() -> None:
    assert {(name, kind) for name, kind in RECORDS if kind == "A"} == {
        (f"ns1.{ZONE}", "A"),
        (f"ns2.{ZONE}", "A"),
    }
    assert RECORDS[ZONE, "NS"] == (f"ns1.{ZONE}", f"ns2.{ZONE}")


def test_out_of_zone_name_server_gets_no_address_record() -> None:
    assert LAB.dns is not None
    outside = desired_records(replace(LAB, dns=replace(LAB.dns, nameservers=("ns1.example.org",))))
    assert set(outside) == {(ZONE, "SOA"), (ZONE, "NS")}


def test_soa_refresh_and_retry_come_from_the_inventory_in_seconds() -> None:
    assert RECORDS[ZONE, "SOA"][0].split()[3:5] == ["10", "5"]


def test_new_zone_gets_all_desired_records() -> None:
    assert [(one["name"], one["type"]) for one in record_changes(None, RECORDS)] == list(RECORDS)


@pytest.mark.parametrize("serial", [1, 4294967295])
def test_correct_zone_is_not_changed(serial: int) -> None:
    assert list(record_changes(as_told(with_serial(serial), serial), RECORDS)) == []


def test_unmanaged_records_are_not_changed() -> None:
    more = {**with_serial(7), (f"www.{ZONE}", "A"): ("192.0.2.1",)}
    assert list(record_changes(as_told(more, 7), RECORDS)) == []


def test_only_incorrect_records_are_written() -> None:
    wrong = {**with_serial(7), (f"ns2.{ZONE}", "A"): ("192.0.2.1",)}
    (written,) = record_changes(as_told(wrong, 7), RECORDS)
    assert (written["name"], written["records"][0]["content"]) == (
        f"ns2.{ZONE}",
        RECORDS[f"ns2.{ZONE}", "A"][0],
    )


def test_a_corrected_soa_keeps_the_serial() -> None:
    zone = as_told({**with_serial(7), (ZONE, "SOA"): (f"ns1.{ZONE} hostmaster.{ZONE} 7 1 1 1 1",)}, 7)
    (written,) = record_changes(zone, RECORDS)
    assert written["records"][0]["content"] == with_serial(7)[ZONE, "SOA"][0]
