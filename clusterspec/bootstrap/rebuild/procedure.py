"""Runs the user's bootstrap command (`rebuild.procedure`) and determines what it built, even after a killed rebuild.

With Terraform layers, the command must recreate every ephemeral layer, and its `apply` logs and the states show whether
it did. With the user's own destroy command (`RebuildContext.by_commands`), only the exit status is known.
"""

import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from clusterspec.bootstrap.rebuild import commands, streams
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.bootstrap.rebuild.streams import Stream, StreamCollector
from clusterspec.target import watched_commands
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.rebuild_journal import Journal
from clusterspec.target.watched_commands import CommandExit, TimeLimits

# This shell survives SIGINT and the exit of this process, and writes the procedure's exit status to the file $0.
_STATUS_WRAPPER = ("sh", "-c", 'trap : INT; "$@"; status=$?; umask 77; echo $status > "$0"; exit $status')
_TIMEOUT_EXIT_STATUS = 124
"""The exit status of timeout(1) when the time limit expires."""


@dataclass(frozen=True, slots=True)
class BootstrapAttempt:
    """One run of the procedure.

    Attributes:
        code: The exit status, or None if the procedure never finished.
        streams: The JSON log messages of each `terraform apply` that the procedure ran.
        unbuilt: The names of the ephemeral layers that still have no resources.
        reported: Whether the user has already seen this result.
        opaque: True if the rebuild has no layers to inspect, so that only the exit status indicates success.

    """

    log: Path
    code: int | None
    streams: Sequence[Stream]
    unbuilt: Sequence[str]
    reported: bool
    opaque: bool = False

    @property
    def errors(self) -> list[str]:
        """The errors of all `apply` commands."""
        return [error for stream in self.streams for error in streams.list_errors(stream)]

    @property
    def built(self) -> bool:
        """Whether every layer was fully applied, regardless of later failures."""
        if self.opaque:
            return self.code == 0
        return not self.unbuilt and not self.errors and all(map(streams.is_complete, self.streams))

    @property
    def end(self) -> str:
        """A description of how the procedure ended."""
        if self.code is None:
            return "the procedure was interrupted"
        return f"the procedure exited with status {self.code}"

    def problem(self) -> UserError:
        """Return the UserError that explains the failure."""
        if self.opaque:
            return UserError(self.end, f"read {self.log}, and fix the error that it shows")
        if self.errors:
            reason = f": {'; '.join(self.errors)}"
        elif self.unbuilt:
            reason = f" and did not build {', '.join(self.unbuilt)}"
        else:
            reason = " after it had applied every layer" if self.built else " during an apply"
        if self.code == _TIMEOUT_EXIT_STATUS:
            reason += f"; status {_TIMEOUT_EXIT_STATUS} means that a `timeout` command expired"
        if self.built:
            advice = "and fix the procedure before the next rebuild"
        else:
            advice = "fix the error, and import resources that are missing from the state"
        return UserError(f"{self.end}{reason}", f"read {self.log}, {advice}")


def run(site: RebuildContext, journal: Journal, limits: TimeLimits) -> tuple[BootstrapAttempt, CommandExit]:
    """Run the procedure, and record the result. With layers, also collect its `apply` logs. Raises as `watch.run`."""
    collector, log = StreamCollector(journal.folder), journal.folder / f"procedure-{time.time_ns()}.log"
    if site.by_commands:
        command_exit = commands.run(site, journal, site.rebuild.procedure, log, limits)
        attempt = _build_attempt(site, log, (), command_exit.code, reported=True)
        record_attempt(journal, attempt)
        return attempt, command_exit
    collector.forget()
    # Terraform splits this variable as a shell does.
    flag = f"'-json-into={collector.into}'" if site.tool.streams else "-json"
    with site.guard(journal).protect(site.rebuild.procedure, builds=True) as environment:
        command_exit = watched_commands.run(
            (*_STATUS_WRAPPER, str(log.with_suffix(".status")), *site.rebuild.procedure),
            site.rebuild.root,
            {**environment, "TF_CLI_ARGS_apply": flag},
            log,
            limits,
            started=lambda group: journal.write("process", group=group),
            tick=collector.tick,
        )
        # Mark the command as finished, so that a daemon it started does not delay removing the private kubeconfig.
        journal.write("process", group=0)
    attempt = _build_attempt(site, log, collector.taken, command_exit.code, reported=True)
    record_attempt(journal, attempt)
    return attempt, command_exit


def record_attempt(journal: Journal, attempt: BootstrapAttempt) -> None:
    """Record that the attempt's result was reported to the user."""
    journal.write("ended", code=attempt.code, errors=attempt.errors, log=attempt.log.name)


def find_last_attempt(site: RebuildContext, journal: Journal) -> BootstrapAttempt | None:
    """Reconstruct the last attempt, if any, from the journal or, after a killed rebuild, from the status file."""
    log = max(journal.folder.glob("procedure-*.log"), default=None)
    if log is None:
        return None
    # An "ended" entry means that the user saw the result of the attempt whose log it names. An entry without a log
    # name counts for the newest attempt.
    exit_entry = journal.last("ended") or {"log": ""}
    reported = exit_entry.get("log", log.name) == log.name
    saved_code = commands.read_exit_status(log)
    code = exit_entry["code"] if reported else saved_code
    started_ns = int(log.stem.partition("-")[2])
    stream_files = [
        file for file in journal.folder.glob("stream*.jsonl") if file.stat().st_mtime_ns >= started_ns
    ]
    return _build_attempt(site, log, stream_files, code, reported=reported)


def _build_attempt(
    site: RebuildContext, log: Path, files: Sequence[Path], code: int | None, *, reported: bool
) -> BootstrapAttempt:
    if site.by_commands:
        return BootstrapAttempt(log, code, (), (), reported, opaque=True)
    apply_streams = [stream for file in files or [log] for stream in streams.split_applies(file)]
    unbuilt = [layer.name for layer in reversed(site.ephemeral_layers) if layer.state().empty]
    return BootstrapAttempt(log, code, apply_streams, unbuilt, reported)
