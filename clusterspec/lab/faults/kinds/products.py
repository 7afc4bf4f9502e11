"""Fault kinds that add resources to Vault, the identity provider or Gitea through their APIs."""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from typing import Any

from cryptography.hazmat.primitives.asymmetric.rsa import generate_private_key

from clusterspec.core.jsonobjects import parse_json_object
from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds import identity
from clusterspec.lab.faults.kinds.base import Change, FaultKind
from clusterspec.lab.faults.kinds.certificates import sign_certificate
from clusterspec.lab.faults.kinds.kubernetes import NOT_FOUND, get_object, send_write_request
from clusterspec.lab.faults.placeholders import expand_json, expand_text
from clusterspec.lab.units.layer_02_services import vault_api
from clusterspec.probes.oidc.relying_party import Access, basic_auth_header
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.web import http
from clusterspec.target.secret import Secret
from clusterspec.target.target import Target

RESOURCE_NAME = "left-behind"
"""The name of every resource that these faults create."""
_KEY_PROVIDER_TYPE = "org.keycloak.keys.KeyProvider"


@dataclass(frozen=True, slots=True)
class AddedToVault(FaultKind):
    """Add a role or a policy to Vault by posting `body` to `path`, an API path relative to /v1/."""

    path: str
    body: Mapping[str, Any]

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        vault_api.connect_as_root(target_access.require_lab(target)).send("POST", self.path, self.body)

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        vault_api.connect_as_root(target_access.require_lab(target)).send("DELETE", self.path)

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return vault_api.connect_as_root(target_access.require_lab(target)).get(self.path) is None


@dataclass(frozen=True, slots=True)
class VaultPolicyExtended(Change):
    """Append a rule to a Vault policy."""

    name: str
    rule: str

    def _read(self, target: Target, _place: str) -> str:
        response = vault_api.connect_as_root(target_access.require_lab(target)).get(
            f"sys/policies/acl/{self.name}"
        )
        if response is None:
            raise LookupError(f"Vault has no policy {self.name}")
        return response["data"]["policy"]

    def _alter(self, _target: Target, _place: str, saved: str) -> str:
        return f"{saved}\n{self.rule}\n"

    def _write(self, target: Target, _place: str, value: str) -> None:
        vault_api.connect_as_root(target_access.require_lab(target)).send(
            "POST", f"sys/policies/acl/{self.name}", {"policy": value}
        )


@dataclass(frozen=True, slots=True)
class TokenStored(FaultKind):
    """Store a Vault token without permissions in a new Secret.

    `secrets` is the API path of the Secret collection, and `ttl` is the token's lifetime as a Vault duration.
    """

    secrets: str
    ttl: str

    def _where(self, target: Target) -> tuple[str]:
        return (f"{expand_text(target, self.secrets)}/{RESOURCE_NAME}",)

    def _inject(self, target: Target, place: str, _saved: None) -> None:
        if get_object(target, place) is None:
            token_request = {"ttl": self.ttl, "policies": ["none"], "no_default_policy": True}
            auth = vault_api.connect_as_root(target_access.require_lab(target)).send(
                "POST", "auth/token/create", token_request
            )["auth"]
            token = Secret(RESOURCE_NAME, auth["client_token"])
            metadata = {"name": RESOURCE_NAME, "annotations": {"accessor": auth["accessor"]}}
            send_write_request(
                target,
                "POST",
                place.rpartition("/")[0],
                {"metadata": metadata, "stringData": {"token": token.reveal()}},
            )

    def _revert(self, target: Target, place: str, _saved: None) -> None:
        if secret := get_object(target, place):
            vault_api.connect_as_root(target_access.require_lab(target)).send(
                "POST", "auth/token/revoke-accessor", secret["metadata"]["annotations"]
            )
            send_write_request(target, "DELETE", place, None, fine=(NOT_FOUND,))

    def _is_reverted(self, target: Target, place: str, _saved: None) -> bool:
        return get_object(target, place) is None


@dataclass(frozen=True, slots=True)
class ProviderKeyAdded(FaultKind):
    """Add a realm key whose certificate expires in ``days``. No client uses the key's algorithm."""

    days: int

    def _why_not(self, target: Target) -> str | None:
        return identity.explain_unavailable(target)

    def _inject(self, target: Target, place: str, _saved: None) -> None:
        if self._is_reverted(target, place, None):
            now, key = datetime.now(UTC), generate_private_key(65537, 2048)
            certificate, key_pem = sign_certificate(
                key, RESOURCE_NAME, by=RESOURCE_NAME, begins=now, ends=now + timedelta(days=self.days)
            )
            config = {
                "algorithm": ["PS512"],
                "privateKey": [key_pem.decode()],
                "certificate": [certificate.decode()],
            }
            component = {
                "name": RESOURCE_NAME,
                "providerId": "rsa",
                "providerType": _KEY_PROVIDER_TYPE,
                "config": config,
            }
            identity.connect_keycloak(target).call("POST", "/components", component)

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        keycloak = identity.connect_keycloak(target)
        for component in keycloak.call("GET", "/components", name=RESOURCE_NAME):
            keycloak.call("DELETE", f"/components/{component['id']}")

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return not identity.connect_keycloak(target).call("GET", "/components", name=RESOURCE_NAME)


@dataclass(frozen=True, slots=True)
class AddedToGitea(FaultKind):
    """Create a resource in Gitea by posting the JSON `body` to `collection`. It is read and deleted at `path`.

    Both paths are relative to /api/v1, and the word ADMINISTRATOR in a path stands for the admin's username.
    """

    collection: str
    body: Mapping[str, Any]
    path: str

    def _send_request(self, target: Target, method: str, path: str, body: object = None) -> int:
        inventory = target.inventory
        name = inventory.relying_parties["gitea"].administrator or "gitea-admin"
        url = f"https://{inventory.services['gitea'].host}/api/v1{path.replace('ADMINISTRATOR', name)}"
        headers = basic_auth_header(Access(name, identity.read_credential(target, "gitea-admin")))
        headers["Content-Type"], verify = "application/json", inventory.public_roots
        data = None if body is None else json.dumps(body).encode()
        reply = http.request(
            target.vantages["internet"], method, url, verify=verify, headers=headers, body=data, timeout=30
        )
        # A 404 from Gitea has a JSON body, unlike a 404 from a proxy.
        if isinstance(reply, NetworkFailure) or (
            reply.status >= HTTPStatus.BAD_REQUEST
            and not (reply.status == NOT_FOUND and parse_json_object(reply.body))
        ):
            raise OSError(f"Gitea: {method} {path}: {reply}")
        return reply.status

    def _inject(self, target: Target, place: str, _saved: None) -> None:
        if self._is_reverted(target, place, None):
            self._send_request(target, "POST", self.collection, expand_json(target, self.body))

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        self._send_request(target, "DELETE", self.path)

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        return self._send_request(target, "GET", self.path) == NOT_FOUND
