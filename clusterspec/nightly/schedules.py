"""Configures schedules: frequent runs of selected scenarios (`--scenario`) in addition to the nightly run.

Each schedule has a name, and a subfolder of the saved runs with its own runs, lock and state file. Its results are
part of the cluster's one history.
"""

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path

from clusterspec.core import paths, suites
from clusterspec.core.suites import Suite
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.nightly.profiles import PROFILES
from clusterspec.reports.record import archive, store
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.nightly import Budgets
from clusterspec.target.inventory.problem import UserError

DEFAULT_NAME = "journeys"
LOGIN_STATE = Path("samples", "logins")
"""The subfolder of the saved runs in which `fixtures.refusals` records logins."""
_SCHEDULE_NAME = re.compile(r"[a-z0-9]([a-z0-9-]{0,28}[a-z0-9])?")
"""The length limit keeps the prefixed name within the 52 characters that a CronJob name may have."""
_RETAINED_RUNS = 10
"""The number of recent frequent runs that keep their evidence, and the same limit for runs with a regression."""
_MIN_DEADLINE_MINUTES = 15
"""The minimum deadline of a run. Failing steps wait for their timeouts, which can exceed the interval."""


def configure(
    config: NightlyConfig, selectors: Sequence[str], name: str | None, every: int | None
) -> NightlyConfig:
    """Apply `--scenario`, `--name` and `--every` (in minutes) to a run. Raises ``UserError``."""
    if selectors or every:
        # All runs of an inventory share this folder, so that no two of them use the same one-time code.
        config = replace(config, every=every, login_state=config.out / LOGIN_STATE)
    if not selectors:
        if name:
            raise UserError("--name needs --scenario", "select scenarios, or leave out --name")
        return config
    if config.shard:
        raise UserError("--scenario cannot be combined with --shard", "leave out --shard")
    name = check_name(name or DEFAULT_NAME)
    inventory = restrict_inventory(config.inventory, name, every)
    searched_suites = list_suites(inventory, config.file, config.suite, config.root)
    workers = min(inventory.nightly.workers, max(len(find_features(selectors, searched_suites)), 1))
    return replace(
        config,
        inventory=replace(inventory, nightly=replace(inventory.nightly, workers=workers)),
        out=get_folder(config.out, name),
        schedule=name,
        selectors=tuple(selectors),
    )


def get_folder(out: Path, name: str) -> Path:
    """Return the folder of a schedule's runs."""
    return out / store.SCHEDULES / name


def check_name(name: str) -> str:
    """Validate and return the name of a schedule. Raises ``UserError``."""
    if name in PROFILES:
        raise UserError(f"{name} is the name of a profile", "choose another --name")
    if name == "runs":
        raise UserError("runs is the name of the folder with the published runs", "choose another --name")
    if not _SCHEDULE_NAME.fullmatch(name):
        raise UserError(
            f"{name!r} is not a valid name for a schedule",
            "use at most 30 lower-case letters, digits and hyphens in --name",
        )
    return name


def restrict_inventory(inventory: ParsedInventory, name: str, every: int | None) -> ParsedInventory:
    """Return the inventory without the settings that apply only to the full nightly run."""
    settings = inventory.nightly
    return replace(
        inventory,
        nightly=replace(
            settings,
            # A success of these scenarios would hide a nightly run that fails or has stopped.
            heartbeat=None,
            issues=None,
            plant_faults=False,
            budgets=Budgets(),
            pages=settings.pages and settings.pages / name,
            deadline=min(settings.deadline, 60.0 * max(every or 0, _MIN_DEADLINE_MINUTES)),
        ),
    )


def prune_frequent_runs(out: Path) -> None:
    """Prune saved runs with a limit on regressions, because every run of a flapping scenario shows one."""
    archive.prune_runs(out, evidence=_RETAINED_RUNS, regressions=_RETAINED_RUNS)


def list_suites(
    inventory: ParsedInventory, file: Path, suite: Path | None, root: Path = paths.ROOT
) -> list[Suite]:
    """Return the suites whose scenarios a run of the inventory in `file` can select."""
    custom_root = suite or suites.find_inventory_suite(file)
    return [
        *([] if inventory.cluster.provider == "none" else [Suite(root)]),
        *([Suite(custom_root, own=True)] if custom_root else []),
    ]


def find_features(selectors: Iterable[str], searched: Sequence[Suite]) -> set[Path]:
    """Return the feature files that contain the selected scenarios."""
    return {
        file
        for selector in selectors
        for suite in searched
        for file in suites.find_feature_files(selector, suite)
    }
