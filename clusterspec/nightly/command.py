"""Starts a nightly run or one of its shards, for ``clusterspec nightly``."""

# ruff: noqa: T201 - a command prints

import argparse
import contextlib
import dataclasses
import os
import re
import signal
import sys
import time
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import FrameType

from clusterspec.core import text, userfiles
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.state import permissions
from clusterspec.lab.artifacts.tools import add_tools_to_path
from clusterspec.nightly import channels, night, own_pins, schedules, shards
from clusterspec.nightly.configuration import NightlyConfig, Refused, Shard
from clusterspec.nightly.install.plan import STATE_DIR
from clusterspec.nightly.outcome import Outcome
from clusterspec.probes import login_backoff
from clusterspec.reports.record.attempts import Attempt, recording_failure
from clusterspec.target.inventory.problem import UserError

EXIT_INTERRUPTED = 128 + signal.SIGTERM
"""The exit status of an interrupted shard or upgrade check (`--gate`), which may be run again."""


@dataclass(frozen=True, slots=True)
class CommandResult:
    """A command's exit status and its data for JSON output."""

    status: int
    data: Mapping[str, object] = field(default_factory=dict[str, object])


def parse_shard(written: str) -> Shard:
    """Parse `--shard=I/N@NIGHT`: the index, the shard count and the run's name. Raises ValueError."""
    match = re.fullmatch(r"(\d{1,4})/(\d{1,4})@([\w-]{1,200})", written)
    if match is None or not int(match[2]):
        raise ValueError(f"--shard: {written} is not I/N@NIGHT, such as 1/3@monday")
    return Shard(int(match[1]), int(match[2]), match[3])


def select_inventory(
    files: Sequence[Path], index: Shard | None, out: Path
) -> tuple[Path, Shard | None, Path]:
    """Select this process's inventory file, shard and run folder by its `--shard` index.

    With N shards, each file in `files` takes N + 1 consecutive indexes. With several files, each gets its own
    subfolder of `out`, the folder of saved runs. Raises ValueError for an invalid combination.
    """
    file_index, shard = 0, index
    if index:
        file_index, number = divmod(index.number, index.of + 1)
        shard = replace(index, number=number)
        if file_index >= len(files):
            raise ValueError(
                f"--shard: the last index is {len(files) * (index.of + 1) - 1}, not {index.number}"
            )
    elif len(files) > 1:
        raise ValueError("--inventory: several need --shard, whose index chooses one")
    if len({file.stem for file in files}) < len(files):
        raise ValueError("--inventory: two files have the same name, and would share their saved runs")
    return files[file_index], shard, out / files[file_index].stem if len(files) > 1 else out


@contextlib.contextmanager
def record_startup_error(
    args: argparse.Namespace, file: Path, shard: Shard | None, out: Path
) -> Generator[None]:
    """Record an error of the block, which reads the settings, as the newest result of this nightly run."""
    if args.test_channels or args.first_heartbeat or (shard and shard.number):  # these save no run in `out`
        yield
        return
    if args.scenario:
        out = schedules.get_folder(out, Path(args.name or schedules.DEFAULT_NAME).name)
    with recording_failure(Attempt(out.absolute(), file.stem, "clusterspec nightly", Redactor())):
        yield


def prepare_process() -> None:
    """Set up signals, credentials and tools for a nightly run, before the inventory is loaded."""
    signal.signal(signal.SIGTERM, _interrupt)
    if files := os.environ.get("KUBECONFIG"):  # pytest runs in another folder
        absolute_paths = (Path(file).expanduser().absolute() for file in files.split(os.pathsep) if file)
        os.environ["KUBECONFIG"] = os.pathsep.join(map(str, absolute_paths))
    export_credentials()
    add_tools_to_path()


def export_credentials() -> None:
    """Export each upper-case file in $CREDENTIALS_DIRECTORY as an environment variable.

    A variable whose name ends in CONFIG gets the file's path instead of its content. The directory is either
    systemd's or a mounted Secret, which also contains subdirectories.
    """
    folder = Path(os.environ.get("CREDENTIALS_DIRECTORY", os.devnull))
    for file in folder.iterdir() if folder.is_dir() else ():
        name = file.name.rpartition("clusterspec_")[2]
        if not name.isupper():
            continue
        try:
            os.environ.setdefault(
                name, str(file) if name.endswith("CONFIG") else userfiles.read_text(file).rstrip("\n")
            )
        except OSError, ValueError:
            # Continue, so that the other channels can report the resulting failures.
            print(f"problem: The credential {name} cannot be read as text.", file=sys.stderr)


def run(config: NightlyConfig, *, test: bool = False, first: bool = False) -> CommandResult:
    """Execute a nightly run or one of its shards.

    With `test`, only send a test message to each channel. With `first`, only check the cluster and the channels, and
    send the first heartbeat of a new installation.
    """
    config = own_pins.configure_pins(config)

    def dispatch() -> CommandResult:
        if first:
            return _send_first_heartbeat(config)
        if test:
            return _report_channels(channels.send_test_messages(config))
        if config.shard and config.shard.number:
            return _run_shard(config, config.shard)
        with config.hold_lock():
            return _run_nightly(config)

    return run_with_error_handling(dispatch)


def run_with_error_handling(work: Callable[[], CommandResult]) -> CommandResult:
    """Call ``work``, and convert a refusal, error or interruption into a result with an exit status."""
    try:
        return work()
    except Refused as refused:
        return _report_error("refused", refused, Outcome.REFUSED)
    except (UserError, OSError) as problem:
        return _report_error("error", problem, Outcome.UNKNOWN)
    except KeyboardInterrupt:
        return _report_error("interrupted", "there is no outcome", EXIT_INTERRUPTED)


def _report_error(label: str, reason: object, status: int) -> CommandResult:
    print(f"{label}: {reason}", file=sys.stderr)
    return CommandResult(status, {"error": str(reason)})


def _run_shard(config: NightlyConfig, shard: Shard) -> CommandResult:
    evaluation = shards.run(config, shard)
    print(f"{shard} is {evaluation.outcome.word}", *map(text.sanitize_text, evaluation.reasons), sep="\n- ")
    return CommandResult(
        evaluation.outcome, {"outcome": evaluation.outcome.word, "reasons": evaluation.reasons}
    )


def _run_nightly(config: NightlyConfig) -> CommandResult:
    started = time.time()
    problems = _print_problems(channels.report_start(config, started))
    nightly_run = night.run(config, started)
    print(text.sanitize_text(nightly_run.text), flush=True)
    problems += _print_problems(channels.report_outcome(config, nightly_run))
    run_data = {
        run_field.name: getattr(nightly_run, run_field.name)
        for run_field in dataclasses.fields(nightly_run)
        if run_field.name != "scenarios"
    }
    data = {
        **run_data,
        "outcome": nightly_run.outcome.word,
        "problems": problems,
    }
    return CommandResult(nightly_run.outcome, data)


def _print_problems(report: Iterable[str]) -> list[str]:
    problems = [*report]
    for problem in problems:
        print(f"problem: {problem}", file=sys.stderr)
    return problems


def _send_first_heartbeat(config: NightlyConfig) -> CommandResult:
    if connection_errors := config.admit():
        return _report_error("error", connection_errors[0], Outcome.UNKNOWN)
    config.out.mkdir(parents=True, exist_ok=True)
    pages = config.inventory.nightly.pages
    if pages and (config.schedule or pages.is_relative_to(STATE_DIR)):
        permissions.create_public_folder(pages)
    # The user may have corrected a credential whose change cannot be detected.
    login_backoff.reset_delays(config.login_state or config.out / schedules.LOGIN_STATE)
    return _report_channels(channels.send_first_heartbeat(config))


def _report_channels(results: Mapping[str, str]) -> CommandResult:
    for channel, result in results.items():
        print(f"{channel}: {result}")
    if not results:
        print("the inventory has no notification channel: see [nightly] in inventories/README.md")
    all_work = results and all(
        status == channels.CHANNEL_OK or status.startswith("not tried") for status in results.values()
    )
    return CommandResult(Outcome.GREEN if all_work else Outcome.RED, {"channels": results})


def _interrupt(_number: int, _frame: FrameType | None) -> None:
    raise KeyboardInterrupt("SIGTERM")
