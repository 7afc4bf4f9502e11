"""Configure Vault's OIDC auth method. Every SSO user can log in, and one group gets the admin policy."""

from typing import Any

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import credentials, login_start
from clusterspec.lab.units.layer_02_services import identity_provider, trust, vault_api, vault_configuration
from clusterspec.lab.units.layer_02_services.vault_api import Vault
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

PARTY, MOUNT, SECRET = "vault", "oidc", "vault-oauth-client-secret"
_LIFETIMES = {"default_lease_ttl": "1h", "max_lease_ttl": "24h"}


def configure(lab: Lab) -> str:
    """Apply the auth method and return Vault's error message, or "" on success."""
    vault = vault_api.connect_as_root(lab)
    try:
        if f"{MOUNT}/" not in get_mapping(vault.get("sys/auth") or {}, "data"):
            vault.send("POST", f"sys/auth/{MOUNT}", {"type": "oidc"})
        vault.send("POST", f"sys/auth/{MOUNT}/tune", {"listing_visibility": "unauth", **_LIFETIMES})
        vault.send("POST", f"auth/{MOUNT}/config", _provider_config(lab))
        vault.send("POST", f"auth/{MOUNT}/role/{_role_name(lab)}", _role_config(lab))
        _map_admin_group(lab, vault)
    except vault_api.Refused as refusal:
        return str(refusal)
    return ""


def _provider_config(lab: Lab) -> dict[str, Any]:
    party = lab.inventory.relying_parties[PARTY]
    secret = credentials.require_secret(lab, SECRET, "client_secret", vault_api.namespace(lab))
    return {
        "oidc_discovery_url": identity_provider.settings(lab).issuer_of(party.client_id),
        "oidc_discovery_ca_pem": trust.public_roots(lab),
        "oidc_client_id": party.client_id,
        "oidc_client_secret": secret.reveal(),
        "default_role": _role_name(lab),
    }


def _role_name(lab: Lab) -> str:
    return lab.inventory.relying_parties[PARTY].role or "default"


def _role_config(lab: Lab) -> dict[str, Any]:
    party = lab.inventory.relying_parties[PARTY]
    return {
        "role_type": "oidc",
        "allowed_redirect_uris": [party.redirect_uri],
        "bound_audiences": [party.client_id],
        "user_claim": party.username_claim,
        "groups_claim": "groups",
        "claim_mappings": {"email": "email"},
        # Vault adds "openid" itself.
        "oidc_scopes": [scope for scope in party.scopes if scope != "openid"],
        "token_policies": ["default"],
        "token_ttl": "1h",
        "token_max_ttl": "24h",
    }


def _map_admin_group(lab: Lab, vault: Vault) -> None:
    """Map the provider's admin group to an external group of Vault, whose members are updated at each login."""
    name = lab.inventory.relying_parties[PARTY].admin_group
    if name is None:
        return
    group = {"name": name, "type": "external", "policies": [vault_configuration.ADMIN]}
    vault.send("POST", f"identity/group/name/{name}", group)
    stored_group = get_mapping(vault.get(f"identity/group/name/{name}") or {}, "data")
    accessor = get_mapping(vault.get("sys/auth") or {}, "data", f"{MOUNT}/").get("accessor")
    alias: dict[str, Any] = stored_group.get("alias") or {}
    if (alias.get("name"), alias.get("mount_accessor")) != (name, accessor):
        body = {"name": name, "mount_accessor": accessor, "canonical_id": stored_group.get("id")}
        vault.send("POST", "identity/group-alias", body)


def configure_and_check(lab: Lab) -> tuple[str, ...]:
    """Apply the auth method, and return what prevents a client on the internet from reaching the login page."""
    error = configure(lab)
    return (error,) if error else login_start.redirect_problems(lab, PARTY)


UNIT: Unit[Lab] = Unit(
    name="vault_oidc",
    layer=Layer.CONFIGURATION,
    needs=("vault_ingress", "relying_parties"),
    gate=Gate(
        observe=configure_and_check,
        expected="Vault's login redirects to the identity provider's public URL",
        timeouts="login_start",
    ),
)
