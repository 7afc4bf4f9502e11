"""Open connections from a remote machine or pod by relaying a local socket through `ssh -W` or `nc`.

The caller gets one end of a socket pair, and the program reads the other end as its standard input. `nc` also writes
directly to that end, whereas a thread copies ssh's output. Markers on standard error report the connection.

`vantage` is the name of that machine or pod, for error messages. `prefix` is the start of a command line that runs a
program there, such as `ssh HOST` or `kubectl exec POD --`. The peer is the server to connect to.
"""

import contextlib
import errno
import os
import re
import select
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass

from clusterspec.probes import memory
from clusterspec.probes.outcomes import CannotObserve, CannotResolve

# nc does not report that it is connected. So it connects twice: first to test the connection (BusyBox's nc has no -z,
# but runs a program after it has connected), then for the data.
_DIAL_SCRIPT = """\
command -v nc >/dev/null || { echo 'nc is not installed' >&2; exit 127; }
echo >&2 --reached--
if nc -h 2>&1 | grep -q BusyBox
then nc -w "$3" "$1" "$2" -e true </dev/null
else nc -z -v -w "$3" "$1" "$2" </dev/null  # without -v, OpenBSD's nc does not report why it failed
fi && echo >&2 --connected-- && exec nc "$1" "$2"
"""
OUTPUT_LOST = "the command exited with code 0, but its output was lost on the way"
# OpenSSH reports an open connection only in its debug log; LogVerbose (since 8.5) selects this one message. A shared
# connection (ControlPath) would hide why a connection failed.
_SSH_FORWARD_OPTIONS = (
    *("-o", "ControlPath=none"),
    *("-o", "LogLevel=VERBOSE"),
    *("-o", "LogVerbose=*:channel_input_open_confirmation():*"),
    "-W",
)
# The messages of OpenSSH and of both kinds of nc, and the exceptions of a socket.
_ERRORS = {
    "connection refused": ConnectionRefusedError(errno.ECONNREFUSED, "connection refused"),
    "connection reset": ConnectionResetError(errno.ECONNRESET, "connection reset"),
    "timed out": TimeoutError(errno.ETIMEDOUT, "timed out"),
    "no route to host": OSError(errno.EHOSTUNREACH, "no route to host"),
    "network is unreachable": OSError(errno.ENETUNREACH, "network is unreachable"),
    # sshd's message when connect() fails immediately.
    "connect failed: open failed": OSError(errno.ENETUNREACH, "network is unreachable"),
}
_UNKNOWN_NAME = ("bad address", "name or service not known", "name resolution", "no address associated")
_NOISE = re.compile(r"^(command terminated with exit code \d+|stdio forwarding failed)\r?$", re.MULTILINE)
_LINGER_MS = 1000
_CHUNK_SIZE = 65536  # bytes
_SEND_TIMEOUT = 3600.0  # seconds
_STARTUP_GRACE_SECONDS = 10.0  # seconds for the start of the prefix (kubectl, ssh) on a busy machine


@dataclass(frozen=True, slots=True)
class _Dialler:
    """A relay command and the progress markers that it prints to standard error.

    Attributes:
        connected_marker: Printed when the connection to the peer is open.
        peer_error_marker: Later errors concern the peer, not the connection to the vantage point.
        waiting_marker: Printed when ssh starts to wait indefinitely for the peer. Empty for nc, which has a timeout,
            so this field also tells the two programs apart.

    """

    argv: tuple[str, ...]
    connected_marker: bytes
    peer_error_marker: bytes
    waiting_marker: bytes = b""

    @classmethod
    def build(cls, prefix: Sequence[str], host: str, port: int, timeout: float) -> _Dialler:
        if prefix[0] == "ssh":
            argv = ("ssh", *_SSH_FORWARD_OPTIONS, f"{host}:{port}", *prefix[1:])
            return cls(argv, b": open confirm ", b": open failed: ", b"Authenticated to ")
        seconds = str(max(1, round(timeout)))
        argv = (*prefix, "sh", "-c", _DIAL_SCRIPT, "nc", host, str(port), seconds)
        return cls(argv, b"--connected--\n", b"--reached--\n")


def format_command(argv: Sequence[str]) -> str:
    """Format a command on one line, because summaries show only the first line of an error."""
    return f"`{' '.join(' '.join(argv).split())}`"


def dial(vantage: str, prefix: Sequence[str], host: str, port: int, timeout: float) -> socket.socket:
    """Return a socket that is connected through a program: OpenSSH itself, or `nc` started by another `prefix`.

    Closing the socket stops the program. If the program exits, the socket reads EOF.

    Raises:
        OSError: the peer could not be reached from the vantage point.
        CannotObserve: the program did not reach the vantage point, or did not report why it failed.

    """
    # Once it is connected, the program has read its credentials.
    with memory.use_private_pipes(prefix) as private_prefix:
        return _dial(vantage, private_prefix, host, port, timeout)


def _dial(vantage: str, prefix: Sequence[str], host: str, port: int, timeout: float) -> socket.socket:
    dialler = _Dialler.build(prefix, host, port, timeout)
    client_socket, relay_socket = socket.socketpair()
    try:
        process = subprocess.Popen(
            dialler.argv,
            stdin=relay_socket.fileno(),
            # OpenSSH does not pass the end of the peer's data on to a socket that it also reads from.
            stdout=subprocess.PIPE if dialler.waiting_marker else relay_socket.fileno(),
            stderr=subprocess.PIPE,
            env=os.environ | {"LC_ALL": "C"},
            start_new_session=True,
        )
    except OSError as error:
        client_socket.close()
        relay_socket.close()
        raise CannotObserve(f"{host}:{port}", vantage, str(error)) from error
    try:
        _connect(process, dialler, f"{host}:{port}", vantage, timeout)
    except BaseException:
        client_socket.close()
        _stop_relay(process, relay_socket)
        raise
    # This thread stops and reaps the program when the returned socket is closed.
    threading.Thread(
        target=_relay_output, args=(process, relay_socket), daemon=True, name=f"relay to {host}"
    ).start()
    client_socket.settimeout(timeout)
    return client_socket


def _connect(
    process: subprocess.Popen[bytes], dialler: _Dialler, peer: str, vantage: str, timeout: float
) -> None:
    """Wait until the program reports a connection. Raises as `dial`."""
    stderr, has_exited = _read_stderr(process, dialler, timeout)
    if dialler.connected_marker in stderr:
        return
    if not has_exited and dialler.waiting_marker and dialler.waiting_marker in stderr:
        raise TimeoutError(errno.ETIMEDOUT, "timed out")
    prefix_error, reached_vantage, peer_error = stderr.partition(dialler.peer_error_marker)
    if not has_exited or not reached_vantage:
        # These messages are about the prefix's own connection.
        reason = (peer_error or prefix_error).decode(errors="replace").strip()
        raise CannotObserve(
            peer, vantage, reason or f"no output from `{dialler.argv[0]}` after {timeout:g} s"
        )
    raise _classify_error(_NOISE.sub("", peer_error.decode(errors="replace")).strip(), peer, vantage)


def _read_stderr(process: subprocess.Popen[bytes], dialler: _Dialler, timeout: float) -> tuple[bytes, bool]:
    """Read standard error until the program connects, exits or times out. Return the text and whether it exited."""
    stderr, deadline = b"", time.monotonic() + timeout + _STARTUP_GRACE_SECONDS
    pipe = process.stderr
    if pipe is None:
        return stderr, False
    while dialler.connected_marker not in stderr:
        if not select.select([pipe], [], [], max(deadline - time.monotonic(), 0.0))[0]:
            return stderr, False
        chunk = os.read(pipe.fileno(), 4096)
        if not chunk:
            return stderr, True
        was_waiting = dialler.waiting_marker in stderr
        stderr += chunk
        if not was_waiting and dialler.waiting_marker in stderr:
            deadline = time.monotonic() + timeout
    return stderr, False


def _classify_error(stderr: str, peer: str, vantage: str) -> OSError | CannotObserve:
    lowercase = stderr.lower()
    for phrase, error in _ERRORS.items():
        if phrase in lowercase:
            return type(error)(*error.args)
    if any(phrase in lowercase for phrase in _UNKNOWN_NAME):
        return CannotResolve(peer.rpartition(":")[0], stderr)
    return CannotObserve(peer, vantage, stderr or "`nc` did not report why it failed")


def _relay_output(process: subprocess.Popen[bytes], relay_socket: socket.socket) -> None:
    """Forward the program's output until the caller closes its socket or the program exits, then clean up."""
    exit_descriptor = _open_exit_descriptor(process)
    try:
        poller = select.poll()
        poller.register(relay_socket, select.POLLHUP)  # macOS reports the hang-up only if it is asked for
        poller.register(exit_descriptor, select.POLLIN)
        if process.stdout is not None:
            poller.register(process.stdout, select.POLLIN)
            # OpenSSH makes its input, this socket, non-blocking. Only with a timeout does sendall wait for the reader.
            relay_socket.settimeout(_SEND_TIMEOUT)
        while True:
            ready = dict(poller.poll())
            if process.stdout is None or process.stdout.fileno() not in ready:
                break  # the caller has closed its socket, or the program has exited
            if chunk := os.read(process.stdout.fileno(), _CHUNK_SIZE):
                relay_socket.sendall(chunk)
            else:
                poller.unregister(process.stdout)
                relay_socket.shutdown(socket.SHUT_WR)
        if exit_descriptor not in ready:
            poller.unregister(relay_socket)
            poller.poll(_LINGER_MS)  # nc usually exits when its input is closed
    except ConnectionError, TimeoutError:
        pass  # the returned socket was closed or abandoned before all was read
    finally:
        os.close(exit_descriptor)
        _stop_relay(process, relay_socket)


def _open_exit_descriptor(process: subprocess.Popen[bytes]) -> int:
    """Return a descriptor that becomes readable when the program exits."""
    with contextlib.suppress(AttributeError, OSError):  # not in every Python, system or sandbox
        return os.pidfd_open(process.pid)
    exit_descriptor, write_descriptor = os.pipe()

    def wait() -> None:
        process.wait()
        os.close(write_descriptor)

    threading.Thread(target=wait, daemon=True, name="end of a relay").start()
    return exit_descriptor


def _stop_relay(process: subprocess.Popen[bytes], relay_socket: socket.socket) -> None:
    if process.poll() is None:
        with contextlib.suppress(ProcessLookupError, PermissionError):  # it has just exited
            os.killpg(process.pid, signal.SIGKILL)
    process.wait()
    relay_socket.close()
    for pipe in (process.stdout, process.stderr):
        if pipe is not None:
            pipe.close()
