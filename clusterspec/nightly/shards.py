"""Runs one shard of a nightly run, or merges the results of all shards.

Shards 1 to N are processes that each run a share of the scenarios. Shard 0, the coordinator, merges their results.
They communicate through these files, where OUT is the folder of saved runs and NIGHT is the nightly run's name::

    OUT/shards/NIGHT/durations.json   the previous run's durations, so that all shards split the scenarios alike
    OUT/shards/NIGHT/2/runs/          shard 2's runs; more than one if it was interrupted and restarted
    OUT/shards/NIGHT/2/left.json      shard 2's result, written when it finishes
"""

import json
import os
import shutil
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.state import atomic
from clusterspec.core.state.formats import Format, Newer, Unreadable
from clusterspec.nightly.configuration import NightlyConfig, Refused, Shard
from clusterspec.nightly.judged_run import (
    RunEvaluation,
    evaluate_saved_run,
    evaluate_unsaved_run,
    run_specification,
)
from clusterspec.nightly.profiles import PROFILES
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually
from clusterspec.reports.record import codec, merging, store
from clusterspec.target.inventory.problem import UserError

_UNSHARDED_MARKERS = "bootstrap or disruptive"
"""Scenarios that are never sharded. Shard 0 runs them after all other shards have finished."""
_POLL_SECONDS = 2.0
"""The interval between polls for shard results, in seconds."""
_RESULT_FILE = "left.json"
FORMAT = Format("result of a shard")


@dataclass(frozen=True, slots=True)
class ShardResult:
    """The result that a finished shard writes for the coordinator.

    Attributes:
        run: The id of the shard's saved run; "" if nothing was saved.
        blind: The reasons, if any, why that run is unreliable.

    """

    run: str = ""
    blind: tuple[str, ...] = ()
    schema: int = FORMAT.version


def run(config: NightlyConfig, shard: Shard) -> RunEvaluation:
    """Run one shard of the scenarios once.

    An interrupted shard writes no result, and may be run again. Raises ``Refused``.
    """
    folder = _get_folder(config, shard)
    try:
        config.admit()
        # These options only balance the shards, so they are kept apart from the options that select scenarios.
        split_options = (
            f"--durations-path={_prepare_durations(config, shard)}",
            "--splitting-algorithm=least_duration",
        )
        restore_options = config.build_restore_test_options(shard.night)
        evaluation = run_specification(
            replace(config, out=folder),
            config.inventory.nightly.deadline,
            _build_selection(config, shard),
            (*split_options, *restore_options),
        )
    except Refused as refused:
        _write_result(folder, evaluate_unsaved_run([text.ensure_full_stop(str(refused))]))
        raise
    except UserError as problem:
        evaluation = evaluate_unsaved_run([text.ensure_full_stop(str(problem))])
    except Exception as error:  # noqa: BLE001 - every error must be reported to the user
        evaluation = evaluate_unsaved_run(
            [text.ensure_full_stop(f"The shard crashed: {type(error).__name__}: {error}")]
        )
    _write_result(folder, evaluation)
    return evaluation


def join_shards(config: NightlyConfig, coordinator: Shard, within: float) -> RunEvaluation:
    """Wait for all shards, run the unsharded scenarios, and evaluate everything as one run.

    ``within`` is the total time limit in seconds. A shard that misses it is reported and makes the outcome unknown.
    """
    started = time.monotonic()
    missing = _wait_for_shards(config, coordinator, within)
    results = {
        shard: _read_result(_get_folder(config, shard))
        for shard in coordinator.others
        if shard not in missing
    }
    errors = [
        f"{shard} is missing: it had not ended after {text.format_duration(within)}." for shard in missing
    ]
    errors += [f"{shard}: {reason}" for shard, result in results.items() for reason in result.blind]
    if config.profile == "all" and not missing:
        remaining_seconds = within - (time.monotonic() - started)
        restore_options = config.build_restore_test_options(coordinator.night)
        unsharded = run_specification(
            replace(config, out=_get_folder(config, coordinator)),
            remaining_seconds,
            ("-m", _UNSHARDED_MARKERS),
            restore_options,
        )
        results[coordinator] = ShardResult(unsharded.run.id if unsharded.run else "", unsharded.blind)
        errors += unsharded.blind
    return _merge_runs(config, coordinator, results, errors)


def _wait_for_shards(config: NightlyConfig, coordinator: Shard, timeout_seconds: float) -> list[Shard]:
    """Wait for every shard's result, and return the shards that did not finish in time."""

    def list_unfinished() -> list[Shard]:
        return [
            shard for shard in coordinator.others if not (_get_folder(config, shard) / _RESULT_FILE).exists()
        ]

    try:
        return eventually(
            list_unfinished,
            lambda unfinished: not unfinished,
            expected="all shards have ended",
            timeouts=Timeouts(within=max(timeout_seconds, 0.0), every=_POLL_SECONDS),
        )
    except NeverHappened:
        return list_unfinished()


def _merge_runs(
    config: NightlyConfig, coordinator: Shard, results: Mapping[Shard, ShardResult], errors: list[str]
) -> RunEvaluation:
    selection_by_run, interrupted_runs = dict[Path, str](), list[Path]()
    for shard in (*coordinator.others, coordinator):
        # For a shard that did not finish, use whatever its last run recorded.
        runs = store.list_run_folders(_get_folder(config, shard))
        last_run_id = results[shard].run if shard in results else next((folder.name for folder in runs), "")
        selection = " ".join(_build_selection(config, shard) if shard.number else ("-m", _UNSHARDED_MARKERS))
        selection_by_run |= {folder: selection for folder in runs if folder.name == last_run_id}
        interrupted_runs += [folder for folder in runs if folder.name != last_run_id]
    if not selection_by_run:
        return evaluate_unsaved_run([*errors, "No shard saved any results."])
    profile_selection = " ".join(PROFILES[config.profile])
    try:
        merged = merging.merge(config.out, selection_by_run, profile_selection, broken_off=interrupted_runs)
    except store.UnreadableRun as problem:
        return evaluate_unsaved_run([*errors, text.ensure_full_stop(str(problem))])
    _remove_old_shards(config, coordinator)
    return evaluate_saved_run(
        merged, errors, profile_selection, needs_pins=config.own_pins is None, out=config.out
    )


def _build_selection(config: NightlyConfig, shard: Shard) -> tuple[str, ...]:
    """The options of pytest and pytest-split that select the scenarios of a shard."""
    markers = " and ".join([*PROFILES[config.profile][1:], f"not ({_UNSHARDED_MARKERS})"])
    return ("-m", markers, "--splits", str(shard.of), "--group", str(shard.number))


def _prepare_durations(config: NightlyConfig, shard: Shard) -> Path:
    """Return the file of test durations from the last run. The first shard to get here creates it."""
    shards_dir = _get_folder(config, shard).parent
    file, temporary = shards_dir / "durations.json", shards_dir / f"durations-{shard.number}.json"
    if not file.exists():
        scenarios = next((run.scenarios for run in store.iter_tested_runs(config.out)), ())
        seconds = {scenario.node: scenario.seconds for scenario in scenarios if scenario.seconds}
        atomic.write(temporary, json.dumps(seconds).encode())
        with suppress(FileExistsError):
            os.link(temporary, file)
    return file


def _get_folder(config: NightlyConfig, shard: Shard) -> Path:
    return config.out / "shards" / shard.night / str(shard.number)


def _write_result(folder: Path, evaluation: RunEvaluation) -> None:
    result = ShardResult(evaluation.run.id if evaluation.run else "", evaluation.blind)
    FORMAT.write(folder / _RESULT_FILE, codec.to_json(result))


def _read_result(folder: Path) -> ShardResult:
    try:
        return FORMAT.read(folder / _RESULT_FILE, lambda document: codec.from_json(ShardResult, document))
    except Newer:
        return ShardResult(blind=("The shard ran a newer version of clusterspec.",))
    except Unreadable as problem:
        return ShardResult(
            blind=(text.ensure_full_stop(f"The shard's result cannot be read: {problem.why}"),)
        )


def _remove_old_shards(config: NightlyConfig, coordinator: Shard) -> None:
    """Remove the shard folders of earlier nightly runs."""
    shards_dir = _get_folder(config, coordinator).parent
    for folder in shards_dir.parent.iterdir():
        if folder != shards_dir:
            shutil.rmtree(folder, ignore_errors=True)
