"""The authorities that clients trust. Requests, handshakes, notifications, the browser and programs ask `trusted`."""

from __future__ import annotations

import contextlib
import os
import re
import ssl
from collections.abc import Generator
from functools import lru_cache
from pathlib import Path

import certifi

from clusterspec.probes import memory

_OF_THIS_RUN = "CLUSTERSPEC_AUTHORITIES"
"""A variable reaches the processes of a run. SSL_CERT_FILE would also change the command that `verify` runs."""
_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)
_HASHED = re.compile(r"[0-9a-f]{8}\.\d+")
"""The only names that OpenSSL looks up in a folder of certificates."""

Certificates = dict[bytes, bytes]
"""Each in PEM, by that text without line breaks."""


def trusted(roots: Path | None = None) -> Path:
    """Return the PEM file of all authorities to trust.

    That is the first of: `roots`; the file of `trusting`; this machine's, as OpenSSL finds them; Mozilla's.
    """
    if named := roots or os.environ.get(_OF_THIS_RUN):
        return Path(named)
    system = ssl.get_default_verify_paths()
    changed = tuple(Path(place).stat().st_mtime_ns for place in (system.cafile, system.capath) if place)
    return _of_this_machine(system.cafile, system.capath, changed)


@contextlib.contextmanager
def trusting(file: Path) -> Generator[None]:
    """Let this process and its children take the authorities of a PEM file for those of the machine."""
    before = os.environ.get(_OF_THIS_RUN)
    os.environ[_OF_THIS_RUN] = str(file.absolute())
    try:
        yield
    finally:
        os.environ.pop(_OF_THIS_RUN, None)
        os.environ.update({} if before is None else {_OF_THIS_RUN: before})


def extend_bundle(bundle: Path) -> Path:
    """Return a PEM file with the CAs of a bundle and the private CAs that `trusting` has added."""
    if _OF_THIS_RUN not in os.environ or not bundle.is_file():
        return bundle
    return memory.kept("authorities", b"".join(certificates(bundle).values()) + added())


def added(roots: Path | None = None) -> bytes:
    """Return in PEM what a program with built-in public authorities must be given: `roots`, or the private ones."""
    public = {} if roots else certificates(Path(certifi.where()))
    return b"".join(text for key, text in certificates(trusted(roots)).items() if key not in public)


def for_git(roots: Path | None = None) -> tuple[str, ...]:
    """Return the assignments for `env` by which git trusts the same; none where the user has named no authority.

    git reads the system's by itself, and a variable would override the user's own setting `http.sslCAInfo`.
    """
    variables = os.environ.keys()
    by_openssl = variables & {"SSL_CERT_FILE", "SSL_CERT_DIR"} and "GIT_SSL_CAINFO" not in variables
    return (f"GIT_SSL_CAINFO={trusted(roots)}",) if roots or _OF_THIS_RUN in variables or by_openssl else ()


@lru_cache(maxsize=4)
def _of_this_machine(file: str | None, folder: str | None, _changed: tuple[int, ...]) -> Path:
    in_file, in_folder = certificates(Path(file)) if file else {}, Certificates()
    for entry in sorted(Path(folder).glob("*")) if folder else ():
        # As OpenSSL does, pass over a link that is left of a removed certificate.
        with contextlib.suppress(OSError):
            in_folder |= certificates(entry) if _HASHED.fullmatch(entry.name) else {}
    if in_folder.keys() - in_file.keys():
        return memory.kept("authorities", b"".join((in_file | in_folder).values()))
    return Path(file if file and in_file else certifi.where())


def certificates(file: Path) -> Certificates:
    """Return those of a PEM file. Raises OSError."""
    return {b"".join(text.split()): text + b"\n" for text in _CERTIFICATE.findall(memory.read(file))}
