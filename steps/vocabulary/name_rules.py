"""Rules about DNS records and certificates, shared by the DNS, networking and certificate steps.

The primary is the cluster's authoritative name server. "Planned" means declared in the inventory, the file that
describes the expected cluster.
"""

from clusterspec.findings.rule import Rule

ZONE_NOT_SERVED = Rule(
    "ZoneNotServed",
    summary="A name server does not answer for the zone, or not as an authoritative server must.",
    remediation="Repeat the query with `dig +norecurse`. Without an answer, check that the server runs and that "
    "port 53 reaches it; with a wrong one, read its log and its list of zones.",
)
RECORD_LEFT_BEHIND = Rule(
    "RecordLeftBehind",
    summary="The primary keeps a record whose Ingress is gone, or whose owner id is not the planned one.",
    remediation="Read the log of external-dns. It deletes only with `--policy=sync`, and only records of its own "
    "`--txt-owner-id`.",
)
OTHER_RECORD_CHANGED = Rule(
    "OtherRecordChanged",
    summary="A record changed, or got no answer, when an Ingress that does not own it was created or deleted.",
    remediation="Look for the name in the log of external-dns, and check its `--registry` and `--txt-owner-id`.",
)
CLUSTER_DNS_FAILS = Rule(
    "ClusterDnsFails",
    summary="The cluster's DNS does not give a pod or a node the right answer for a name.",
    remediation="Read the log of CoreDNS and its Corefile, and query the servers to which CoreDNS forwards the name.",
)
CERTIFICATE_NOT_ISSUED = Rule(
    "CertificateNotIssued",
    summary="cert-manager does not issue or renew a Certificate in time, or not for the requested names.",
    remediation="Check that the Certificate's issuer exists and is Ready, and read the events of its "
    "CertificateRequest, Order "
    "and Challenge, and the log of cert-manager.",
)
