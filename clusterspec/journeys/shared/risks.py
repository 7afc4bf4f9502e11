"""Types of the fixtures used by the steps in `steps/risks`, which look for causes of future failures."""

from collections.abc import Callable
from typing import Protocol

from clusterspec.probes.capacity.levels import Expiry
from clusterspec.probes.secret_stores.vault_reader import VaultReader
from clusterspec.probes.settings.recorded import Settings


class AdminApis(Protocol):
    """Reads Vault, the identity provider and the applications through their admin APIs."""

    def vault(self) -> VaultReader:
        """Return a client for reading Vault's configuration."""
        ...

    def settings(self, source: str) -> Settings:
        """Return the current settings of a source, such as "Vault", for drift detection."""
        ...

    def ends(self, source: str) -> list[Expiry]:
        """Return the expiry dates of the credentials in Vault, the identity provider or the applications."""
        ...

    def enrollments(self) -> list[str]:
        """Return the slugs of authentik's enrollment (sign-up) flows."""
        ...

    def password_of(self, application: str, account: str) -> str:
        """Return the inventory's password for an application account, or "" if it is unavailable."""
        ...

    def password_at_provider(self, account: str) -> str:
        """Return the inventory's password for an identity provider account, or "" if it is unavailable."""
        ...


class ScenarioStateStore(Protocol):
    """Stores a dictionary for each scenario between test runs."""

    def __call__[T](self, kind: type[T], update: Callable[[dict[str, T]], dict[str, T]]) -> dict[str, T]:
        """Pass the stored dictionary to `update`, then save and return the result. `kind` is the type of its values."""
        ...
