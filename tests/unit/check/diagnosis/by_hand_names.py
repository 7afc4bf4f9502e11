"""Names, certificates and the public path: a healthy cluster, and what each fault changes of it. Written by hand."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from clusterspec.check.diagnosis.chapters import certificates, dns, ingress, public_path
from clusterspec.check.diagnosis.chapters.certificates import Website
from clusterspec.check.diagnosis.snapshot import Unavailable
from clusterspec.probes.cluster.apiserver import ApiHealth, HttpStatus
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.powerdns import Pod, Service
from clusterspec.probes.nameservers.transfer import CutAfterOpening, Record, RefusedTransfer, Transferred
from clusterspec.probes.network.routes import NetworkPath, NoRoute
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import Refused, Reset, TimedOut
from clusterspec.probes.pki.cert_manager import CertificateResource, Issuer, Solver
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.web.exposure import Visit
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.ingresses import Ingress, IngressClass
from clusterspec.probes.web.sessions import Announced, Idle

ZONE, SITE, PUBLIC = "example.org", "test.example.org", "203.0.113.5"
FIRST, SECOND = "ns1.example.org", "ns2.example.org"
NOW = datetime(2026, 11, 30, 22, 44, tzinfo=UTC)
SILENT, REFUSED = TimedOut(3.0), Refused()
NO_POD = Unavailable("CannotObserve: cannot observe PowerDNS' pod from workstation: of 0 pods none is ready")


def _answer(name: str, kind: str, *data: str) -> Answer:
    return Answer("NOERROR", tuple(f"{name}. {kind} {each}" for each in data), authoritative=True)


def _soa(
    refresh: int = 10, mname: str = f"{FIRST}.", serial: int = 2026112406, expire: int = 604800
) -> Answer:
    return _answer(ZONE, "SOA", f"{mname} hostmaster.{ZONE}. {serial} {refresh} 5 {expire} 60")


def _workload(namespace: str, name: str, ready: int = 1) -> Workload:
    return Workload("Deployment", namespace, name, ready, ready, ready)


def _at_primary(answer: Any) -> Mapping[str, Any]:
    return {"primary": answer, "primary over TCP": answer}


def _shown(finger: str, own: str = "", *, verified: bool = False, days: int = 84) -> Handshake:
    """A handshake. own: subject and issuer of a self-signed certificate; "" for one of an authority."""
    return Handshake(
        fingerprints=(finger,),
        subject=own or f"CN={SITE}",
        issuer=own or "CN=an intermediate authority",
        sans=(SITE,),
        not_before=NOW - timedelta(days=90),
        not_after=NOW + timedelta(days=days),
        verified=verified,
        why_not="" if verified else "unable to get local issuer certificate",
    )


RECORDS = frozenset({Record(f"{SITE}.", "A", 60, PUBLIC)})


def _owned(by: str) -> Record:
    text = f'"heritage=external-dns,external-dns/owner={by},external-dns/resource=ingress/test-app/{by}"'
    return Record(f"a-{by}.{ZONE}.", "TXT", 60, text)


INSIDE = Record(f"inside.{ZONE}.", "A", 60, "10.0.3.2")
TRANSFER = Transferred(RECORDS, 2026112406, 3, 727, 0.1, 1)
WITH_INSIDE = replace(TRANSFER, records=RECORDS | {INSIDE})
CUT = CutAfterOpening("closed", 10.0)
NOT_ALLOWED = RefusedTransfer("NOTAUTH")
SERVERS = _answer(ZONE, "NS", f"{FIRST}.", f"{SECOND}.")
REFERRAL = Answer(
    "NOERROR", authority=SERVERS.records, additional=(f"{FIRST}. A {PUBLIC}", f"{SECOND}. A {PUBLIC}")
)
ELSEWHERE = _answer(ZONE, "NS", "ns9.example.org.")
DNS_SERVICE = Service("powerdns-dns", "LoadBalancer", "Cluster", ("53/TCP", "53/UDP"), ("10.0.3.3",))
API = Service("powerdns-api", "ClusterIP", "", ("8081/TCP",), ())
EXTERNAL_DNS, POWERDNS = _workload("external-dns", "external-dns"), _workload("dns-system", "powerdns")
NAMES = dns.Observations(
    plan=dns.Plan(
        zone=ZONE,
        nameservers=(FIRST, SECOND),
        refresh=10.0,
        clients=frozenset({"10.0.0.0/8", "100.64.0.3/32"}),
        vip="10.0.3.3",
    ),
    soas={**_at_primary(_soa()), dns.VPS: _soa(), "VPS over TCP": _soa()},
    name_servers={dns.PARENT: REFERRAL, dns.PRIMARY: SERVERS, dns.VPS: SERVERS},
    addresses={each: _answer(each, "A", PUBLIC) for each in (FIRST, SECOND)},
    transfers={dns.VPS: TRANSFER, dns.WORKSTATION: TRANSFER, dns.INTERNET: NOT_ALLOWED},
    settings={"allow-axfr-ips": "10.0.0.0/8,100.64.0.3", "also-notify": "", "primary": "no"},
    pod=Pod("dns-system", "powerdns-1", "worker0", {"io.cilium.proxy.denylist": "53/TCP,53/UDP"}),
    probing="1",
    services=(API, DNS_SERVICE),
    kind="Native",
    kind_at_vps="Slave",
    workloads=(POWERDNS, EXTERNAL_DNS),
    forwarded="10.0.3.3",
    chain={dns.PARENT: Answer("NOERROR"), dns.PRIMARY: Answer("NOERROR")},
    loops=False,
    tsig={"PowerDNS": {"cert-manager": "ab12"}, "cert-manager": {"cert-manager": "ab12"}},
)
TRUSTED, UNTRUSTED = _shown("aa", verified=True), _shown("aa")
OVER = _shown("aa", days=-1)
VPS_OWN, DEFAULT = _shown("bb", "CN=the VPS"), _shown("cc", "CN=a default")
WEBSITE = Website({"production": TRUSTED, "staging": UNTRUSTED}, UNTRUSTED, NOW)
INTERNAL = Issuer("cluster-internal-ca", ready=True)
ISSUER = Issuer(
    "letsencrypt-prod",
    ready=True,
    directory="https://acme.example/dir",
    solvers=(Solver("DNS-01 by rfc2136"),),
)
BY_HTTP = replace(
    ISSUER, name="by-http", directory="https://acme.invalid/dir", solvers=(Solver("HTTP-01 by ingress"),)
)
RESOURCE = CertificateResource(
    "test-app", "test", "test", (SITE,), "ClusterIssuer/letsencrypt-prod", ready=True, revision=1
)
CERTIFICATES = certificates.Observations(
    plan=certificates.Plan("production", "https://acme.example/dir"),
    websites={SITE: WEBSITE},
    issuers=(INTERNAL, ISSUER),
    certificates=(RESOURCE,),
    issuance=(),
)
OPEN = Connected()
PATH = public_path.Observations(
    ports=dict.fromkeys((public_path.NAME_SERVER, public_path.PROXY, public_path.WEB), OPEN),
    unknown_sni={public_path.VPS: VPS_OWN, public_path.INGRESS: DEFAULT},
    plain_http=Response(404),
    tailnet="100.64.0.3",
    route=NetworkPath("tailnet0", "100.64.0.3", "100.64.0.1", 1280),
    api=ApiHealth(answering=True, outcome=HttpStatus(200)),
    exposed=dict.fromkeys(("api", "dns", "ingress"), SILENT),
)
OF_SITE = Ingress(
    "test-app", "web", (SITE,), "nginx", {SITE: "test"}, "letsencrypt-prod", paths=(f"{SITE}/",)
)
OF_MEMBERS = replace(
    OF_SITE, name="members", paths=(f"{SITE}/members",), rootless=(SITE,), authenticated=True
)
INGRESS = ingress.Observations(
    classes=(IngressClass("nginx", "k8s.io/ingress-nginx", default=True),),
    ingresses=(OF_SITE,),
    controllers=(_workload("ingress-system", "ingress-nginx-controller", 2),),
    without_secret={},
)


def _with(snapshot: Any, **fields: Any) -> Any:
    """The snapshot with other fields, and of those that are tables with some other entries."""
    tables = {
        name: {**getattr(snapshot, name), **each} for name, each in fields.items() if isinstance(each, dict)
    }
    return replace(snapshot, **{**fields, **tables})


def _names(**fields: Any) -> Any:
    return _with(NAMES, **fields)


def _path(**fields: Any) -> Any:
    return _with(PATH, **fields)


def _website(**fields: Any) -> Any:
    return replace(CERTIFICATES, websites={SITE: replace(WEBSITE, **fields)})


SILENT_PRIMARY = _names(
    soas=_at_primary(SILENT),
    name_servers={dns.PRIMARY: SILENT},
    addresses={FIRST: SILENT, SECOND: SILENT},
    transfers={dns.VPS: SILENT, dns.WORKSTATION: SILENT},
)
UPDATE = Answer("REFUSED", opcode="UPDATE")
HEALTHY: Sequence[object] = (NAMES, CERTIFICATES, PATH, INGRESS)
HEALTHY_FACTS: Sequence[object] = (
    UPDATE,
    RECORDS,
    CERTIFICATES.issuers,
    (OF_SITE, OF_SITE, OF_MEMBERS),
    Idle(),
    Announced(404),
    {"www.example.net": VPS_OWN},
)
LOOKS: Mapping[str, Sequence[object]] = {
    "advertised_route_missing": (_path(route=NoRoute("Network is unreachable")),),
    "certificate_expired": (_website(shown={"production": OVER, "staging": OVER}),),
    "clients_filtered": (INGRESS,),
    "dns01_record_late": (_names(kind_at_vps="Native", soas=_at_primary(_soa(5))),),
    "dns_vip_kept_local": (_names(services=(API, replace(DNS_SERVICE, traffic_policy="Local"))),),
    "dns_vip_unannounced": (SILENT_PRIMARY,),
    "ds_left_at_parent": (_names(chain={dns.PARENT: _answer(ZONE, "DS", "12345 13 2 5e5e")}),),
    "external_dns_absent": (_names(workloads=(POWERDNS, replace(EXTERNAL_DNS, ready=0))),),
    "forward_missing": (_names(forwarded=""),),
    "forward_to_retired_vip": (_names(forwarded="10.2.3.3"),),
    "glue_missing": (_names(name_servers={dns.PARENT: replace(REFERRAL, additional=())}),),
    "http_passed_on": (_path(plain_http=Response(308)),),
    "idle_connections_cut": (PATH, CERTIFICATES),
    "ingress_absent": (replace(INGRESS, controllers=(_workload("ingress-system", "nginx", 0),)),),
    "issuer_unknown": (
        replace(
            CERTIFICATES,
            certificates=(RESOURCE, replace(RESOURCE, issuer="ClusterIssuer/letsencrypt", ready=False)),
        ),
    ),
    "login_missing": (PATH, CERTIFICATES),
    "name_server_without_address": (_names(addresses={SECOND: Answer("NXDOMAIN")}),),
    "name_servers_elsewhere": (_names(name_servers={dns.PRIMARY: ELSEWHERE, dns.VPS: ELSEWHERE}),),
    "notify_sent": (_names(settings={"primary": "yes"}, kind="Primary"),),
    "open_to_the_world": (_path(exposed={"api": OPEN, "dns": OPEN}),),
    "owner_id_changed": (
        _names(transfers={dns.VPS: replace(TRANSFER, records=RECORDS | {_owned("now"), _owned("before")})}),
    ),
    "packets_blackholed": (_names(probing="0"), PATH),
    "powerdns_api_exposed": (_names(services=(replace(API, external_addresses=("10.0.3.4",)), DNS_SERVICE)),),
    "primary_absent": (
        _with(
            SILENT_PRIMARY,
            workloads=(replace(POWERDNS, ready=0), EXTERNAL_DNS),
            **dict.fromkeys(("pod", "probing", "settings", "kind"), NO_POD),
        ),
    ),
    "private_address_published": (_names(transfers={dns.VPS: WITH_INSIDE}),),
    "proven_by_http": (replace(CERTIFICATES, issuers=(INTERNAL, ISSUER, BY_HTTP)),),
    "public_path_too_wide": (PATH, CERTIFICATES),
    "proxy_header_sent": (PATH, _website(at_vps=Reset())),
    "refresh_of_three_hours": (_names(soas=_at_primary(_soa(10800))),),
    "same_path_twice": (INGRESS,),
    "secondary_frozen": (_names(kind_at_vps="Native"),),
    "secondary_open": (_names(transfers={dns.INTERNET: TRANSFER}),),
    "secondary_stopped": (
        _names(soas={dns.VPS: REFUSED, "VPS over TCP": REFUSED}, transfers={dns.INTERNET: REFUSED}),
        _path(ports={public_path.NAME_SERVER: REFUSED}),
    ),
    "serial_backwards": (_names(soas=_at_primary(_soa(serial=1))),),
    "sni_terminated_at_vps": (_website(at_vps=VPS_OWN), PATH),
    "soa_expires_soon": (_names(soas=_at_primary(_soa(expire=600))),),
    "soa_mname_unknown": (_names(soas=_at_primary(_soa(mname="a.misconfigured.dns.server.invalid."))),),
    "staging_in_production": (_website(shown={"production": UNTRUSTED, "staging": TRUSTED}),),
    "tailnet_with_large_packets": (
        NAMES,
        _path(route=NetworkPath("tailnet0", "100.64.0.3", "100.64.0.1", 1500)),
    ),
    "tls_secret_missing": (_with(INGRESS, without_secret={SITE: "test-app/gone"}), CERTIFICATES),
    "transfers_intercepted": (_names(transfers={dns.VPS: CUT}), PATH),
    "transfers_refused": (
        _names(
            settings={"allow-axfr-ips": "127.0.0.0/8"},
            transfers={dns.VPS: NOT_ALLOWED, dns.WORKSTATION: NOT_ALLOWED},
        ),
    ),
    "tsig_key_renamed": (_names(tsig={"cert-manager": {"an-earlier-key": "ab12"}}),),
    "unplanned_host_public": (PATH, CERTIFICATES),
    "uploads_limited": (INGRESS,),
    "unknown_names_passed_on": (
        _path(unknown_sni={public_path.VPS: replace(DEFAULT, fingerprints=("dd",))}),
    ),
    "vps_certificate_ending": (PATH, CERTIFICATES),
    "vps_proxy_stopped": (
        _path(ports={public_path.PROXY: REFUSED}, plain_http=REFUSED, unknown_sni={public_path.VPS: REFUSED}),
        _website(at_vps=REFUSED),
    ),
    "website_without_root": (INGRESS,),
    "website_without_tls": (INGRESS,),
    "zone_open_to_updates": (NAMES,),
}
"""By fault: the snapshots that the known issues of its chapter match on."""
FACTS: Mapping[str, Sequence[object]] = {
    "clients_filtered": (replace(OF_SITE, filtered=True),),
    "idle_connections_cut": (Idle(closed=True),),
    "login_missing": (OF_SITE, Visit(SITE, "/members", 200)),
    "public_path_too_wide": (OF_SITE, OF_MEMBERS, Visit(SITE, "/members/reports", 404)),
    "same_path_twice": ((OF_SITE, replace(OF_SITE, name="the-same-again")),),
    "unplanned_host_public": ({"inside.example.org": Response(200)},),
    "uploads_limited": ({SITE: Announced(413)},),
    "vps_certificate_ending": ({"www.example.net": _shown("bb", days=3)},),
    "private_address_published": (INSIDE,),
    "website_without_root": (replace(OF_SITE, rootless=(SITE,), paths=(f"{SITE}/elsewhere",)),),
    "website_without_tls": (replace(OF_SITE, tls={}),),
    "zone_open_to_updates": (replace(UPDATE, rcode="NXDOMAIN"),),
}
"""By fault: what its scenario observed, where that matters."""
OTHER_SIGNS: Mapping[str, Sequence[object]] = {
    "axfr-cilium-dns-proxy": (_names(pod=Pod("dns-system", "powerdns-1", "worker0", {})),),
    "profile-mixed": (
        replace(CERTIFICATES, issuers=(replace(ISSUER, directory="https://acme-staging.example/dir"),)),
    ),
    "tailscale-bad-cidr": (_path(route=NetworkPath("eth0", PUBLIC, "203.0.113.1", 1500)),),
}
"""By cause: looks by which it is recognised as well."""
