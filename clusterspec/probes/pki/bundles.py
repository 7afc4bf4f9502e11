"""Merge a CA bundle with the system's CAs."""

import contextlib
from collections.abc import Generator
from pathlib import Path
from tempfile import NamedTemporaryFile

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from clusterspec.probes import memory
from clusterspec.probes.pki import authorities


@contextlib.contextmanager
def merge_with_system_cas(file: Path) -> Generator[Path]:
    """Yield a PEM file with the CAs in `file` and the system's CAs. Raises OSError or ValueError."""
    try:
        extra_cas = x509.load_pem_x509_certificates(file.read_bytes())
    except ValueError:
        raise ValueError("the file has no certificate in PEM format") from None
    trusted_pem = memory.read(authorities.trusted_ca_file())
    if all(certificate.public_bytes(Encoding.PEM) in trusted_pem for certificate in extra_cas):
        # Keep the parent's bundle. Forked workers would share a new one, and the first to exit would delete it.
        yield authorities.trusted_ca_file()
        return
    with NamedTemporaryFile(prefix="clusterspec-authorities-", suffix=".pem") as bundle:
        bundle.writelines(certificate.public_bytes(Encoding.PEM) for certificate in extra_cas)
        bundle.write(trusted_pem)
        bundle.flush()
        yield Path(bundle.name)
