"""testinfra hosts for vantage points and nodes, on which a failed observation raises CannotObserve."""

import re
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from typing import Any, cast

from testinfra.backend.base import BaseBackend, CommandResult  # pyright: ignore[reportMissingTypeStubs]
from testinfra.host import Host  # pyright: ignore[reportMissingTypeStubs]
from testinfra.modules.systeminfo import SystemInfo  # pyright: ignore[reportMissingTypeStubs]

from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Vantage

# Sysctls are read from the reader's UTS, IPC and network namespaces. A privileged pod with hostPID already has the
# node's PID, cgroup, user and time namespaces. Without hostPID, PID 1 belongs to the pod and shares all of them.
_ENTER_SCRIPT = """\
for kind in mnt uts ipc net; do
  [ /proc/1/ns/$kind -ef /proc/self/ns/$kind ] || exec nsenter -t 1 -m -u -i -n -- "$@"
done
echo >&2 "PID 1 is the probe pod's own process; set hostPID in the probe DaemonSet"; exit 1
"""
# NixOS has its programs only in /run/current-system.
_SEARCH_PATH = "$PATH:/usr/sbin:/sbin:/usr/bin:/bin:/run/current-system/sw/bin"
# The last line has the command's own status. testinfra would take the status 1 of a failed nsenter for "no such file".
_RUN_SCRIPT = f'PATH={_SEARCH_PATH} /bin/sh -c "$1"; code=$?; echo; echo --end-of-probe-- $code'
_LAST_LINE = re.compile(r"\n--end-of-probe-- (\d+)\n\Z")
_TESTINFRA_ERRORS = (AssertionError, RuntimeError, ValueError, LookupError)
"""How testinfra's modules report a failed command, a missing program and unexpected output."""


class _Backend(BaseBackend):
    """Runs each command in a shell of a vantage point, behind `prefix`."""

    NAME = "vantage"

    def __init__(self, vantage: Vantage, timeout: float, prefix: Sequence[str]) -> None:
        super().__init__(vantage.name)
        self._run_settings = vantage, timeout, prefix
        self.last_error = ""
        """Why the latest command failed, without its standard output; "" if it succeeded."""

    def run(self, command: str, *args: str, **_ignored: Any) -> CommandResult:
        vantage, timeout, prefix = self._run_settings
        command = self.get_command(command, *args)
        try:
            process = vantage.run((*prefix, "/bin/sh", "-c", _RUN_SCRIPT, "sh", command), timeout=timeout)
        except CannotObserve as error:  # its cause tells a missing kubectl from an error of the cluster
            raise CannotObserve(f"`{command}`", error.vantage, error.because) from error.__cause__
        if (last_line := _LAST_LINE.search(process.stdout)) is None:
            reason = process.stderr.strip() or f"exit status {process.returncode} without output"
            raise CannotObserve(f"`{command}`", vantage.name, reason)
        status = int(last_line[1])
        self.last_error = (process.stderr.strip() or f"`{command}` exited with {status}") if status else ""
        return self.result(status, command.encode(), process.stdout[: last_line.start()], process.stderr)


class _LinuxInfo(SystemInfo):
    """Every module asks for the system's type first. Detecting it would cost up to six commands in a pod."""

    @property
    def type(self) -> Any:
        return "linux"


def shell_host(vantage: Vantage, *, timeout: float = 20.0) -> Host:
    """Return a testinfra host for a vantage point with a shell. Each command may take `timeout` seconds."""
    return _create_host(_Backend(vantage, timeout, ()))


def node_host(probe_pod: Vantage, *, timeout: float = 30.0) -> Host:
    """Return a testinfra host in the namespaces of the node's PID 1, where programs and paths are the node's own."""
    return _create_host(_Backend(probe_pod, timeout, ("sh", "-c", _ENTER_SCRIPT, "sh")))


def _create_host(backend: _Backend) -> Host:
    host = Host(backend)
    backend.set_host(host)
    vars(host)["system_info"] = _LinuxInfo.get_module(host)  # pyright: ignore[reportUnknownMemberType]
    return host


@contextmanager
def translate_errors(what: str, host: Host) -> Generator[Any]:
    """Yield `host`, untyped like testinfra's modules, and raise their errors as CannotObserve about `what`.

    testinfra raises AssertionError for a failed command, which would fail the scenario instead of making it unknown.
    Its messages also quote standard output, which may be a file with a key.
    """
    backend = cast("_Backend", host.backend)
    try:
        yield host
    except CannotObserve as error:
        raise CannotObserve(what, error.vantage, error.because) from error.__cause__
    except _TESTINFRA_ERRORS as error:
        is_program_missing = str(error).startswith(("cannot find ", "could not use "))
        reason = (
            str(error) if is_program_missing else backend.last_error or "the output has an unexpected format"
        )
        raise CannotObserve(what, backend.hostname, reason) from None
