"""Types of the fixtures for etcd and Vault restore tests, which the code calls drills.

A restore test takes a snapshot and restores it into a temporary server in a separate pod.
"""

from typing import Protocol

from clusterspec.probes.cluster.backups import Snapshot
from clusterspec.probes.secret_stores.vault import VaultClient
from clusterspec.probes.vantage import Vantage


class SnapshotRestoreTest(Protocol):
    """Takes snapshots of etcd or Vault, and runs a temporary pod that can read them."""

    namespace: str

    def take(self) -> str:
        """Run the platform's snapshot job now; return the name of the Job."""
        ...

    def begin(self) -> str:
        """Start a pod that has the snapshots; return the name of its Job."""
        ...

    def place(self, job: str) -> Vantage | None:
        """Return a handle for running commands in the Job's pod, or None if the pod is not running yet."""
        ...


class EtcdRestoreTest(SnapshotRestoreTest, Protocol):
    """Restores a snapshot into a temporary etcd server."""

    def restore(self, place: Vantage, snapshot: Snapshot) -> None:
        """Restore the snapshot into a new etcd server in the pod `place`."""
        ...


class VaultRestoreTest(SnapshotRestoreTest, Protocol):
    """Restores a snapshot into a temporary Vault server."""

    def client(self, job: str, *, anonymous: bool = False) -> VaultClient:
        """Return a client of the new server, with the administrator's token or without a token."""
        ...

    def restore(self, job: str, place: Vantage, snapshot: Snapshot) -> None:
        """Restore the snapshot into the Vault server that the Job runs in the pod `place`."""
        ...
