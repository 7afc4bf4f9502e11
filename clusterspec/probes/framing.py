"""Verify that the exit status and both output streams of a remote command arrived completely.

`kubectl exec` exits with 0 if its connection closes before the command's status arrives, and does not report missing
output. A shell on the remote side therefore prints a marker to each stream before and after the command. A stream is
delivered in order, so everything between two markers is complete.
"""

import re
import secrets
import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any, ClassVar, NamedTuple, Protocol

from clusterspec.probes.network import relay
from clusterspec.probes.outcomes import CannotObserve

NOT_STARTED_STATUSES = frozenset({126, 127})
"""The exit statuses of a shell for a program that is not executable, and for one that it cannot find."""
MAX_OUTPUT_BYTES = 32 * 2**20
"""The limit for both output streams of a command that a scenario runs in a pod."""
_STDIN_FLAGS = frozenset({"-i", "--stdin", "--stdin=true"})
_COMMAND_QUERY = re.compile(r"\?command=[^\s\"]*")
"""Matches the script that the API server quotes in its error when it cannot reach the kubelet."""


class _Process(Protocol):
    """The fields of `vantage.Completed`."""

    __dataclass_fields__: ClassVar[dict[str, Any]]

    @property
    def argv(self) -> tuple[str, ...]: ...
    @property
    def returncode(self) -> int: ...
    @property
    def stdout(self) -> str: ...
    @property
    def stderr(self) -> str: ...


class _Stream(NamedTuple):
    """The `output` between a stream's markers, the exit `status` in the end marker, and the text after that marker."""

    output: str
    status: int
    late_output: str


def describe_output_limit(max_bytes: int) -> str:
    """Explain why a command's result was discarded."""
    return f"its output is larger than the limit of {max_bytes / 2**20:g} MiB"


def detach_stdin(prefix: Sequence[str]) -> tuple[str, ...]:
    """Return a prefix without the `-i` of `exec -i`.

    With `-i`, kubectl sends a frame that closes the input. If that frame arrives after the command has exited, the
    kubelet fails to forward it, closes the connection, and discards the output that it has not yet read.
    """
    return tuple(
        word
        for previous, word in zip(("", *prefix), prefix, strict=False)
        if not (previous == "exec" and word in _STDIN_FLAGS)
    )


@dataclass(frozen=True, slots=True)
class Frame:
    """The markers of one command. They contain a random token, so that no output can be mistaken for them."""

    token: str = field(default_factory=lambda: secrets.token_hex(8))

    def wrap(
        self,
        prefix: Sequence[str],
        argv: Sequence[str],
        *,
        joined: bool = False,
        has_input: bool = False,
        shell_path: str = "sh",
    ) -> tuple[str, ...]:
        """Return the command line that runs `argv` between the markers. See `ExecVantage` for `prefix` and `joined`."""
        # The empty quotes keep the markers out of the shell's command line, which `ps` may print.
        start, end = f'echo --started-""{self.token}--', f'echo --ended-""{self.token}-$code--'
        # Keep the shell running until its input is closed, for the reason given in `detach_stdin`.
        drain = "cat >/dev/null 2>&1; " if has_input else ""
        script = f'{start}; {start} >&2; ("$@"); code=$?; {drain}{end}; {end} >&2; exit $code'
        command = (shell_path, "-c", script, "sh", *argv)
        if joined:
            return (*prefix, shlex.join(command))
        return (*(prefix if has_input else detach_stdin(prefix)), *command)

    def unwrap[ProcessT: _Process](self, process: ProcessT, vantage: str) -> ProcessT:
        """Return the command's own status and output, without the messages of kubectl or ssh.

        Raises:
            CannotObserve: the command did not run, or a part of its result is missing.

        """
        stdout, stderr = self._parse_stream(process.stdout), self._parse_stream(process.stderr)
        if stdout is None or stderr is None or stdout.status != stderr.status:
            raise CannotObserve(
                relay.format_command(process.argv), vantage, self._explain_missing_output(process)
            )
        # Only a background process of the command writes to standard output after the marker.
        output = stdout.output + stdout.late_output
        return replace(process, returncode=stdout.status, stdout=output, stderr=stderr.output)

    def _parse_stream(self, stream: str) -> _Stream | None:
        _, _, framed = stream.partition(f"--started-{self.token}--\n")
        output, marker, rest = framed.rpartition(f"--ended-{self.token}-")
        status = re.match(r"(\d+)--\n", rest) if marker else None
        return _Stream(output, int(status[1]), rest[status.end() :]) if status else None

    def _explain_missing_output(self, process: _Process) -> str:
        """Explain a missing marker. Standard output is not quoted, because it may contain a key."""
        stderr = _COMMAND_QUERY.sub("", process.stderr)
        messages = re.sub(rf"--\w+-{self.token}[-\d]*\n?", "", stderr).strip()
        if self.token in process.stdout or f"-{self.token}-" in stderr:
            last_line = messages.rpartition("\n")[2]
            return f"the command started, but a part of its output was lost{last_line and f' ({last_line})'}"
        if not process.returncode:
            return relay.OUTPUT_LOST
        return messages or f"exit code {process.returncode}, without output"
