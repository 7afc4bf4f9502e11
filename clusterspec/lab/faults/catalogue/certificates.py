"""Faults in which certificates are expired, never issued, or from the wrong ACME environment."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.catalogue.names import DNS_DEPENDENT_FEATURES, NEW_WEBSITE_SCENARIO
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import certificates, kubernetes, process, zones
from clusterspec.lab.faults.kinds.builders import add_to_cluster, add_to_namespace
from clusterspec.lab.faults.kinds.together import Together

_WEBSITE_CHAIN_OF_ENVIRONMENT_SCENARIO = "website-chain-of-environment"
_CERTIFICATES_ISSUED_SCENARIO = "certificates-issued"
_WEBSITES_ANSWER_VISITOR_SCENARIO = "websites-answer-visitor"
_TESTSSL_CLEAN_SCENARIO = "testssl-clean"

STAGING_IN_PRODUCTION = Fault(
    slug="staging_in_production",
    kind=certificates.OtherAuthority("test-app"),
    says="the issuer uses the ACME staging environment, and a website serves a staging certificate",
    cause="profile-mixed",
    object="ClusterIssuer {acme.issuer}",
    must_fail=(
        _WEBSITE_CHAIN_OF_ENVIRONMENT_SCENARIO,
        "staging-never-as-production",
        "staging-root-trusted-inside-only",
        "issuer-asks-environment",
        NEW_WEBSITE_SCENARIO,
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
    ),
    may_fail=DNS_DEPENDENT_FEATURES,
    shows=symptoms.detect_certificate_chain("test-app", by="staging"),
)
CERTIFICATE_EXPIRED = Fault(
    slug="certificate_expired",
    kind=Together(
        (
            kubernetes.scale_to_zero("cert-manager"),
            certificates.UntrustedCertificate("test-app", expired=True),
        )
    ),
    says="cert-manager has no pod, and a website's certificate expired yesterday",
    cause="expired-certificate",
    object="Certificate of {services.test-app.host}",
    must_fail=(
        "certificate-names-website",
        "renewal-before-expiry",
        _TESTSSL_CLEAN_SCENARIO,
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
    ),
    may_fail=(*DNS_DEPENDENT_FEATURES, "workloads-have-pods"),
    shows=symptoms.detect_certificate_chain("test-app", by=""),
)
TLS_SECRET_MISSING = Fault(
    slug="tls_secret_missing",
    kind=kubernetes.ObjectChanged(
        kubernetes.collection_path("test-app", "networking.k8s.io/v1 ingresses/*"),
        {
            # With the annotation, cert-manager would create the Secret.
            "metadata": {"annotations": {"cert-manager.io/cluster-issuer": None}},
            "spec": {"tls": {kubernetes.EACH_ELEMENT: {"secretName": "does-not-exist"}}},
        },
    ),
    says="the Ingress of a website names a TLS Secret that does not exist",
    cause="tls-secret-missing",
    object="Secret {services.test-app.namespace}/does-not-exist",
    must_fail=(
        _WEBSITE_CHAIN_OF_ENVIRONMENT_SCENARIO,
        "certificate-names-website",
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
        "hosts-have-certificates",
    ),
    may_fail=DNS_DEPENDENT_FEATURES,
)
ISSUER_UNKNOWN = Fault(
    slug="issuer_unknown",
    kind=add_to_namespace(
        "{services.test-app.namespace}",
        "cert-manager.io/v1",
        "Certificate",
        "no-issuer",
        spec={
            "secretName": "no-issuer",
            "dnsNames": ["no-issuer.cluster.local"],
            "issuerRef": {"name": "clusterspec-absent", "kind": "ClusterIssuer"},
        },
    ),
    says="a Certificate names an issuer that does not exist",
    cause="issuer-missing",
    object="ClusterIssuer clusterspec-absent",
    must_fail=(_CERTIFICATES_ISSUED_SCENARIO,),
    may_fail=("renewal-before-expiry", "renewals-possible"),
    harmless=True,
)
PROVEN_BY_HTTP = Fault(
    slug="proven_by_http",
    kind=add_to_cluster(
        "cert-manager.io/v1",
        "ClusterIssuer",
        "letsencrypt-http",
        spec={
            "acme": {
                "server": "https://acme.invalid/dir",
                "privateKeySecretRef": {"name": "letsencrypt-http-key"},
                "solvers": [{"http01": {"ingress": {"class": "{ingress.class_name}"}}}],
            }
        },
    ),
    says="an issuer has an HTTP-01 solver, whose port the VPS does not forward",
    cause="http01-unreachable",
    object="ClusterIssuer letsencrypt-http",
    must_fail=("dns01-only", _CERTIFICATES_ISSUED_SCENARIO),
)
DNS01_RECORD_LATE = Fault(
    slug="dns01_record_late",
    kind=zones.ZoneChanged(zones.ZONE_KIND, ("native",), server=zones.VPS),
    says="the TXT records of DNS-01 challenges do not reach the VPS",
    cause="dns01-record-late",
    object="NameServer vps",
    must_fail=(
        "wildcard-certificate-issued",
        "due-certificate-renewed",
        NEW_WEBSITE_SCENARIO,
    ),
    may_fail=DNS_DEPENDENT_FEATURES,
)
STAGING_UNREACHABLE = Fault(
    slug="staging_unreachable",
    # Pause Pebble, because stopping it would discard its root certificate.
    kind=process.ProgramInterrupted("pebble-staging", "internet", by="pause"),
    says="the unused ACME environment (staging or production) does not respond",
    cause="AccountNotRegistered",
    object="ClusterIssuer {acme.issuer}",
    must_fail=("certificates/switch",),
    may_fail=("bootstrap/second_run",),
)
