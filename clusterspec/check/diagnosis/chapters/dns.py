"""Snapshot of DNS: the primary name server, zone transfers to the secondary on the VPS, and the delegation.

The primary is PowerDNS in the cluster, and the parent is the name server of the parent zone.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

from clusterspec.check.diagnosis.snapshot import (
    NODE_TIMEOUT_SECONDS,
    REQUEST_TIMEOUT_SECONDS,
    UNRECORDED,
    Collector,
    Context,
    Unavailable,
    value_or,
)
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.nameservers import corefile, dns, powerdns, serials, transfer
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.powerdns import Pod, Service
from clusterspec.probes.nameservers.serials import Soa
from clusterspec.probes.nameservers.transfer import TransferOutcome, Transferred
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import cert_manager
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Limited, Vantage
from clusterspec.target.inventory.services import Dns

PRIMARY, VPS, PARENT = "primary", "VPS", "parent"
WORKSTATION, INTERNET = "workstation", "the public internet"
NOTIFYING_ZONE_KINDS = frozenset({"Master", "Primary"})
"""The kinds of zone for which PowerDNS sends NOTIFY."""
_STALL_SECONDS = 4.0
"""Seconds of silence after which a transfer is stalled."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The expected zone settings from the inventory.

    Attributes:
        zone: The cluster's domain.
        nameservers: The hostnames of the zone's name servers.
        refresh: The SOA refresh interval, in seconds.
        clients: The networks that may request a zone transfer.
        vip: The VIP of the primary name server.
        expire: The lowest permitted SOA expire value, in seconds.
        minimum: The highest permitted SOA minimum value, in seconds.

    """

    zone: str
    nameservers: tuple[str, ...]
    refresh: float
    clients: frozenset[str]
    vip: str
    expire: float = 604800.0
    minimum: float = 3600.0


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of the name servers and the PowerDNS configuration.

    Attributes:
        soas: The SOA responses of the primary and the VPS, keyed by the query names in `_list_soa_queries`.
        name_servers: The NS responses from `PRIMARY`, `VPS` and `PARENT`.
        addresses: The primary's A responses for the name servers in the inventory.
        transfers: The zone transfers, keyed by client. `VPS` and `WORKSTATION` query the primary; `INTERNET` queries
            the VPS.
        settings: The PowerDNS settings by name.
        probing: The tcp_mtu_probing sysctl in the PowerDNS pod: "0", "1" or "2".
        kind: The PowerDNS zone kind on the primary, such as "Native".
        kind_at_vps: The PowerDNS zone kind on the VPS.
        workloads: The PowerDNS and external-dns workloads.
        forwarded: The address to which the cluster DNS forwards the zone, or "".
        chain: The DNSSEC chain of trust: the DS records at `PARENT` and the DNSKEY records at `PRIMARY`.
        loops: Whether the cluster DNS forwards public hostnames to itself.
        tsig: For "PowerDNS" and "cert-manager", the digests of their TSIG keys by key name.

    """

    plan: Plan | Unavailable
    soas: Mapping[str, Answer | NetworkFailure] | Unavailable
    name_servers: Mapping[str, Answer | NetworkFailure] | Unavailable
    addresses: Mapping[str, Answer | NetworkFailure] | Unavailable
    transfers: Mapping[str, TransferOutcome] | Unavailable
    settings: Mapping[str, str] | Unavailable
    pod: Pod | Unavailable
    probing: str | Unavailable
    services: tuple[Service, ...] | Unavailable
    kind: str | Unavailable
    kind_at_vps: str | Unavailable
    workloads: tuple[Workload, ...] | Unavailable
    forwarded: str | Unavailable
    chain: Mapping[str, Answer | NetworkFailure] | Unavailable = UNRECORDED
    loops: bool | Unavailable = UNRECORDED
    tsig: Mapping[str, Mapping[str, str]] | Unavailable = UNRECORDED

    def absent(self, workload: str) -> bool:
        """Whether this workload exists and has no Ready pod."""
        return any(
            candidate.name == workload and candidate.ready == 0 for candidate in value_or(self.workloads, ())
        )

    def soa(self, server: str) -> Soa | None:
        """Return the SOA of a name server; None without one."""
        response = value_or(self.soas, {}).get(server)
        return None if response is None else serials.extract_soa(response)

    @property
    def frozen(self) -> bool:
        """Whether the zone on the VPS gets no updates: transfers work, but the VPS is not set up as a secondary."""
        can_transfer = (
            isinstance(value_or(self.transfers, {}).get(VPS), Transferred) and self.soa(VPS) is not None
        )
        return can_transfer and value_or(self.kind_at_vps, "") in {"Native", *NOTIFYING_ZONE_KINDS}


def _read_expected_settings(context: Context) -> Plan:
    dns_config = _require_dns(context)
    clients = frozenset(map(str, dns_config.transfer_clients))
    limits = dns_config.expire, dns_config.minimum
    return Plan(
        _get_zone(context),
        dns_config.nameservers,
        dns_config.refresh,
        clients,
        _get_dns_vip(context),
        *limits,
    )


def _require_dns(context: Context) -> Dns:
    if context.inventory.dns is None:
        raise LookupError("the inventory has no [dns]")
    return context.inventory.dns


def _get_zone(context: Context) -> str:
    return context.inventory.cluster.domain


def _get_dns_vip(context: Context) -> str:
    return str(context.inventory.vips.dns)


def _get_vps_address(context: Context) -> str:
    return str(context.inventory.vantages["vps"].address)


def _list_soa_queries(context: Context) -> Mapping[str, tuple[str, str, bool]]:
    """Return (vantage point, address, whether over TCP) of each SOA query."""
    queries = {
        PRIMARY: ("workstation", _get_dns_vip(context), False),
        f"{PRIMARY} over TCP": ("workstation", _get_dns_vip(context), True),
        f"{PRIMARY} from the VPS": ("vps", _get_dns_vip(context), True),
        VPS: ("internet", _get_vps_address(context), False),
        f"{VPS} over TCP": ("internet", _get_vps_address(context), True),
    }
    return {name: query for name, query in queries.items() if query[0] in context.vantages}


def query_soa(context: Context, which: str) -> Answer | NetworkFailure:
    """Send only the SOA query named `which` in `_list_soa_queries`.

    No additional TCP connection is opened, because that would refresh the ARP entry for the server.
    """
    vantage_name, server, over_tcp = _list_soa_queries(context)[which]
    return dns.query(
        context.vantages[vantage_name],
        server,
        _get_zone(context),
        "SOA",
        tcp=over_tcp,
        timeout=REQUEST_TIMEOUT_SECONDS,
    )


def _query_soas(context: Context) -> Mapping[str, Answer | NetworkFailure]:
    return map_concurrently(partial(query_soa, context), _list_soa_queries(context))


def _query_name_servers(context: Context) -> Mapping[str, Answer | NetworkFailure]:
    parent, zone = _require_dns(context).parent_server, _get_zone(context)
    workstation, internet = context.vantages["workstation"], context.vantages["internet"]
    responses = {
        PRIMARY: dns.query(workstation, _get_dns_vip(context), zone, "NS", timeout=REQUEST_TIMEOUT_SECONDS),
        VPS: dns.query(internet, _get_vps_address(context), zone, "NS", timeout=REQUEST_TIMEOUT_SECONDS),
    }
    if parent is None:
        return responses
    referral = dns.query(internet, str(parent), zone, "NS", recurse=False, timeout=REQUEST_TIMEOUT_SECONDS)
    return {PARENT: referral, **responses}


def _query_server_addresses(context: Context) -> Mapping[str, Answer | NetworkFailure]:
    workstation = context.vantages["workstation"]
    return {
        name: dns.query(workstation, _get_dns_vip(context), name, "A", timeout=REQUEST_TIMEOUT_SECONDS)
        for name in _require_dns(context).nameservers
    }  # fmt: skip


def _query_dnssec_chain(context: Context) -> Mapping[str, Answer | NetworkFailure]:
    parent, zone = _require_dns(context).parent_server, _get_zone(context)
    if parent is None:
        raise LookupError("the inventory does not set dns.parent_server")
    workstation, internet = context.vantages["workstation"], context.vantages["internet"]
    return {
        PARENT: dns.query(internet, str(parent), zone, "DS", recurse=False, timeout=REQUEST_TIMEOUT_SECONDS),
        PRIMARY: dns.query(
            workstation, _get_dns_vip(context), zone, "DNSKEY", timeout=REQUEST_TIMEOUT_SECONDS
        ),
    }


def _request_transfers(context: Context) -> Mapping[str, TransferOutcome]:
    requests = {
        VPS: ("vps", _get_dns_vip(context)),
        WORKSTATION: ("workstation", _get_dns_vip(context)),
        INTERNET: ("internet", _get_vps_address(context)),
    }

    def request_transfer(name: str) -> TransferOutcome:
        vantage_name, server = requests[name]
        return transfer.fetch(
            context.vantages[vantage_name],
            server,
            _get_zone(context),
            timeout=REQUEST_TIMEOUT_SECONDS,
            idle=_STALL_SECONDS,
            within=2 * _STALL_SECONDS,
        )

    return map_concurrently(
        request_transfer,
        (name for name, (vantage_name, _) in requests.items() if vantage_name in context.inventory.vantages),
    )


def find_powerdns_pod(context: Context) -> Pod:
    """Return PowerDNS' pod. Raises CannotObserve."""
    return powerdns.find_ready_pod(context.api(), _get_namespace(context), _get_dns_vip(context))


def _get_namespace(context: Context) -> str:
    return context.inventory.services["powerdns"].namespace


def _get_pod_vantage(context: Context) -> Vantage:
    powerdns_pod = find_powerdns_pod(context)
    return Limited(context.in_pod(powerdns_pod.namespace, powerdns_pod.name), NODE_TIMEOUT_SECONDS)


def read_powerdns_settings(context: Context) -> Mapping[str, str]:
    """Return PowerDNS' settings by name. Raises CannotObserve."""
    return powerdns.read_settings(_get_pod_vantage(context))


def read_mtu_probing(context: Context) -> str:
    """Return the sysctl tcp_mtu_probing of PowerDNS' pod. Raises CannotObserve."""
    return powerdns.read_sysctl(_get_pod_vantage(context), powerdns.MTU_PROBING_SYSCTL)


def _read_tsig_digests(context: Context) -> Mapping[str, Mapping[str, str]]:
    namespace, acme = context.inventory.services["cert-manager"].namespace, context.inventory.acme
    return {
        "PowerDNS": powerdns.read_tsig_key_digests(_get_pod_vantage(context)),
        "cert-manager": cert_manager.read_tsig_digests(context.api(), namespace, acme.issuer if acme else ""),
    }


COLLECTORS: Mapping[str, Collector] = {
    "plan": _read_expected_settings,
    "soas": _query_soas,
    "name_servers": _query_name_servers,
    "addresses": _query_server_addresses,
    "transfers": _request_transfers,
    "settings": read_powerdns_settings,
    "pod": find_powerdns_pod,
    "probing": read_mtu_probing,
    "services": lambda context: powerdns.list_services(context.api(), _get_namespace(context)),
    "kind": lambda context: powerdns.zone_kind(_get_pod_vantage(context), _get_zone(context)),
    "kind_at_vps": lambda context: powerdns.zone_kind(
        Limited(context.vantages["vps"], NODE_TIMEOUT_SECONDS), _get_zone(context)
    ),
    "workloads": lambda context: context.workloads("powerdns", "external-dns"),
    "forwarded": lambda context: corefile.get_forward_address(context.api(), _get_zone(context)),
    "chain": _query_dnssec_chain,
    "loops": lambda context: corefile.has_forwarding_loop(context.api()),
    "tsig": _read_tsig_digests,
}
