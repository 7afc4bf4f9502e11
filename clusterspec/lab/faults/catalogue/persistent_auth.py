"""Faults in the sealing key pair, which is stored in layer 00 and survives rebuilds."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, generate_private_key

from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds.files import LAYER_00, FileMade
from clusterspec.probes.pki.certificates import parse_private_key
from clusterspec.target.target import Target

_KEY, _CERTIFICATE = "sealing.key", "sealing.crt"
_DAYS_LEFT = 10


def _write_mismatched_key(_target: Target, file: Path) -> None:
    """Write a private key that matches no certificate. The key is short so that generation is fast."""
    key = generate_private_key(public_exponent=65537, key_size=2048)
    key_pem = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    file.write_bytes(key_pem)  # in place, which keeps the file's mode


def _write_expiring_certificate(_target: Target, file: Path) -> None:
    """Write a certificate for the same key that expires in a few days."""
    key = parse_private_key(file.with_name(_KEY).read_bytes())
    if not isinstance(key, RSAPrivateKey):
        raise OSError(f"{file.with_name(_KEY)} holds no RSA key")
    original = x509.load_pem_x509_certificate(file.read_bytes())
    certificate = (
        x509.CertificateBuilder()
        .subject_name(original.subject)
        .issuer_name(original.subject)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(original.not_valid_before_utc)
        .not_valid_after(datetime.now(UTC) + timedelta(days=_DAYS_LEFT))
        .sign(key, hashes.SHA256())
    )
    file.write_bytes(certificate.public_bytes(serialization.Encoding.PEM))


SEALING_KEY_REPLACED = Fault(
    slug="sealing_key_replaced",
    kind=FileMade(LAYER_00, _KEY, _write_mismatched_key),
    says="the sealing key in layer 00 does not match its certificate",
    cause="sealedsecret-wrong-keypair",
    object="SealingKey of {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
    must_fail=("sealing-key-strong",),
    may_fail=("controller-has-layer-00-key",),
)
SEALING_CERTIFICATE_ENDING = Fault(
    slug="sealing_certificate_ending",
    kind=FileMade(LAYER_00, _CERTIFICATE, _write_expiring_certificate),
    says=f"the sealing certificate of layer 00 expires in {_DAYS_LEFT} days",
    cause="sealing-certificate-ending",
    object="SealingKey of {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
    must_fail=("sealing-certificate-valid",),
    # The new certificate has a different serial number.
    may_fail=("controller-has-layer-00-key", "controller-serves-layer-00-certificate"),
)
