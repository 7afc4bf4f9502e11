"""Register an OIDC client for each application (relying party), with its client secret from Vault."""

from typing import Any
from urllib.parse import urlsplit

from clusterspec.lab.lab import Lab
from clusterspec.lab.units import credentials, outputs
from clusterspec.lab.units.layer_02_services import identity_provider
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.inventory import RelyingParty
from clusterspec.target.secret import Secret

CLIENTS_SECRET = "identity-clients"  # noqa: S105 - not a secret
"""The Secret with the client secret of each relying party, copied from Vault."""


def start(lab: Lab) -> str:
    """Create the clients; correct one whose secret, redirect URI or scopes differ."""
    keycloak = identity_provider.connect_as_admin(lab)
    foreign_audience_scope = identity_provider.settings(lab).foreign_audience
    for name, party in lab.inventory.relying_parties.items():
        secret = credentials.require_secret(lab, CLIENTS_SECRET, name, identity_provider.namespace(lab))
        keycloak.put_client(
            build_oidc_client(party, secret, (foreign_audience_scope,) if foreign_audience_scope else ())
        )
    outputs.publish(lab, "relying_parties", build_flux_variables(lab))
    return f"clients {', '.join(lab.inventory.relying_parties)}"


def build_flux_variables(lab: Lab) -> dict[str, str]:
    """Return each application's OIDC client settings, as Flux variables named APPLICATION_SETTING."""
    return {
        f"{name.replace('-', '_')}_{setting}": value
        for name, party in lab.inventory.relying_parties.items()
        for setting, value in {
            "admin_group": party.admin_group or "",
            "client_id": party.client_id,
            "issuer": identity_provider.settings(lab).issuer_of(party.client_id),
            # The URL at which a login starts ends with the application's name for the provider.
            "provider": party.login_start.rpartition("/")[2].removeprefix("oidc-"),
            "scopes": ",".join(scope for scope in party.scopes if scope != "openid"),
            "username_claim": party.username_claim or "",
        }.items()
    }


def build_oidc_client(party: RelyingParty, secret: Secret, scopes: tuple[str, ...] = ()) -> dict[str, Any]:
    """Return the Keycloak representation of a confidential client with one redirect URI and the code flow only.

    As on the real platform, users are not asked for consent, because all clients are first-party.
    `scopes` lists optional scopes to allow in addition to the application's own.
    """
    redirect = urlsplit(party.redirect_uri)
    return {
        "clientId": party.client_id,
        "protocol": "openid-connect",
        "enabled": True,
        "publicClient": False,
        "secret": secret,
        "standardFlowEnabled": True,
        "implicitFlowEnabled": False,
        "directAccessGrantsEnabled": False,
        "serviceAccountsEnabled": False,
        "consentRequired": False,
        "frontchannelLogout": False,
        "redirectUris": [party.redirect_uri],
        "webOrigins": [],
        "attributes": {"post.logout.redirect.uris": f"{redirect.scheme}://{redirect.netloc}/*"},
        "defaultClientScopes": ["basic"],
        "optionalClientScopes": [*(scope for scope in party.scopes if scope != "openid"), *scopes],
    }


UNIT: Unit[Lab] = Unit(
    name="relying_parties",
    layer=Layer.CONFIGURATION,
    # The applications start after this unit, and read the discovery document at once.
    needs=("realm", "identity_published", "sso_secrets"),
    start=start,
)
