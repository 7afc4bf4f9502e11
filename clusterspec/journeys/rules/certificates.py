"""Public certificates: issuance, renewal, and TLS."""

from clusterspec.core.findings.rule import Rule

CLUSTER_CERTIFICATE_NOT_VALID = Rule(
    "ClusterCertificateNotValid",
    summary="An internal cluster certificate expires within `cluster.days_left` days, or its server presents "
    "no certificate.",
    remediation="Renew the certificate as documented by your distribution or the webhook's operator. If the server "
    "did not respond, first check that it is running.",
)
TRUST_BUNDLE_DIFFERS = Rule(
    "TrustBundleDiffers",
    summary="A trust bundle is missing, contains a staging root CA in production, or lacks it in staging.",
    remediation="Compare the sources of trust-manager's Bundle with `acme.environment` in the inventory.",
)
ISSUER_NOT_READY = Rule(
    "IssuerNotReady",
    summary="A cert-manager issuer is not Ready, or has no account at its ACME server.",
    remediation="Read the issuer's conditions with `kubectl describe`, and the log of cert-manager.",
)
ISSUER_NOT_AS_PLANNED = Rule(
    "IssuerNotAsPlanned",
    summary="Website certificates do not use the issuer and ACME server in the inventory, or use a challenge "
    "other than DNS-01.",
    remediation="Compare the server and the solvers of the issuers, and the issuer of each Certificate, with "
    "`[acme]` in the inventory.",
)
RENEWAL_NOT_SCHEDULED = Rule(
    "RenewalNotScheduled",
    summary="A Certificate has no renewal time before its expiry.",
    remediation="Read the Certificate's conditions with `kubectl describe`, and compare its `renewBefore` with its "
    "`duration`.",
)
TESTSSL_DISAGREES = Rule(
    "TestsslDisagrees",
    summary="testssl.sh and clusterspec report a different certificate, trust result or TLS version.",
    remediation="Run the scenario again, because the certificate may have been renewed between the two checks. If "
    "the difference persists, check that every ingress controller pod presents the same certificate.",
)
TLS_WEAKNESS = Rule(
    "TlsWeakness",
    summary="testssl.sh reports a TLS weakness that the scenario does not list as expected.",
    remediation="Run testssl.sh for the host to read the finding, and look at the ingress controller's TLS settings "
    "and at the certificate.",
)
