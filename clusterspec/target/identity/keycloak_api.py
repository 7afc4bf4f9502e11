"""A client for the admin API of one Keycloak realm.

Source: Keycloak 26, Admin REST API; the token comes from the password grant of the client `admin-cli` in `master`.
"""

import json
import time
from dataclasses import replace
from typing import Any
from urllib.parse import quote, urlencode
lazy from pathlib import Path

from clusterspec.core.jsonobjects import parse_json_object
from clusterspec.target.identity.common import Server
from clusterspec.target.secret import Secret
lazy from clusterspec.probes.vantage import Vantage
lazy from clusterspec.probes.web.http import Response

_TOKEN_REFRESH_SECONDS = 30.0
"""Seconds until a new token is requested; a token is valid for a minute."""
_REALM_CREATION_SECONDS = 300.0
"""Creating a realm is one long transaction. If it is abandoned, a repeated request only gets HTTP 409."""
_OK = range(200, 300)
_NOT_FOUND, _CONFLICT = 404, 409


class KeycloakApi:
    """The administration of one realm. All methods raise OSError with Keycloak's error, never with a secret."""

    def __init__(
        self,
        vantage: Vantage,
        base: str,
        realm: str,
        administrator: str,
        secret: Secret,
        roots: Path | None,
    ) -> None:
        """Store the connection settings. No request is sent yet.

        `base` is the server's URL without a path, such as "https://auth.example.org". `realm` is the realm to manage.
        `administrator` and `secret` are the username and password of an administrator in the `master` realm.
        """
        self.realm_name = realm
        self._server = Server(vantage, base, roots)
        self._administrator, self._secret = administrator, secret
        self._token: Secret | None = None
        self._token_issued_at = 0.0

    def call(
        self, method: str, path: str, body: object = None, *, optional: bool = False, **query: str
    ) -> Any:
        """Send a request and return the parsed JSON response, or None for an empty body. Raises OSError.

        `path` is relative to the realm's admin URL: it begins with "/", or is "" for the realm itself. If
        `optional` is true, HTTP 404 returns None instead of raising.
        """
        realm = quote(self.realm_name, safe="")
        return self.call_path(method, f"/admin/realms/{realm}{path}", body, optional=optional, **query)

    def call_path(
        self, method: str, path: str, body: object = None, *, optional: bool = False, **query: str
    ) -> Any:
        """Send a request like `call`, but to a path from the server root."""
        headers = {"Authorization": f"Bearer {self._get_token().reveal()}", "Accept": "application/json"}
        if body is not None:
            headers["Content-Type"] = "application/json"
        encoded = None if body is None else json.dumps(body).encode()
        target = f"{path}?{urlencode(query)}" if query else path
        creates_realm = (method, path) == ("POST", "/admin/realms")
        server = replace(self._server, timeout=_REALM_CREATION_SECONDS) if creates_realm else self._server
        reply = server.send(method, target, headers, encoded)
        if reply.status == _NOT_FOUND and optional:
            return None
        if reply.status not in _OK:
            # HTTP 409 means that Keycloak is still completing an earlier request that timed out. Raise
            # ConnectionError, which callers retry.
            error_type = ConnectionError if reply.status == _CONFLICT else OSError
            raise error_type(f"Keycloak: {method} {path}: {_describe_error(reply)}")
        return reply.json() if reply.body else None

    def _get_token(self) -> Secret:
        if self._token is None or time.monotonic() - self._token_issued_at > _TOKEN_REFRESH_SECONDS:
            form = {
                "grant_type": "password",
                "client_id": "admin-cli",
                "username": self._administrator,
                "password": self._secret.reveal(),
            }
            path = "/realms/master/protocol/openid-connect/token"
            headers = {"Content-Type": "application/x-www-form-urlencoded"}
            reply = self._server.send("POST", path, headers, urlencode(form).encode())
            token = (parse_json_object(reply.body) or {}).get("access_token")
            if reply.status not in _OK or not token:
                raise OSError(
                    f"Keycloak rejects the login of '{self._administrator}': {_describe_error(reply)}"
                )
            self._token, self._token_issued_at = Secret("keycloak-token", str(token)), time.monotonic()
        return self._token


def _describe_error(reply: Response) -> str:
    """Describe a response by its status and error fields, without any other content."""
    body = parse_json_object(reply.body) or {}
    errors = [str(body[key]) for key in ("error", "error_description", "errorMessage") if body.get(key)]
    return f"HTTP {reply.status}" + (f" ({'; '.join(errors)})" if errors else "")
