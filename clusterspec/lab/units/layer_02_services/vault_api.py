"""A Vault HTTP API client that connects from a node, using the hostnames in Vault's certificate."""

from __future__ import annotations

import json
from dataclasses import dataclass, replace
from typing import Any
lazy from pathlib import Path

from clusterspec.lab.units import credentials
from clusterspec.lab.units.layer_02_services import trust
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.web import http
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.probes.vantage import Vantage
lazy from clusterspec.target.secret import Secret

SERVICE = "instance"
REPLICAS = tuple(f"{SERVICE}-{number}" for number in range(3))
# The Secret that holds Vault's keys, and the key of the root token in that Secret.
UNSEAL_KEYS_SECRET, ROOT_TOKEN = "instance-unseal-keys", "vault-root"
_OK = range(200, 300)
_NOT_FOUND = 404
_PORT = 8200
_TIMEOUT = 15.0
"""The request timeout, in seconds."""


class Refused(OSError):
    """Vault rejected a request. The message quotes the response, never the request body."""


@dataclass(frozen=True, slots=True)
class Vault:
    """A Vault API client. Requests raise CannotObserve without a response, and Refused if they are rejected.

    `roots` is the CA file that verifies Vault's certificate. Without a `token`, requests are anonymous.
    """

    vantage: Vantage
    address: str
    """A URL: "https://HOST:PORT"."""
    roots: Path
    token: Secret | None

    def get(self, path: str) -> dict[str, Any] | None:
        """Return the response body for a path below /v1/, None for a 404."""
        return self._request("GET", path, None, _TIMEOUT)

    def send(
        self, method: str, path: str, body: object = None, *, timeout: float = _TIMEOUT
    ) -> dict[str, Any]:
        """Send a write request and return the response body. ``timeout`` is in seconds."""
        response = self._request(method, path, body, timeout)
        if response is None:
            msg = f"Vault returned 404 for {method} {path}"
            raise Refused(msg)
        return response

    def _request(self, method: str, path: str, body: object, timeout: float) -> dict[str, Any] | None:
        reply = http.request(
            self.vantage,
            method,
            f"{self.address}/v1/{path}",
            verify=self.roots,
            headers={"X-Vault-Token": self.token.reveal()} if self.token else {},
            body=None if body is None else json.dumps(body).encode(),
            timeout=timeout,
        )
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(f"Vault at {self.address}", self.vantage.name, str(reply))
        if reply.status == _NOT_FOUND:
            return None
        if reply.status not in _OK:
            msg = f"Vault refused {method} {path} ({reply.status}): {_error_text(reply)}"
            raise Refused(msg)
        return reply.json() if reply.body else {}


def _error_text(reply: http.Response) -> str:
    try:
        return "; ".join(map(str, reply.json()["errors"]))
    except ValueError, LookupError, TypeError:
        return "no error message"


def namespace(lab: Lab) -> str:
    """Vault's namespace."""
    return lab.inventory.services["vault"].namespace


def internal_url(vault_namespace: str, name: str = SERVICE) -> str:
    """Return the URL of Vault, or of one server, inside the cluster."""
    return f"https://{name}.{vault_namespace}.svc.cluster.local:{_PORT}"


def connect(lab: Lab, name: str = SERVICE, *, token: Secret | None = None) -> Vault:
    """Return the API of any unsealed server, or of the one with this name, sealed or not.

    Without a token, requests are anonymous. Raises CannotObserve as `Api.get`.
    """
    vault_namespace = namespace(lab)
    vantage = replace(lab.vantage(lab.controlplanes[0].name), nameservers=(lab.cluster_dns,))
    return Vault(vantage, internal_url(vault_namespace, name), trust.root_ca_file(lab), token)


def root_token(lab: Lab) -> Secret | None:
    """Return the root token, None if it does not exist. Raises CannotObserve as `Api.get`."""
    return credentials.read(lab, UNSEAL_KEYS_SECRET, ROOT_TOKEN, namespace(lab))


def connect_as_root(lab: Lab) -> Vault:
    """Return the API with the root token. Raises CannotObserve as `Api.get`, and if the token does not exist."""
    token = root_token(lab)
    if token is None:
        raise CannotObserve(
            "Vault's root token",
            "the workstation",
            f"the Secret {UNSEAL_KEYS_SECRET} has no key {ROOT_TOKEN}",
        )
    return connect(lab, token=token)
