"""TLS handshakes, and the certificates that servers present."""

import hashlib
import ssl
import threading
from dataclasses import dataclass, field
from datetime import datetime
from functools import lru_cache
lazy from pathlib import Path

from cryptography import x509

from clusterspec.probes import memory
from clusterspec.probes.network.verification import disable_strict_x509
from clusterspec.probes.outcomes import NetworkFailure, Untrusted, classify
from clusterspec.probes.pki import authorities
from clusterspec.probes.pki.certificates import alternative_names
lazy from clusterspec.probes.vantage import Vantage


@dataclass(frozen=True, slots=True)
class Handshake:
    """A completed TLS handshake and the certificates that the server sent.

    The names, times and `serial` describe the leaf certificate, in the formats of `certificates.Certificate`.

    Attributes:
        fingerprints: The SHA-256 digest of each certificate, leaf first, in lower-case hex.
        verified: Whether the chain leads to a trusted CA, is currently valid and matches the requested server name.
        why_not: The verification error, or "" if `verified` is true.
        version: The protocol version, such as "TLSv1.3".
        chain: The certificates in DER format.

    """

    fingerprints: tuple[str, ...]
    subject: str
    issuer: str
    sans: tuple[str, ...]
    not_before: datetime
    not_after: datetime
    verified: bool
    why_not: str = ""
    serial: str = ""
    version: str = field(default="", compare=False)
    chain: tuple[bytes, ...] = field(default=(), compare=False, repr=False)

    def covers(self, host: str) -> bool:
        """Tell whether the certificate names this host, or has a wildcard for its first label (RFC 6125)."""
        wildcard = f"*.{host.partition('.')[2]}"
        return any(name.lower() in {host.lower(), wildcard.lower()} for name in self.sans)

    def __str__(self) -> str:
        trust = "verified" if self.verified else f"NOT trusted ({self.why_not})"
        names = ", ".join(self.sans) or "no names"
        until = f"{self.not_after:%Y-%m-%d %H:%M} UTC"
        return f"{self.subject} for {names}, by {self.issuer}, until {until}, {trust}"


def handshake(
    vantage: Vantage,
    host: str,
    port: int,
    server_name: str | None,
    ca: Path | None = None,
    *,
    timeout: float = 5.0,
) -> Handshake | NetworkFailure:
    """Make a TLS handshake, in about 4 x `timeout` seconds at most.

    For an untrusted certificate a second handshake, without verification, retrieves the chain, and `verified` is
    False. (Behind a load balancer the two may reach different servers.)

    `server_name` is sent as SNI and verified, unless it is None. `ca` is a PEM file of trusted CAs, or None for
    `authorities.trusted_ca_file`. `timeout` applies to the connection, and again to the handshake.
    """
    verifying = trusting(ca, named=server_name is not None)

    def connect(context: ssl.SSLContext) -> tuple[list[bytes], str] | NetworkFailure:
        try:
            with (
                vantage.dial(host, port, timeout=timeout) as plain,
                context.wrap_socket(plain, server_hostname=server_name) as secure,
            ):
                return secure.get_unverified_chain(), secure.version() or ""
        except (OSError, EOFError) as error:
            failure = classify(error, after=timeout)
            if failure is None:
                raise
            return failure

    outcome = connect(verifying)
    if isinstance(outcome, Untrusted):
        unverified = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        unverified.check_hostname = False
        unverified.verify_mode = ssl.CERT_NONE
        why_not = outcome.reason
        outcome = connect(unverified)
        if not isinstance(outcome, NetworkFailure):
            return _build_handshake(*outcome, why_not)
    return outcome if isinstance(outcome, NetworkFailure) else _build_handshake(*outcome, "")


def trusting(ca: Path | None, *, named: bool = True) -> ssl.SSLContext:
    """Return a shared TLS client context, which the caller must not modify.

    `ca` is a PEM file of trusted CAs, or None for the default CAs. `named` enables hostname verification.
    """
    file = authorities.trusted_ca_file(ca)
    with _ca_load_lock:
        return _create_context(file, memory.read(file), named=named)


@lru_cache(maxsize=16)
def _create_context(file: Path, _content: bytes, *, named: bool) -> ssl.SSLContext:
    with memory.use_private_pipes([str(file)]) as (ca_file,):
        context = disable_strict_x509(ssl.create_default_context(cafile=ca_file))
    context.check_hostname = named
    return context


_ca_load_lock = threading.Lock()
"""Loading the system's CAs takes about 0.1 s, so other threads wait for the first one."""


def _build_handshake(chain: list[bytes], version: str, why_not: str) -> Handshake:
    leaf = x509.load_der_x509_certificate(chain[0])
    return Handshake(
        fingerprints=tuple(hashlib.sha256(certificate).hexdigest() for certificate in chain),
        subject=leaf.subject.rfc4514_string(),
        issuer=leaf.issuer.rfc4514_string(),
        sans=alternative_names(leaf),
        not_before=leaf.not_valid_before_utc,
        not_after=leaf.not_valid_after_utc,
        verified=not why_not,
        why_not=why_not,
        serial=f"{leaf.serial_number:x}",
        version=version,
        chain=tuple(chain),
    )
