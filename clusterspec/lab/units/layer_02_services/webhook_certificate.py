"""The certificate of MetalLB's webhook, created before MetalLB starts.

MetalLB would generate one and restart to read it. That takes up to a minute, until the kubelet refreshes the volume,
and looks like a crash. MetalLB keeps an existing certificate if it is valid.
"""

import base64
import datetime as dt
lazy from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from clusterspec.target import certificates
lazy from clusterspec.lab.lab import Lab

AUTHORITY, ORGANISATION = "cert", "metallb"
"""The subject of MetalLB's CA. MetalLB rejects any other subject."""
SERVICE = "metallb-webhook-service.metallb-system.svc"
_VALIDITY = dt.timedelta(days=3650)


def ensure_secret_data(lab: Lab) -> dict[str, str]:
    """Return the PEM files in base64 for a Secret, by "ca_crt", "ca_key", "tls_crt" and "tls_key"."""
    folder = lab.pki / "metallb-webhook"
    if not (folder / "complete").exists():
        folder.mkdir(parents=True, exist_ok=True, mode=0o700)
        _create_certificates(folder)
        (folder / "complete").touch()
    files = ("ca.crt", "ca.key", "tls.crt", "tls.key")
    return {name.replace(".", "_"): base64.b64encode((folder / name).read_bytes()).decode() for name in files}


def _create_certificates(folder: Path) -> None:
    # MetalLB reads only RSA keys in the PKCS 1 format.
    ca_key, key = (rsa.generate_private_key(public_exponent=65537, key_size=2048) for _ in range(2))
    issuer = x509.Name(
        [
            *certificates.make_subject(AUTHORITY),
            x509.NameAttribute(x509.NameOID.ORGANIZATION_NAME, ORGANISATION),
        ]
    )
    ca_certificate = _certificate_builder(issuer, issuer, ca_key, AUTHORITY).add_extension(
        x509.BasicConstraints(ca=True, path_length=None), critical=True
    )
    certificate = _certificate_builder(
        certificates.make_subject(SERVICE), issuer, key, SERVICE
    ).add_extension(x509.ExtendedKeyUsage([x509.oid.ExtendedKeyUsageOID.SERVER_AUTH]), critical=False)
    for name, builder, private_key in (("ca", ca_certificate, ca_key), ("tls", certificate, key)):
        signed = builder.sign(ca_key, hashes.SHA256())
        certificates.write(folder / name, signed, private_key, serialization.PrivateFormat.TraditionalOpenSSL)


def _certificate_builder(
    subject: x509.Name, issuer: x509.Name, key: rsa.RSAPrivateKey, name: str
) -> x509.CertificateBuilder:
    alternative_names = x509.SubjectAlternativeName([x509.DNSName(name)])
    return certificates.start_certificate(subject, issuer, key, _VALIDITY).add_extension(
        alternative_names, critical=False
    )
