"""Sets up the root CAs that the test browser trusts, in the NSS database that Chromium reads on Linux.

Chromium also trusts its built-in roots, which cannot be removed. `verify_host_certificate` therefore makes a separate
TLS handshake to check a host's certificate against the given roots only.
"""

import shutil
import subprocess
from functools import cache
from pathlib import Path

from clusterspec.probes import deadlines
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Untrusted
from clusterspec.probes.pki import authorities, tls
lazy from clusterspec.probes.vantage import Vantage

NSS_DATABASES = (Path(".pki/nssdb"), Path(".local/share/pki/nssdb"))
"""The NSS database paths relative to Chromium's HOME. The first is the legacy path and takes precedence."""
_CERTUTIL_TIMEOUT_SECONDS = 20.0
_HTTPS_PORT = 443


def create_trust_store(home: Path, roots: Path | None) -> None:
    """Create an NSS database under `home` that trusts the CAs in the PEM file `roots` for TLS servers.

    If `roots` is None, no database is created, and only Chromium's built-in roots are trusted.

    Raises:
        CannotObserve: there is no certutil (Debian: libnss3-tools), or it rejects a certificate.

    """
    if roots is None:
        return
    store = home / NSS_DATABASES[0]
    shutil.rmtree(store, ignore_errors=True)  # An earlier attempt may have timed out.
    store.mkdir(parents=True)
    _run_certutil(store, "-N", "--empty-password")
    # A system bundle can add dozens of CAs, so one process imports them all.
    commands: list[str] = []
    for number, root in enumerate(authorities.read_certificates(roots).values()):
        file = store / f"root-{number}.pem"
        file.write_bytes(root)
        commands.append(f'-A -n "root {number}" -t C,, -a -i "{file}"\n')
    (store / "commands").write_text("".join(commands), encoding="utf-8")
    _run_certutil(store, "-B", "-i", str(store / "commands"))


def export_private_cas(folder: Path) -> Path | None:
    """Write this machine's trusted private CAs to a PEM file and return its path, or None if there are none.

    Chromium reads neither the system CA bundle nor SSL_CERT_FILE. CAs can only be added with certutil.
    """
    private_cas = authorities.read_extra_cas()
    if not private_cas or shutil.which("certutil") is None:
        return None
    file = folder / "machine-roots.pem"
    file.write_bytes(private_cas)
    return file


def require_private_cas() -> None:
    """Raise CannotObserve if private CAs cannot be added to the browser, which makes its TLS errors meaningless."""
    if authorities.read_extra_cas():
        _find_certutil()


def verify_host_certificate(
    vantage: Vantage, host: str, roots: Path, *, timeout: float = 5.0
) -> NetworkFailure | None:
    """Connect to a host from the machine `vantage`. Return None if `roots` verify it, otherwise the failure."""
    handshake = tls.handshake(vantage, host, _HTTPS_PORT, host, roots, timeout=timeout)
    if isinstance(handshake, NetworkFailure):
        return handshake
    return None if handshake.verified else Untrusted(str(handshake))


@cache
def _find_certutil() -> str:
    path = shutil.which("certutil")
    if path is None:
        raise CannotObserve(
            "anything in a browser", "this machine", "certutil is not installed (libnss3-tools)"
        )
    return path


def _run_certutil(store: Path, *arguments: str) -> None:
    argv = [_find_certutil(), "-d", f"sql:{store}", *arguments]
    process = subprocess.run(
        argv,
        input="",
        capture_output=True,
        text=True,
        timeout=deadlines.compute_cap(_CERTUTIL_TIMEOUT_SECONDS),
        check=False,
    )
    if process.returncode:
        raise CannotObserve("anything in a browser", "this machine", f"certutil: {process.stderr.strip()}")
