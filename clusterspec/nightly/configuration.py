"""The configuration of a nightly run, and the checks that decide whether it may start."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NoReturn

from clusterspec import suites
from clusterspec.inventory import Inventory
from clusterspec.inventory.problem import UserError
from clusterspec.nightly.profiles import PROFILES
from clusterspec.preflight import checks
from clusterspec.preflight.specification import ScenarioCollector
from clusterspec.provisioning.consent import OPTION, require_consent
from clusterspec.provisioning.credentials import access, apply_kubeconfig_overrides, secret
from clusterspec.provisioning.existing import WrongCluster
from clusterspec.provisioning.provider import Provider
from clusterspec.provisioning.secret import Secret
from clusterspec.state import locks


class Refused(Exception):
    """The nightly run must not start. The message says why."""


@dataclass(frozen=True, slots=True)
class Shard:
    """One process of a sharded run. Numbers 1 to ``of`` run scenarios, and number 0 merges the results.

    ``night`` is a name that is shared by all processes of one nightly run and is unique to it.
    """

    number: int
    of: int
    night: str

    def __str__(self) -> str:
        return f"Shard {self.number} of {self.of}"

    @property
    def others(self) -> tuple[Shard, ...]:
        """The shards that run scenarios."""
        return tuple(replace(self, number=number) for number in range(1, self.of + 1))


@dataclass(frozen=True, slots=True)
class NightlyConfig:
    """The configuration of one nightly run.

    Attributes:
        file: the inventory file.
        tier: the profile of scenarios.
        out: the folder of saved runs.
        root: the project's root folder.
        confirmed: the name of the cluster that may be disrupted.
        shard: this process's shard, if the run is sharded.
        suite: the user's own scenarios, if they are not next to the inventory.
        own_pins: the automatically created pins file, if the inventory has none.
        implicit_context: the user did not choose the context, so only read-only scenarios run.

    """

    inventory: Inventory
    file: Path
    tier: str
    out: Path
    root: Path
    provider: Provider
    confirmed: str | None = None
    shard: Shard | None = None
    suite: Path | None = None
    own_pins: Path | None = None
    implicit_context: bool = False

    @property
    def folder(self) -> Path:
        """Where pytest runs: the ids of the user's own scenarios are relative to their suite."""
        return self.suite or suites.find_inventory_suite(self.file) or self.root

    @property
    def is_lab(self) -> bool:
        """Whether the cluster is a lab that is built for this run."""
        return self.inventory.cluster.provider == "lab"

    @property
    def plants(self) -> bool:
        """Whether a fault may be injected."""
        return self.is_lab or self.inventory.nightly.plant_faults

    @property
    def memory(self) -> Path:
        """The nightly state file for this inventory and profile."""
        return self.out / "nights" / f"{self.file.stem}-{self.tier}.json"

    def read_credential(self, name: str) -> Secret:
        """Read the named secret from ``[credentials]``. Raises ``UserError``."""
        return secret(self.inventory, name, _reject_cluster_secret)

    def arguments(self, out: Path) -> list[str]:
        """Return the options shared by all pytest sessions of this nightly run."""
        return [
            f"--inventory={self.file}",
            f"--run-dir={out}",
            *([f"--context={context}"] if (context := self.inventory.cluster.context) else []),
            *(["--implicit-context"] if self.implicit_context else []),
            *([f"--suite={self.suite}"] if self.suite else []),
            *([f"--pin-file={self.own_pins}"] if self.own_pins else []),
            *([f"{OPTION}={self.confirmed}"] if self.confirmed else []),
            # Keep the lab, so that the fault is injected into the same lab that just passed.
            *(["--keep"] if self.is_lab else []),
        ]

    def build_restore_test_options(self, night: str) -> tuple[str, ...]:
        """Return the options that select the restore tests due in the nightly run named ``night``."""
        return f"--drill-turn={night}", f"--drill-memory={self.out}"

    def hold_lock(self) -> contextlib.AbstractContextManager[None]:
        """Hold the lock of this inventory. Raises ``Refused`` if another run holds it."""
        file = self.out / "nights" / f"{self.file.stem}.lock"
        return locks.exclusive(
            file, busy=Refused(f"Another run of {self.file} is in progress: it holds {file}.")
        )

    def preflight(self) -> tuple[str, ...]:
        """Test the run's prerequisites, and return a message for each missing one. Raises like ``admit``."""
        return self.admit() or (() if self.is_lab else tuple(self._find_missing_prerequisites()))

    def admit(self) -> tuple[str, ...]:
        """Check whether the run may start. Return the error if the cluster is unreachable.

        Raises:
            Refused: the cluster is the wrong one, or confirmation is missing.
            UserError: the lab cannot be built here.

        """
        if self.is_lab:
            self.provider.check()
            return ()
        try:
            target = self.provider.attach()
        except WrongCluster as error:
            raise Refused(error.says) from error
        except UserError as problem:
            # An unreachable cluster is a finding of the run.
            return (problem.says,)
        if self.tier == "all" or self.plants:
            try:
                require_consent(target, self.confirmed)
            except UserError as problem:
                raise Refused(f"{problem.says}: {problem.change}") from problem
        return ()

    def _find_missing_prerequisites(self) -> Iterator[str]:
        collector = ScenarioCollector(self.inventory, self.file, *PROFILES[self.tier])
        results = checks.run(self.inventory)
        specification = collector.result()
        for result in results:
            if result.wrong and result.check.find_blocked_scenarios(specification):
                yield f"{result.check.name} is missing: {result.wrong}."


def with_fixed_context(inventory: Inventory, context: str | None = None) -> Inventory:
    """Fix the inventory's context to the given or current one, so that switching it cannot affect a run.

    Raises ``UserError`` if neither the inventory nor the user has a kubeconfig.
    """
    cluster = inventory.cluster
    if context or cluster.context or cluster.provider == "lab":
        return apply_kubeconfig_overrides(inventory, context=context)
    if cluster.kubeconfig is None:
        context = access(inventory).context
    elif not cluster.identity:
        with contextlib.suppress(UserError):  # the run reports it
            context = access(inventory).context
    return apply_kubeconfig_overrides(inventory, context=context)


def _reject_cluster_secret(_namespace: str, name: str) -> NoReturn:
    raise UserError(f"the Secret {name} is in the cluster, which may be down", "use a file or a variable")
