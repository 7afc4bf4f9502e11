"""Fault kinds that change a zone's records, metadata or kind with the PowerDNS command-line tools.

The primary DNS server runs in the cluster, and the secondary runs on the VPS. The `at` argument selects one of the
two: `CLUSTER` or `VPS`.
"""

import re
import shlex
import threading
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds.base import Change
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes.nameservers import powerdns, serials
from clusterspec.probes.nameservers.dns import Answer, query
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.target import vantages
from clusterspec.target.target import Target

CLUSTER = "the cluster"
VPS = "the VPS"
ZONE_KIND = "kind"
Json = dict[str, Any]
NO_DNS_MESSAGE = "the inventory has no [dns]"
_RECORD_LINE = re.compile(r"^(\S+)\t(\d+)\tIN\t(\S+)\t(.*)$", re.MULTILINE)
_SOA_LOCK = threading.Lock()
"""Serializes SOA updates between concurrent faults: pdnsutil rewrites the whole SOA to increase the serial."""


@dataclass(frozen=True, slots=True)
class ZoneChanged(Change):
    """Change a property of the cluster's DNS zone. Record changes also increase the serial.

    The property, values and changes may contain placeholders. The property is one of:

    * "NAME TYPE": an RRset on the primary. NAME is relative to the zone, or "@" for the apex.
    * `ZONE_KIND`: the zone kind, which is "primary", "secondary" or "native" (never transferred).
    * A zone metadata key on the primary that grants a permission.

    Attributes:
        what: The property to change.
        values: The new values; empty to delete the property.
        changes: Pairs of a regular expression and its replacement to apply to the existing values, instead of
            `values`.
        server: The server whose zone kind is changed: `CLUSTER` or `VPS`.
        restarts: A service on the VPS to restart after the revert, to reset its counters.
        returns: Whether another program must restore the original value. If true, the revert writes nothing.

    """

    what: str
    values: tuple[str, ...] = ()
    changes: tuple[tuple[str, str], ...] = ()
    server: str = CLUSTER
    restarts: str = ""
    returns: bool = False

    def _why_not(self, target: Target) -> str | None:
        return None if target.inventory.dns else NO_DNS_MESSAGE

    def _where(self, target: Target) -> Iterable[str]:
        return (expand_text(target, self.what),)

    def _read(self, target: Target, place: str) -> Json:
        zone = target.inventory.cluster.domain
        if rrset := _parse_rrset(place):
            return _read_rrset(target, zone, *rrset)
        if place == ZONE_KIND:
            zone_kind = powerdns.zone_kind(get_server_vantage(target, self.server), zone).lower()
            return {"values": [{"master": "primary", "slave": "secondary"}.get(zone_kind, zone_kind)]}
        prefix = f"{place} = "
        output_lines = run_powerdns_command(target, CLUSTER, "pdnsutil", "get-meta", zone, place).splitlines()
        lines = [line.removeprefix(prefix) for line in output_lines if line.startswith(prefix)]
        return {"values": [value.strip() for line in lines for value in line.split(",") if value.strip()]}

    def _alter(self, target: Target, _place: str, saved: Json) -> Json:
        values = saved["values"] if self.changes else [expand_text(target, value) for value in self.values]
        for pattern, replacement in self.changes:
            expanded_pattern = expand_text(target, pattern, escaped=True)
            expanded_replacement = expand_text(target, replacement)
            values = [re.sub(expanded_pattern, expanded_replacement, value) for value in values]
        return {**saved, "values": values}

    def _write(self, target: Target, place: str, value: Json) -> None:
        """Write the property. A new SOA carries its own higher serial; for other RRsets, pdnsutil increases it."""
        zone, values, rrset = target.inventory.cluster.domain, value["values"], _parse_rrset(place)
        if not rrset:
            arguments = ("set-kind", zone) if place == ZONE_KIND else ("set-meta", zone, place)
            run_powerdns_command(target, self.server, "pdnsutil", *arguments, *values)
        elif not values:
            run_powerdns_command(target, CLUSTER, "pdnsutil", "delete-rrset", zone, *rrset)
        else:
            with _SOA_LOCK:
                new_values = [_increase_serial(target, soa) for soa in values] if _is_soa(place) else values
                run_powerdns_command(
                    target, CLUSTER, "pdnsutil", "replace-rrset", zone, *rrset, value["ttl"], *new_values
                )
        if rrset and not _is_soa(place):
            with _SOA_LOCK:
                run_powerdns_command(target, CLUSTER, "pdnsutil", "increase-serial", zone)

    def _revert(self, target: Target, place: str, saved: Json) -> None:
        if self.returns:
            return
        self._write(target, place, saved)
        if self.server == VPS or (_is_soa(place) and target.inventory.vps is not None):
            # After a fault in the SOA refresh, the secondary would otherwise wait for hours.
            run_powerdns_command(target, VPS, "pdns_control", "retrieve", target.inventory.cluster.domain)
        processes = target_access.find_process_controller(target)
        if self.restarts and processes is not None:
            program = expand_text(target, self.restarts)
            processes.stop("vps", program)
            processes.start("vps", program)

    def _settled(self, target: Target, _place: str) -> bool:
        # A secondary must also have the current serial.
        return self.server == CLUSTER or is_secondary_in_sync(target)

    def _same(self, first: Json, second: Json) -> bool:
        """Return whether two states of the property have the same values, ignoring the SOA serial."""
        left, right = first["values"], second["values"]
        if _is_soa(self.what):
            left, right = map(_strip_serial, left), map(_strip_serial, right)
        return list(left) == list(right)


@dataclass(frozen=True, slots=True)
class SerialReset(ZoneChanged):
    """Reset the primary's serial to 1, as if an old database were restored. The secondary then ignores changes."""

    what: str = "@ SOA"
    changes: tuple[tuple[str, str], ...] = ((r"^(\S+ \S+) \d+", r"\1 1"),)

    def _save(self, target: Target, place: str) -> Json:
        # Skip the inherited check that something would change, because `_same` ignores the serial.
        return self._read(target, place)

    def _inject(self, target: Target, place: str, saved: Json) -> None:
        # Bypass `_write`, which would increase the serial. The inherited revert relies on that increase.
        changed = self._alter(target, place, saved)
        zone, (soa,) = target.inventory.cluster.domain, changed["values"]
        with _SOA_LOCK:
            run_powerdns_command(
                target, CLUSTER, "pdnsutil", "replace-rrset", zone, *place.split(), changed["ttl"], soa
            )

    def _is_reverted(self, target: Target, place: str, saved: Json) -> bool:
        current_serial, original_serial = (
            int(rrset["values"][0].split()[2]) for rrset in (self._read(target, place), saved)
        )
        return not serials.is_newer(original_serial, current_serial) and self._settled(target, place)


@dataclass(frozen=True, slots=True)
class RefreshChanged(Change):
    """Set the SOA refresh interval of the given zone, on both the primary and the VPS."""

    zone: str
    seconds: int

    def _where(self, target: Target) -> Iterable[str]:
        return (expand_text(target, self.zone),)

    def _read(self, target: Target, place: str) -> str:
        (soa,) = _read_rrset(target, place, "@", "SOA")["values"]
        return soa.split()[3]

    def _alter(self, _target: Target, _place: str, _saved: str) -> str:
        return str(self.seconds)

    def _write(self, target: Target, place: str, value: str) -> None:
        rrset = _read_rrset(target, place, "@", "SOA")
        server, mailbox, current_serial, _, *timers = rrset["values"][0].split()
        soa = " ".join((server, mailbox, str(int(current_serial) + 1), value, *timers))
        run_powerdns_command(
            target, CLUSTER, "pdnsutil", "replace-rrset", place, "@", "SOA", rrset["ttl"], soa
        )
        run_powerdns_command(target, VPS, "pdns_control", "retrieve", place)


def _parse_rrset(zone_property: str) -> tuple[str, ...]:
    """Split "NAME TYPE" into name and type. Return an empty tuple if the property is not an RRset."""
    return tuple(zone_property.split()) if " " in zone_property else ()


def _is_soa(zone_property: str) -> bool:
    return zone_property.endswith(" SOA")


def _read_rrset(target: Target, zone: str, relative: str, rdtype: str) -> Json:
    name = zone if relative == "@" else f"{relative}.{zone}"
    all_records = _RECORD_LINE.findall(run_powerdns_command(target, CLUSTER, "pdnsutil", "list-zone", zone))
    records = sorted(
        (ttl, value)
        for owner, ttl, record_type, value in all_records
        if owner.rstrip(".") == name and record_type == rdtype
    )
    return {"ttl": records[0][0] if records else "60", "values": [value for _, value in records]}


def _strip_serial(soa: str) -> list[str]:
    fields = soa.split()
    return fields[:2] + fields[3:]


def get_server_vantage(target: Target, at: str) -> Vantage:
    """Return where to run PowerDNS commands: the primary's pod or the VPS. Raises CannotObserve."""
    if at == VPS:
        return target.vantages["vps"]
    inventory, api = target.inventory, target_access.connect_api(target)
    pod = powerdns.find_ready_pod(api, inventory.services["powerdns"].namespace, str(inventory.vips.dns))
    return vantages.in_pod(target, pod.namespace, pod.name)


def run_powerdns_command(target: Target, at: str, *argv: str) -> str:
    """Run a PowerDNS command and return its output. Raises OSError if it fails, or CannotObserve."""
    vantage = get_server_vantage(target, at)
    process = vantage.run(argv)
    if process.returncode != 0:
        raise OSError(
            f"`{shlex.join(argv)}` on {vantage.name}: {process.stderr.strip() or process.stdout.strip()}"
        )
    return process.stdout


def is_secondary_in_sync(target: Target) -> bool:
    """Return whether the VPS has the primary's serial. Raises CannotObserve."""
    primary_serial, vps_serial = query_serial(target, "primary"), query_serial(target, "VPS")
    return not serials.is_newer(primary_serial, vps_serial)


def query_serial(target: Target, which: str) -> int:
    """Query the zone's SOA serial from one server. `which` is "primary" or "VPS"."""
    inventory = target.inventory
    vantage_name, server = (
        ("workstation", inventory.vips.dns)
        if which == "primary"
        else ("internet", inventory.vantages["vps"].address)
    )
    answer = query(target.vantages[vantage_name], str(server), inventory.cluster.domain, "SOA")
    soa = serials.extract_soa(answer) if isinstance(answer, Answer) else None
    if soa is None:
        raise CannotObserve(f"the SOA serial on the {which}", target.vantages[vantage_name].name, str(answer))
    return soa.serial


def _increase_serial(target: Target, value: str) -> str:
    """Return the SOA value with a serial that is higher than on both the primary and the VPS."""
    fields = value.split()
    fields[2] = str(max(query_serial(target, server) for server in ("primary", "VPS")) + 1)
    return " ".join(fields)
