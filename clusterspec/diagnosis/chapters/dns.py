"""The primary's answers and settings, zone transfers to the VPS, and the delegation."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

from clusterspec.diagnosis.look import ON_NODE, QUICK, UNRECORDED, Sight, Subject, Unseen, seen
from clusterspec.inventory.services import Dns
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.nameservers import corefile, dns, powerdns, serials, transfer
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.powerdns import Pod, Service
from clusterspec.probes.nameservers.serials import Soa
from clusterspec.probes.nameservers.transfer import Transfer, Transferred
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import cert_manager
from clusterspec.probes.together import at_once
from clusterspec.probes.vantage import Limited, Vantage

PRIMARY, VPS, PARENT = "primary", "VPS", "parent"
WORKSTATION, INTERNET = "workstation", "the public internet"
NOTIFYING = frozenset({"Master", "Primary"})
"""The kinds of zone for which PowerDNS sends NOTIFY."""
_SILENT = 4.0
"""Seconds of silence after which a transfer is stalled."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The planned zone. clients: networks that may request a transfer; vip: the DNS VIP.

    refresh, expire (at least), minimum (at most): of the SOA, in seconds.
    """

    zone: str
    nameservers: tuple[str, ...]
    refresh: float
    clients: frozenset[str]
    vip: str
    expire: float = 604800.0
    minimum: float = 3600.0


@dataclass(frozen=True, slots=True)
class Look:
    """The name servers, and PowerDNS.

    soas: SOA answers of `PRIMARY` and `VPS`, and over other transports and from other clients.
    name_servers: NS answers of `PRIMARY`, `VPS` and `PARENT`. addresses: of the planned name servers, at the primary.
    transfers: from the primary to `VPS` and `WORKSTATION`, and from the VPS to `INTERNET`.
    settings: PowerDNS', by name. probing: its pod's sysctl tcp_mtu_probing: "0", "1" or "2".
    kind, kind_at_vps: of the zone. workloads: PowerDNS and external-dns.
    forwarded: the address to which the cluster DNS forwards the zone; "" without one.
    chain: the DS records at `PARENT`, and the DNSKEY records at `PRIMARY`.
    loops: whether the cluster DNS forwards public names to itself.
    tsig: the digests of the TSIG keys of "PowerDNS" and "cert-manager", by their names.
    """

    plan: Plan | Unseen
    soas: Mapping[str, Answer | NetworkFailure] | Unseen
    name_servers: Mapping[str, Answer | NetworkFailure] | Unseen
    addresses: Mapping[str, Answer | NetworkFailure] | Unseen
    transfers: Mapping[str, Transfer] | Unseen
    settings: Mapping[str, str] | Unseen
    pod: Pod | Unseen
    probing: str | Unseen
    services: tuple[Service, ...] | Unseen
    kind: str | Unseen
    kind_at_vps: str | Unseen
    workloads: tuple[Workload, ...] | Unseen
    forwarded: str | Unseen
    chain: Mapping[str, Answer | NetworkFailure] | Unseen = UNRECORDED
    loops: bool | Unseen = UNRECORDED
    tsig: Mapping[str, Mapping[str, str]] | Unseen = UNRECORDED

    def absent(self, workload: str) -> bool:
        """Whether this workload exists and has no Ready pod."""
        return any(each.name == workload and each.ready == 0 for each in seen(self.workloads, ()))

    def soa(self, server: str) -> Soa | None:
        """Return the SOA of a name server; None without one."""
        answer = seen(self.soas, {}).get(server)
        return None if answer is None else serials.soa(answer)

    @property
    def frozen(self) -> bool:
        """The VPS serves the zone and could retrieve it, but is not configured as its secondary."""
        could = isinstance(seen(self.transfers, {}).get(VPS), Transferred) and self.soa(VPS) is not None
        return could and seen(self.kind_at_vps, "") in {"Native", *NOTIFYING}


def _plan(subject: Subject) -> Plan:
    planned = _dns(subject)
    clients = frozenset(map(str, planned.transfer_clients))
    limits = planned.expire, planned.minimum
    return Plan(_zone(subject), planned.nameservers, planned.refresh, clients, _vip(subject), *limits)


def _dns(subject: Subject) -> Dns:
    if subject.inventory.dns is None:
        raise LookupError("the inventory has no [dns]")
    return subject.inventory.dns


def _zone(subject: Subject) -> str:
    return subject.inventory.cluster.domain


def _vip(subject: Subject) -> str:
    return str(subject.inventory.vips.dns)


def _public(subject: Subject) -> str:
    return str(subject.inventory.vantages["vps"].address)


def _servers(subject: Subject) -> Mapping[str, tuple[str, str, bool]]:
    """Return (vantage point, address, whether over TCP) of each SOA query."""
    queries = {
        PRIMARY: ("workstation", _vip(subject), False),
        f"{PRIMARY} over TCP": ("workstation", _vip(subject), True),
        f"{PRIMARY} from the VPS": ("vps", _vip(subject), True),
        VPS: ("internet", _public(subject), False),
        f"{VPS} over TCP": ("internet", _public(subject), True),
    }
    return {name: each for name, each in queries.items() if each[0] in subject.vantages}


def soa(subject: Subject, which: str) -> Answer | NetworkFailure:
    """Query one name server for the zone's SOA, without a TCP connection that would refresh its ARP entry."""
    place, server, over_tcp = _servers(subject)[which]
    return dns.query(subject.vantages[place], server, _zone(subject), "SOA", tcp=over_tcp, timeout=QUICK)


def _soas(subject: Subject) -> Mapping[str, Answer | NetworkFailure]:
    return at_once(partial(soa, subject), _servers(subject))


def _name_servers(subject: Subject) -> Mapping[str, Answer | NetworkFailure]:
    parent, zone = _dns(subject).parent_server, _zone(subject)
    inside, outside = subject.vantages["workstation"], subject.vantages["internet"]
    found = {
        PRIMARY: dns.query(inside, _vip(subject), zone, "NS", timeout=QUICK),
        VPS: dns.query(outside, _public(subject), zone, "NS", timeout=QUICK),
    }
    if parent is None:
        return found
    referral = dns.query(outside, str(parent), zone, "NS", recurse=False, timeout=QUICK)
    return {PARENT: referral, **found}


def _addresses(subject: Subject) -> Mapping[str, Answer | NetworkFailure]:
    inside = subject.vantages["workstation"]
    return {
        name: dns.query(inside, _vip(subject), name, "A", timeout=QUICK)
        for name in _dns(subject).nameservers
    }  # fmt: skip


def _chain(subject: Subject) -> Mapping[str, Answer | NetworkFailure]:
    parent, zone = _dns(subject).parent_server, _zone(subject)
    if parent is None:
        raise LookupError("the inventory has no server of the parent zone")
    inside, outside = subject.vantages["workstation"], subject.vantages["internet"]
    return {
        PARENT: dns.query(outside, str(parent), zone, "DS", recurse=False, timeout=QUICK),
        PRIMARY: dns.query(inside, _vip(subject), zone, "DNSKEY", timeout=QUICK),
    }


def _transfers(subject: Subject) -> Mapping[str, Transfer]:
    requests = {
        VPS: ("vps", _vip(subject)),
        WORKSTATION: ("workstation", _vip(subject)),
        INTERNET: ("internet", _public(subject)),
    }

    def ask(name: str) -> Transfer:
        place, server = requests[name]
        return transfer.fetch(
            subject.vantages[place], server, _zone(subject), timeout=QUICK, idle=_SILENT, within=2 * _SILENT
        )

    return at_once(
        ask, (name for name, (place, _) in requests.items() if place in subject.inventory.vantages)
    )


def pod(subject: Subject) -> Pod:
    """Return PowerDNS' pod. Raises CannotObserve."""
    return powerdns.pod(subject.api(), _namespace(subject), _vip(subject))


def _namespace(subject: Subject) -> str:
    return subject.inventory.services["powerdns"].namespace


def _inside(subject: Subject) -> Vantage:
    found = pod(subject)
    return Limited(subject.in_pod(found.namespace, found.name), ON_NODE)


def settings(subject: Subject) -> Mapping[str, str]:
    """Return PowerDNS' settings by name. Raises CannotObserve."""
    return powerdns.settings(_inside(subject))


def probing(subject: Subject) -> str:
    """Return the sysctl tcp_mtu_probing of PowerDNS' pod. Raises CannotObserve."""
    return powerdns.sysctl(_inside(subject), powerdns.PROBING)


def _tsig(subject: Subject) -> Mapping[str, Mapping[str, str]]:
    namespace = subject.inventory.services["cert-manager"].namespace
    return {
        "PowerDNS": powerdns.update_keys(_inside(subject)),
        "cert-manager": cert_manager.update_keys(subject.api(), namespace),
    }


SIGHTS: Mapping[str, Sight] = {
    "plan": _plan,
    "soas": _soas,
    "name_servers": _name_servers,
    "addresses": _addresses,
    "transfers": _transfers,
    "settings": settings,
    "pod": pod,
    "probing": probing,
    "services": lambda subject: powerdns.services(subject.api(), _namespace(subject)),
    "kind": lambda subject: powerdns.zone_kind(_inside(subject), _zone(subject)),
    "kind_at_vps": lambda subject: powerdns.zone_kind(
        Limited(subject.vantages["vps"], ON_NODE), _zone(subject)
    ),
    "workloads": lambda subject: subject.workloads("powerdns", "external-dns"),
    "forwarded": lambda subject: corefile.forwarded(subject.api(), _zone(subject)),
    "chain": _chain,
    "loops": lambda subject: corefile.loops(subject.api()),
    "tsig": _tsig,
}
