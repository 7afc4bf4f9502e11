"""Create X.509 CAs for the lab, and issue certificates with them."""

import datetime as dt
import ipaddress
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from clusterspec.probes.cluster import labs
from clusterspec.probes.pki.certificates import parse_private_key

PrivateKey = ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey
VALIDITY = dt.timedelta(days=365)
_BACKDATE = dt.timedelta(minutes=5)
"""How long before its creation a certificate is already valid."""


def create_ca(base: Path, name: str) -> None:
    """Create the certificate authority `name` at `base`.crt and `base`.key, unless it exists."""
    if base.with_suffix(".crt").exists():
        return
    key = ec.generate_private_key(ec.SECP256R1())
    subject = make_subject(name)
    usage = {"digital_signature": True, "key_cert_sign": True, "crl_sign": True}
    builder = (
        start_certificate(subject, subject, key)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(x509.KeyUsage(**{**dict.fromkeys(_KEY_USAGES, False), **usage}), critical=True)
    )
    write(base, builder.sign(key, hashes.SHA256()), key)


def add_lab_to_subject(base: Path, lab: str) -> None:
    """Add the lab's name to the subject of the CA at `base`.crt. Call this before the CA signs anything.

    `labs.Guard` uses the name to recognise a lab's kubeconfig.
    """
    old = x509.load_pem_x509_certificate(base.with_suffix(".crt").read_bytes())
    subject = x509.Name(
        [
            x509.NameAttribute(NameOID.ORGANIZATION_NAME, labs.ORGANIZATION),
            x509.NameAttribute(NameOID.ORGANIZATIONAL_UNIT_NAME, lab),
            *old.subject,
        ]
    )
    builder = x509.CertificateBuilder(subject, subject, old.public_key(), x509.random_serial_number())
    builder = builder.not_valid_before(old.not_valid_before_utc).not_valid_after(old.not_valid_after_utc)
    for extension in old.extensions:
        builder = builder.add_extension(extension.value, critical=extension.critical)
    signer = parse_private_key(base.with_suffix(".key").read_bytes())
    new = builder.sign(signer, hashes.SHA256())  # type: ignore[arg-type]
    base.with_suffix(".crt").write_bytes(new.public_bytes(serialization.Encoding.PEM))


def issue_certificate(
    authority_at: Path, target: Path, name: str, group: str = "", *, serves: tuple[str, ...] = ()
) -> None:
    """Issue a certificate, and write it with its new private key.

    `authority_at` and `target` are the paths of the CA's and the new .crt and .key files, without the suffix.
    `name` is the common name, and `group` the organization, which Kubernetes treats as a group. `serves` lists the
    hostnames and IP addresses of a server certificate; if it is empty, a client certificate is issued.
    """
    issuer = x509.load_pem_x509_certificate(authority_at.with_suffix(".crt").read_bytes())
    signer = parse_private_key(authority_at.with_suffix(".key").read_bytes())
    key = ec.generate_private_key(ec.SECP256R1())
    names = [x509.NameAttribute(NameOID.COMMON_NAME, name)]
    if group:
        names.insert(0, x509.NameAttribute(NameOID.ORGANIZATION_NAME, group))
    use = ExtendedKeyUsageOID.SERVER_AUTH if serves else ExtendedKeyUsageOID.CLIENT_AUTH
    builder = start_certificate(x509.Name(names), issuer.subject, key).add_extension(
        x509.ExtendedKeyUsage([use]), critical=False
    )
    if serves:
        alternatives = x509.SubjectAlternativeName([_general_name(host) for host in serves])
        builder = builder.add_extension(alternatives, critical=False)
    write(target, builder.sign(signer, hashes.SHA256()), key)  # type: ignore[arg-type]


_KEY_USAGES = (
    "digital_signature",
    "content_commitment",
    "key_encipherment",
    "data_encipherment",
    "key_agreement",
    "key_cert_sign",
    "crl_sign",
    "encipher_only",
    "decipher_only",
)


def make_subject(name: str) -> x509.Name:
    """Return a subject with this common name."""
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])


def start_certificate(
    subject: x509.Name, issuer: x509.Name, key: PrivateKey, valid: dt.timedelta = VALIDITY
) -> x509.CertificateBuilder:
    """Return a certificate builder with subject, issuer, key and validity set, but no extensions."""
    now = dt.datetime.now(dt.UTC)
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - _BACKDATE)
        .not_valid_after(now + valid)
    )


def write(
    target: Path,
    certificate: x509.Certificate,
    key: PrivateKey,
    encoding: serialization.PrivateFormat = serialization.PrivateFormat.PKCS8,
) -> None:
    """Write `target`.key, readable only for root, and then `target`.crt, as PEM."""
    target.parent.mkdir(parents=True, exist_ok=True)
    target.with_suffix(".key").touch(mode=0o600)
    target.with_suffix(".key").write_bytes(
        key.private_bytes(serialization.Encoding.PEM, encoding, serialization.NoEncryption())
    )
    target.with_suffix(".crt").write_bytes(certificate.public_bytes(serialization.Encoding.PEM))


def _general_name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)
