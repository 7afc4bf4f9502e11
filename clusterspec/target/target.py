"""The connection details and controls of a running cluster."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import StrictInventory


class PowerControl(Protocol):
    """Switches machines off without a shutdown, as a power cut does.

    Every method takes the name of a host and is idempotent.
    """

    def off(self, node: str) -> None:
        """Cut the power of a host."""
        ...

    def on(self, node: str) -> None:
        """Restore the power; the host boots, and this does not wait for it."""
        ...

    def is_on(self, node: str) -> bool:
        """Return whether the host has power."""
        ...

    def hosts(self) -> tuple[str, ...]:
        """The names of the hosts that can be switched."""
        ...


class ProcessControl(Protocol):
    """Stops and pauses single services of a host. Every method is idempotent."""

    def pause(self, node: str, service: str) -> None:
        """Freeze the service: its sockets stay open, but nothing answers."""
        ...

    def resume(self, node: str, service: str) -> None:
        """Resume a paused service."""
        ...

    def stop(self, node: str, service: str) -> None:
        """Stop the service, and prevent its supervisor from restarting it."""
        ...

    def start(self, node: str, service: str) -> None:
        """Start the service under its supervisor."""
        ...


@dataclass(frozen=True, slots=True)
class Target:
    """A running cluster that scenarios are run against.

    Attributes:
        provider: "lab" only for the lab that this checkout manages. Any other cluster, including a
            lab that is accessed like a user's cluster, is "existing".
        kubeconfig: The path of the kubeconfig. For an existing cluster, this is an in-memory copy that always
            points to that cluster (`Kubeconfig.path`).
        identity: The UID that the kube-system namespace had when clusterspec connected to the cluster.
        vantages: The network locations from which requests can be sent, such as the workstation, keyed by their
            names in the inventory's ``[vantages]``.
        capabilities: The names of the operations that the test suite may perform on this cluster.
        power: Switches hosts off and on. Set only with the "power" capability.
        processes: Stops and pauses host services. Set only with the "processes" capability.

    """

    name: str
    provider: str
    inventory: StrictInventory
    kubeconfig: Path
    identity: str
    vantages: Mapping[str, Vantage]
    capabilities: frozenset[str] = frozenset()
    power: PowerControl | None = None
    processes: ProcessControl | None = None
