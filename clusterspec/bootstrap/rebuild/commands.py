"""Runs a rebuild's destroy or bootstrap command, and saves its exit status even if this process is killed."""

import hashlib
import json
import os
from collections.abc import Callable, Sequence
from pathlib import Path

from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.target import watched_commands
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.rebuild_journal import Journal
from clusterspec.target.watched_commands import CommandExit, TimeLimits

# This shell wrapper starts the command only after it reads a line from the pipe $1, so the process is recorded in the
# journal first. It survives SIGINT and the exit of this process, and writes the exit status to the file $0.
_WRAPPER_SCRIPT = (
    'read -r _ < "$1" || exit; shift; trap : INT; "$@"; status=$?; umask 77; '
    'echo $status > "$0.new"; mv "$0.new" "$0"; exit $status'
)


def run(
    site: RebuildContext,
    journal: Journal,
    command: Sequence[str],
    log: Path,
    limits: TimeLimits,
    begins: Callable[[], None] = lambda: None,
) -> CommandExit:
    """Run a command and return how it exited. Raises WrongCluster, and the errors of `watch.run`.

    The journal records the command's process group, and the file `log` receives its output. `begins` is called
    immediately before the command starts.
    """
    status_file = log.with_suffix(".status")
    read_fd, write_fd = os.pipe()

    def started(group: int) -> None:
        journal.write("process", group=group, status=status_file.name)
        begins()
        os.write(write_fd, b"\n")

    try:
        with site.guard(journal).protect(command, builds=command == site.rebuild.procedure) as environment:
            command_exit = watched_commands.run(
                ("sh", "-c", _WRAPPER_SCRIPT, str(status_file), f"/dev/fd/{read_fd}", *command),
                site.rebuild.root,
                environment,
                log,
                limits,
                started=started,
                files=(read_fd,),
            )
    finally:
        os.close(read_fd)
        os.close(write_fd)
    if group := journal.working:  # only the shell around it was killed
        raise UserError(
            f"the process group {group} of this rebuild is still running",
            "wait until the process group has exited; do not kill it",
        )
    return command_exit


def read_exit_status(log: Path) -> int | None:
    """Return the exit status of the command with this log; None if it never finished."""
    status_file = log.with_suffix(".status")
    status_text = status_file.read_text().strip() if status_file.exists() else ""
    return int(status_text) if status_text.isdecimal() else None


def hash_settings(site: RebuildContext, salt: str) -> str:
    """Hash all settings that determine the destroy and bootstrap commands and the checks around them."""
    rebuild = site.rebuild
    settings = (
        *(salt, str(site.checkout.root), rebuild.destroy, rebuild.procedure, rebuild.environment),
        *(rebuild.states, rebuild.outside, sorted(rebuild.sentinels)),
    )
    return hashlib.sha256(json.dumps(settings).encode()).hexdigest()
