"""Creates the SSO user with whom `make quickstart` runs examples/gitea."""

from clusterspec.lab.lab import Lab
from clusterspec.lab.units import credentials
from clusterspec.lab.units.layer_02_services import identity_provider
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.identity.administration import Person

_USERNAME = "alice"


def create_user(lab: Lab) -> None:
    """Create the user and the Secret that variant.toml names, unless they exist."""
    password = credentials.ensure_secret(lab, "example-user", "password", identity_provider.namespace(lab))
    keycloak = identity_provider.connect_as_admin(lab)
    if _USERNAME not in keycloak.people(_USERNAME):
        keycloak.create_person(
            Person(_USERNAME, f"{_USERNAME}@example.org", "Alice", "Example", password), ()
        )
    if group := identity_provider.settings(lab).allowed_group:
        keycloak.join(_USERNAME, group)


UNIT: Unit[Lab] = Unit(
    name="example_user", layer=Layer.CONFIGURATION, needs=("relying_parties",), start=create_user
)
