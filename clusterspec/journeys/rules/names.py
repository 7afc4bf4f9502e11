"""Steps shared by several features: the rules about DNS records and certificates."""

from clusterspec.core.findings.rule import Rule

ZONE_NOT_SERVED = Rule(
    "ZoneNotServed",
    summary="A name server does not respond to queries for the zone, or does not give a correct authoritative "
    "response.",
    remediation="Repeat the query with `dig +norecurse`. If there is no response, check that the server is running "
    "and reachable on port 53. If the response is wrong, check the server's log and zone list.",
)
RECORD_LEFT_BEHIND = Rule(
    "RecordLeftBehind",
    summary="The primary name server has a DNS record whose Ingress was deleted, or whose external-dns owner "
    "ID differs from the inventory.",
    remediation="Read the log of external-dns. It deletes only with `--policy=sync`, and only records of its own "
    "`--txt-owner-id`.",
)
OTHER_RECORD_CHANGED = Rule(
    "OtherRecordChanged",
    summary="A DNS record changed or stopped resolving when an Ingress that does not own it was created or deleted.",
    remediation="Search the external-dns log for the hostname, and check the `--registry` and `--txt-owner-id` flags.",
)
CLUSTER_DNS_FAILS = Rule(
    "ClusterDnsFails",
    summary="Cluster DNS fails to resolve a hostname correctly for a pod or a node.",
    remediation="Read the log of CoreDNS and its Corefile, and query the servers to which CoreDNS forwards the name.",
)
CERTIFICATE_NOT_ISSUED = Rule(
    "CertificateNotIssued",
    summary="cert-manager does not issue or renew a Certificate in time, or issues it for the wrong DNS names.",
    remediation="Check that the Certificate's issuer exists and is Ready, and read the events of its "
    "CertificateRequest, Order "
    "and Challenge, and the log of cert-manager.",
)
