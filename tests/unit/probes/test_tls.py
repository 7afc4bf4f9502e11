import hashlib
import socket
import ssl
from collections.abc import Callable
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization

from clusterspec.probes.outcomes import Refused, TimedOut, TlsFailed, Truncated
from clusterspec.probes.pki import tls
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.servers import Authority, Talk


def over(context: ssl.SSLContext) -> Talk:
    def talk(connection: socket.socket) -> None:
        try:
            with context.wrap_socket(connection, server_side=True) as secure:
                secure.recv(1)
        except OSError:
            pass  # the client rejects the certificate

    return talk


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    return Authority.made(tmp_path, "ours")


def test_a_certificate_without_key_identifiers_is_trusted_as_by_a_browser(
    here: LocalVantage, talking: Callable[[Talk], int], authority: Authority
) -> None:
    port = talking(over(authority.server("git.example", identified=False)))
    assert tls.handshake(here, "127.0.0.1", port, "git.example", authority.file).verified


def test_a_handshake_returns_the_names_fingerprints_and_validity_of_the_certificate(
    here: LocalVantage, talking: Callable[[Talk], int], authority: Authority
) -> None:
    port = talking(over(authority.server("git.example", "www.example", "127.0.0.1")))
    seen = tls.handshake(here, "127.0.0.1", port, "git.example", authority.file)
    assert isinstance(seen, tls.Handshake)
    assert seen.verified
    assert (seen.subject, seen.issuer) == ("CN=git.example", "CN=ours authority")
    assert seen.sans == ("127.0.0.1", "git.example", "www.example")
    der = authority.certificate.public_bytes(serialization.Encoding.DER)
    assert seen.fingerprints[1] == hashlib.sha256(der).hexdigest()
    assert len(seen.fingerprints) == 2
    assert (seen.not_after - seen.not_before).days == 15
    assert seen == tls.handshake(here, "127.0.0.1", port, "git.example", authority.file)
    assert str(seen).endswith(" UTC, verified")


@pytest.mark.parametrize(
    ("name", "days", "trusted", "why_not"),
    [
        ("git.example", 5, False, "self-signed certificate in certificate chain"),
        ("git.example", -1, True, "certificate has expired"),
        ("other.example", 5, True, "Hostname mismatch, certificate is not valid for 'other.example'."),
    ],
    ids=["unknown issuer", "expired", "other name"],
)
def test_a_handshake_returns_an_untrusted_certificate_with_the_verification_error(
    here: LocalVantage,
    talking: Callable[[Talk], int],
    authority: Authority,
    tmp_path: Path,
    name: str,
    days: int,
    trusted: bool,  # noqa: FBT001 - a case of the table
    why_not: str,
) -> None:
    port = talking(over(authority.server("git.example", days=days)))
    ca = authority.file if trusted else Authority.made(tmp_path, "other").file
    seen = tls.handshake(here, "127.0.0.1", port, name, ca)
    assert isinstance(seen, tls.Handshake)
    assert (seen.verified, seen.why_not, seen.subject) == (False, why_not, "CN=git.example")


def test_refused_timed_out_truncated_and_failed_handshakes_are_distinguished(
    here: LocalVantage, talking: Callable[[Talk], int]
) -> None:
    def shake(port: int) -> object:
        return tls.handshake(here, "127.0.0.1", port, "git.example", timeout=0.3)

    assert shake(1) == Refused()
    assert shake(talking(lambda connection: connection.recv(9999) and connection.recv(1))) == TimedOut()
    assert shake(talking(lambda connection: connection.recv(9999))) == Truncated()
    assert isinstance(
        shake(talking(lambda connection: connection.sendall(b"220 mail.example ESMTP\r\n"))), TlsFailed
    )
