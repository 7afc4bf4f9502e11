import base64
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from clusterspec.check import health
from clusterspec.check.health.certificates.renewal_loops import REISSUED_OFTEN, RENEWAL_LOOP
from clusterspec.check.health.certificates.validity import (
    AUTHORITY_ENDS_FIRST,
    AUTHORITY_REPLACED,
    CERTIFICATE_EXPIRED,
    CERTIFICATE_FOR_OTHER_NAMES,
    NOT_RENEWED,
    STALE_CERTIFICATE,
)
from clusterspec.check.health.gitops.ownership_conflicts import WRITTEN_TWICE
from tests.apiserver.objects import READY, container
from tests.apiserver.site import Site, ago, said
from tests.unit.check.health.examples import failing, harmless

KEY = ec.generate_private_key(ec.SECP256R1())
OTHER_KEY = ec.generate_private_key(ec.SECP256R1())


def certificate(key=KEY, signer=KEY, days=90, host="shop.example.org", age=timedelta(hours=1)):
    name, now = x509.Name.from_rfc4514_string("CN=one"), datetime.now(UTC)
    made = (
        x509.CertificateBuilder(name, name, key.public_key(), 1, now - age, now + timedelta(days))
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(
            x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False
        )
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(host)]), critical=False)
        .sign(signer, hashes.SHA256())
    )
    pem = made.public_bytes(serialization.Encoding.PEM)
    return {"tls.crt": base64.b64encode(pem).decode(), "tls.key": "AAECAwQF"}


def serves(site, data, **metadata):
    site.add("Secret", "tls", metadata=metadata, data=data)
    site.web(READY)
    site.item("Ingress")["spec"]["tls"] = [{"hosts": [site.host], "secretName": "tls"}]


@failing(CERTIFICATE_EXPIRED)
def ended_yesterday(site):
    serves(site, certificate(days=-1, age=timedelta(91)))


@harmless(CERTIFICATE_EXPIRED)
def ended_and_unused(site):
    site.add("Secret", "tls", data=certificate(days=-1, age=timedelta(91)))


@failing(CERTIFICATE_FOR_OTHER_NAMES)
def of_a_neighbour(site):
    serves(site, certificate(host="wiki.example.org"))


@harmless(CERTIFICATE_FOR_OTHER_NAMES)
def wildcard(site):
    serves(site, certificate(host="*.example.org"))


def issued(site, *others):
    serves(site, certificate(), annotations={"cert-manager.io/certificate-name": "web"})
    return health.snapshot_from_objects(
        [*site.items, *others], taken=datetime.now(UTC), complete={"Certificate": ["*"]}
    )


@failing(NOT_RENEWED)
def certificate_pruned(site):
    return issued(site)


@failing(NOT_RENEWED)
def certificate_writes_another_secret(site):
    site.add("Certificate", "web", said("Ready", "True"), spec={"secretName": "renamed"})
    return issued(site)


@harmless(NOT_RENEWED)
def copied_from_another_namespace(site):
    return issued(
        site, Site("origin").add("Certificate", "web", said("Ready", "True"), spec={"secretName": "tls"})
    )


@failing(WRITTEN_TWICE)
def two_certificates(site):
    for name in ("one", "two"):
        site.add("Certificate", name, said("Ready", "True"), spec={"secretName": "tls"})


@harmless(WRITTEN_TWICE)
def merged_by_an_external_secret(site):
    site.add("Certificate", "one", said("Ready", "True"), spec={"secretName": "tls"})
    site.add("ExternalSecret", "two", said("Ready", "True"), spec={"target": {"name": "tls"}})


def private(site, authority, renewal_in_days=60):
    site.add("Secret", "authority", data=authority)
    site.add("Secret", "tls", data=certificate())
    site.add("Issuer", "own", said("Ready", "True"), spec={"ca": {"secretName": "authority"}})
    status = {**said("Ready", "True"), "renewalTime": ago(-renewal_in_days * 86400)}
    site.add("Certificate", "web", status, spec={"secretName": "tls", "issuerRef": {"name": "own"}})


@failing(AUTHORITY_REPLACED)
def authority_with_a_new_key(site):
    private(site, certificate(OTHER_KEY, OTHER_KEY))


@harmless(AUTHORITY_REPLACED)
def authority_renewed_with_its_key(site):
    private(site, certificate(days=900))


@failing(AUTHORITY_ENDS_FIRST)
def renewed_too_late(site):
    private(site, certificate(days=9), renewal_in_days=200)


@harmless(AUTHORITY_ENDS_FIRST)
def renewed_in_time(site):
    private(site, certificate(days=9), renewal_in_days=5)


def mounts(site, **mount):
    site.add("Secret", "tls", data=certificate())
    site.workload(
        "web",
        {**READY, "containerStatuses": [container({"running": {"startedAt": ago(7200)}}, ready=True)]},
        app={"volumeMounts": [{"name": "tls", "mountPath": "/tls", **mount}]},
        volumes=[{"name": "tls", "secret": {"secretName": "tls"}}],
    )


@failing(STALE_CERTIFICATE)
def single_file(site):
    mounts(site, subPath="tls.crt")


@harmless(STALE_CERTIFICATE)
def whole_folder(site):
    mounts(site)


LETS_ENCRYPT = {"acme": {"server": "https://acme-v02.api.letsencrypt.org/directory"}}


def renewed(site, issuer, hours=2160, due_hours=None, *, metadata=None, revision=1, **spec):
    """A Certificate whose present certificate began an hour ago."""
    if issuer:
        site.add("Issuer", "own", said("Ready", "True"), spec=issuer)
    start = datetime.now(UTC) - timedelta(hours=1)
    times = {"notBefore": 0, "notAfter": hours, "renewalTime": due_hours}
    status = {
        field: f"{start + timedelta(hours=after):%Y-%m-%dT%H:%M:%SZ}"
        for field, after in times.items()
        if after is not None
    }
    site.add(
        "Certificate",
        "web",
        {**said("Ready", "True"), **status, "revision": revision},
        metadata=metadata,
        spec={"secretName": "tls", **({"issuerRef": {"name": "own"}} if issuer else {}), **spec},
    )


@failing(RENEWAL_LOOP)
def shorter_than_it_asked_for(site):
    renewed(site, LETS_ENCRYPT, due_hours=1, duration="8760h", renewBefore="2159h")


@harmless(RENEWAL_LOOP)
def renew_before_is_ignored(site):
    renewed(site, LETS_ENCRYPT, duration="8760h", renewBefore="2160h")


@failing(REISSUED_OFTEN)
def secret_is_replaced(site):
    renewed(site, LETS_ENCRYPT, revision=40, metadata={"creationTimestamp": ago(2 * 86400)})


@harmless(REISSUED_OFTEN)
def due_every_day(site):
    renewed(site, {"selfSigned": {}}, 36, revision=40, metadata={"creationTimestamp": ago(40 * 86400)})


@harmless(CERTIFICATE_EXPIRED)
def ended_and_the_load_balancer_has_its_own(site):
    ended_yesterday(site)
    site.item("Ingress")["spec"].pop("ingressClassName", None)
    site.item("Ingress")["metadata"]["annotations"] = {"kubernetes.io/ingress.class": "alb"}
