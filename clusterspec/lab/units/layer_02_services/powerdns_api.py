"""A client of PowerDNS' HTTP API. Only the cluster's network reaches the API, so requests start at a node."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any

from clusterspec.lab.units import credentials
from clusterspec.probes.kubernetes import service
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.web import http
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.probes.vantage import Vantage
lazy from clusterspec.target.secret import Secret

NAMESPACE = "dns-system"
SOA_EXPIRE = 7 * 24 * 3600
"""SOA expire in seconds: how long a secondary answers without contact to the primary."""
SOA_MINIMUM = 5
"""SOA minimum in seconds: how long resolvers cache an NXDOMAIN. Short, because names are queried before they exist."""
_OK = range(200, 300)
_NOT_FOUND = 404
_SERVICE, _PORT = "powerdns-api", 8081


@dataclass(frozen=True, slots=True)
class PowerDns:
    """A PowerDNS API client. Requests raise CannotObserve without a response, and OSError if they are rejected.

    `server` is the API's IP address.
    """

    vantage: Vantage
    server: str
    key: Secret

    def get(self, path: str) -> dict[str, Any] | None:
        """Return an object below the server's URL, None if it does not exist."""
        return self._request("GET", path, None)

    def send(self, method: str, path: str, body: object) -> None:
        """Send a write request. Raises OSError if the path does not exist."""
        if self._request(method, path, body) is None:
            msg = f"PowerDNS returned 404 for {method} {path}"
            raise OSError(msg)

    def _request(self, method: str, path: str, body: object) -> dict[str, Any] | None:
        reply = http.request(
            self.vantage,
            method,
            f"http://{self.server}:{_PORT}/api/v1/servers/localhost/{path}",
            headers={"X-API-Key": self.key.reveal(), "Content-Type": "application/json"},
            body=None if body is None else json.dumps(body).encode(),
        )
        if isinstance(reply, NetworkFailure):
            raise CannotObserve("PowerDNS' API", self.vantage.name, str(reply))
        if reply.status == _NOT_FOUND:
            return None
        if reply.status not in _OK:
            # Do not quote the request body, which may contain a key.
            msg = f"PowerDNS refused {method} {path}: {reply}"
            raise OSError(msg)
        return reply.json() if reply.body else {}


def ensure_api_key(lab: Lab) -> Secret:
    """Return the key of the API, created if missing, and copied to every namespace that needs it."""
    clients = () if lab.is_subset else ("external-dns", "cert-manager")
    return credentials.ensure_secret(lab, "powerdns-api-key", "PDNS_API_KEY", NAMESPACE, *clients)


def connect(lab: Lab) -> PowerDns:
    """Return the API of the cluster's PowerDNS, called from a control-plane node. Raises CannotObserve as `Api.get`."""
    vantage, api_service = lab.vantage(lab.controlplanes[0].name), service(lab.api(), NAMESPACE, _SERVICE)
    if api_service is None:
        raise CannotObserve("PowerDNS' API", vantage.name, f"there is no Service {NAMESPACE}/{_SERVICE}")
    return PowerDns(vantage, api_service.cluster_ip, ensure_api_key(lab))
