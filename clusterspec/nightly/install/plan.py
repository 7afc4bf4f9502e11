"""The settings of `clusterspec nightly install`, and their validation.

Before scheduling anything, the installer starts a trial run. That run tests the cluster connection and the reporting
channels (such as notifications), and sends a first heartbeat to the monitoring service.
"""

import re
import zoneinfo
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import time
from pathlib import Path

from clusterspec.core import suites
from clusterspec.nightly import feature_monitors, heartbeat, schedules, session
from clusterspec.nightly.profiles import FREQUENT_PROFILES, PROFILES
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.nightly import Nightly
from clusterspec.target.inventory.problem import UserError

FIRST_HEARTBEAT_FLAG = "--first-heartbeat"
"""The option that makes the installed command test the cluster and channels without running scenarios."""
STATE_DIR = Path("/var/lib/clusterspec-nightly")
_KILL_DELAY_SECONDS = 2 * 3600


class NoHeartbeat(UserError):
    """The first heartbeat did not arrive, so no nightly run was scheduled."""


@dataclass(frozen=True, slots=True)
class InstallPlan:
    """The schedule and options of an inventory's nightly runs.

    Attributes:
        name: The instance name of the nightly run's systemd units, and the name of its folders.
        profile: The name of the set of scenarios to run.
        confirmed: The cluster name that the user passed to `--confirm-target` to allow disruption.
        at: The daily start time.
        zone: The time zone of `at`; by default, the scheduler's time zone.
        within: How many seconds to wait for the first heartbeat.
        suite: The folder of the user's own scenarios.
        context: The kubeconfig context, if the inventory file does not name it.
        every: The interval between runs in minutes. If set, `at` is ignored.
        schedule: The name of a schedule of selected scenarios, or "" for runs of the whole profile.
        selectors: The ids, features or categories that the schedule selects.

    """

    inventory: ParsedInventory
    file: Path
    name: str
    profile: str = "conformance"
    confirmed: str | None = None
    at: time = time(1)
    zone: str | None = None
    within: float = 600.0
    suite: Path | None = None
    context: str | None = None
    every: int | None = None
    schedule: str = ""
    selectors: tuple[str, ...] = ()

    @property
    def _settings(self) -> Nightly:
        """The part of `[nightly]` that applies to these runs."""
        if self.schedule:
            return schedules.restrict_inventory(self.inventory, self.schedule, self.every).nightly
        return self.inventory.nightly

    @property
    def options(self) -> tuple[str, ...]:
        """The command-line options of each run, other than the inventory and the run folder."""
        return (
            f"--profile={self.profile}",
            *([f"--confirm-target={self.confirmed}"] if self.confirmed else []),
            *(f"--scenario={selector}" for selector in self.selectors),
            *([f"--name={self.schedule}"] if self.schedule else []),
            *([f"--every={self.every}m"] if self.every else []),
        )

    @property
    def pins(self) -> Path:
        """The path of the pins file."""
        return self.file.with_suffix(".pins")

    @property
    def longest(self) -> int:
        """The number of seconds after which the scheduler kills a run that has overrun its own deadline."""
        # Kill a schedule's run sooner, because a stuck run blocks the following ones.
        delay = 2 * session.GRACE_SECONDS if self.schedule else _KILL_DELAY_SECONDS
        return round(self._settings.deadline + delay)

    @property
    def advice(self) -> str:
        """The recommended settings for the heartbeat monitor and the per-feature monitors."""
        settings = self._settings
        lines = [*self._advise_on_features()]
        if settings.heartbeat:
            lines.append(heartbeat.recommend_settings(settings.heartbeat, settings.deadline, self.every))
        elif not self.schedule:
            lines.append("Without [nightly.heartbeat], no message tells you when the nightly runs stop.")
        elif not lines:
            lines.append(
                "Without a monitor in [nightly.features], no message tells you when these runs stop."
            )
        return "\n".join(lines)

    def _advise_on_features(self) -> Iterator[str]:
        searched = schedules.list_suites(self.inventory, self.file, self.suite)
        monitors = feature_monitors.select_monitors(self.inventory, self.schedule) if self.schedule else {}
        for feature, monitor in monitors.items():
            selected = [
                any(suites.matches_selector(selector, name) for selector in self.selectors)
                for name in feature_monitors.list_scenarios(self.inventory, feature, searched)
            ]
            if all(selected):
                yield f"{feature}: {heartbeat.recommend_settings(monitor, self._settings.deadline, self.every)}"
                if not monitor.schedule:
                    yield f'{feature}: Set schedule = "{self.schedule}", or nightly runs report to it too.'
            elif any(selected):
                yield f"{feature}: Only a part is selected, so these runs report its failures, but no success."

    @property
    def proof(self) -> str:
        """The output line with which the trial run confirms that reporting works."""
        channel = self._settings.channels[0]
        # Most per-feature monitors cannot be tested without reporting a result.
        return f"{'saved runs' if channel == 'features' else channel}: works"

    def variables(self, *, needed: bool) -> list[str]:
        """Return the names of environment variables that hold credentials.

        If `needed` is true, return the variables for the kubeconfig and the reporting channels, which every run
        requires. Otherwise return the variables of all other credentials.
        """
        inventory = self.inventory
        required_credentials = {*self._settings.credentials.values(), inventory.cluster.kubeconfig}
        variables = {
            credential.environment
            for name, credential in inventory.credentials.items()
            if credential.environment and (name in required_credentials) == needed
        }
        return sorted(variables)

    def check(self) -> None:
        """Raise ``UserError`` for the first setting that is invalid or would make the runs useless."""
        cluster, settings = self.inventory.cluster, self._settings
        if self.schedule and not settings.channels:
            raise UserError(
                f"{self.file} has no channel for selected scenarios, which use neither the heartbeat nor issues",
                "add [nightly.features], or notifications or metrics to [nightly]: docs/nightly.md",
            )
        if not settings.channels:
            raise UserError(
                f"{self.file} has no heartbeat and no other channel, so nobody would be notified of the results",
                "add [nightly.heartbeat], or notifications to [nightly]: docs/nightly.md",
            )
        if self.profile not in PROFILES:
            raise UserError(f"there is no profile {self.profile!r}", f"choose one of {', '.join(PROFILES)}")
        if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,62}", self.name):
            raise UserError(
                f"{self.name!r} is not a valid unit name", "use only letters, digits and hyphens in --name"
            )
        if self.zone and self.zone not in zoneinfo.available_timezones():
            raise UserError(
                f"there is no time zone {self.zone!r}", "use an IANA time zone such as Europe/Berlin"
            )
        self._check_selection()
        if self.every and settings.plant_faults:
            raise UserError(
                "with --every, each run would inject a fault", "remove nightly.plant_faults, or --every"
            )
        disrupts = self.profile == "all" or settings.plant_faults
        if cluster.provider != "lab" and (disrupts or self.confirmed) and self.confirmed != cluster.name:
            raise UserError(
                f"nightly runs may disrupt {cluster.name} only if you confirm its name",
                "to disrupt nothing, use `--profile conformance` without nightly.plant_faults\n"
                f"  or: add --confirm-target={cluster.name}",
            )

    def _check_selection(self) -> None:
        if self.schedule and self.inventory.cluster.provider == "lab":
            raise UserError(
                "each run of --scenario would build a lab", "use the inventory of a running cluster"
            )
        searched = schedules.list_suites(self.inventory, self.file, self.suite)
        names = {
            **{f"nightly.features.{name}": name for name in self._settings.features},
            **{f"--scenario={selector}": selector for selector in self.selectors},
        }
        for source, name in names.items():
            if not feature_monitors.list_scenarios(self.inventory, name, searched):
                raise UserError(
                    f"{source}: no scenario, feature or category has this name",
                    "use a scenario's id, or a path below features/ without .feature",
                )
        built_in = [suite for suite in searched if not suite.own]
        has_built_in = schedules.find_features(self.selectors, built_in) if self.schedule else built_in
        if self.every and self.profile not in FREQUENT_PROFILES and (has_built_in or self.profile == "all"):
            raise UserError(
                f"the profile {self.profile} makes too many changes to the cluster to run several times a day",
                "add --profile=readonly, select only your own scenarios with --scenario, or leave out --every",
            )
