"""The resources that a rebuild operates on, and its preflight checks."""

import contextlib
import shutil
from collections.abc import Callable, Generator, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from functools import partial
from pathlib import Path

from clusterspec.bootstrap.rebuild import live, shell, states
from clusterspec.bootstrap.rebuild.checkout import Checkout
from clusterspec.bootstrap.rebuild.cluster_guard import ClusterGuard
from clusterspec.bootstrap.rebuild.gate import DeletionRules
from clusterspec.bootstrap.rebuild.states import Layer
from clusterspec.bootstrap.rebuild.tool import TerraformCli, build_environment
from clusterspec.check.health.snapshots.secret_detail import SecretDetail
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target import rebuild_journal as journal
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.rebuild import Rebuild
from clusterspec.target.rebuild_journal import Journal

_MIN_FREE_BYTES = 2**30
"""Minimum free bytes. If Terraform cannot save its state, it loses track of the resources that it created."""
_ERRORED_STATE_FILE = "errored.tfstate"


@dataclass(frozen=True, slots=True)
class RebuildContext:
    """The inventory's `[rebuild]` settings, resolved to local layers, tools and the checkout.

    `by_pytest` says whether pytest has started the rebuild, which decides the command that error messages suggest.
    """

    inventory: ParsedInventory
    rebuild: Rebuild
    layers: tuple[Layer, ...]
    tool: TerraformCli
    checkout: Checkout
    secrets: SecretDetail = "referenced"
    by_pytest: bool = False

    @classmethod
    def of(cls, inventory: ParsedInventory, secrets: SecretDetail = "referenced") -> RebuildContext:
        """Resolve the inventory's rebuild settings without contacting any server. Raises UserError."""
        rebuild = inventory.rebuild
        if rebuild is None:
            raise UserError(
                "the inventory has no [rebuild]", "add the section; see docs/bootstrap/rebuild.md"
            )
        variables = shell.load_environment(rebuild)
        if rebuild.destroy:  # Terraform is never run, and need not exist
            tool = TerraformCli(Path(rebuild.binary), build_environment(variables), streams=False)
        else:
            tool = TerraformCli.find(rebuild.binary, variables)
        checkout = Checkout(rebuild.root.resolve(), tool.environment)
        return cls(inventory, rebuild, states.resolve(rebuild), tool, checkout, secrets)

    @property
    def name(self) -> str:
        """The cluster's name."""
        return self.inventory.cluster.name

    @property
    def ephemeral_layers(self) -> tuple[Layer, ...]:
        """The ephemeral layers, in the order in which they are destroyed."""
        return tuple(layer for layer in reversed(self.layers) if layer.spec.lifecycle == "ephemeral")

    @property
    def kept(self) -> tuple[Layer, ...]:
        """The persistent layers. No command ever runs in their folders, except by the user's procedure."""
        return tuple(layer for layer in self.layers if layer.spec.lifecycle == "persistent")

    @property
    def by_commands(self) -> bool:
        """Whether the user's own destroy command is used instead of Terraform layers."""
        return bool(self.rebuild.destroy)

    @property
    def is_destroyed(self) -> bool:
        """Whether the states show that there is no cluster. A cluster that does not respond may still exist."""
        return states.are_destroyed(self.layers)

    def guard(self, record: Journal | None = None) -> ClusterGuard:
        """Return the guard that keeps the user's commands away from other clusters.

        `record` is the rebuild's journal, or None while the rebuild is only being planned.
        """
        return ClusterGuard(
            self.inventory,
            self.tool.environment,
            self.checkout.root,
            record,
            record is None and self.is_destroyed,
        )

    @contextlib.contextmanager
    def guard_tool(self, record: Journal | None = None) -> Generator[TerraformCli]:
        """Yield Terraform for one plan or apply, both of which can run the user's programs. Raises WrongCluster."""
        with self.guard(record).protect() as variables:
            yield replace(self.tool, environment=variables)

    def rules(self, layer: Layer) -> DeletionRules:
        """Return the rules for this layer's destroy plan."""
        return DeletionRules(
            layer.spec,
            self.rebuild.protected,
            states.list_persistent_objects(self.layers),
            self.rebuild.machines,
        )

    def require_idle(self) -> None:
        """Raise UserError if a tool still works on a layer, or could not save its state."""
        for layer in self.ephemeral_layers:
            if layer.is_locked():
                raise UserError(
                    f"another process holds the lock of the state of {layer.name}",
                    "wait until that process has finished; do not kill it, and do not unlock the state by force",
                )
            if (layer.folder / _ERRORED_STATE_FILE).exists():
                raise UserError(
                    f"{layer.folder / _ERRORED_STATE_FILE} has a state that could not be saved",
                    (
                        f"run `{self.tool.program.name} state push {_ERRORED_STATE_FILE}` in "
                        f"{layer.folder}, and remove the file"
                    ),
                )

    def verify_persistent_layers(
        self, before: dict[str, dict[str, object]] | None = None
    ) -> dict[str, dict[str, object]]:
        """Return the fingerprints of the persistent layers.

        Raises:
            UserError: a layer is empty, so the procedure would recreate it, or a layer differs from `before`.

        """
        fingerprints: dict[str, dict[str, object]] = {}
        for layer in self.kept:
            state = layer.state()
            if state.empty:
                raise UserError(
                    f"the state of the persistent layer {layer.name} has no resources",
                    f"restore {layer.state_file} from a backup: the procedure would recreate the layer",
                )
            if before is not None and (changes := state.changes(before[layer.name])):
                raise UserError(
                    f"the persistent layer {layer.name} has changed during the rebuild: {', '.join(changes)}",
                    f"compare {layer.state_file} with its backup; the rebuild has stopped",
                )
            fingerprints[layer.name] = state.recorded()
        return fingerprints


def run_preflight(site: RebuildContext, confirmed: str | None) -> str:
    """Return the cluster's identity, or raise UserError with every reason not to destroy it."""
    identity = live.require_confirmed_identity(site.inventory, confirmed)
    site.guard().check()
    _raise_all([*_find_risks(site), *_find_blockers(site)])
    return identity


def run_build_preflight(site: RebuildContext) -> None:
    """Raise UserError with every reason not to build a cluster whose ephemeral layers are empty."""
    site.guard().check()
    _raise_all([*_find_blockers(site)])


def _raise_all(reasons: Sequence[UserError]) -> None:
    if reasons:
        first, *others = reasons
        more = "".join(f"\n{other}" for other in others)
        raise UserError(first.says, f"{first.change}{more}")


def _find_blockers(site: RebuildContext) -> Iterator[UserError]:
    log = journal.create_journals_dir(site.name) / "check.log"
    run_user_check = partial(_run_check, site, log)
    # Check the checkout last, because the user's check command may run a formatter that changes files.
    checks: tuple[Callable[[], object], ...] = (
        site.require_idle,
        site.verify_persistent_layers,
        run_user_check,
        site.checkout.require_pushed_commit,
    )
    for check in checks:
        try:
            check()
        except UserError as problem:
            yield problem
    for directory in (site.rebuild.root, log.parent):
        if shutil.disk_usage(directory).free < _MIN_FREE_BYTES:
            yield UserError(
                f"less than 1 GiB is free at {directory}",
                "free up disk space: states and plans are written there",
            )


def _run_check(site: RebuildContext, log: Path) -> None:
    with site.guard().protect(site.rebuild.check) as variables:
        shell.check(site.rebuild, variables, log)


def _find_risks(site: RebuildContext) -> Iterator[UserError]:
    if outdated_restore_test := live.check_restore_test_age(site.rebuild):
        yield outdated_restore_test
    rebuild_times = [
        datetime.fromisoformat(rebuild_journal.entries[-1]["at"])
        for rebuild_journal in Journal.all(site.name)
        if rebuild_journal.begun("procedure")
    ]
    try:
        yield from live.find_risks(site.inventory, site.rebuild, rebuild_times)
    except CannotObserve as error:
        yield UserError(
            str(error), "restore read access to the Kubernetes API, so that the backups can be checked"
        )
