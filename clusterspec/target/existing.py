"""The provider that attaches to a running cluster. It never builds or destroys one.

The inventory can record the cluster's identity so that the wrong cluster is never tested.
"""

from contextlib import suppress
from typing import NoReturn

from clusterspec.probes import deadlines
from clusterspec.probes.cluster.kubeapi import is_forbidden
from clusterspec.probes.cluster.labs import is_local_lab
from clusterspec.probes.kubernetes import Api, identity
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.target import credentials, kubeconfig, vantages
from clusterspec.target.inventory import ParsedInventory, StrictInventory
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.kubeconfig import Kubeconfig
from clusterspec.target.power import CommandPower
from clusterspec.target.provider import ProviderOptions
from clusterspec.target.target import Target


class WrongCluster(Refusal):
    """The kubeconfig leads to another cluster than the inventory describes."""


class ExistingProvider:
    """Connects to a cluster with the kubeconfig and the vantage points that the inventory declares."""

    def __init__(self, inventory: ParsedInventory, options: ProviderOptions | None = None) -> None:
        self._described = inventory
        self._verified_identity = options.identity if options else ""
        self._inherited_kubeconfig = options.kubeconfig if options else None

    @property
    def inventory(self) -> ParsedInventory:
        """The expected configuration of the cluster."""
        return self._described

    @property
    def capabilities(self) -> frozenset[str]:
        """The optional operations, such as power control, that the inventory allows. Loading has validated them."""
        return self.inventory.capabilities.granted()

    def check(self) -> None:
        """Check API access from the workstation, and the cluster's pinned identity and version. Raises UserError."""
        workstation = vantages.open_all(self.inventory)["workstation"]
        self._verify_cluster(self._find_context(), workstation)

    def attach(self) -> Target:
        """Return the target. The cluster is verified as in `check`, unless another process has already done so."""
        context, verified_identity = self._resolve_context()
        vantage_points = vantages.open_with_internet_fallback(self.inventory)
        cluster_id = verified_identity or self._verify_cluster(context, vantage_points["workstation"])
        deadlines.set_compensation(enabled=is_local_lab(cluster_id))
        return Target(
            name=self.inventory.cluster.name,
            provider="existing",
            inventory=StrictInventory.of(self.inventory),
            kubeconfig=context.path,
            identity=cluster_id,
            vantages=vantage_points,
            capabilities=self.capabilities,
            power=CommandPower.of(self.inventory) if self.inventory.capabilities.power else None,
        )

    def build(self) -> Target:
        """Raise UserError: an existing cluster is never built."""
        self._refuse("build")

    def destroy(self) -> None:
        """Raise UserError: an existing cluster is never destroyed."""
        self._refuse("destroy")

    def _find_context(self) -> Kubeconfig:
        return credentials.load_kube_context(self.inventory)

    def _resolve_context(self) -> tuple[Kubeconfig, str]:
        """Return the kubeconfig context, and its cluster identity if another process has verified it."""
        if self._inherited_kubeconfig is None:
            return self._find_context(), self._verified_identity
        with suppress(UserError):
            return kubeconfig.adopt_context(self._inherited_kubeconfig), self._verified_identity
        return self._find_context(), ""

    def _refuse(self, verb: str) -> NoReturn:
        raise UserError(
            f"{self.inventory.cluster.name} is an existing cluster, which the suite does not {verb}",
            f'deselect the scenarios that {verb} a cluster, or use an inventory with provider = "lab"',
        )

    def _verify_cluster(self, context: Kubeconfig, workstation: Vantage) -> str:
        """Return the cluster's identity after comparing it and the Kubernetes version with the inventory."""
        cluster = self.inventory.cluster
        expected_version = cluster.kubernetes_version
        try:
            api = Api(context.path, workstation)
            actual_identity = _read_identity(api, needed=bool(self._verified_identity or cluster.identity))
            version = _read_version(api)
        except CannotObserve as error:
            raise UserError(
                str(error),
                f"correct {context}, or make the API reachable from {workstation.name}",
            ) from error
        if self._verified_identity and actual_identity != self._verified_identity:
            raise WrongCluster(
                f"{context} leads to the cluster {actual_identity}, but this run began with {self._verified_identity}",
                "set cluster.context, and start the run again",
            )
        if cluster.identity is not None and actual_identity != cluster.identity:
            raise WrongCluster(
                f"{context} leads to the cluster {actual_identity}, but the inventory pins {cluster.identity}",
                "use the right kubeconfig and context; after a manual rebuild, update cluster.identity",
            )
        if expected_version is not None and version != expected_version:
            raise WrongCluster(
                f"{cluster.name} runs Kubernetes {version}, but the inventory says {expected_version}",
                "use the right kubeconfig; after an upgrade, update cluster.kubernetes_version",
            )
        return actual_identity


def _read_identity(api: Api, *, needed: bool) -> str:
    """Read the cluster identity. If access is forbidden and it is not needed, return "", which prevents disruptions."""
    try:
        return identity(api)
    except CannotObserve as error:
        if needed or not is_forbidden(error):
            raise
        return ""


def _read_version(api: Api) -> str:
    reply = api.get("the API server's version", "/version") or {}
    return str(reply.get("gitVersion", "unknown"))
