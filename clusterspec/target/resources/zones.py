"""Creates temporary zones on the primary DNS server through the PowerDNS API."""

from collections.abc import Callable
from typing import Any

from clusterspec.core.jsonobjects import format_json_excerpt
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers.powerdns import API_PORT
from clusterspec.probes.nameservers.transfer import Record
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory
from clusterspec.target.resources import web
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.secret import Secret

CREDENTIAL = "powerdns-api"
SUFFIX = ".invalid."
"""Reserved by RFC 6761: no client queries names below it."""
_TTL = 60
_TIMEOUT_SECONDS = 60.0
_OK = range(200, 300)
_NOT_FOUND = 404
Send = Callable[[str, str, object], object]


class ScratchZone:
    """A temporary DNS zone. `name` is fully qualified, with a trailing dot."""

    def __init__(self, name: str, send: Send) -> None:
        self.name = name
        self._send = send

    def fill(self, count: int) -> frozenset[Record]:
        """Create the zone with `count` records, two per name; return them without SOA and NS. Raises CannotObserve."""
        records = frozenset(_build_record(self.name, number) for number in range(count))
        rrsets = [_build_rrset(record) for record in sorted(records)]
        zone = {"name": self.name, "kind": "Native", "nameservers": ["ns.invalid."], "rrsets": rrsets}
        self._send("POST", "/zones", zone)
        return records


class Zones(NamedResourceFactory[ScratchZone]):
    """Creates temporary DNS zones for the scenarios of one test run, and deletes them afterwards."""

    gone = "the scenarios' zones are removed"

    def __init__(self, vantage: Vantage, server: str, key: Secret, run: RunIdentity) -> None:
        """`server` is the address of the PowerDNS API, and `key` is its API key."""
        super().__init__(run)
        self._vantage, self._key = vantage, key
        self._base = f"http://{server}:{API_PORT}/api/v1/servers/localhost"

    def make(self) -> ScratchZone:
        """Generate a zone name and register it for clean-up. `ScratchZone.fill` creates the zone on the server."""
        return self.open_zone(self._note(self.run.new_name()))

    def open_zone(self, name: str) -> ScratchZone:
        """Return the zone with this first label, without registering it for clean-up."""
        return ScratchZone(f"{name}{SUFFIX}", self._send)

    def list_record_data(self, name: str) -> set[str]:
        """Return the data of the records in the zone with this first label; empty if there is no such zone."""
        rrsets = self._send("GET", f"/zones/{name}{SUFFIX}")["rrsets"] if name in self._found() else ()
        return {record["content"] for rrset in rrsets for record in rrset["records"]}

    def _found(self) -> list[str]:
        """List the temporary zones that exist on the server, without their suffix, for clean-up."""
        existing_zones = self._send("GET", "/zones")
        return [
            name.removesuffix(SUFFIX)
            for zone in existing_zones
            if (name := str(zone["name"])).endswith(SUFFIX)
        ]

    def _take_away(self, name: str) -> None:
        """Delete a temporary zone. A zone that no longer exists is not an error."""
        self._send("DELETE", f"/zones/{name}{SUFFIX}", None, _NOT_FOUND)

    def _send(self, method: str, path: str, body: object = None, *allowed_statuses: int) -> Any:
        """Send a request, and return its JSON body. Raises CannotObserve unless the status is 2xx or allowed."""
        headers = {"X-API-Key": self._key.reveal()}
        status, response = web.request_json(
            self._vantage, method, self._base + path, body, headers, timeout=_TIMEOUT_SECONDS
        )
        if status not in {*_OK, *allowed_statuses}:
            reason = f"HTTP {status}: {format_json_excerpt(response)}"
            raise CannotObserve(f"a scenario's zone ({method} {path})", self._vantage.name, reason)
        return response


def create_zone_factory(
    inventory: Inventory, api: Api, node: Vantage, key: Secret, run: RunIdentity
) -> Zones:
    """Return a zone factory that calls PowerDNS from a node, because its API is internal. Raises CannotObserve."""
    namespace = inventory.services["powerdns"].namespace
    service = kubernetes.service(api, namespace, inventory.dns.api_service)
    if service is None:
        raise CannotObserve(
            "PowerDNS' API", api.vantage.name, f"there is no Service {namespace}/{inventory.dns.api_service}"
        )
    return Zones(node, service.cluster_ip, key, run)


def _build_rrset(record: Record) -> dict[str, Any]:
    records = [{"content": record.data, "disabled": False}]
    return {"name": record.name, "type": record.rdtype, "ttl": record.ttl, "records": records}


def _build_record(zone: str, number: int) -> Record:
    name = f"host-{number // 2}.{zone}"
    if number % 2:
        return Record(name, "TXT", _TTL, f'"heritage=clusterspec,number={number}"')
    return Record(name, "A", _TTL, f"198.51.100.{number // 2 % 254 + 1}")
