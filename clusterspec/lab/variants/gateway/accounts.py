"""SSO: the passwords, the realm with a client for each oauth2-proxy, and the test account."""

import secrets

from clusterspec.lab.lab import Lab
from clusterspec.lab.units import credentials, outputs, publishing
from clusterspec.lab.units.layer_02_services import identity_provider
from clusterspec.lab.variants.gateway import gateways
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.identity.administration import Person, realm_of
from clusterspec.target.identity.keycloak import Keycloak

TEST_ACCOUNT = "tester"
_PROVIDER_NAMESPACE, _APPLICATION_NAMESPACE = "accounts", "members"
"""The namespaces of the provider and of the protected applications."""
_SUBDOMAIN_BY_CLIENT = {"doorman": "auth", "photos": "photos"}
"""The subdomain of each OIDC client's redirect URI."""


def ensure_passwords(lab: Lab) -> None:
    """Create the missing Secrets, before the pods that read them."""
    # The Secret "keeper" holds the password of Keycloak's administrator.
    for name in ("keeper", TEST_ACCOUNT):
        credentials.ensure_secret(lab, name, "password", _PROVIDER_NAMESPACE)
    for client in _SUBDOMAIN_BY_CLIENT:
        credentials.ensure_secret(lab, f"{client}-client", "secret", _APPLICATION_NAMESPACE)
        # oauth2-proxy wants exactly 32 bytes.
        credentials.ensure_secret(
            lab, f"{client}-cookie", "secret", _APPLICATION_NAMESPACE, make=lambda: secrets.token_hex(16)
        )


def configure(lab: Lab) -> None:
    """Create or correct the realm, its clients and the test account."""
    identity, domain = identity_provider.settings(lab), lab.inventory.cluster.domain
    keycloak = Keycloak(
        publishing.cluster_vantage(lab),
        f"http://keycloak.{_PROVIDER_NAMESPACE}.svc.cluster.local",
        realm_of(identity),
        identity.administrator,
        credentials.require_secret(lab, "keeper", "password", _PROVIDER_NAMESPACE),
        None,
    )
    keycloak.put_realm({"enabled": True, "registrationAllowed": False})
    for client, site in _SUBDOMAIN_BY_CLIENT.items():
        keycloak.put_client(
            {
                "clientId": client,
                "secret": credentials.require_secret(
                    lab, f"{client}-client", "secret", _APPLICATION_NAMESPACE
                ),
                "publicClient": False,
                "directAccessGrantsEnabled": False,
                "redirectUris": [f"https://{site}.{domain}/oauth2/callback"],
            }
        )
    if TEST_ACCOUNT not in keycloak.people(TEST_ACCOUNT):
        password = credentials.require_secret(lab, TEST_ACCOUNT, "password", _PROVIDER_NAMESPACE)
        keycloak.create_person(
            Person(TEST_ACCOUNT, f"{TEST_ACCOUNT}@{domain}", "Test", "Account", password), ()
        )


def publish_issuer_when_ready(lab: Lab) -> tuple[str, ...]:
    """Return why the identity provider is unreachable. Once it responds, let Flux start the proxies that need it."""
    if problems := gateways.unexpected_responses(lab, {"id": 302}):
        return problems
    outputs.publish(lab, "realm", {"issuer": identity_provider.settings(lab).issuer})
    return ()


TIMEOUTS = {"accounts": "identity_provider"}
UNITS: tuple[Unit[Lab], ...] = (
    Unit(name="passwords", layer=Layer.SERVICES, needs=("operator_access",), start=ensure_passwords),
    Unit(
        name="realm",
        layer=Layer.CONFIGURATION,
        needs=("accounts", "gateways", "gateway_addresses", "forwarded_ports"),
        start=configure,
        gate=Gate(
            observe=publish_issuer_when_ready,
            expected="the identity provider responds at its hostname",
            timeouts="test_site",
        ),
    ),
)
