"""Entries in a remote cache of Bazel, by its HTTP protocol. It has no deletion: the cache evicts them."""

from __future__ import annotations

import hashlib
import secrets
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from clusterspec.probes.oidc.relying_party import Access, basic
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http

CREDENTIAL = "bazel-remote-cache"
"""USER:PASSWORD of a client that may write."""


@dataclass(frozen=True, slots=True)
class Entries:
    """An output file, and the result of an action that nothing will ask for. Both contain the text."""

    text: bytes

    @property
    def by_path(self) -> Mapping[str, bytes]:
        """The content of both."""
        key = hashlib.sha256(self.text).hexdigest()
        # An ActionResult of the Remote Execution API with only its field 5, stdout_raw.
        return {f"cas/{key}": self.text, f"ac/{key}": b"\x2a%c%b" % (len(self.text), self.text)}


@dataclass(frozen=True, slots=True)
class Cache:
    """The cache at one host. roots: the trusted CA certificates; None for this machine's."""

    host: str
    roots: Path | None
    access: Access

    def store(
        self, client: Vantage, *, stranger: bool = False
    ) -> tuple[Entries, tuple[http.Response | NetworkFailure, ...]]:
        """Send new entries; return them and the answers. stranger: without the password."""
        entries = Entries(f"clusterspec {secrets.token_hex(16)}".encode())
        headers = {} if stranger else basic(self.access)
        return entries, tuple(
            http.request(
                client, "PUT", f"https://{self.host}/{path}", verify=self.roots, headers=headers, body=body
            )
            for path, body in entries.by_path.items()
        )

    def fetch(self, client: Vantage, entries: Entries) -> tuple[http.Response | NetworkFailure, ...]:
        """Return the answer for each entry, with the password."""
        return tuple(
            http.get(client, f"https://{self.host}/{path}", verify=self.roots, headers=basic(self.access))
            for path in entries.by_path
        )
