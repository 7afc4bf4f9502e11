"""Writes and reads test entries in a Bazel remote cache over HTTP. Entries cannot be deleted, only evicted."""

import hashlib
import secrets
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from clusterspec.probes.oidc.relying_party import Access, basic_auth_header
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http

CREDENTIAL = "bazel-remote-cache"
"""The name of the credential that holds USER:PASSWORD for a client with write access."""


@dataclass(frozen=True, slots=True)
class Entries:
    """A test output file and a dummy action result, both containing `text`."""

    text: bytes

    @property
    def by_path(self) -> Mapping[str, bytes]:
        """The content of both entries, keyed by URL path."""
        key = hashlib.sha256(self.text).hexdigest()
        # An ActionResult of the Remote Execution API with only its field 5, stdout_raw.
        return {f"cas/{key}": self.text, f"ac/{key}": b"\x2a%c%b" % (len(self.text), self.text)}


@dataclass(frozen=True, slots=True)
class Cache:
    """A client for one Bazel remote cache. `access` is the credential for HTTP basic authentication."""

    host: str
    roots: Path | None
    access: Access

    def store(
        self, client: Vantage, *, stranger: bool = False
    ) -> tuple[Entries, tuple[http.Response | NetworkFailure, ...]]:
        """Upload new entries, anonymously if `stranger` is true, and return them with the responses."""
        entries = Entries(f"clusterspec {secrets.token_hex(16)}".encode())
        headers = {} if stranger else basic_auth_header(self.access)
        return entries, tuple(
            http.request(
                client, "PUT", f"https://{self.host}/{path}", verify=self.roots, headers=headers, body=body
            )
            for path, body in entries.by_path.items()
        )

    def fetch(self, client: Vantage, entries: Entries) -> tuple[http.Response | NetworkFailure, ...]:
        """Download each entry with credentials, and return the responses."""
        return tuple(
            http.get(
                client,
                f"https://{self.host}/{path}",
                verify=self.roots,
                headers=basic_auth_header(self.access),
            )
            for path in entries.by_path
        )
