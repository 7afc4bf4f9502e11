"""A product-independent interface for managing an identity provider's users and groups."""

from typing import Protocol
from urllib.parse import urlsplit
lazy from collections.abc import Iterable
lazy from pathlib import Path

from clusterspec.target.identity.authentik import Authentik
from clusterspec.target.identity.common import Person
from clusterspec.target.identity.keycloak import Keycloak
from clusterspec.target.secret import Secret
lazy from clusterspec.probes.vantage import Vantage
lazy from clusterspec.target.inventory import Identity, ParsedInventory


class Administration(Protocol):
    """Users at an identity provider. Every method raises OSError with the provider's error."""

    def create_person(self, person: Person, groups: Iterable[str], *, enabled: bool = True) -> None:
        """Create a user that can sign in at once, as a member of groups; a missing group is an error."""
        ...

    def remove_person(self, username: str) -> None:
        """Remove a user with its sessions; an unknown name is no error."""
        ...

    def people(self, prefix: str) -> tuple[str, ...]:
        """Return the usernames that begin with `prefix`, sorted."""
        ...

    def groups_of(self, username: str) -> frozenset[str]:
        """Return the names of a user's groups."""
        ...

    def join(self, username: str, group: str) -> None:
        """Add a user to a group; do nothing if the user is already a member."""
        ...

    def leave(self, username: str, group: str) -> None:
        """Remove a user from a group; do nothing if the user is not a member."""
        ...

    def enable(self, username: str, enabled: bool) -> None:  # noqa: FBT001 - the value itself, as it is stored
        """Enable or disable a user."""
        ...

    def end_sessions(self, username: str) -> None:
        """End all sessions of a user at the provider."""
        ...


def make_admin_client(
    inventory: ParsedInventory, vantage: Vantage, secret: Secret, roots: Path | None
) -> Administration:
    """Return an admin client for the inventory's identity provider. No request is sent yet.

    Requests go to the provider's public hostname. `secret` is the administrator's password or token (the credential
    `identity-admin`). Raises ValueError if the inventory has no [identity].
    """
    identity = inventory.identity
    if identity is None:
        raise ValueError("this inventory has no [identity]")
    base = get_public_origin(identity)
    if identity.kind == "authentik":
        return Authentik(vantage, base, secret, roots)
    return Keycloak(vantage, base, realm_of(identity), identity.administrator, secret, roots)


def get_public_origin(identity: Identity) -> str:
    """Return the provider's public address, without a path: "https://auth.example.org"."""
    parts = urlsplit(identity.issuer)
    return f"{parts.scheme}://{parts.netloc}"


def realm_of(identity: Identity) -> str:
    """Return the Keycloak realm, which is the last path segment of the issuer URL."""
    return identity.issuer.rstrip("/").rpartition("/")[2]
