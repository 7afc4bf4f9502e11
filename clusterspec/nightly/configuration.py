"""The configuration of a nightly run, and the checks that decide whether it may start."""

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NoReturn

from clusterspec.core import suites
from clusterspec.core.state import locks
from clusterspec.nightly.preflight import checks
from clusterspec.nightly.preflight.specification import ScenarioCollector
from clusterspec.nightly.profiles import PROFILES
from clusterspec.target.consent import OPTION, require_consent
from clusterspec.target.credentials import apply_kubeconfig_overrides, load_kube_context, load_secret_value
from clusterspec.target.existing import WrongCluster
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import Provider
from clusterspec.target.secret import Secret


class Refused(Exception):
    """The nightly run must not start. The message says why."""


@dataclass(frozen=True, slots=True)
class Shard:
    """One process of a nightly run that is split across several processes.

    Attributes:
        number: The index of this process. Shard 0 merges the results, and the other shards run scenarios.
        of: The number of shards that run scenarios.
        night: The unique name of the nightly run, which all of its processes share.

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
        file: The file from which the inventory was loaded.
        profile: The name of the profile that selects the scenarios, such as "conformance".
        out: The folder of saved runs.
        provider: The object that builds the lab or connects to the existing cluster.
        confirmed: The cluster name that the user passed to `--confirm-target` to allow disruption.
        suite: The folder of the user's own scenarios, if it is not next to the inventory.
        own_pins: The automatically created file of expected results (pins file), if the user provides none.
        implicit_context: Whether the kubeconfig context was not chosen by the user. If so, only read-only
            scenarios run.
        schedule: The name of a schedule of selected scenarios, or "" for a run of the whole profile.
        selectors: The ids, features or categories that the schedule selects.
        every: The interval between runs in minutes, if there are several a day.
        login_state: The folder in which frequent runs record refused credentials.

    """

    inventory: ParsedInventory
    file: Path
    profile: str
    out: Path
    root: Path
    provider: Provider
    confirmed: str | None = None
    shard: Shard | None = None
    suite: Path | None = None
    own_pins: Path | None = None
    implicit_context: bool = False
    schedule: str = ""
    selectors: tuple[str, ...] = ()
    every: int | None = None
    login_state: Path | None = None

    @property
    def folder(self) -> Path:
        """The working directory for pytest. A user's suite takes precedence, as its test ids are relative."""
        return self.suite or suites.find_inventory_suite(self.file) or self.root

    @property
    def is_lab(self) -> bool:
        """Whether the cluster is a lab that is built for this run."""
        return self.inventory.cluster.provider == "lab"

    @property
    def plants(self) -> bool:
        """Whether the run may inject a fault to verify that the scenarios detect it."""
        return (self.is_lab and not self.schedule) or self.inventory.nightly.plant_faults

    @property
    def memory(self) -> Path:
        """The nightly state file for this inventory and profile."""
        return self.out / "nights" / f"{self.file.stem}-{self.profile}.json"

    def read_credential(self, name: str) -> Secret:
        """Read the named secret from ``[credentials]``. Raises ``UserError``."""
        return load_secret_value(self.inventory, name, _reject_cluster_secret)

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
            *([f"--login-backoff={self.login_state}"] if self.login_state else []),
            # Keep the lab, so that the fault is injected into the same lab that just passed.
            *(["--keep"] if self.is_lab else []),
        ]

    def build_restore_test_options(self, night: str) -> tuple[str, ...]:
        """Return the options that select the restore tests due in the nightly run named ``night``."""
        return f"--drill-turn={night}", f"--drill-memory={self.out}"

    def hold_lock(self) -> contextlib.AbstractContextManager[None]:
        """Hold the lock of this inventory. Raises ``Refused`` if another run holds it."""
        file = self.out / "nights" / f"{self.file.stem}.lock"
        return locks.lock_exclusively(
            file, busy=Refused(f"Another run of {self.file} is in progress: it holds the lock {file}.")
        )

    def preflight(self) -> tuple[str, ...]:
        """Call ``admit``, then test the scenarios' prerequisites. Return the problems, or raise like ``admit``."""
        is_skipped = self.inventory.cluster.provider != "existing" or self.schedule
        return self.admit() or (() if is_skipped else tuple(self._find_missing_prerequisites()))

    def admit(self) -> tuple[str, ...]:
        """Check the cluster's identity and the consent to disrupt it. Return the error if the cluster is unreachable.

        Raises:
            Refused: the cluster is the wrong one, or confirmation is missing.
            UserError: the lab cannot be built here.

        """
        if self.is_lab:
            self.provider.check()
        if self.inventory.cluster.provider != "existing":
            return ()
        try:
            target = self.provider.attach()
        except WrongCluster as error:
            raise Refused(error.says) from error
        except UserError as problem:
            # Do not refuse to start: the run must report that the cluster is unreachable.
            return (problem.says,)
        if self.profile == "all" or self.plants:
            try:
                require_consent(target, self.confirmed)
            except UserError as problem:
                read_only_hint = (
                    "to disrupt nothing, use `--profile conformance` without nightly.plant_faults"
                )
                raise Refused(f"{problem.says}: {read_only_hint}; or {problem.change}") from problem
        return ()

    def _find_missing_prerequisites(self) -> Iterator[str]:
        collector = ScenarioCollector(self.inventory, self.file, *PROFILES[self.profile])
        results = checks.run(self.inventory)
        specification = collector.result()
        for result in results:
            if result.wrong and result.check.find_blocked_scenarios(specification):
                state = "could not be checked" if result.is_unknown else "is missing"
                yield f"{result.check.name} {state}: {result.wrong}."


def with_fixed_context(inventory: ParsedInventory, context: str | None = None) -> ParsedInventory:
    """Return the inventory with an explicit kubeconfig context: `context`, or else the current context.

    A later `kubectl config use-context` then cannot affect the run. Raises ``UserError`` if neither the inventory nor
    the user has a kubeconfig.
    """
    cluster = inventory.cluster
    if context or cluster.context or cluster.provider != "existing":
        return apply_kubeconfig_overrides(inventory, context=context)
    if cluster.kubeconfig is None:
        context = load_kube_context(inventory).context
    elif not cluster.identity:  # with an identity, the run already refuses any other cluster
        with contextlib.suppress(UserError):  # the run reports it
            context = load_kube_context(inventory).context
    return apply_kubeconfig_overrides(inventory, context=context)


def _reject_cluster_secret(_namespace: str, name: str) -> NoReturn:
    raise UserError(
        f"the Secret {name} is in the cluster, which may be down",
        "read the credential from a file or an environment variable",
    )
