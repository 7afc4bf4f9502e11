"""The user type and HTTP client shared by all identity provider clients."""

from __future__ import annotations

from dataclasses import dataclass
lazy from collections.abc import Mapping
lazy from pathlib import Path

from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Reset, Truncated
from clusterspec.probes.web import http
from clusterspec.target.secret import Secret
lazy from clusterspec.probes.vantage import Vantage
lazy from clusterspec.probes.web.http import Response

REQUEST_TIMEOUT_SECONDS = 15.0
"""The request timeout in seconds. It is long because a provider responds slowly right after it starts."""


@dataclass(frozen=True, slots=True)
class Person:
    """A user that can sign in. `email` counts as verified."""

    username: str
    email: str
    given_name: str
    family_name: str
    password: Secret


@dataclass(frozen=True, slots=True)
class Server:
    """An HTTP client for an identity provider. `base` is the URL without a path; `timeout` is in seconds."""

    vantage: Vantage
    base: str
    roots: Path | None
    timeout: float = REQUEST_TIMEOUT_SECONDS

    def send(self, method: str, path: str, headers: Mapping[str, str], body: bytes | None) -> Response:
        """Send a request and return the response, whatever its status. Raises ConnectionError if none arrives."""
        try:
            reply = http.request(
                self.vantage,
                method,
                self.base + path,
                verify=self.roots or True,
                headers=headers,
                body=body,
                timeout=self.timeout,
            )
        except CannotObserve as error:
            raise ConnectionError(str(error)) from None
        if isinstance(reply, NetworkFailure):
            raise build_connection_error(self.base, self.vantage, reply)
        return reply


def build_connection_error(base: str, vantage: Vantage, failure: NetworkFailure) -> ConnectionError:
    """Return the error of a request without a response; ConnectionResetError if its open connection was closed."""
    kind = ConnectionResetError if isinstance(failure, Reset | Truncated) else ConnectionError
    return kind(f"{base} from {vantage.name}: {failure}")
