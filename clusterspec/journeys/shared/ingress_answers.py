"""Interpret an ingress controller's TLS handshakes and HTTP responses."""

from urllib.parse import urlsplit

from clusterspec.probes.outcomes import NetworkFailure, Reset, TlsFailed, Truncated
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.web.http import Response

REDIRECTS = {301, 302, 307, 308}


def list_covered_hosts(
    handshake: Handshake | NetworkFailure, hosts: tuple[str, ...]
) -> tuple[str, ...] | None:
    """Return the `hosts` for which the presented certificate is valid.

    Return an empty tuple if the server rejected the handshake, and None if the connection itself failed.
    """
    if isinstance(handshake, Handshake):
        return tuple(host for host in hosts if handshake.covers(host))
    return () if isinstance(handshake, TlsFailed | Reset | Truncated) else None


def is_https_redirect(host: str, answer: Response | NetworkFailure) -> bool:
    """Return whether a response redirects to this host over HTTPS."""
    if not isinstance(answer, Response) or answer.status not in REDIRECTS:
        return False
    location = urlsplit(answer.headers.get("location", ""))
    return (location.scheme, location.netloc.removesuffix(":443")) == ("https", host)
