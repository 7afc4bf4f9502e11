"""Predicates that detect the known issues in `dns_issues`."""

from clusterspec.check.diagnosis.chapters import public_path
from clusterspec.check.diagnosis.chapters.dns import (
    INTERNET,
    NOTIFYING_ZONE_KINDS,
    PARENT,
    PRIMARY,
    VPS,
    WORKSTATION,
    Observations,
)
from clusterspec.check.diagnosis.known_issue import Evidence
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.nameservers import powerdns, serials
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.transfer import CutAfterOpening, Stalled, Transferred
from clusterspec.probes.network.routes import NetworkPath

TAILNET_MTU = 1280
_UPDATE_ACCEPTED_RCODES = {"NOERROR", "NXDOMAIN"}
"""Response codes that show that a server accepts unsigned updates."""


def is_frozen_despite_correct_refresh(snapshot: Observations) -> bool:
    """Return whether the VPS is not a secondary of the zone, while the refresh interval matches the inventory."""
    soa, expected = snapshot.soa(PRIMARY), value_or(snapshot.plan, None)
    return snapshot.frozen and soa is not None and expected is not None and soa.refresh == expected.refresh


def is_transfer_intercepted(snapshot: Observations) -> bool:
    """Return whether Cilium's DNS proxy may be intercepting zone transfers.

    Either the pod is not exempt from the proxy, or only transfers to the VPS are interrupted despite MTU probing.
    """
    pod, transfers = value_or(snapshot.pod, None), value_or(snapshot.transfers, {})
    lacks_proxy_exemption = pod is not None and "53/TCP" not in pod.kept_from_proxies
    workstation_can_transfer = isinstance(transfers.get(WORKSTATION), Transferred)
    is_interrupted = workstation_can_transfer and isinstance(transfers.get(VPS), CutAfterOpening | Stalled)
    return lacks_proxy_exemption or (is_interrupted and value_or(snapshot.probing, "") == "1")


def may_drop_large_packets(evidence: Evidence) -> bool:
    """Return whether the tailnet MTU on the VPS exceeds 1280 bytes, or the PowerDNS pod has MTU probing disabled."""
    snapshot, vps_snapshot = evidence.snapshot(Observations), evidence.snapshot(public_path.Observations)
    if snapshot is not None and value_or(snapshot.probing, "1") != "1":
        return True
    if vps_snapshot is None or not isinstance(route := vps_snapshot.route, NetworkPath):
        return False
    return route.source == value_or(vps_snapshot.tailnet, "") and route.mtu > TAILNET_MTU


def has_local_traffic_policy(snapshot: Observations) -> bool:
    """A Service with the DNS VIP has externalTrafficPolicy Local."""
    expected = value_or(snapshot.plan, None)
    vip_services = (
        service
        for service in value_or(snapshot.services, ())
        if expected and expected.vip in service.external_addresses
    )
    return any(service.traffic_policy == "Local" for service in vip_services)


def forwards_to_wrong_address(snapshot: Observations) -> bool:
    """Return whether the cluster DNS forwards the domain to an address other than the DNS VIP."""
    forward_address, expected = value_or(snapshot.forwarded, ""), value_or(snapshot.plan, None)
    return bool(forward_address) and expected is not None and forward_address != expected.vip


def has_stale_ds_record(snapshot: Observations) -> bool:
    """The parent has a DS record for the zone, which has no DNSKEY."""
    parent, primary = (value_or(snapshot.chain, {}).get(server) for server in (PARENT, PRIMARY))
    if not isinstance(parent, Answer) or not isinstance(primary, Answer):
        return False
    # SERVFAIL or REFUSED from the primary does not show that the zone is unsigned.
    return bool(parent.data("DS")) and primary.rcode == "NOERROR" and not primary.data("DNSKEY")


def lacks_server_addresses(snapshot: Observations) -> bool:
    """Return whether a name server lacks an A record in the zone or a glue record in the parent zone."""
    expected, referral = value_or(snapshot.plan, None), value_or(snapshot.name_servers, {}).get(PARENT)
    names = expected.nameservers if expected else ()
    without_glue = isinstance(referral, Answer) and not all(map(referral.glue, names))
    addresses = value_or(snapshot.addresses, {}).values()
    return without_glue or any(
        isinstance(response, Answer) and not response.data("A") for response in addresses
    )


def is_notify_enabled(snapshot: Observations) -> bool:
    """The zone's kind or PowerDNS' settings turn NOTIFY on."""
    settings = value_or(snapshot.settings, {})
    return value_or(snapshot.kind, "") in NOTIFYING_ZONE_KINDS or any(
        settings.get(setting) == "yes" for setting in ("primary", "master")
    )


def name_servers_differ(snapshot: Observations) -> bool:
    """The primary and the parent have different NS records."""
    expected, servers = value_or(snapshot.plan, None), value_or(snapshot.name_servers, {})
    parent, primary = servers.get(PARENT), servers.get(PRIMARY)
    if expected is None or not isinstance(parent, Answer) or not isinstance(primary, Answer):
        return False
    delegated = set(parent.referred_to(expected.zone))
    return bool(delegated) and delegated != {hostname.rstrip(".").lower() for hostname in primary.data("NS")}


def transfer_clients_differ(snapshot: Observations) -> bool:
    """Return whether allow-axfr-ips differs from the networks in the inventory."""
    expected, allowed = value_or(snapshot.plan, None), value_or(snapshot.settings, {}).get("allow-axfr-ips")
    return (
        expected is not None and allowed is not None and powerdns.parse_networks(allowed) != expected.clients
    )


def list_services_exposing_api(snapshot: Observations) -> list[str]:
    """Return the Services that expose the PowerDNS API port at an external address."""
    api, services = f"{powerdns.API_PORT}/TCP", value_or(snapshot.services, ())
    return [service.name for service in services if service.external_addresses and api in service.ports]


def is_secondary_unreachable(evidence: Evidence) -> bool:
    """The VPS accepts no connections on port 53."""
    vps_snapshot = evidence.snapshot(public_path.Observations)
    return vps_snapshot is not None and public_path.is_port_closed(vps_snapshot, public_path.NAME_SERVER)


def has_wrong_mname(snapshot: Observations) -> bool:
    """Return whether the SOA MNAME is not one of the name servers in the inventory."""
    soa, expected = snapshot.soa(PRIMARY), value_or(snapshot.plan, None)
    return soa is not None and expected is not None and soa.mname.rstrip(".") not in expected.nameservers


def has_long_soa_refresh(snapshot: Observations) -> bool:
    """Return whether the SOA refresh interval is longer than the inventory specifies."""
    soa, expected = snapshot.soa(PRIMARY), value_or(snapshot.plan, None)
    return soa is not None and expected is not None and soa.refresh > expected.refresh


def is_vip_unannounced(snapshot: Observations) -> bool:
    """Return whether the DNS VIP is unreachable although PowerDNS is Ready and every node can route to it."""
    is_running = any(
        workload.name == "powerdns" and workload.ready > 0 for workload in value_or(snapshot.workloads, ())
    )
    is_unresponsive = (
        bool(value_or(snapshot.soas, {})) and snapshot.soa(PRIMARY) is None and snapshot.soa(VPS) is not None
    )
    return is_running and is_unresponsive and not has_local_traffic_policy(snapshot)


def allows_public_transfer(snapshot: Observations) -> bool:
    """The VPS accepts a zone transfer from the public internet."""
    return isinstance(value_or(snapshot.transfers, {}).get(INTERNET), Transferred)


def open_to_updates(evidence: Evidence) -> bool:
    """The primary accepts updates without a TSIG key."""
    updates = (response for response in evidence.facts(Answer) if response.opcode == "UPDATE")
    return any(response.rcode in _UPDATE_ACCEPTED_RCODES for response in updates)


def has_wrong_expire_or_minimum(snapshot: Observations) -> bool:
    """Return whether the SOA expire value is shorter, or its minimum value longer, than the inventory specifies."""
    soa, expected = snapshot.soa(PRIMARY), value_or(snapshot.plan, None)
    return (
        soa is not None
        and expected is not None
        and (soa.expire < expected.expire or soa.minimum > expected.minimum)
    )


def serial_went_backwards(snapshot: Observations) -> bool:
    """Return whether the zone serial on the VPS is newer than on the primary."""
    primary, vps = snapshot.soa(PRIMARY), snapshot.soa(VPS)
    return primary is not None and vps is not None and serials.is_newer(vps.serial, primary.serial)


def tsig_differs(snapshot: Observations) -> bool:
    """cert-manager has a TSIG key that PowerDNS does not have, or has with another value."""
    keys = value_or(snapshot.tsig, {})
    powerdns_keys = keys.get("PowerDNS", {})
    return any(powerdns_keys.get(name) != value for name, value in keys.get("cert-manager", {}).items())
