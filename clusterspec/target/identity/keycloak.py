"""An admin client for the users and settings of a Keycloak realm. It implements the `Administration` protocol.

Every `put_…` creates what is missing and changes what differs, so that it can be repeated.
Source: Keycloak 26, Admin REST API.
"""

from collections.abc import Iterable, Mapping
from typing import Any, cast
from urllib.parse import quote

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.target.identity.common import Person
from clusterspec.target.identity.keycloak_api import KeycloakApi
from clusterspec.target.secret import Secret

_MAX_RESULTS = "1000"


class Keycloak(KeycloakApi):
    """Manages a realm's users, clients, groups and scopes. All methods raise OSError if a request fails."""

    # users

    def create_person(self, person: Person, groups: Iterable[str], *, enabled: bool = True) -> None:
        """Create a user with a password, and add the user to the given groups."""
        body = {
            "username": person.username,
            "email": person.email,
            "emailVerified": True,
            "firstName": person.given_name,
            "lastName": person.family_name,
            "enabled": enabled,
            "credentials": [{"type": "password", "value": person.password.reveal(), "temporary": False}],
        }
        # Look up the groups first, so that no user is created if one is missing.
        group_ids = {group: self._group_id(group) for group in groups}
        self.call("POST", "/users", body)
        for group in group_ids:
            self.join(person.username, group)

    def remove_person(self, username: str) -> None:
        """Delete a user, if the user exists."""
        user = self._find_person(username)
        if user is not None:
            self.call("DELETE", f"/users/{user['id']}", optional=True)

    def people(self, prefix: str) -> tuple[str, ...]:
        """Return the usernames that begin with `prefix`, sorted."""
        users: list[JsonObject] = self.call(
            "GET", "/users", username=prefix, max=_MAX_RESULTS, briefRepresentation="true"
        )
        return tuple(
            sorted(str(user["username"]) for user in users if str(user["username"]).startswith(prefix))
        )

    def groups_of(self, username: str) -> frozenset[str]:
        """Return the names of a user's groups."""
        groups: list[JsonObject] = self.call(
            "GET", f"/users/{self._person_id(username)}/groups", max=_MAX_RESULTS
        )
        return frozenset(str(group["name"]) for group in groups)

    def join(self, username: str, group: str) -> None:
        """Add a user to a group."""
        self.call("PUT", f"/users/{self._person_id(username)}/groups/{self._group_id(group)}")

    def leave(self, username: str, group: str) -> None:
        """Remove a user from a group."""
        self.call("DELETE", f"/users/{self._person_id(username)}/groups/{self._group_id(group)}")

    def enable(self, username: str, enabled: bool) -> None:  # noqa: FBT001 - as `Administration` has it
        """Enable or disable a user."""
        user = self._require_person(username)
        self.call("PUT", f"/users/{user['id']}", {**user, "enabled": enabled})

    def end_sessions(self, username: str) -> None:
        """Log a user out of all sessions."""
        self.call("POST", f"/users/{self._person_id(username)}/logout")

    def subject(self, username: str) -> str:
        """Return the OIDC `sub` claim of a user's tokens."""
        return self._person_id(username)

    def _find_person(self, username: str) -> JsonObject | None:
        users: list[JsonObject] = self.call("GET", "/users", username=username, exact="true")
        return next((user for user in users if user["username"] == username), None)

    def _require_person(self, username: str) -> JsonObject:
        user = self._find_person(username)
        if user is None:
            raise OSError(f"Keycloak: there is no user '{username}' in the realm {self.realm_name}")
        return user

    def _person_id(self, username: str) -> str:
        return str(self._require_person(username)["id"])

    # the realm

    def realm(self) -> JsonObject | None:
        """Return the realm's settings; None if there is no realm."""
        return cast("JsonObject | None", self.call("GET", "", optional=True))

    def put_realm(self, settings: Mapping[str, object]) -> None:
        """Create the realm, or change these settings."""
        if self.realm() is None:
            self.call_path("POST", "/admin/realms", {"realm": self.realm_name, **settings})
        else:
            self.call("PUT", "", dict(settings))

    # groups and roles

    def put_role(self, name: str) -> JsonObject:
        """Return a role of the realm; it is created if it is missing."""
        path = f"/roles/{quote(name, safe='')}"
        if self.call("GET", path, optional=True) is None:
            self.call("POST", "/roles", {"name": name})
        return cast("JsonObject", self.call("GET", path))

    def put_group(self, name: str, *roles: str) -> None:
        """Create a top-level group with these roles of the realm."""
        if self._find_group(name) is None:
            self.call("POST", "/groups", {"name": name})
        if roles:
            mapped = [self.put_role(role) for role in roles]
            self.call("POST", f"/groups/{self._group_id(name)}/role-mappings/realm", mapped)

    def put_default_group(self, name: str) -> None:
        """Create a top-level group that every new user joins."""
        self.put_group(name)
        self.call("PUT", f"/default-groups/{self._group_id(name)}")

    def _find_group(self, name: str) -> JsonObject | None:
        groups: list[JsonObject] = self.call("GET", "/groups", search=name, exact="true", max=_MAX_RESULTS)
        return next((group for group in groups if group["name"] == name), None)

    def _group_id(self, name: str) -> str:
        group = self._find_group(name)
        if group is None:
            raise OSError(f"Keycloak: the realm {self.realm_name} has no group '{name}'")
        return str(group["id"])

    # scopes and their mappers

    def scope(self, name: str) -> JsonObject | None:
        """Return a client scope with its "protocolMappers"; None if there is none."""
        scopes: list[JsonObject] = self.call("GET", "/client-scopes")
        return next((scope for scope in scopes if scope["name"] == name), None)

    def put_scope(self, wanted: Mapping[str, Any]) -> None:
        """Create or change a client scope (by "name") and the given "protocolMappers"."""
        if self.scope(str(wanted["name"])) is None:
            self.call(
                "POST", "/client-scopes", {key: wanted[key] for key in wanted if key != "protocolMappers"}
            )
        scope = self.scope(str(wanted["name"])) or {}
        self._put_mappers(f"/client-scopes/{scope['id']}", wanted.get("protocolMappers", ()))

    def _scope_id(self, name: str) -> str:
        scope = self.scope(name)
        if scope is None:
            raise OSError(f"Keycloak: the realm {self.realm_name} has no client scope '{name}'")
        return str(scope["id"])

    def mappers(self, client_id: str) -> list[JsonObject]:
        """Return a client's own protocol mappers, without those of its scopes."""
        path = f"/clients/{self._require_client(client_id)['id']}/protocol-mappers/models"
        return cast("list[JsonObject]", self.call("GET", path))

    def _put_mappers(self, resource_path: str, wanted: Iterable[Mapping[str, Any]]) -> None:
        path = f"{resource_path}/protocol-mappers/models"
        existing_mappers: list[JsonObject] = self.call("GET", path)
        ids = {str(definition["name"]): str(definition["id"]) for definition in existing_mappers}
        for definition in wanted:
            mapper = {"protocol": "openid-connect", **definition}
            existing = ids.get(str(definition["name"]))
            if existing is None:
                self.call("POST", path, mapper)
            else:
                self.call("PUT", f"{path}/{existing}", {**mapper, "id": existing})

    # clients

    def client(self, client_id: str) -> JsonObject | None:
        """Return a client without its secret; None if there is none."""
        clients: list[JsonObject] = self.call("GET", "/clients", clientId=client_id)
        return next(
            ({**client, "secret": None} if "secret" in client else client for client in clients), None
        )

    def put_client(self, wanted: Mapping[str, Any]) -> None:
        """Create a client (by "clientId"), or change the given settings.

        "secret" may be a `Secret`. An existing client keeps its other scopes and "protocolMappers".
        """
        revealed: dict[str, Any] = {
            key: value.reveal() if isinstance(value, Secret) else value for key, value in wanted.items()
        }
        client = self.client(str(wanted["clientId"]))
        if client is None:
            self.call("POST", "/clients", revealed)
            return
        client_settings = {
            key: value for key, value in client.items() if key not in {"secret", "protocolMappers"}
        }
        attributes = {**get_mapping(client_settings, "attributes"), **get_mapping(revealed, "attributes")}
        mappers: list[Mapping[str, Any]] = revealed.pop("protocolMappers", [])
        resource_path = f"/clients/{client['id']}"
        self.call("PUT", resource_path, {**client_settings, **revealed, "attributes": attributes})
        self._put_mappers(resource_path, mappers)
        for scope_type in ("default", "optional"):
            for name in revealed.get(f"{scope_type}ClientScopes", ()):
                self.call("PUT", f"{resource_path}/{scope_type}-client-scopes/{self._scope_id(name)}")

    def remove_client(self, client_id: str) -> None:
        """Remove a client; a missing one is no error."""
        client = self.client(client_id)
        if client is not None:
            self.call("DELETE", f"/clients/{client['id']}", optional=True)

    def client_secret(self, client_id: str) -> Secret:
        """Return the secret of a confidential client."""
        credential: JsonObject = self.call(
            "GET", f"/clients/{self._require_client(client_id)['id']}/client-secret"
        )
        return Secret(f"client-secret-{client_id}", str(credential.get("value", "")))

    def _require_client(self, client_id: str) -> JsonObject:
        client = self.client(client_id)
        if client is None:
            raise OSError(f"Keycloak: the realm {self.realm_name} has no client '{client_id}'")
        return client
