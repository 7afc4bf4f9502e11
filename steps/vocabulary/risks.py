"""Types of the fixtures shared by the steps in the Risks category."""

from __future__ import annotations

from collections.abc import Callable
from typing import Protocol, TypeVar

from clusterspec.probes.capacity.levels import Expiry
from clusterspec.probes.secret_stores.vault_reader import Reader
from clusterspec.probes.settings.recorded import Settings

T = TypeVar("T")


class Products(Protocol):
    """Vault, the identity provider and the applications, as their administrators read them."""

    def vault(self) -> Reader: ...
    def settings(self, source: str) -> Settings: ...
    def ends(self, source: str) -> list[Expiry]: ...
    def enrollments(self) -> list[str]: ...
    def password_of(self, application: str, account: str) -> str: ...
    def password_at_provider(self, account: str) -> str: ...


class Remembered(Protocol):
    """Passes what the scenario kept in earlier runs to `update`; keeps and returns the result."""

    def __call__(self, kind: type[T], update: Callable[[dict[str, T]], dict[str, T]]) -> dict[str, T]: ...
