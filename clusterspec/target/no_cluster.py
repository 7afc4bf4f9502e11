"""The target of scenarios that only use an application: it has the inventory and its vantage points, but no cluster."""

from pathlib import Path
from typing import NoReturn

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target import vantages
from clusterspec.target.inventory import ParsedInventory, StrictInventory
from clusterspec.target.inventory.parts import Tables
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.target import Target

NO_CLUSTER = 'the inventory has no cluster (cluster.provider is "none")'
ADVICE = "to test a cluster, run `clusterspec init` in another folder"


class ClusterlessTarget(Target):
    """A target without a cluster. `reason` says why there is none."""

    reason: str

    @classmethod
    def of(cls, inventory: ParsedInventory, reason: str = NO_CLUSTER) -> ClusterlessTarget:
        """Return the target for an inventory. No connection is made."""
        target = cls(
            name=inventory.cluster.name,
            provider="none",
            inventory=StrictInventory.of(inventory),
            kubeconfig=Path(),
            # The journal of pending clean-ups is stored under the identity.
            identity=inventory.cluster.identity or f"application-{inventory.cluster.name}",
            vantages=Tables("vantages", vantages.open_with_internet_fallback(inventory)),
        )
        object.__setattr__(target, "reason", reason)
        return target

    @property
    def kubeconfig(self) -> Path:
        """Raise CannotObserve. With any path, kubectl could fall back to another cluster."""
        raise CannotObserve("the cluster", vantages.DISPLAY_NAMES["workstation"], self.reason)

    @kubeconfig.setter
    def kubeconfig(self, _path: Path) -> None:  # pyright: ignore[reportIncompatibleVariableOverride]
        pass

    def __repr__(self) -> str:
        return f"ClusterlessTarget({self.name!r})"


class NoClusterProvider:
    """The provider of an inventory that describes only applications. Commands that need a cluster are refused."""

    capabilities = frozenset[str]()

    def __init__(self, inventory: ParsedInventory, _options: object = None) -> None:
        self.inventory = inventory

    def check(self) -> NoReturn:
        """Raise UserError."""
        raise UserError(NO_CLUSTER, ADVICE)

    attach = build = destroy = check
