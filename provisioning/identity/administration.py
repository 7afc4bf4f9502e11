"""The administration of an identity provider, whichever product it is: users and their groups."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol
from urllib.parse import urlsplit

from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Reset, Truncated
from clusterspec.probes.web import http
from clusterspec.provisioning.secret import Secret

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from pathlib import Path

    from clusterspec.inventory import Identity, Inventory
    from clusterspec.probes.vantage import Vantage
    from clusterspec.probes.web.http import Response

SECONDS = 15.0
"""The timeout of a request: the first ones after a start are slow."""


@dataclass(frozen=True, slots=True)
class Person:
    """A user that can sign in. `email` counts as verified."""

    username: str
    email: str
    given_name: str
    family_name: str
    password: Secret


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
        """Add a user to a group; a member stays one."""
        ...

    def leave(self, username: str, group: str) -> None:
        """Remove a user from a group; a user outside it is no error."""
        ...

    def enable(self, username: str, enabled: bool) -> None:  # noqa: FBT001 - the value itself, as it is stored
        """Enable or disable a user."""
        ...

    def end_sessions(self, username: str) -> None:
        """End all sessions of a user at the provider."""
        ...


def administration(
    inventory: Inventory, vantage: Vantage, secret: Secret, roots: Path | None
) -> Administration:
    """Return the administration of the inventory's provider; no request is sent before its first method is called.

    Args:
        inventory: it has the section [identity].
        vantage: from where; requests go to the provider's public name.
        secret: the credential `identity-admin`.
        roots: PEM file of the authorities to trust; None: this machine's.

    Raises:
        ValueError: the inventory has no [identity].

    """
    # Here, so that each product's module can take `Person` from this one.
    from clusterspec.provisioning.identity.authentik import Authentik  # noqa: PLC0415
    from clusterspec.provisioning.identity.keycloak import Keycloak  # noqa: PLC0415

    identity = inventory.identity
    if identity is None:
        raise ValueError("this inventory has no [identity]")
    base = origin(identity)
    if identity.kind == "authentik":
        return Authentik(vantage, base, secret, roots)
    return Keycloak(vantage, base, realm_of(identity), identity.administrator, secret, roots)


@dataclass(frozen=True, slots=True)
class Server:
    """A provider as a vantage point reaches it. base: without a path. roots: PEM; None: this machine's."""

    vantage: Vantage
    base: str
    roots: Path | None

    def send(self, method: str, path: str, headers: Mapping[str, str], body: bytes | None) -> Response:
        """Return the response, with any status. Raises ConnectionError if there is none, as `unanswered`."""
        try:
            reply = http.request(
                self.vantage,
                method,
                self.base + path,
                verify=self.roots or True,
                headers=headers,
                body=body,
                timeout=SECONDS,
            )
        except CannotObserve as error:
            raise ConnectionError(str(error)) from None
        if isinstance(reply, NetworkFailure):
            raise unanswered(self.base, self.vantage, reply)
        return reply


def unanswered(base: str, vantage: Vantage, failure: NetworkFailure) -> ConnectionError:
    """Return the error of a request without a response; ConnectionResetError if its open connection was closed."""
    kind = ConnectionResetError if isinstance(failure, Reset | Truncated) else ConnectionError
    return kind(f"{base} from {vantage.name}: {failure}")


def origin(identity: Identity) -> str:
    """Return the provider's public address, without a path: "https://auth.example.org"."""
    parts = urlsplit(identity.issuer)
    return f"{parts.scheme}://{parts.netloc}"


def realm_of(identity: Identity) -> str:
    """Return the realm of a Keycloak: the last part of its issuer."""
    return identity.issuer.rstrip("/").rpartition("/")[2]
