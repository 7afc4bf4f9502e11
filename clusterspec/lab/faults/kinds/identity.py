"""Fault kinds that misconfigure the identity provider's realm, clients, claims and login flow.

Changes go through the Keycloak admin API at its public hostname. Other providers are not supported.

A `party` is a relying party's name in the inventory.
"""

import secrets
from base64 import b64decode
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds.base import Change
from clusterspec.lab.faults.kinds.kubernetes import get_object
from clusterspec.lab.faults.kinds.patches import apply_patch, invert_patch
from clusterspec.target.identity.administration import make_admin_client
from clusterspec.target.identity.keycloak import Keycloak
from clusterspec.target.identity.keycloak_flows import list_executions
from clusterspec.target.secret import Secret
from clusterspec.target.target import Target

KEYCLOAK = "keycloak"


@dataclass(frozen=True, slots=True)
class ProviderChanged(Change):
    """Change a setting in the Keycloak realm.

    `settings` is a JSON merge patch for Keycloak's representation of a resource. `of` selects that resource:

    * "realm": the realm itself.
    * "client PARTY": the client of a relying party in the inventory.
    * "mapper SCOPE NAME": a protocol mapper, which adds OIDC claims about users.
    * "step NAME": a step of the login flow. A subflow is named by its alias.
    * "secret PARTY": a client secret. Its only setting is "is_kept": true sets the secret that is stored in
      Vault, and false sets a random secret.
    """

    of: str
    settings: Mapping[str, Any]

    def _why_not(self, target: Target) -> str | None:
        resource_type, *name = self.of.split()  # "client gitea" gives "client" and ["gitea"]
        return explain_unavailable(target, name[0] if resource_type in {"client", "secret"} else "")

    def _read(self, target: Target, _place: str) -> JsonObject:
        """Return the current values of the settings that the fault changes."""
        return invert_patch(self._fetch_resource(connect_keycloak(target), target), self.settings)

    def _alter(self, _target: Target, _place: str, _saved: JsonObject) -> JsonObject:
        return dict(self.settings)

    def _write(self, target: Target, _place: str, value: JsonObject) -> None:
        admin = connect_keycloak(target)
        resource_type, *name = self.of.split()
        if resource_type == "realm":
            admin.put_realm(value)
        elif resource_type == "client":
            # Keycloak deletes attributes that are set to an empty string.
            attributes = {key: attribute or "" for key, attribute in get_mapping(value, "attributes").items()}
            admin.put_client({"clientId": _get_client_id(target, *name), **value, "attributes": attributes})
        elif resource_type == "secret":
            random_secret = Secret("another client secret", secrets.token_urlsafe(32))
            client_secret = _read_synced_client_secret(target, *name) if value["is_kept"] else random_secret
            admin.put_client({"clientId": _get_client_id(target, *name), "secret": client_secret})
        elif resource_type == "mapper":
            mapper = apply_patch(self._fetch_resource(admin, target), value)
            admin.put_scope({"name": name[0], "protocolMappers": [mapper]})
        else:  # "step"
            path = f"/authentication/flows/{(admin.realm() or {})['browserFlow']}/executions".replace(
                " ", "%20"
            )
            admin.call("PUT", path, apply_patch(self._fetch_resource(admin, target), value))

    def _revert(self, target: Target, place: str, saved: JsonObject) -> None:
        self._write(target, place, saved)
        # Keycloak generates a fallback key for an algorithm that has no key, and never deletes it.
        if algorithm := get_mapping(dict(self.settings), "attributes").get("id.token.signed.response.alg"):
            admin = connect_keycloak(target)
            for component in admin.call("GET", "/components", name=f"fallback-{algorithm}"):
                admin.call("DELETE", f"/components/{component['id']}")

    def _fetch_resource(self, admin: Keycloak, target: Target) -> JsonObject:
        resource_type, *name = self.of.split()
        if resource_type == "realm":
            return admin.realm() or {}
        if resource_type == "client":
            resource = admin.client(_get_client_id(target, *name)) or {}
            return {
                **resource,
                "attributes": {
                    key: attribute or None for key, attribute in get_mapping(resource, "attributes").items()
                },
            }
        if resource_type == "secret":
            current_secret = admin.client_secret(_get_client_id(target, *name))
            return {"is_kept": current_secret.reveal() == _read_synced_client_secret(target, *name).reveal()}
        if resource_type == "mapper":
            scope, mapper = name
            mappers = get_list(admin.scope(scope) or {}, "protocolMappers")
            resource = next((candidate for candidate in mappers if candidate["name"] == mapper), None)
        else:  # "step"
            resource = next(
                (step for step in list_login_steps(admin) if get_step_name(step) == name[0]), None
            )
        if resource is None:
            raise OSError(f"the identity provider has no {self.of}")
        return resource


def connect_keycloak(target: Target) -> Keycloak:
    """Return a Keycloak admin client for the public hostname. Raises OSError for any other provider."""
    inventory = target.inventory
    admin_credential = read_credential(target, "identity-admin")
    admin = make_admin_client(
        inventory, target.vantages["internet"], admin_credential, inventory.public_roots
    )
    if not isinstance(admin, Keycloak):
        raise OSError("fault injection supports only Keycloak as the identity provider")
    return admin


def list_login_steps(admin: Keycloak) -> list[JsonObject]:
    """Return the steps of the browser login flow."""
    return list_executions(admin, str((admin.realm() or {}).get("browserFlow")))


def get_step_name(step: JsonObject) -> str:
    """Return the name that faults use for a login flow step."""
    return str(step["displayName"] if step.get("authenticationFlow") else step["providerId"])


def read_secret_value(target: Target, namespace: str, name: str, key: str) -> Secret:
    """Return one value of a Kubernetes Secret. Raises OSError if the value is missing."""
    path = f"/api/v1/namespaces/{namespace}/secrets/{name}"
    value = get_mapping(get_object(target, path) or {}, "data").get(key)
    if not value:
        raise OSError(f"Secret {namespace}/{name} has no key {key}")
    return Secret(f"{name}/{key}", b64decode(value).decode())


def explain_unavailable(target: Target, party: str = "") -> str | None:
    """Return why faults cannot be injected into the provider or the given client, or None."""
    identity = target.inventory.identity
    if identity is None or identity.kind != KEYCLOAK:
        return f"the inventory has no identity provider of the kind {KEYCLOAK}"
    if party and party not in target.inventory.relying_parties:
        return f"the inventory has no [relying_parties.{party}]"
    return None if target_access.find_lab(target) else target_access.NOT_A_LAB_MESSAGE


def _get_client_id(target: Target, party: str) -> str:
    return target.inventory.relying_parties[party].client_id


def _read_synced_client_secret(target: Target, party: str) -> Secret:
    """Return a relying party's client secret as synced from Vault."""
    return read_credential(target, f"{party}-client")


def read_credential(target: Target, name: str) -> Secret:
    """Return an inventory credential that is stored in a Kubernetes Secret. Raises OSError."""
    source = target.inventory.credentials.get(name)
    reference = source and source.kubernetes_secret
    if reference is None:
        raise OSError(f"credential {name} is not stored in a Kubernetes Secret")
    return read_secret_value(target, reference.namespace, reference.name, reference.key)
