"""The provider that destroys and rebuilds a user's cluster (`--target=terraform`)."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from clusterspec.bootstrap.rebuild import agreement, run, start, states
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.target import credentials, rebuild_journal
from clusterspec.target.consent import Consent
from clusterspec.target.existing import ExistingProvider
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.kubeconfig import Kubeconfig
from clusterspec.target.provider import LeftoverResources, ProviderOptions
from clusterspec.target.target import Target


@dataclass(frozen=True, slots=True)
class BuildItem:
    """A phase of the build, or a Terraform resource that the build planned to change.

    `name` is the phase's name or the resource's address. `needs` lists the phases before a phase.
    """

    name: str
    needs: Sequence[str] = ()


class RebuildProvider(ExistingProvider):
    """Attaches like `ExistingProvider`, and destroys the cluster only if the options confirm it."""

    def __init__(self, inventory: ParsedInventory, options: ProviderOptions) -> None:
        super().__init__(inventory, options)
        self._options = options
        self._consent = options.rebuild or Consent(None)
        self._built_units: list[BuildItem] = []
        self.has_settled = False
        """Whether the last build has left a working cluster, even if one of its phases has failed."""
        self.warnings: Sequence[str] = ()

    @property
    def inventory(self) -> ParsedInventory:
        """The inventory with the identity of the newest rebuild, which another process may have made just now."""
        cluster = replace(
            self._described.cluster, identity=agreement.resolve_current_identity(self._described)
        )
        return replace(self._described, cluster=cluster)

    @property
    def capabilities(self) -> frozenset[str]:
        """The capabilities of an existing cluster, plus rebuilding."""
        repeatable = self._described.rebuild is not None and self._described.rebuild.repeatable
        return super().capabilities | {"rebuild", *(["second-bootstrap"] if repeatable else [])}

    def _find_context(self) -> Kubeconfig:
        return credentials.load_kube_context(
            self.inventory, server=rebuild_journal.read_last_server_url(self._described.cluster.name)
        )

    def generation(self) -> str:
        """The identity of the cluster; "" while it is destroyed."""
        return (
            ""
            if rebuild_journal.find_unconverged(self._described.cluster.name)
            else self.inventory.cluster.identity or ""
        )

    def check(self) -> None:
        """Check that a rebuild may begin or continue. Raises UserError, which lists any unconfirmed plan."""
        consent, options = self._get_starting_consent(), self._options
        if consent.resume:
            start.report_lost_procedure(self._described, consent)
        with start.rebuild(self._described, consent, options.listener, obstacles=options.obstacles):
            pass

    def _get_starting_consent(self) -> Consent:
        return replace(self._consent, resume=start.is_resumable(self._described, self._consent.plan))

    def destroy(self) -> None:
        """Destroy the ephemeral layers by the plans that the user agreed to, or finish an interrupted destroy."""
        with start.rebuild(
            self._described, self._get_starting_consent(), self._options.listener
        ) as rebuild_run:
            rebuild_run.build = self._options.build
            rebuild_run.run_phases(rebuild_run.destruction)

    def end_rebuild(self) -> Target:
        """After `destroy`, run the user's bootstrap command (`rebuild.procedure`); verify and return the cluster."""
        with start.rebuild(
            self._described, replace(self._consent, resume=True), self._options.listener
        ) as rebuild_run:
            self._construct(rebuild_run, after=rebuild_run.destruction)
        return self.attach()

    def build(self) -> Target:
        """Bootstrap the rebuilt cluster a second time. A failed rebuild is only continued by the user."""
        if interrupted := rebuild_journal.find_unconverged(self._described.cluster.name):
            raise UserError(
                f"the rebuild in {interrupted.folder} is not complete", "run the same command again"
            )
        with start.repeat_procedure(self._described, self._consent, self._options.listener) as rebuild_run:
            self._construct(rebuild_run)
        return self.attach()

    def _construct(self, rebuild_run: run.RebuildRun, after: Sequence[run.Phase] = ()) -> None:
        # With `thorough`, the remaining phases run after a failure that leaves the cluster running.
        rebuild_run.build, rebuild_run.thorough = self._options.build, True
        names = [phase.name for phase in rebuild_run.construction if not rebuild_run.journal.done(phase.name)]
        self._built_units = [BuildItem(name, names[:number]) for number, name in enumerate(names)]
        try:
            rebuild_run.run_phases(rebuild_run.construction, after=after)
        finally:
            self._built_units += [BuildItem(address) for address in sorted(rebuild_run.planned)]
            self.has_settled, self.warnings = (
                rebuild_run.journal.done("services"),
                rebuild_run.journal.warnings,
            )

    def units(self) -> Sequence[BuildItem]:
        """Return the phases and resources of this provider's last build."""
        return self._built_units

    def persistent_layers(self) -> dict[str, str]:
        """The fingerprint of the state of each persistent layer."""
        rebuild = self._described.rebuild
        layers = (
            layer
            for layer in (states.resolve(rebuild) if rebuild else ())
            if layer.spec.lifecycle == "persistent"
        )
        return {layer.name: layer.state().digest[:16] for layer in layers}

    def residue(self) -> LeftoverResources:
        """Return the resources that remain of the ephemeral layers."""
        return LeftoverResources(run.list_leftovers(RebuildContext.of(self.inventory)))
