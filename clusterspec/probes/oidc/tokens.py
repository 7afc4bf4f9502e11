"""Call the token endpoint (RFC 6749 4.1.3) and the userinfo endpoint, as a relying party's server does."""

import hashlib
import secrets
from base64 import urlsafe_b64encode
from dataclasses import dataclass, field
from typing import Protocol
from urllib.parse import quote_plus, urlencode
lazy from pathlib import Path

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.text import encode_base64
from clusterspec.probes.describe import describe
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import read_json_object
from clusterspec.probes.web.http import Response
lazy from clusterspec.probes.vantage import Vantage

_OK = 200


class Revealed(Protocol):
    """A secret that is never shown in run records."""

    def reveal(self) -> str:
        """Return the secret in plain text."""
        ...


@dataclass(frozen=True, slots=True)
class Client:
    """An OAuth client's registration. `secret` is None for a public client."""

    client_id: str
    secret: Revealed | None
    redirect_uri: str


@dataclass(frozen=True, slots=True)
class Verifier:
    """The PKCE code_verifier of one authorization request (RFC 7636 4.1), which sends only its hash."""

    value: str = field(repr=False)

    @property
    def challenge(self) -> str:
        """The verifier's S256 challenge (RFC 7636 4.2)."""
        return urlsafe_b64encode(hashlib.sha256(self.value.encode()).digest()).decode().rstrip("=")


@dataclass(frozen=True, slots=True)
class Tokens:
    """The tokens issued for an authorization code. Their values are never printed."""

    id_token: str = field(repr=False)
    access_token: str = field(repr=False)
    expires_in: int = field(default=0, compare=False)

    def __str__(self) -> str:
        token_names = [
            name
            for name, value in (("an ID token", self.id_token), ("an access token", self.access_token))
            if value
        ]
        return f"exchanged for {' and '.join(token_names) or 'nothing'}, valid for {self.expires_in} s"


@dataclass(frozen=True, slots=True)
class RefusedExchange:
    """An error from the token endpoint (RFC 6749 5.2). `error` is a code such as "invalid_grant", or ""."""

    status: int
    error: str
    description: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"refused with HTTP {self.status} {self.error or 'without an error code'}: {self.description}"


def new_verifier() -> Verifier:
    """Return a verifier of 43 characters, with 256 random bits."""
    return Verifier(secrets.token_urlsafe(32))


def redeem_code(
    vantage: Vantage,
    token_endpoint: str,
    client: Client,
    code: str,
    roots: Path | None,
    *,
    verifier: Verifier | None = None,
    timeout: float = 10.0,
) -> Tokens | RefusedExchange | NetworkFailure:
    """Exchange a code; the client secret is in a header, which every provider must support (RFC 6749 2.3.1)."""
    form = {"grant_type": "authorization_code", "code": code, "redirect_uri": client.redirect_uri}
    if verifier is not None:
        form["code_verifier"] = verifier.value
    headers = {"Content-Type": "application/x-www-form-urlencoded", "Accept": "application/json"}
    if client.secret is None:
        form["client_id"] = client.client_id
    else:
        pair = f"{quote_plus(client.client_id)}:{quote_plus(client.secret.reveal())}"
        headers["Authorization"] = f"Basic {encode_base64(pair)}"
    response = http.request(
        vantage,
        "POST",
        token_endpoint,
        verify=roots,
        headers=headers,
        body=urlencode(form).encode(),
        timeout=timeout,
    )
    if isinstance(response, NetworkFailure):
        return response
    body = read_json_object(response)
    if response.status != _OK or not (body and body.get("access_token")):  # REQUIRED by RFC 6749 5.1
        return parse_token_error(response.status, body, response.text)
    expires = str(body.get("expires_in") or 0)
    return Tokens(
        str(body.get("id_token") or ""),
        str(body.get("access_token") or ""),
        int(expires) if expires.isdecimal() else 0,
    )


def parse_token_error(status: int, body: JsonObject | None, text: str = "") -> RefusedExchange:
    """Parse an error response from the token endpoint."""
    body = body or {}
    description = body.get("error_description") or (text if "error" not in body else "")
    return RefusedExchange(status, str(body.get("error") or ""), describe(str(description), 200))


def fetch_userinfo(
    vantage: Vantage, endpoint: str, access_token: str, roots: Path | None, *, timeout: float = 10.0
) -> JsonObject | Response | NetworkFailure:
    """Request the token's user (OpenID Connect Core 5.3); return the raw response if it has no subject."""
    headers = {"Authorization": f"Bearer {access_token}"}
    response = http.get(vantage, endpoint, verify=roots, headers=headers, timeout=timeout)
    if isinstance(response, NetworkFailure):
        return response
    claims = read_json_object(response) if response.status == _OK else None
    return claims if claims and claims.get("sub") else response  # REQUIRED by Core 5.3.2
