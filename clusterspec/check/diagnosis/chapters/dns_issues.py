"""Known causes of DNS records that do not resolve, are not replicated to the VPS, or have a wrong address."""

from clusterspec.check.diagnosis import messages
from clusterspec.check.diagnosis.chapters import dns_symptoms as symptoms
from clusterspec.check.diagnosis.chapters import public_path
from clusterspec.check.diagnosis.chapters.dns import Observations
from clusterspec.check.diagnosis.known_issue import (
    KnownIssue,
    define_issues,
    find_in_snapshot,
    has_violation,
    match_any,
    match_snapshot,
    match_violation,
)

KNOWN_ISSUES = define_issues(
    "Zone {cluster.domain}",
    KnownIssue(
        slug="axfr-cilium-dns-proxy",
        symptom="A zone transfer (AXFR) is cut off 10 s after the first SOA record, but completes from a pod.",
        observation=(
            "Zone transfers to the VPS are interrupted, or the PowerDNS pod does not exempt port 53/TCP from "
            "Cilium's proxy."
        ),
        cause="Cilium's transparent DNS proxy intercepts port 53.",
        remediation="Annotate PowerDNS' pod with io.cilium.proxy.denylist: 53/TCP,53/UDP.",
        inspection="Run `{describe}`.",
        matches=match_any(
            match_violation("proxy"), match_snapshot(Observations, symptoms.is_transfer_intercepted)
        ),
        object="Deployment {services.powerdns.namespace}/{services.powerdns.workload}",
        about=("decision-axfr-requirements", "axfr-complete"),
        reproduce="clusterspec lab run --profile conformance --fault transfers_intercepted",
    ),
    KnownIssue(
        slug="axfr-pmtud-blackhole",
        symptom="Small DNS queries work, but zone transfers hang after the first few bytes.",
        observation=(
            "TCP MTU probing is disabled in the PowerDNS pod, or the tailnet route of the VPS has an MTU "
            "above 1280 bytes."
        ),
        cause="Large packets are dropped because ICMP fragmentation-needed messages are lost.",
        matches=symptoms.may_drop_large_packets,
        object="Tunnel vps",
        about=(
            "decision-axfr-requirements",
            "node-sysctls",
            "axfr-complete",
        ),
        reproduce="clusterspec lab run --profile conformance --fault packets_blackholed",
    ),
    KnownIssue(
        slug="axfr-vps-bridge-network",
        symptom="A manual zone transfer on the VPS works, but its name server serves an outdated zone.",
        observation="The VPS can transfer the zone, but is not configured as its secondary name server.",
        cause="The name server is not on the host network, or the zone is not configured as a secondary.",
        remediation=(
            "Run the name server on the host network, configure the zone as a secondary of the DNS VIP, and "
            "retrieve the zone."
        ),
        matches=match_snapshot(Observations, symptoms.is_frozen_despite_correct_refresh),
        object="NameServer vps",
        about=(
            "ingress-hosts-public",
            "secondary-within-refresh",
            "secondary-serves-every-record",
        ),
        reproduce="clusterspec lab run --profile conformance --fault secondary_frozen",
    ),
    KnownIssue(
        slug="dns-vip-etp-local",
        symptom="The DNS VIP responds to the workstation, but queries from the VPS time out.",
        cause="The Service with the DNS VIP has externalTrafficPolicy Local; the platform requires Cluster.",
        remediation="Set externalTrafficPolicy to Cluster.",
        matches=match_any(
            match_violation("policy"), match_snapshot(Observations, symptoms.has_local_traffic_policy)
        ),
        object="VIP {vips.dns}",
        about=("decision-axfr-requirements", "powerdns-answers-at-vip"),
        reproduce="clusterspec lab run --profile conformance --fault dns_vip_kept_local",
    ),
    KnownIssue(
        slug="ds-left-at-parent",
        symptom="DNSSEC-validating resolvers return SERVFAIL for the whole domain, while other resolvers work.",
        cause="The parent zone has a DS record, but the zone has no DNSKEY record.",
        inspection="Compare `dig DS {cluster.domain}` with `dig DNSKEY {cluster.domain} @{vips.dns}`.",
        matches=match_snapshot(Observations, symptoms.has_stale_ds_record),
        object="Delegation {cluster.domain}",
        reproduce="clusterspec lab run --profile conformance --fault ds_left_at_parent",
    ),
    KnownIssue(
        slug="forward-missing",
        symptom="Pods see new DNS records late, and cannot resolve the domain during an internet outage.",
        cause="The Corefile has no block that forwards the cluster's domain.",
        inspection="Run `{describe}`.",
        matches=match_snapshot(Observations, lambda snapshot: snapshot.forwarded == ""),
        object="ConfigMap {services.coredns.namespace}/coredns",
        about=("pods-resolve-owner-names",),
        reproduce="clusterspec lab run --profile conformance --fault forward_missing",
    ),
    KnownIssue(
        slug="forward-wrong-vip-after-renumber",
        symptom="After an IP address change, one route or forwarder still uses the old addresses.",
        observation="CoreDNS does not forward the cluster's domain to the DNS VIP.",
        cause="The Corefile was not updated after an address change.",
        describes=messages.describe_forwarding,
        remediation="Replace the old IP addresses in the live configuration, and define each address in only one "
        "place.",
        inspection="Run `{describe}`.",
        matches=match_snapshot(Observations, symptoms.forwards_to_wrong_address),
        object="ConfigMap {services.coredns.namespace}/coredns",
        about=("networking/routes", "decision-documents-real-addresses", "route-covers-vips"),
        reproduce="clusterspec lab run --profile conformance --fault forward_to_retired_vip",
    ),
    KnownIssue(
        slug="glue-missing",
        symptom="Only some resolvers can resolve the domain, and DNS-01 challenges fail.",
        cause="A name server of the zone has no A record, or no glue record in the parent zone.",
        remediation="Create an A record for each name server, and add glue records in the parent zone.",
        matches=match_snapshot(Observations, symptoms.lacks_server_addresses),
        object="Delegation {cluster.domain}",
        reproduce="clusterspec lab run --profile conformance --fault glue_missing",
    ),
    KnownIssue(
        slug="notify-source-rejected",
        symptom="The VPS logs a DNS NOTIFY from an unknown primary, and zone changes still wait for the next refresh.",
        cause="The zone kind or a PowerDNS setting enables NOTIFY; the platform requires it to be disabled.",
        remediation="Set the zone kind to Native and disable NOTIFY; the SOA refresh interval is sufficient.",
        matches=match_any(has_violation, match_snapshot(Observations, symptoms.is_notify_enabled)),
        about=("decision-notify-off",),
        reproduce="clusterspec lab run --profile conformance --fault notify_sent",
    ),
    KnownIssue(
        slug="ns-points-elsewhere",
        symptom="cert-manager reports 'no such host'; resolvers that follow the zone's NS records find no server.",
        cause="The zone and its parent zone have different NS records.",
        remediation="Set the NS records in the zone and its parent zone to the name servers listed in the inventory.",
        matches=match_snapshot(Observations, symptoms.name_servers_differ),
        about=(
            "parent-delegates",
            "soa-mname-exists",
            "zonemaster-clean",
        ),
        reproduce="clusterspec lab run --profile conformance --fault name_servers_elsewhere",
    ),
    KnownIssue(
        slug="pdns-chart-config-ignored",
        symptom="PowerDNS immediately refuses zone transfers to the VPS.",
        cause="The PowerDNS setting allow-axfr-ips differs from the networks in the inventory.",
        remediation="Compare `pdns_control current-config` with the Helm values, and correct allow-axfr-ips.",
        inspection="Run `{describe}`.",
        matches=match_snapshot(Observations, symptoms.transfer_clients_differ),
        object="Deployment {services.powerdns.namespace}/{services.powerdns.workload}",
        reproduce="clusterspec lab run --profile conformance --fault transfers_refused",
    ),
    KnownIssue(
        slug="powerdns-api-exposed",
        symptom="The PowerDNS API port (8081) is open at a load balancer address.",
        cause="The Service exposes the PowerDNS API port at an external address.",
        remediation="Change the type of the API's Service to ClusterIP.",
        finds=find_in_snapshot(Observations, symptoms.list_services_exposing_api),
        object="Service {services.powerdns.namespace}/*",
        reproduce="clusterspec lab run --profile conformance --fault powerdns_api_exposed",
    ),
    KnownIssue(
        slug="secondary-down",
        symptom="The domain does not resolve on the public internet.",
        observation="The VPS does not accept connections on port 53.",
        cause="PowerDNS on the VPS is stopped, or listens on a different address.",
        remediation="Start PowerDNS on the VPS, and read its log.",
        inspection=(
            "Check that the VPS {vantages.vps.address} is running and reachable, and run `ss -lnt` on it."
        ),
        matches=symptoms.is_secondary_unreachable,
        object="NameServer vps",
        confirms=match_snapshot(public_path.Observations, public_path.is_vps_reachable),
        reproduce="clusterspec lab run --profile conformance --fault secondary_stopped",
    ),
    KnownIssue(
        slug="soa-mname-unknown",
        symptom="The SOA has the name server a.misconfigured.dns.server.invalid.",
        observation="The primary name server in the SOA record (MNAME) is not listed in the inventory.",
        cause="The zone was created with the default value of default-soa-content in PowerDNS.",
        describes=messages.describe_soa_primary,
        remediation="Set default-soa-content, and correct the zone's SOA.",
        matches=match_snapshot(Observations, symptoms.has_wrong_mname),
        reproduce="clusterspec lab run --profile conformance --fault soa_mname_unknown",
    ),
    KnownIssue(
        slug="soa-refresh-3h",
        symptom="A new DNS record resolves on the primary, but takes up to three hours to reach the VPS.",
        cause="The SOA refresh interval is longer than the inventory specifies.",
        describes=messages.describe_soa_refresh,
        remediation="Shorten the SOA refresh interval, or wait: a delay of up to refresh plus retry is normal.",
        matches=match_snapshot(Observations, symptoms.has_long_soa_refresh),
        about=(
            "ingress-hosts-public",
            "secondary-within-refresh",
            "new-name-public",
            "new-website-public",
            "planned-vps-direct-updates",
            "planned-parent-answers",
        ),
        reproduce="clusterspec lab run --profile conformance --fault refresh_of_three_hours",
    ),
    KnownIssue(
        slug="vip-unannounced",
        symptom="The Service has its EXTERNAL-IP and pods reach it, but no client outside the cluster does.",
        observation="PowerDNS has a ready pod, but the DNS VIP does not respond to the workstation.",
        cause="No L2Advertisement covers the address pool, or no MetalLB speaker is allowed to announce the VIP.",
        remediation="Read the MetalLB speaker logs, and add the VIP's pool to the L2Advertisement if it is missing "
        "there.",
        inspection=(
            "Run `kubectl get l2advertisements,ipaddresspools -A`, and see whether the workstation is in the "
            "VIP's network."
        ),
        matches=match_snapshot(Observations, symptoms.is_vip_unannounced),
        object="VIP {vips.dns}",
        reproduce="clusterspec lab run --profile conformance --fault dns_vip_unannounced",
    ),
    KnownIssue(
        slug="zone-transfer-public",
        symptom="Anonymous clients can list every hostname in the DNS zone.",
        observation="The VPS allowed a zone transfer from the public internet.",
        cause="The allow-axfr-ips setting on the VPS is too broad.",
        remediation="Clear allow-axfr-ips on the VPS, which has no secondaries.",
        matches=match_snapshot(Observations, symptoms.allows_public_transfer),
        object="NameServer vps",
        reproduce="clusterspec lab run --profile conformance --fault secondary_open",
    ),
    KnownIssue(
        slug="zone-open-to-updates",
        symptom="DNS records are added or removed by someone other than external-dns, cert-manager or an operator.",
        cause="PowerDNS accepted a dynamic update without a TSIG key.",
        remediation="Set the zone's TSIG-ALLOW-DNSUPDATE to cert-manager's key.",
        matches=symptoms.open_to_updates,
        reproduce="clusterspec lab run --profile conformance --fault zone_open_to_updates",
    ),
    KnownIssue(
        slug="soa-expire-short",
        symptom="The domain stops resolving after a short outage of the primary name server.",
        cause="The SOA expire value is shorter, or its minimum value is longer, than the inventory specifies.",
        describes=messages.describe_soa_expiry,
        remediation="In the SOA record, set `expire` to at least one week and `minimum` to at most one hour.",
        matches=match_snapshot(Observations, symptoms.has_wrong_expire_or_minimum),
        reproduce="clusterspec lab run --profile conformance --fault soa_expires_soon",
    ),
    KnownIssue(
        slug="serial-backwards",
        symptom="The VPS serves old records, although zone transfers work.",
        observation="The zone serial on the primary is lower than on the VPS.",
        cause="The primary's database was restored from a backup.",
        describes=messages.describe_serials,
        matches=match_snapshot(Observations, symptoms.serial_went_backwards),
        reproduce="clusterspec lab run --profile conformance --fault serial_backwards",
    ),
    KnownIssue(
        slug="tsig-key-differs",
        symptom="DNS-01 challenges fail with NOTAUTH or BADKEY.",
        cause="PowerDNS has no TSIG key with the name and value that cert-manager uses.",
        inspection="Run `{describe}`.",
        matches=match_snapshot(Observations, symptoms.tsig_differs),
        hides=("Challenge *",),
        object="ClusterIssuer {acme.issuer}",
        reproduce="clusterspec lab run --profile conformance --fault tsig_key_renamed",
    ),
    inspection="Run `dig SOA {cluster.domain}` against {vips.dns} and {vantages.vps.address}, and compare the serials.",
)
