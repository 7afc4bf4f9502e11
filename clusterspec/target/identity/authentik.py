"""An admin client that manages users in authentik. It implements the `Administration` protocol.

The client follows authentik's HTTP API (`/api/v3/`, OpenAPI document schema.yml) and sends an administrator's
API token as a bearer token. It has not been tested against a running authentik, because the lab has none.
"""

import json
from typing import Any, cast
from urllib.parse import parse_qsl, urlencode
lazy from collections.abc import Iterable, Iterator
lazy from pathlib import Path

from clusterspec.core.jsonobjects import require_shape
from clusterspec.target.identity.common import Server
lazy from clusterspec.core.jsonobjects import JsonObject
lazy from clusterspec.probes.vantage import Vantage
lazy from clusterspec.probes.web.http import Response
lazy from clusterspec.target.identity.common import Person
lazy from clusterspec.target.secret import Secret

_PAGE_SIZE = 100
_OK = range(200, 300)
_NOT_FOUND = 404
_MAX_ERROR_LENGTH = 300


class Authentik:
    """Manages authentik users. All methods raise OSError with authentik's error, never with a secret."""

    def __init__(self, vantage: Vantage, base: str, token: Secret, roots: Path | None) -> None:
        """`base` is the server's URL without a path, and `token` is an administrator's API token."""
        self._server, self._token = Server(vantage, base, roots), token

    def create_person(self, person: Person, groups: Iterable[str], *, enabled: bool = True) -> None:
        """Create a user in the given groups and set the password. authentik has one field for the full name."""
        body = {
            "username": person.username,
            "name": f"{person.given_name} {person.family_name}",
            "email": person.email,
            "is_active": enabled,
            "path": "users",
            "groups": [self._get_group_id(group) for group in groups],
        }
        user = cast("JsonObject", self._call("POST", "/core/users/", body))
        self._call("POST", f"/core/users/{user['pk']}/set_password/", {"password": person.password.reveal()})

    def remove_person(self, username: str) -> None:
        """Delete a user, if the user exists."""
        user = self._find_user(username)
        if user is not None:
            self._call("DELETE", f"/core/users/{user['pk']}/", optional=True)

    def people(self, prefix: str) -> tuple[str, ...]:
        """Return the usernames that begin with `prefix`, sorted."""
        names = (str(user["username"]) for user in self._paginate("/core/users/", search=prefix))
        return tuple(sorted(name for name in names if name.startswith(prefix)))

    def groups_of(self, username: str) -> frozenset[str]:
        """Return the names of a user's groups."""
        return frozenset(str(group["name"]) for group in self._require_user(username).get("groups_obj") or ())

    def join(self, username: str, group: str) -> None:
        """Add a user to a group."""
        self._call(
            "POST",
            f"/core/groups/{self._get_group_id(group)}/add_user/",
            {"pk": self._require_user(username)["pk"]},
        )

    def leave(self, username: str, group: str) -> None:
        """Remove a user from a group."""
        self._call(
            "POST",
            f"/core/groups/{self._get_group_id(group)}/remove_user/",
            {"pk": self._require_user(username)["pk"]},
        )

    def enable(self, username: str, enabled: bool) -> None:  # noqa: FBT001 - as `Administration` has it
        """Enable or disable a user."""
        self._call("PATCH", f"/core/users/{self._require_user(username)['pk']}/", {"is_active": enabled})

    def end_sessions(self, username: str) -> None:
        """Log a user out of all sessions."""
        for session in list(self._paginate("/core/authenticated_sessions/", user__username=username)):
            self._call("DELETE", f"/core/authenticated_sessions/{session['uuid']}/", optional=True)

    def listed(self, path: str) -> list[JsonObject]:
        """Return all objects at a path below /api/v3, which may have a query."""
        endpoint, _, query = path.partition("?")
        return require_shape(list(self._paginate(endpoint, **dict(parse_qsl(query)))), [dict])

    def _find_user(self, username: str) -> JsonObject | None:
        users = self._paginate("/core/users/", username=username)
        return next((user for user in users if user["username"] == username), None)

    def _require_user(self, username: str) -> JsonObject:
        user = self._find_user(username)
        if user is None:
            raise OSError(f"authentik: there is no user '{username}'")
        return user

    def _get_group_id(self, name: str) -> str:
        group = next(
            (
                candidate
                for candidate in self._paginate("/core/groups/", name=name)
                if candidate["name"] == name
            ),
            None,
        )
        if group is None:
            raise OSError(f"authentik: there is no group '{name}'")
        return str(group["pk"])

    def _paginate(self, path: str, **query: str) -> Iterator[JsonObject]:
        """Yield a whole list, page by page; `pagination.next` is 0 on the last one."""
        page = 1
        while page:
            query_string = urlencode({"page": page, "page_size": _PAGE_SIZE, **query})
            response = self._call("GET", f"{path}?{query_string}")
            yield from response["results"]
            page = int(response["pagination"]["next"])

    def _call(self, method: str, path: str, body: object = None, *, optional: bool = False) -> Any:
        reply = self._send(method, f"/api/v3{path}", None if body is None else json.dumps(body).encode())
        if reply.status == _NOT_FOUND and optional:
            return None
        if reply.status not in _OK:
            raise OSError(
                f"authentik: {method} {path}: HTTP {reply.status}: {reply.text[:_MAX_ERROR_LENGTH]}"
            )
        return reply.json() if reply.body else None

    def _send(self, method: str, path: str, body: bytes | None) -> Response:
        headers = {
            "Authorization": f"Bearer {self._token.reveal()}",
            "Accept": "application/json",
            "Content-Type": "application/json",
        }
        return self._server.send(method, path, headers, body)
