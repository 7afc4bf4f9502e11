"""Runs helper programs on another machine, each in its own directory. They time out even if never cleaned up.

Such a program is called a "guest". Examples are a BitTorrent tracker or a Syncthing peer that a scenario needs
outside the cluster.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.run import RunIdentity

_PARENT_DIRECTORY = "/tmp"  # noqa: S108 - mkdir fails if the name exists
_MAX_RUNTIME_SECONDS = 1800
_STARTUP_TIMEOUTS = Timeouts(within=60.0, every=1.0)
_ENTER_DIRECTORY = 'PATH=$PATH:$HOME/.local/bin; cd "$0" || exit; '
# The log is private because other users can traverse the directory and it may contain a generated password.
_START = (
    f'(umask 077; : >log); setsid timeout {_MAX_RUNTIME_SECONDS} "$@" >log 2>&1 </dev/null & echo $! >pid'
)
# Also check the working directory, because the PID may have been reused.
_IS_RUNNING = '[ -f pid ] && [ "/proc/$(cat pid)/cwd" -ef . ]'
_STOP = f'if {_IS_RUNNING}; then kill "$(cat pid)"; fi; while {_IS_RUNNING}; do sleep 0.1; done'


@dataclass(frozen=True, slots=True)
class RemoteProgram:
    """One helper program and its working directory. Every method can raise CannotObserve.

    `name` is the unique name of the directory, and `program` is the name of the executable.
    """

    machine: Vantage
    name: str
    program: str

    @property
    def folder(self) -> str:
        """The path of the working directory on the machine."""
        return f"{_PARENT_DIRECTORY}/{self.name}"

    def write(self, path: str, content: bytes) -> None:
        """Create a file below the folder."""
        self.shell('mkdir -p "$(dirname "$1")" && cat >"$1"', path, stdin=content)

    def read(self, path: str) -> str:
        """Return the text of a file below the folder; "" if there is none."""
        return self.shell('[ ! -f "$1" ] || cat "$1"', path)

    def start(self, *arguments: str) -> None:
        """Start the program."""
        self.shell(_START, self.program, *arguments)

    def stop(self) -> None:
        """Stop the program, and wait for it to exit."""
        self.shell(_STOP)

    def must_run(self) -> None:
        """Raise CannotObserve with the last lines of the log if the program has exited."""
        self.shell(f"{_IS_RUNNING} || {{ tail -n 3 log >&2; exit 1; }}")

    def wait(self, expected: str, attempt: Callable[[], object]) -> None:
        """Retry `attempt` until it succeeds while the program is running."""
        eventually(lambda: (self.must_run(), attempt()), bool, expected=expected, timeouts=_STARTUP_TIMEOUTS)

    def shell(self, script: str, *arguments: str, stdin: bytes | None = None) -> str:
        """Return the output of a script that runs in the folder."""
        process = self.machine.run(
            ["sh", "-c", _ENTER_DIRECTORY + script, self.folder, *arguments], stdin=stdin
        )
        if process.returncode:
            raise CannotObserve(self.program, self.machine.name, process.stderr.strip() or "a command failed")
        return process.stdout


class RemotePrograms(NamedResourceFactory[RemoteProgram]):
    """Creates and removes the working directories of helper programs on one machine."""

    gone = "the scenario's programs have exited"

    def __init__(self, machine: Vantage, run: RunIdentity) -> None:
        super().__init__(run)
        self.machine = machine

    def make(self, program: str) -> RemoteProgram:
        """Create a directory for a program in PATH or ~/.local/bin. Raises CannotObserve if it is not installed."""
        guest = RemoteProgram(self.machine, self._note(self.run.new_name()), program)
        if (process := self.machine.run(["mkdir", "-m", "711", guest.folder])).returncode:
            raise CannotObserve(program, self.machine.name, str(process))
        guest.shell('command -v "$1" || { echo "it is not installed there" >&2; exit 1; }', program)
        return guest

    def _found(self) -> Iterable[str]:
        """List the entries of the parent directory, which include the working directories of all runs."""
        return self.machine.run(["ls", _PARENT_DIRECTORY]).stdout.splitlines()

    def _take_away(self, name: str) -> None:
        """Stop a helper program and delete its working directory."""
        guest = RemoteProgram(self.machine, name, name)
        if self.machine.run(["test", "-d", guest.folder]).returncode == 0:
            guest.shell(f'{_STOP}; rm -r "$0"')
