"""DNS faults: the primary server and its zone, zone transfers, the secondary on the VPS, and delegation."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import files, interception, kubernetes, network, process, zones
from clusterspec.lab.faults.kinds.builders import edit_service_config
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT
from clusterspec.lab.faults.kinds.together import Together

_POWERDNS = kubernetes.workload_path("powerdns")
_PROXY_PORT = 5353
# The IDs of the scenarios that DNS faults affect.
AXFR_SCENARIO = "axfr-complete"
AXFR_GROWN_ZONE_SCENARIO = "axfr-grown-zone"
AXFR_LARGE_ZONE_SCENARIO = "axfr-large-zone"
SECONDARY_IN_SYNC_SCENARIO = "secondary-within-refresh"
NEW_HOSTNAME_SCENARIO = "new-name-public"
SECONDARY_RECORDS_SCENARIO = "secondary-serves-every-record"
NEW_INGRESS_SCENARIO = "new-ingress-name-at-primary"
NO_NOTIFY_SCENARIO = "no-notify-reaches-vps"
ZONEMASTER_SCENARIO = "zonemaster-clean"
NEW_WEBSITE_SCENARIO = "new-website-public"
POD_RESOLUTION_SCENARIO = "pods-resolve-by-primary"
_ORPHANED_OWNER_RECORD = (
    '"heritage=external-dns,external-dns/owner=%s,external-dns/resource=ingress/nowhere/gone"'
)
_WEBSITE_FEATURES = ("networking/ingress", "networking/public_path", "networking/vps_proxy")
DNS_DEPENDENT_FEATURES = ("dns/*", "certificates/*", *_WEBSITE_FEATURES, "bootstrap/*")
"""Features with scenarios that need DNS, for instance for a website."""
VAULT_UI_SCENARIO = "vault-page-public"
PUBLIC_HOST_FEATURES = (
    *DNS_DEPENDENT_FEATURES,
    "identity/*",
    "new-image-through-cache",
    "platform/git_server",
    "platform/image_push",
    *(f"{name}-canary" for name in ("gitea", "identity-provider", "matrix", "registry")),
    VAULT_UI_SCENARIO,
)
"""Features that need DNS or that use an application through its public hostname."""


PRIMARY_ABSENT = Fault(
    slug="primary_absent",
    kind=kubernetes.scale_to_zero("powerdns"),
    says="PowerDNS has no pod",
    cause="primary-down",
    object="Deployment {services.powerdns.namespace}/{services.powerdns.workload}",
    must_fail=(
        "powerdns-answers-at-vip",
        "unknown-name-nxdomain",
        "pods-resolve-owner-names",
        POD_RESOLUTION_SCENARIO,
        "unsigned-update-refused",
        AXFR_SCENARIO,
        SECONDARY_RECORDS_SCENARIO,
        NEW_HOSTNAME_SCENARIO,
    ),
    may_fail=(*PUBLIC_HOST_FEATURES, "workloads-have-pods", "powerdns-canary"),
    shows=symptoms.detect_no_pods("powerdns"),
    alone=True,
)
DNS_VIP_KEPT_LOCAL = Fault(
    slug="dns_vip_kept_local",
    kind=kubernetes.ObjectChanged(
        kubernetes.collection_path("powerdns", "v1 services/{dns service}"),
        {"spec": {"externalTrafficPolicy": "Local"}},
    ),
    says="the DNS Service has externalTrafficPolicy Local",
    cause="dns-vip-etp-local",
    object="VIP {vips.dns}",
    must_fail=("dns-vip-on-every-node",),
    may_fail=DNS_DEPENDENT_FEATURES,
)
DNS_VIP_UNANNOUNCED = Fault(
    slug="dns_vip_unannounced",
    kind=kubernetes.ObjectChanged(
        kubernetes.collection_path("metallb", "metallb.io/v1beta1 l2advertisements/*"),
        {"spec": {"ipAddressPools": ["{pool of ingress}", "{pool of services}"]}},
    ),
    says="no L2Advertisement covers the pool of the DNS VIP",
    cause="vip-unannounced",
    object="VIP {vips.dns}",
    must_fail=(
        "powerdns-answers-at-vip[the operator's workstation, UDP]",
        "powerdns-answers-at-vip[the operator's workstation, TCP]",
        "powerdns-answers-at-vip[the VPS, UDP]",
        "powerdns-answers-at-vip[the VPS, TCP]",
        "axfr-complete[the VPS]",
        NEW_HOSTNAME_SCENARIO,
    ),
    may_fail=(*PUBLIC_HOST_FEATURES, "networking/metallb"),
    shows=symptoms.detect_unreachable_dns_vip(),
    alone=True,
)
PACKETS_BLACKHOLED = Fault(
    slug="packets_blackholed",
    kind=Together(
        (
            network.NetworkChanged(
                "gateway", "iptables filter OUTPUT -p icmp --icmp-type fragmentation-needed -j DROP"
            ),
            # The patch also replaces the pod, which clears the cached path MTU.
            kubernetes.ObjectChanged(_POWERDNS, {"spec": {"template": {"spec": {"securityContext": None}}}}),
        )
    ),
    says="ICMP fragmentation-needed is dropped, and PowerDNS' pod has TCP MTU probing off",
    cause="axfr-pmtud-blackhole",
    object="Tunnel vps",
    must_fail=("powerdns-mtu-probing", AXFR_GROWN_ZONE_SCENARIO, AXFR_LARGE_ZONE_SCENARIO),
    may_fail=DNS_DEPENDENT_FEATURES,
    shows=symptoms.detect_mtu_probing_disabled(),
)
TRANSFERS_INTERCEPTED = Fault(
    slug="transfers_intercepted",
    kind=Together(
        (
            kubernetes.ObjectChanged(
                _POWERDNS,
                {"spec": {"template": {"metadata": {"annotations": {"io.cilium.proxy.denylist": None}}}}},
            ),
            interception.ProxyStarted(_PROXY_PORT, linger=10.0),
            network.NetworkChanged(
                "gateway",
                "iptables nat PREROUTING -i tailnet0 -p tcp -d {vips.dns} --dport 53"
                f" -j DNAT --to-destination {{tailnet gateway}}:{_PROXY_PORT}",
            ),
        )
    ),
    says="a proxy intercepts zone transfers to the tailnet, and closes them 10 s after the opening SOA",
    cause="axfr-cilium-dns-proxy",
    object="Deployment {services.powerdns.namespace}/{services.powerdns.workload}",
    must_fail=(
        "powerdns-not-intercepted",
        "axfr-complete[the VPS]",
        AXFR_GROWN_ZONE_SCENARIO,
        AXFR_LARGE_ZONE_SCENARIO,
        NEW_HOSTNAME_SCENARIO,
    ),
    may_fail=DNS_DEPENDENT_FEATURES,
    shows=symptoms.detect_missing_proxy_exemption(),
)
TRANSFERS_REFUSED = Fault(
    slug="transfers_refused",
    kind=edit_service_config("powerdns", "pdns.conf", r"^allow-axfr-ips=.*$", "allow-axfr-ips=127.0.0.0/8"),
    says="PowerDNS allows no zone transfer",
    cause="pdns-chart-config-ignored",
    object="Deployment {services.powerdns.namespace}/{services.powerdns.workload}",
    must_fail=(
        "axfr-allowed-networks",
        AXFR_SCENARIO,
        AXFR_GROWN_ZONE_SCENARIO,
        NEW_HOSTNAME_SCENARIO,
    ),
    may_fail=DNS_DEPENDENT_FEATURES,
    shows=symptoms.detect_powerdns_setting("allow-axfr-ips", "127.0.0.0/8"),
)
FORWARD_TO_RETIRED_VIP = Fault(
    slug="forward_to_retired_vip",
    kind=edit_service_config("coredns", "Corefile", r"forward \. {vips.dns}\b", "forward . 10.2.3.3"),
    says="the cluster DNS still forwards the domain to the old DNS VIP after a renumbering",
    cause="forward-wrong-vip-after-renumber",
    object="ConfigMap {services.coredns.namespace}/coredns",
    must_fail=("pods-resolve-owner-names", POD_RESOLUTION_SCENARIO),
    may_fail=PUBLIC_HOST_FEATURES,
)
FORWARD_MISSING = Fault(
    slug="forward_missing",
    kind=edit_service_config("coredns", "Corefile", r"(?ms)^{cluster.domain}:53 .*?^\S$\n?", ""),
    says="the cluster DNS does not forward the domain: pods resolve it through a public resolver",
    cause="forward-missing",
    object="ConfigMap {services.coredns.namespace}/coredns",
    must_fail=(POD_RESOLUTION_SCENARIO,),
    may_fail=DNS_DEPENDENT_FEATURES,
)
NOTIFY_SENT = Fault(
    slug="notify_sent",
    kind=Together(
        (
            edit_service_config("powerdns", "pdns.conf", r"\Alaunch=", "primary=yes\nlaunch="),
            zones.ZoneChanged(zones.ZONE_KIND, ("primary",), restarts="{vps.name_server}"),
        )
    ),
    says="PowerDNS sends NOTIFY to the VPS, from the address of its node",
    cause="notify-source-rejected",
    object="Zone {cluster.domain}",
    must_fail=(
        "notify-off-in-powerdns",
        NO_NOTIFY_SCENARIO,
        "vps-counts-no-notify",
    ),
    may_fail=DNS_DEPENDENT_FEATURES,
    shows=symptoms.detect_powerdns_setting("primary", "yes"),
)
ZONE_OPEN_TO_UPDATES = Fault(
    slug="zone_open_to_updates",
    kind=zones.ZoneChanged("TSIG-ALLOW-DNSUPDATE"),
    says="PowerDNS accepts dynamic updates without a TSIG key",
    cause="zone-open-to-updates",
    object="Zone {cluster.domain}",
    must_fail=("unsigned-update-refused",),
)
POWERDNS_API_EXPOSED = Fault(
    slug="powerdns_api_exposed",
    kind=kubernetes.ObjectChanged(
        kubernetes.collection_path("powerdns", "v1 services/{dns.api_service}"),
        {"spec": {"type": "LoadBalancer"}},
    ),
    says="the Service of PowerDNS' API has the type LoadBalancer",
    cause="powerdns-api-exposed",
    object="Service {services.powerdns.namespace}/{dns.api_service}",
    must_fail=("powerdns-api-cluster-only",),
    may_fail=("networking/metallb",),
)
SECONDARY_STOPPED = Fault(
    slug="secondary_stopped",
    kind=process.ProgramInterrupted("{vps.name_server}", on="vps"),
    says="the name server on the VPS is stopped",
    cause="secondary-down",
    object="NameServer vps",
    must_fail=(
        SECONDARY_IN_SYNC_SCENARIO,
        SECONDARY_RECORDS_SCENARIO,
        NEW_HOSTNAME_SCENARIO,
        "name-servers-authoritative",
        "answer-fits-size",
        "test-website-resolves-from-root",
        "vps-counts-no-notify",
    ),
    may_fail=PUBLIC_HOST_FEATURES,
)
SECONDARY_FROZEN = Fault(
    slug="secondary_frozen",
    kind=zones.ZoneChanged(zones.ZONE_KIND, ("native",), server=zones.VPS),
    says="the name server on the VPS still serves the zone but no longer transfers it",
    cause="axfr-vps-bridge-network",
    object="NameServer vps",
    must_fail=(NEW_HOSTNAME_SCENARIO, AXFR_GROWN_ZONE_SCENARIO),
    may_fail=DNS_DEPENDENT_FEATURES,
)
SECONDARY_OPEN = Fault(
    slug="secondary_open",
    kind=files.FileChanged(
        on="vps",
        paths=("/etc/powerdns/pdns.conf",),
        changes=((r"allow-axfr-ips=.*", "allow-axfr-ips=0.0.0.0/0"),),
        restarts="{vps.name_server}",
    ),
    says="the VPS allows zone transfers to every client",
    cause="zone-transfer-public",
    object="NameServer vps",
    must_fail=("axfr-from-vps-refused",),
)
REFRESH_OF_THREE_HOURS = Fault(
    slug="refresh_of_three_hours",
    kind=zones.ZoneChanged("@ SOA", changes=((r"^(\S+ \S+ \d+) \d+", r"\g<1> 10800"),)),
    says="the SOA has a refresh interval of three hours",
    cause="soa-refresh-3h",
    object="Zone {cluster.domain}",
    must_fail=("soa-timers",),
    may_fail=("bootstrap/second_run",),
)
GLUE_MISSING = Fault(
    slug="glue_missing",
    kind=files.FileChanged(
        on="parent",
        paths=("/etc/powerdns/{dns.parent}.zone",),
        changes=((r"(?m)^\S+\.{cluster.domain}\. IN A .*\n", ""),),
        restarts="pdns",
    ),
    says="the parent zone delegates the cluster's zone without glue records",
    cause="glue-missing",
    object="Delegation {cluster.domain}",
    must_fail=(
        "parent-delegates",
        "test-website-resolves-from-root",
        ZONEMASTER_SCENARIO,
    ),
    may_fail=PUBLIC_HOST_FEATURES,
)
DS_LEFT_AT_PARENT = Fault(
    slug="ds_left_at_parent",
    kind=files.FileChanged(
        on="parent",
        paths=("/etc/powerdns/{dns.parent}.zone",),
        changes=((r"(?s)\A(.*)\Z", f"\\1\n{{cluster.domain}}. IN DS 12345 13 2 {'5e' * 32}\n"),),
        restarts="pdns",
    ),
    says="the parent zone has a DS record for the cluster's zone, which is not signed",
    cause="ds-left-at-parent",
    object="Delegation {cluster.domain}",
    must_fail=(ZONEMASTER_SCENARIO,),
    may_fail=DNS_DEPENDENT_FEATURES,
)
NAME_SERVER_WITHOUT_ADDRESS = Fault(
    slug="name_server_without_address",
    kind=zones.ZoneChanged("{name server} A"),
    says="a name server of the zone has no A record",
    cause="glue-missing",
    object="Delegation {cluster.domain}",
    must_fail=("name-servers-have-addresses",),
    may_fail=DNS_DEPENDENT_FEATURES,
)
NAME_SERVERS_ELSEWHERE = Fault(
    slug="name_servers_elsewhere",
    kind=zones.ZoneChanged("@ NS", ("ns9.{cluster.domain}.",)),
    says="the cluster's zone and its parent zone list different NS records",
    cause="ns-points-elsewhere",
    object="Zone {cluster.domain}",
    must_fail=("ns-records-agree",),
    may_fail=DNS_DEPENDENT_FEATURES,
)
SOA_MNAME_UNKNOWN = Fault(
    slug="soa_mname_unknown",
    kind=zones.ZoneChanged("@ SOA", changes=((r"^\S+", "a.misconfigured.dns.server.invalid."),)),
    says="the SOA names a name server that does not exist",
    cause="soa-mname-unknown",
    object="Zone {cluster.domain}",
    must_fail=("soa-mname-exists",),
    may_fail=("dns/*",),
)
PRIVATE_ADDRESS_PUBLISHED = Fault(
    slug="private_address_published",
    kind=zones.ZoneChanged("inside A", ("{vips.ingress}",)),
    says="a public DNS record points to a private address",
    cause="external-dns-private-target",
    object="Name inside.{cluster.domain}",
    must_fail=("public-names-reachable",),
    may_fail=("dns/*",),
)
EXTERNAL_DNS_ABSENT = Fault(
    slug="external_dns_absent",
    kind=Together(
        (
            kubernetes.scale_to_zero("external-dns"),
            zones.ZoneChanged("a-gone TXT", (_ORPHANED_OWNER_RECORD % "{dns.owner_id}",)),
            zones.ZoneChanged("{website} A", returns=True),
        )
    ),
    says="external-dns has no pod; an ownership TXT record is orphaned, and one Ingress host has no A record",
    cause="external-dns-down",
    object="Deployment {services.external-dns.namespace}/{services.external-dns.workload}",
    must_fail=(
        NEW_INGRESS_SCENARIO,
        "removed-ingress-name-gone",
        "ingress-hosts-have-records",
        "ingress-hosts-public",
        "no-orphan-records",
        "foreign-name-untouched",
        NEW_WEBSITE_SCENARIO,
        "removed-website-gone",
    ),
    may_fail=(*DNS_DEPENDENT_FEATURES, "workloads-have-pods"),
    shows=symptoms.detect_no_pods("external-dns"),
)
OWNER_ID_CHANGED = Fault(
    slug="owner_id_changed",
    kind=zones.ZoneChanged("a-gone TXT", (_ORPHANED_OWNER_RECORD % "an-earlier-id",)),
    says="an ownership TXT record has an old external-dns owner ID, so external-dns never deletes it",
    cause="external-dns-owner-changed",
    object="Zone {cluster.domain}",
    must_fail=("no-orphan-records",),
)
SOA_EXPIRES_SOON = Fault(
    slug="soa_expires_soon",
    kind=zones.ZoneChanged("@ SOA", changes=((r"\d+( \d+)$", r"600\1"),)),
    says="the SOA expire time is only 10 minutes",
    cause="soa-expire-short",
    object="Zone {cluster.domain}",
    must_fail=("soa-timers",),
    may_fail=("bootstrap/second_run",),
)
SERIAL_BACKWARDS = Fault(
    slug="serial_backwards",
    kind=zones.SerialReset(),
    says="the zone serial is lower on the primary than on the VPS",
    cause="serial-backwards",
    object="Zone {cluster.domain}",
    must_fail=(
        SECONDARY_IN_SYNC_SCENARIO,
        NEW_HOSTNAME_SCENARIO,
        AXFR_GROWN_ZONE_SCENARIO,
        NEW_WEBSITE_SCENARIO,
    ),
    may_fail=DNS_DEPENDENT_FEATURES,
)
TSIG_KEY_RENAMED = Fault(
    slug="tsig_key_renamed",
    kind=kubernetes.ObjectChanged(
        "/apis/cert-manager.io/v1/clusterissuers/{acme.issuer}",
        {
            "spec": {
                "acme": {"solvers": {EACH_ELEMENT: {"dns01": {"rfc2136": {"tsigKeyName": "an-earlier-key"}}}}}
            }
        },
    ),
    says="cert-manager signs its updates with a TSIG key that PowerDNS does not have",
    cause="tsig-key-differs",
    object="ClusterIssuer {acme.issuer}",
    must_fail=("wildcard-certificate-issued", "due-certificate-renewed", NEW_WEBSITE_SCENARIO),
    may_fail=DNS_DEPENDENT_FEATURES,
)
