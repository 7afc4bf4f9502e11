"""Headscale's REST API, from version 0.26. Each request takes 10 s at most.

A node's JSON contains the key by which it has joined, so no body of an answer is kept or quoted.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from datetime import datetime
from http import HTTPStatus
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import urlsplit

from clusterspec.jsonobjects import JsonObject, require_object_list
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Unreachable
from clusterspec.probes.pki import tls
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http, logins

T = TypeVar("T")
_BEHIND_PROXY = {HTTPStatus.BAD_GATEWAY, HTTPStatus.SERVICE_UNAVAILABLE, HTTPStatus.GATEWAY_TIMEOUT}


@dataclass(frozen=True, slots=True)
class Member:
    """A node of the tailnet.

    name: the machine's host name, which several nodes can have. given_name: unique. online: it is connected to the
    control server, even with an expired key. expires: of its key; None for never.
    advertised, approved, served: routes; of the nodes with an approved route, one serves it.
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
    """A key for the API, without any part of its text. expires: None for never."""

    id: str
    expires: datetime | None


@dataclass(frozen=True, slots=True)
class Headscale:
    """The control server at `url`. key: returns the API key. ca: PEM file of its roots; None for the system's."""

    vantage: Vantage
    url: str
    key: Callable[[], str] = field(repr=False, compare=False)
    ca: Path | None = None

    def members(self) -> tuple[Member, ...] | NetworkFailure:
        """Return the nodes, oldest first. Raises CannotObserve if the API refuses, or is another one."""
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
        """Return the key that this client uses. Raises as `members`."""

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
        """Replace the approved routes of the node with this id. Raises OSError, or as `members`."""
        self._change("POST", f"node/{node}/approve_routes", {"routes": list(routes)})

    def expire(self, node: str) -> None:
        """Expire the key of the node with this id. Raises as `approve`."""
        self._change("POST", f"node/{node}/expire", {})

    def remove(self, node: str) -> None:
        """Remove the node with this id. Raises as `approve`."""
        self._change("DELETE", f"node/{node}", None)

    def _change(self, method: str, path: str, body: JsonObject | None) -> None:
        if failure := self._request(path, lambda _: None, method, body):
            raise OSError(f"{method} {path} at {self.url}: {failure}")

    def _request(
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
        if response.status in _BEHIND_PROXY:
            return Unreachable(f"its proxy answers HTTP {response.status}")
        if response.status != HTTPStatus.OK:
            refused = logins.is_credential_rejected(response.status, response.text)
            reason = "the API key is refused; has it expired?" if refused else f"HTTP {response.status}"
            raise CannotObserve(url, self.vantage.name, reason)
        try:
            return read(response.json())
        except (ValueError, KeyError, TypeError, AttributeError):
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
