"""Makes the TLS clients inside libraries trust the same certificates as the probes.

apprise and others build their own contexts, for HTTP, SMTP, IRC and more, and have no setting for them. Every such
context ends in `SSLContext.wrap_socket`, so it is adjusted there. Other threads are not affected, because a client of
the Kubernetes API must trust only the CA of its kubeconfig.
"""

import ssl
import threading
from collections.abc import Generator
from contextlib import contextmanager
from typing import Any

from clusterspec.probes.network.verification import disable_strict_x509
from clusterspec.probes.pki import authorities

_thread = threading.local()
_wrap_socket = ssl.SSLContext.wrap_socket


@contextmanager
def trust_private_cas(more: bytes = b"") -> Generator[None]:
    """Add the private CAs, and the PEM certificates in ``more``, to every connection that this thread opens."""
    ssl.SSLContext.wrap_socket = _wrap_trusting
    previous, _thread.cas = getattr(_thread, "cas", None), (authorities.read_extra_cas() + more).decode()
    try:
        yield
    finally:
        _thread.cas = previous


def _wrap_trusting(self: ssl.SSLContext, *args: Any, **kwargs: Any) -> ssl.SSLSocket:
    cas: str | None = getattr(_thread, "cas", None)
    if cas is not None and self.verify_mode != ssl.CERT_NONE:
        disable_strict_x509(self)
        if cas:
            self.load_verify_locations(cadata=cas)
    return _wrap_socket(self, *args, **kwargs)
