"""The Keycloak realm for the platform's users: the login flow, the groups and the token claims.

Every bootstrap applies the whole configuration through Keycloak's admin API.
"""

from collections.abc import Mapping
from typing import Any

from clusterspec.lab.lab import Lab
from clusterspec.lab.units.layer_02_services import identity_provider
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.identity.keycloak_flows import RESTRICTED_FLOW, make_restricted_flow, put_browser_flow

GROUPS: Mapping[str, Any] = {
    "name": "groups",
    "protocol": "openid-connect",
    "attributes": {"include.in.token.scope": "true"},
    "protocolMappers": [
        {
            "name": "groups",
            "protocolMapper": "oidc-group-membership-mapper",
            "config": {
                "claim.name": "groups",
                "full.path": "false",
                "id.token.claim": "true",
                "access.token.claim": "false",
                "userinfo.token.claim": "true",
            },
        }
    ],
}
"""The scope that adds the user's groups to the token."""
EVERYONE = "everyone"
"""The default group, used when logging in requires no group membership; it grants nothing.

For a user without groups Keycloak omits the claim, and Vault then refuses the login. authentik sends an empty list.
"""
OTHER_CLIENT = "another-client"
"""A client that does not exist."""


def build_wrong_audience_scope(scope: str) -> Mapping[str, Any]:
    """Return a scope that puts the wrong audience into the ID token, so tests can check that it is rejected."""
    return {
        "name": scope,
        "protocol": "openid-connect",
        "attributes": {"include.in.token.scope": "true"},
        "protocolMappers": [
            {
                "name": claim,
                "protocolMapper": "oidc-hardcoded-claim-mapper",
                "config": {
                    "claim.name": claim,
                    "claim.value": OTHER_CLIENT,
                    "jsonType.label": "String",
                    "id.token.claim": "true",
                    "access.token.claim": "false",
                    "userinfo.token.claim": "false",
                },
            }
            for claim in ("aud", "azp")
        ],
    }


def start(lab: Lab) -> str:
    """Create or correct the realm."""
    identity, keycloak = identity_provider.settings(lab), identity_provider.connect_as_admin(lab)
    keycloak.put_realm(
        {
            "enabled": True,
            "registrationAllowed": False,
            "resetPasswordAllowed": False,
            "loginWithEmailAllowed": True,
            "defaultSignatureAlgorithm": "RS256",
            "accessCodeLifespan": round(identity.code_lifetime),
        }
    )
    if identity.allowed_group is not None:
        keycloak.put_group(identity.allowed_group, identity.allowed_group)
    else:
        keycloak.put_default_group(EVERYONE)
    administrators = {party.admin_group for party in lab.inventory.relying_parties.values()} - {None}
    for group in sorted(map(str, administrators)):
        keycloak.put_group(group)
    keycloak.put_scope(GROUPS)
    if identity.foreign_audience is not None:
        keycloak.put_scope(build_wrong_audience_scope(identity.foreign_audience))
    if identity.allowed_group is not None:
        put_browser_flow(keycloak, RESTRICTED_FLOW, make_restricted_flow(identity.allowed_group))
    return f"realm {keycloak.realm_name}, {1 + len(administrators)} groups"


UNIT: Unit[Lab] = Unit(
    name="realm",
    layer=Layer.CONFIGURATION,
    needs=("authentik",),
    start=start,
)
