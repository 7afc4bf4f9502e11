"""Vantage points: the machines, pods and network namespaces from which a probe runs programs and opens connections.

A connection is an ordinary `socket.socket`, which ssl, urllib3 and dnspython can use.
"""

import contextlib
import math
import os
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol, runtime_checkable

from clusterspec.probes import deadlines, framing, memory
from clusterspec.probes.network import namespaces, proxy_variables, relay
from clusterspec.probes.outcomes import CannotObserve

_NETNS = Path("/run/netns")
_LOGIN_ENVIRONMENT = (
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME=/root",
)
"""The environment of a login shell of root."""


@dataclass(frozen=True, slots=True)
class Completed:
    """The result of a finished program. `seconds` is ignored in comparisons."""

    argv: tuple[str, ...]
    returncode: int
    stdout: str
    stderr: str
    seconds: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        output = self.stderr.strip() or self.stdout.strip()
        return f"{relay.format_command(self.argv)} exited with status {self.returncode}" + (
            f": {output}" if output else ""
        )


class Vantage(Protocol):
    """A network location from which probes run programs and open connections."""

    @property
    def name(self) -> str:
        """The name used in messages, such as "the operator's workstation"."""
        ...

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """Run a program and wait for it to exit.

        Raises:
            CannotObserve: it could not start, or was killed after `timeout` seconds.

        """
        ...

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """Open a TCP connection. The timeout in seconds also applies to later calls on the socket.

        Raises:
            OSError: the connection failed; `probes.outcomes.classify` returns the kind of failure.
            CannotObserve: the vantage point does not exist.

        """
        ...


@runtime_checkable
class DatagramVantage(Protocol):
    """A vantage point that can also send UDP."""

    def dial_udp(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """Return a connected UDP socket. Raises as `Vantage.dial` does."""
        ...


@dataclass(frozen=True, slots=True)
class LocalVantage:
    """The machine and network namespace of this process."""

    name: str

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """See `Vantage.run`."""
        return run(self.name, argv, timeout=timeout, stdin=stdin)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """See `Vantage.dial`."""
        return namespaces.dial(None, host, port, socket.SOCK_STREAM, timeout)

    def dial_udp(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """See `DatagramVantage.dial_udp`."""
        return namespaces.dial(None, host, port, socket.SOCK_DGRAM, timeout)


@dataclass(frozen=True, slots=True)
class NamespaceVantage:
    """A named network namespace on this machine (`/run/netns/<namespace>`). Using it requires root.

    By default, programs share this machine's files, processes and resolver configuration. They never inherit its
    proxy variables, which describe another network.

    Attributes:
        nameservers: DNS servers to query from inside the namespace, instead of using this machine's resolver.
        whole: Whether the namespace belongs to a simulated machine with its own PID 1. If so, programs enter all
            namespaces of that machine, as if run over SSH.
        cgroup: The cgroup v2 directory in which sockets are created. Cilium translates Service addresses only for
            sockets in its own node's cgroup.

    """

    name: str
    namespace: str
    nameservers: tuple[str, ...] = ()
    whole: bool = False
    cgroup: Path | None = None

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """See `Vantage.run`. It uses `nsenter`, because `ip netns exec` remounts /sys."""
        command = (*proxy_variables.build_direct_prefix(), *self._prefix(argv), *argv)
        completed = run(self.name, command, timeout=timeout, stdin=stdin, called=argv)
        if completed.returncode and completed.stderr.startswith(("nsenter: ", "env: ")):
            raise CannotObserve(relay.format_command(argv), self.name, completed.stderr.strip())
        return completed

    def _prefix(self, argv: Sequence[str]) -> tuple[str, ...]:
        namespace_path = _NETNS / self.namespace
        if not self.whole:
            return ("nsenter", f"--net={namespace_path}", "--")
        pid = namespaces.find_init_pid(namespace_path)
        if pid is None:
            raise CannotObserve(relay.format_command(argv), self.name, "the machine is off")
        return ("nsenter", "--target", str(pid), "--all", "--", "env", *_LOGIN_ENVIRONMENT)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """See `Vantage.dial`."""
        return self._dial(host, port, socket.SOCK_STREAM, timeout)

    def dial_udp(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """See `DatagramVantage.dial_udp`."""
        return self._dial(host, port, socket.SOCK_DGRAM, timeout)

    def _dial(self, host: str, port: int, kind: socket.SocketKind, timeout: float) -> socket.socket:
        namespace_path = _NETNS / self.namespace
        try:
            return namespaces.dial(
                namespace_path, host, port, kind, timeout, nameservers=self.nameservers, cgroup=self.cgroup
            )
        except namespaces.CannotEnter as error:
            raise CannotObserve(f"{host}:{port}", self.name, f"cannot enter its namespace: {error}") from None


@dataclass(frozen=True, slots=True)
class ExecVantage:
    """A remote machine or pod that is reached through a command such as `kubectl exec` or `ssh`.

    The remote side needs a shell. `dial` also needs `nc` (BusyBox or OpenBSD), or an SSH server that forwards TCP.
    `dial` times out if the remote resolver is slow to report that a hostname does not exist.

    Attributes:
        prefix: The command that is put before each program, such as `kubectl exec -i POD --` or `ssh HOST`. The `-i`
            of `exec -i` is only passed if the program has input.
        joined: Whether that command passes its arguments to a shell, as ssh does. The program and its arguments are
            then quoted and joined into one string.
        direct: For a pod, runs a program without a shell, given its arguments and timeout. Returns None, without
            starting the program, if that is not possible.

    """

    name: str
    prefix: tuple[str, ...]
    joined: bool = False
    direct: Callable[[Sequence[str], float], Completed | None] | None = field(
        default=None, compare=False, repr=False
    )

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """See `Vantage.run`. It also raises CannotObserve if the prefix fails, or the result is incomplete."""
        frame = framing.Frame()
        wrapped = frame.wrap(self.prefix, argv, joined=self.joined, has_input=bool(stdin))
        process = frame.unwrap(run(self.name, wrapped, timeout=timeout, stdin=stdin, called=argv), self.name)
        if process.returncode in framing.NOT_STARTED_STATUSES:
            raise CannotObserve(relay.format_command(argv), self.name, process.stderr.strip())
        return process

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """See `Vantage.dial`."""
        return relay.dial(self.name, self.prefix, host, port, deadlines.scale_timeout(timeout))


@dataclass(frozen=True, slots=True)
class Limited:
    """Wraps the vantage point `place` and caps the timeout of every program at `seconds`."""

    place: Vantage
    seconds: float

    @property
    def name(self) -> str:
        """The name of the underlying vantage point."""
        return self.place.name

    def run(self, argv: Sequence[str], *, timeout: float = 30.0, stdin: bytes | None = None) -> Completed:
        """Run a program with the shorter of the two limits."""
        return self.place.run(argv, timeout=min(timeout, self.seconds), stdin=stdin)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        """Open a TCP connection, with the caller's limit."""
        return self.place.dial(host, port, timeout=timeout)


def run(
    vantage: str,
    argv: Sequence[str],
    *,
    timeout: float,
    stdin: bytes | None = None,
    called: Sequence[str] | None = None,
    max_bytes: int = 0,
) -> Completed:
    """Run a local program, and kill it and its children at the timeout.

    `vantage` and `called` are the location and the command to show in messages; `called` defaults to `argv`. Raises
    CannotObserve if the program cannot start, times out, or prints more than a nonzero `max_bytes`.
    """
    display_argv = tuple(called or argv)
    what = relay.format_command(display_argv)
    with memory.use_private_pipes(argv) as private_argv:
        started_at = time.monotonic()
        try:
            process = subprocess.Popen(
                private_argv,
                stdin=subprocess.DEVNULL if stdin is None else subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                env=os.environ | {"LC_ALL": "C"},
                start_new_session=True,
            )
        except OSError as error:
            raise CannotObserve(what, vantage, str(error)) from error
        with process:
            try:
                out, err = _collect_output(process, stdin, timeout, max_bytes)
            except BaseException as error:
                _kill_process_group(process)
                if isinstance(error, subprocess.TimeoutExpired):
                    reason = f"it timed out after {timeout:g} s"
                    raise CannotObserve(what, vantage, reason) from error
                raise
            if 0 < max_bytes < len(out) + len(err):
                _kill_process_group(process)
                raise CannotObserve(what, vantage, framing.describe_output_limit(max_bytes))
        return Completed(
            display_argv,
            process.returncode,
            _decode_output(out),
            _decode_output(err),
            time.monotonic() - started_at,
        )


def _collect_output(
    process: subprocess.Popen[bytes], stdin: bytes | None, timeout: float, max_bytes: int
) -> tuple[bytes, bytes]:
    """Return both output streams once the process exits or exceeds `max_bytes`. Raises TimeoutExpired."""
    deadline = deadlines.Deadline(timeout)
    if stdin:
        # A second call of communicate() would not send the rest of the input.
        try:
            return process.communicate(stdin, timeout=deadlines.scale_timeout(timeout))
        except subprocess.TimeoutExpired:
            deadlines.record_expiry(timeout)
            raise
    while True:
        try:
            return process.communicate(timeout=min(deadline.remaining, 0.05 if max_bytes else math.inf))
        except subprocess.TimeoutExpired as error:
            out, err = error.stdout or b"", error.stderr or b""
            if 0 < max_bytes < len(out) + len(err):
                return out, err
            if not deadline.remaining:
                deadline.record_expiry()
                raise


def _kill_process_group(process: subprocess.Popen[bytes]) -> None:
    # Kill the whole process group, because a grandchild may keep the pipes open.
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, signal.SIGKILL)
    for pipe in (process.stdin, process.stdout, process.stderr):
        if pipe is not None:
            with contextlib.suppress(OSError):
                pipe.close()


def _decode_output(data: bytes) -> str:
    return data.decode(errors="replace")
