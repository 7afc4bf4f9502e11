"""The trusted CAs. All HTTP, TLS, browser and subprocess clients get them from `trusted_ca_file`."""

import contextlib
import os
import re
import ssl
from collections.abc import Generator
from functools import lru_cache
from pathlib import Path

import certifi

from clusterspec.probes import memory

_CA_FILE_VARIABLE = "CLUSTERSPEC_AUTHORITIES"
"""The environment variable that passes the CA file to child processes.

SSL_CERT_FILE is not used, because it would also affect the user's command that `clusterspec verify` runs.
"""
_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)
_HASHED_FILE_NAME = re.compile(r"[0-9a-f]{8}\.\d+")
"""The only names that OpenSSL looks up in a folder of certificates."""

Certificates = dict[bytes, bytes]
"""PEM certificates, keyed by their text without whitespace."""


def trusted_ca_file(roots: Path | None = None) -> Path:
    """Return the PEM file of all trusted CAs.

    In order of precedence: `roots`, the file passed to `use_ca_file`, OpenSSL's system store, Mozilla's bundle.
    """
    if configured := roots or os.environ.get(_CA_FILE_VARIABLE):
        return Path(configured)
    system = ssl.get_default_verify_paths()
    modification_times = tuple(
        Path(path).stat().st_mtime_ns for path in (system.cafile, system.capath) if path
    )
    return _build_system_bundle(system.cafile, system.capath, modification_times)


@contextlib.contextmanager
def use_ca_file(file: Path) -> Generator[None]:
    """Make this process and its children trust the CAs in a PEM file instead of the system's."""
    before = os.environ.get(_CA_FILE_VARIABLE)
    os.environ[_CA_FILE_VARIABLE] = str(file.absolute())
    try:
        yield
    finally:
        os.environ.pop(_CA_FILE_VARIABLE, None)
        os.environ.update({} if before is None else {_CA_FILE_VARIABLE: before})


def get_private_bundle() -> str:
    """Return the path that was passed to `use_ca_file` in this process or a parent, or ""."""
    return os.environ.get(_CA_FILE_VARIABLE, "")


def extend_bundle(bundle: Path) -> Path:
    """Return a PEM file with the CAs of a bundle and the private CAs that `use_ca_file` has added."""
    if _CA_FILE_VARIABLE not in os.environ or not bundle.is_file():
        return bundle
    return memory.get_cached_file(
        "authorities", b"".join(read_certificates(bundle).values()) + read_extra_cas()
    )


def read_extra_cas(roots: Path | None = None) -> bytes:
    """Return the extra CAs, in PEM, for a program with built-in public CAs: `roots`, or the private CAs."""
    public = {} if roots else read_certificates(Path(certifi.where()))
    return b"".join(
        text for key, text in read_certificates(trusted_ca_file(roots)).items() if key not in public
    )


def build_git_env(roots: Path | None = None) -> tuple[str, ...]:
    """Return `env` assignments that make git trust the same CAs; empty if the user configured none.

    git reads the system CAs by itself, and a variable would override the user's `http.sslCAInfo`.
    """
    variables = os.environ.keys()
    by_openssl = variables & {"SSL_CERT_FILE", "SSL_CERT_DIR"} and "GIT_SSL_CAINFO" not in variables
    return (
        (f"GIT_SSL_CAINFO={trusted_ca_file(roots)}",)
        if roots or _CA_FILE_VARIABLE in variables or by_openssl
        else ()
    )


@lru_cache(maxsize=4)
def _build_system_bundle(file: str | None, folder: str | None, _modification_times: tuple[int, ...]) -> Path:
    """Return one PEM file with the system's CAs. The modification times only serve to invalidate the cache."""
    in_file, in_folder = read_certificates(Path(file)) if file else {}, Certificates()
    for entry in sorted(Path(folder).glob("*")) if folder else ():
        # Like OpenSSL, skip dangling links to removed certificates.
        with contextlib.suppress(OSError):
            in_folder |= read_certificates(entry) if _HASHED_FILE_NAME.fullmatch(entry.name) else {}
    if in_folder.keys() - in_file.keys():
        return memory.get_cached_file("authorities", b"".join((in_file | in_folder).values()))
    return Path(file if file and in_file else certifi.where())


# The bundle may be an in-memory file of the parent, which may exit first.
os.register_at_fork(after_in_child=_build_system_bundle.cache_clear)


def read_certificates(file: Path) -> Certificates:
    """Return the certificates in a PEM file. Raises OSError."""
    return {b"".join(text.split()): text + b"\n" for text in _CERTIFICATE.findall(memory.read(file))}
