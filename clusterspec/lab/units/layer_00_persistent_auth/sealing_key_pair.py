"""The Sealed Secrets key pair, which survives a rebuild."""

import datetime as dt

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import rsa

from clusterspec.target import certificates
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

_BITS = 4096


def start(lab: Lab) -> None:
    """Create the pair if this checkout's lab has none; an existing one is never changed."""
    pair = lab.persistent / "sealing"
    # The certificate is written last: a key without it is an interrupted attempt and is replaced.
    if pair.with_suffix(".key").exists() and pair.with_suffix(".crt").exists():
        return
    lab.persistent.mkdir(parents=True, exist_ok=True, mode=0o700)
    key = rsa.generate_private_key(public_exponent=65537, key_size=_BITS)
    name = certificates.make_subject("sealed-secrets")
    constraints = x509.BasicConstraints(ca=True, path_length=0)
    certificate = certificates.start_certificate(name, name, key).add_extension(constraints, critical=True)
    certificates.write(pair, certificate.sign(key, hashes.SHA256()), key)


def read_expiry(lab: Lab) -> dt.datetime:
    """Return when the pair's certificate expires (UTC)."""
    return x509.load_pem_x509_certificate((lab.persistent / "sealing.crt").read_bytes()).not_valid_after_utc


UNIT: Unit[Lab] = Unit(
    name="sealing_key_pair",
    layer=Layer.PERSISTENT_AUTH,
    start=start,
    gate=Gate(
        observe=read_expiry,
        until=lambda expires_at: expires_at > dt.datetime.now(dt.UTC),
        expected="the sealing certificate is valid",
        timeouts="file",
    ),
)
