"""Types of the fixtures for etcd and Vault restore tests."""

from __future__ import annotations

from typing import Protocol

from clusterspec.probes.cluster.backups import Snapshot
from clusterspec.probes.secret_stores.vault import VaultClient
from clusterspec.probes.vantage import Vantage


class Drill(Protocol):
    """Takes snapshots of a store, and runs a pod that has access to them."""

    namespace: str

    def take(self) -> str:
        """Run the platform's snapshot job now; return the name of the Job."""
        ...

    def begin(self) -> str:
        """Start a pod that has the snapshots; return the name of its Job."""
        ...

    def place(self, job: str) -> Vantage | None:
        """Return the vantage point in that pod; None until it runs."""
        ...


class EtcdDrill(Drill, Protocol):
    """Restores into a new etcd."""

    def restore(self, place: Vantage, snapshot: Snapshot) -> None: ...


class VaultDrill(Drill, Protocol):
    """Restores into a new Vault server."""

    def client(self, job: str, *, anonymous: bool = False) -> VaultClient:
        """Return a client of the new server, with the administrator's token or without a token."""
        ...

    def restore(self, job: str, place: Vantage, snapshot: Snapshot) -> None: ...
