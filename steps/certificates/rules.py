"""The ways in which the steps about certificates fail."""

from clusterspec.findings.rule import Rule

CLUSTER_CERTIFICATE_NOT_VALID = Rule(
    "ClusterCertificateNotValid",
    summary="A certificate of the cluster itself ends within `cluster.days_left` days, or its server presents none.",
    remediation="Renew it in the way of your distribution, or of the webhook's operator. If the server did not "
    "answer, check first that it runs.",
)
TRUST_BUNDLE_DIFFERS = Rule(
    "TrustBundleDiffers",
    summary="A trust bundle is missing, has a staging root while production is chosen, or lacks it while staging is.",
    remediation="Compare the sources of trust-manager's Bundle with `acme.environment` in the inventory.",
)
ISSUER_NOT_READY = Rule(
    "IssuerNotReady",
    summary="An issuer of cert-manager is not Ready, or has no account at its ACME server.",
    remediation="Read its conditions with `kubectl describe`, and the log of cert-manager.",
)
ISSUER_NOT_AS_PLANNED = Rule(
    "IssuerNotAsPlanned",
    summary="The websites' certificates are not requested from the planned issuer and ACME server, by DNS-01 only.",
    remediation="Compare the server and the solvers of the issuers, and the issuer of each Certificate, with "
    "`[acme]` in the inventory.",
)
RENEWAL_NOT_SCHEDULED = Rule(
    "RenewalNotScheduled",
    summary="A Certificate has no renewal time before its expiry.",
    remediation="Read its conditions with `kubectl describe`, and compare its `renewBefore` with its `duration`.",
)
TESTSSL_DISAGREES = Rule(
    "TestsslDisagrees",
    summary="testssl.sh and our own probe do not see the same certificate, trust or version of TLS.",
    remediation="Run it again, as a renewal may have come between the two. If it stays, check whether every pod of "
    "the ingress controller presents the same certificate.",
)
TLS_WEAKNESS = Rule(
    "TlsWeakness",
    summary="testssl.sh reports a weakness that the scenario does not list.",
    remediation="Run testssl.sh for the host to read the finding, and look at the ingress controller's TLS settings "
    "and at the certificate.",
)
