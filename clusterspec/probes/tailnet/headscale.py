"""A client for the REST API of Headscale 0.26 or newer, the control server of a Tailscale network (tailnet).

Each request times out after 10 s. A node's JSON contains its pre-auth key, so response bodies are never stored or
quoted in errors.
"""

import json
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from datetime import datetime
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from clusterspec.core.jsonobjects import JsonObject, require_object_list
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Unreachable
from clusterspec.probes.pki import tls
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http, logins

_PROXY_ERROR_STATUSES = {HTTPStatus.BAD_GATEWAY, HTTPStatus.SERVICE_UNAVAILABLE, HTTPStatus.GATEWAY_TIMEOUT}


@dataclass(frozen=True, slots=True)
class Member:
    """A node of the tailnet.

    Attributes:
        name: The machine's hostname, which several nodes can share.
        given_name: The unique name of the node in Headscale.
        online: Whether the node is connected to the control server, which is possible even with an expired key.
        expires: When the node's key expires, or None if it never does.
        advertised: The subnet routes that the node offers.
        approved: The subnet routes that Headscale allows the node to serve.
        served: The routes for which this node is the active router. Only one approved node serves each route.

    """

    id: str
    name: str
    given_name: str
    addresses: tuple[str, ...]
    online: bool
    expires: datetime | None = None
    advertised: tuple[str, ...] = ()
    approved: tuple[str, ...] = ()
    served: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()

    def __str__(self) -> str:
        serves = f", serves {', '.join(self.served)}" if self.served else ""
        state = "online" if self.online else "offline"
        return f"{self.given_name} (id {self.id}, {', '.join(self.addresses)}): {state}{serves}"


@dataclass(frozen=True, slots=True)
class ApiKey:
    """The metadata of an API key, without any part of the secret. `expires` is None if it never expires."""

    id: str
    expires: datetime | None


@dataclass(frozen=True, slots=True)
class Headscale:
    """A client for the Headscale server at `url`. `key` returns the API key; `ca` overrides the default CAs."""

    vantage: Vantage
    url: str
    key: Callable[[], str] = field(repr=False, compare=False)
    ca: Path | None = None

    def members(self) -> tuple[Member, ...] | NetworkFailure:
        """Return the nodes, oldest first. Raises CannotObserve for a rejected request or an unknown response."""
        return self._request(
            "node",
            lambda document: tuple(
                sorted(
                    map(_parse_member, require_object_list(document["nodes"])),
                    key=lambda member: int(member.id),
                )
            ),
        )

    def own_key(self) -> ApiKey | NetworkFailure:
        """Return the key that this client uses. May raise CannotObserve."""

        def find_own_key(document: JsonObject) -> ApiKey:
            # Newer versions list the prefix with stars in place of the rest.
            (entry,) = (
                entry
                for entry in require_object_list(document["apiKeys"])
                if entry["prefix"].rstrip("*") in self.key()
            )
            return ApiKey(entry["id"], _parse_expiry(entry.get("expiration")))

        return self._request("apikey", find_own_key)

    def certificate(self) -> tls.Handshake | NetworkFailure:
        """Return the control server's certificate, whether or not it is trusted."""
        parts = urlsplit(self.url)
        host = parts.hostname or ""
        return tls.handshake(self.vantage, host, parts.port or 443, host, self.ca)

    def approve(self, node: str, routes: Iterable[str]) -> None:
        """Replace the approved routes of the node with this id. Raises OSError or CannotObserve on failure."""
        self._change("POST", f"node/{node}/approve_routes", {"routes": list(routes)})

    def expire(self, node: str) -> None:
        """Expire the key of the node with this id. Raises OSError or CannotObserve on failure."""
        self._change("POST", f"node/{node}/expire", {})

    def remove(self, node: str) -> None:
        """Remove the node with this id. Raises OSError or CannotObserve on failure."""
        self._change("DELETE", f"node/{node}", None)

    def _change(self, method: str, path: str, body: JsonObject | None) -> None:
        if failure := self._request(path, lambda _: None, method, body):
            raise OSError(f"{method} {path} at {self.url}: {failure}")

    def _request[T](
        self, path: str, read: Callable[[JsonObject], T], method: str = "GET", body: JsonObject | None = None
    ) -> T | NetworkFailure:
        url = f"{self.url.rstrip('/')}/api/v1/{path}"
        response = http.request(
            self.vantage,
            method,
            url,
            verify=self.ca,
            headers={"Authorization": f"Bearer {self.key()}"},
            body=None if body is None else json.dumps(body).encode(),
        )
        if isinstance(response, NetworkFailure):
            return response
        if response.status in _PROXY_ERROR_STATUSES:
            return Unreachable(f"the proxy in front of Headscale returns HTTP {response.status}")
        if response.status != HTTPStatus.OK:
            refused = logins.is_credential_rejected(response.status, response.text)
            reason = "the API key is refused; has it expired?" if refused else f"HTTP {response.status}"
            raise CannotObserve(url, self.vantage.name, reason)
        try:
            return read(response.json())
        except ValueError, KeyError, TypeError, AttributeError:
            raise CannotObserve(
                url, self.vantage.name, "the response is not from Headscale 0.26 or newer"
            ) from None


def _parse_member(node: JsonObject) -> Member:
    return Member(
        id=node["id"],
        name=node["name"],
        given_name=node["givenName"],
        addresses=tuple(node["ipAddresses"]),
        online=node["online"],
        expires=_parse_expiry(node.get("expiry")),
        advertised=tuple(node["availableRoutes"]),
        approved=tuple(node["approvedRoutes"]),
        served=tuple(node["subnetRoutes"]),
        tags=tuple(node.get("validTags") or node.get("tags") or ()),
    )


def _parse_expiry(text: Any) -> datetime | None:
    """Parse an expiry time. Both null and Go's zero time mean never."""
    return datetime.fromisoformat(text) if text and not text.startswith("0001-") else None
