"""Parse PEM certificates, and check whether a private key belongs to a certificate."""

from dataclasses import dataclass
from datetime import datetime
from functools import lru_cache
lazy from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
lazy from cryptography.hazmat.primitives.asymmetric.types import PrivateKeyTypes, PublicKeyTypes

from clusterspec.probes.outcomes import CannotObserve


@dataclass(frozen=True, slots=True)
class Certificate:
    """An X.509 certificate. Times are in UTC, names are RFC 4514 strings, and digests and `serial` are lower-case hex.

    `key` is the key type and size, such as "RSA 4096" or "EC 256". `fingerprint` is the SHA-256 digest of the whole
    certificate, and `public_key` the digest of its SubjectPublicKeyInfo. `sans` are sorted.
    """

    subject: str
    key: str
    fingerprint: str
    public_key: str
    not_before: datetime
    not_after: datetime
    issuer: str = ""
    serial: str = ""
    sans: tuple[str, ...] = ()

    def __str__(self) -> str:
        expiry_date = f"{self.not_after:%Y-%m-%d}"
        return (
            f"{self.subject or ', '.join(self.sans)}, {self.key}, valid to {expiry_date}, SHA-256 "
            f"{self.fingerprint[:16]}…"
        )


@dataclass(frozen=True, slots=True)
class Pair:
    """A certificate and the private key that is expected to match it.

    `private` is the SHA-256 digest of the public key derived from the private key, so it does not reveal the key.
    """

    certificate: Certificate
    private: str

    @property
    def whole(self) -> bool:
        """Whether the private key belongs to the certificate."""
        return self.private == self.certificate.public_key

    def __str__(self) -> str:
        return f"{self.certificate}; the private key belongs to public key {self.private[:16]}…"


def read_key_pair(certificate: Path, key: Path) -> Pair:
    """Read a certificate file and a private key file. Raises OSError, or CannotObserve for invalid content."""
    return Pair(
        read(certificate.read_bytes(), str(certificate)), public_key_digest(key.read_bytes(), str(key))
    )


def read(pem: bytes, origin: str) -> Certificate:
    """Parse the first certificate in PEM data. `origin` names the data's source in a CannotObserve error."""
    try:
        certificate = x509.load_pem_x509_certificate(pem)
    except ValueError as error:
        what = "a certificate"
        raise CannotObserve(what, origin, str(error)) from error
    return _parse_certificate(certificate)


def read_all(pem: bytes, origin: str) -> tuple[Certificate, ...]:
    """Read all certificates in PEM, in order; none in an empty text. Raises CannotObserve."""
    if not pem.strip():
        return ()
    try:
        return tuple(map(_parse_certificate, x509.load_pem_x509_certificates(pem)))
    except ValueError as error:
        what = "certificates"
        raise CannotObserve(what, origin, str(error)) from error


def alternative_names(certificate: x509.Certificate) -> tuple[str, ...]:
    """Return the DNS names and addresses of a certificate, as sorted strings."""
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return ()
    return tuple(sorted(str(name.value) for name in names))


def _parse_certificate(certificate: x509.Certificate) -> Certificate:
    return Certificate(
        subject=certificate.subject.rfc4514_string(),
        key=_describe_key(certificate.public_key()),
        fingerprint=certificate.fingerprint(hashes.SHA256()).hex(),
        public_key=_digest(certificate.public_key()),
        not_before=certificate.not_valid_before_utc,
        not_after=certificate.not_valid_after_utc,
        issuer=certificate.issuer.rfc4514_string(),
        serial=f"{certificate.serial_number:x}",
        sans=alternative_names(certificate),
    )


@lru_cache(maxsize=4)
def parse_private_key(pem: bytes) -> PrivateKeyTypes:
    """Parse a private key. Cached, as validating a long RSA key takes seconds. Raises TypeError or ValueError."""
    return serialization.load_pem_private_key(pem, password=None)


def public_key_digest(private_pem: bytes, origin: str) -> str:
    """Derive the public key from a private key, and return its SHA-256 digest in lower-case hex.

    Raises:
        CannotObserve: there is no private key, or it needs a password.

    """
    try:
        key = parse_private_key(private_pem)
    except (TypeError, ValueError) as error:
        what = "a private key"
        # The library's message may quote the key.
        raise CannotObserve(what, origin, type(error).__name__) from error
    return _digest(key.public_key())


def _describe_key(key: object) -> str:
    match key:
        case rsa.RSAPublicKey():
            return f"RSA {key.key_size}"
        case ec.EllipticCurvePublicKey():
            return f"EC {key.key_size}"
        case _:
            return type(key).__name__


def _digest(key: PublicKeyTypes) -> str:
    digest = hashes.Hash(hashes.SHA256())
    form = serialization.PublicFormat.SubjectPublicKeyInfo
    digest.update(key.public_bytes(serialization.Encoding.DER, form))
    return digest.finalize().hex()
