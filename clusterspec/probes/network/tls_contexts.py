"""Shares TLS contexts between connections, because loading the certificates costs as much as a request."""

import hashlib
import ssl
import threading
from functools import lru_cache
from pathlib import Path
from typing import Any, cast

from urllib3.connectionpool import HTTPSConnectionPool
from urllib3.util import create_urllib3_context, resolve_cert_reqs

from clusterspec.probes import memory
from clusterspec.probes.network.verification import disable_strict_x509

_tls_load_lock = threading.Lock()
"""Prevents threads that start together from each loading the system CAs."""


def attach_tls_context(conn: Any, pool: HTTPSConnectionPool) -> None:
    """Give a connection a cached TLS context, so that urllib3 does not reload the certificates each time.

    The file names come from the pool, because a reconnecting connection no longer has them.
    """
    verify = resolve_cert_reqs(conn.cert_reqs) != ssl.CERT_NONE
    if not verify or ((pool.ca_certs or pool.cert_file) and conn.assert_hostname is None):
        files = (pool.ca_certs if verify else None, pool.cert_file, pool.key_file)
        with _tls_load_lock:
            conn.ssl_context = _load_tls_context(*map(_fingerprint_file, files), verify=verify)
        conn.ca_certs = conn.cert_file = conn.key_file = None  # the cached context has loaded them
    elif conn.ssl_context is None:  # system CAs or a custom hostname check: use a context of its own
        conn.ssl_context = disable_strict_x509(create_urllib3_context())
        if not (conn.ca_certs or conn.ca_cert_dir):
            conn.ssl_context.load_default_certs()


def _fingerprint_file(path: str | None) -> tuple[str, bytes] | None:
    return (path, hashlib.sha256(memory.read(Path(path))).digest()) if path else None


@lru_cache(maxsize=16)
def _load_tls_context(*files: tuple[str, bytes] | None, verify: bool) -> ssl.SSLContext:
    """Return a TLS context for a CA file, a certificate and a key."""
    context = disable_strict_x509(create_urllib3_context(cert_reqs=None if verify else ssl.CERT_NONE))
    with memory.use_private_pipes([file[0] if file else "" for file in files]) as (
        ca_file,
        certificate,
        key,
    ):
        if ca_file:
            context.load_verify_locations(ca_file)
        elif verify:
            context.load_default_certs()
        if certificate:
            context.load_cert_chain(certificate, key or None)
    # urllib3 sets the ALPN protocols for each connection. That frees the list from which another thread may be
    # building its ClientHello, and the server responds with a decode_error alert. So set them only once.
    context.set_alpn_protocols(["http/1.1"])
    cast("Any", context).set_alpn_protocols = _ignore_alpn_change
    return context


def _ignore_alpn_change(_protocols: object) -> None:
    """Ignore ALPN changes to a context that threads share."""
