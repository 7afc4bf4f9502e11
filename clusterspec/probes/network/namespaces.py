"""Open sockets in another network namespace of this machine.

A socket stays in the namespace in which it was created, so a short-lived thread enters the namespace, creates the
socket and exits. The calling thread never switches namespaces, so Ctrl-C cannot leave it in the wrong one.
"""

import ipaddress
import os
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import Future
from pathlib import Path
lazy from collections.abc import Callable, Sequence

lazy from dns import exception as dns_errors
lazy from dns import message, query, rcode, rdatatype

from clusterspec.probes import deadlines
from clusterspec.probes.outcomes import CannotResolve

_DNS_PORT = 53
_MAKE_SOCKET = """
import os, socket, sys
channel, family, kind = map(int, sys.argv[2:])
with open(sys.argv[1], "w") as members:
    members.write(str(os.getpid()))
made = socket.socket(family, kind)
socket.send_fds(socket.socket(fileno=channel), [b"."], [made.fileno()])
"""


def find_init_pid(namespace: Path) -> int | None:
    """Return the host PID of the init process of the container in this network namespace, or None if there is none."""
    try:
        namespace_stat = namespace.stat()
    except OSError:
        return None
    for entry in Path("/proc").iterdir():
        if entry.name.isdigit() and _is_namespace_init(entry, namespace_stat):
            return int(entry.name)
    return None


def _is_namespace_init(process: Path, namespace_stat: os.stat_result) -> bool:
    """Tell whether a process is PID 1 of a nested PID namespace, in the wanted network namespace."""
    try:
        if not os.path.samestat((process / "ns/net").stat(), namespace_stat):
            return False
        status = (process / "status").read_text()
    except OSError:
        return False
    nested_pids = [line.split()[1:] for line in status.splitlines() if line.startswith("NSpid:")]
    return any(len(pids) > 1 and pids[-1] == "1" for pids in nested_pids)


class CannotEnter(Exception):
    """The namespace could not be entered. Not an OSError, which would be treated as a network failure."""


def dial(
    namespace: Path | None,
    host: str,
    port: int,
    kind: socket.SocketKind,
    timeout: float,
    *,
    nameservers: Sequence[str] = (),
    cgroup: Path | None = None,
) -> socket.socket:
    """Return a socket connected from a network namespace, or from this process's namespace if `namespace` is None.

    The host's addresses are tried in turn within `timeout` seconds, which is also the timeout of later calls on the
    socket. If `cgroup` is a cgroup v2 directory, the socket is created in that cgroup, so that its BPF programs
    apply.

    Raises:
        OSError: the connection to the last address failed; `CannotResolve` without an address.
        CannotEnter: the namespace does not exist, or this process may not enter it.

    """
    timeout = deadlines.scale_timeout(timeout)
    deadline = time.monotonic() + timeout
    candidates = resolve_host(namespace, host, timeout, nameservers, cgroup)
    for index, address in enumerate(candidates):
        attempts_left = len(candidates) - index
        remaining_seconds = max(deadline - time.monotonic(), 0.001)
        try:
            sock = _connect_socket(
                namespace, (address, port), kind, remaining_seconds / attempts_left, cgroup
            )
        except OSError:
            if attempts_left == 1:
                raise
        else:
            sock.settimeout(timeout)
            return sock
    raise CannotResolve(host, "it has no address")


def call_in_namespace[T](namespace: Path | None, work: Callable[[], T], timeout: float | None) -> T:
    """Call a function in a new thread inside the namespace.

    Raises:
        TimeoutError: it did not return within `timeout` seconds; the thread goes on.
        CannotEnter: the namespace does not exist, or this process may not enter it.
        Exception: the function raised it.

    """
    future: Future[T] = Future()

    def work_there() -> None:
        try:
            if namespace is not None:
                _enter(namespace)
            future.set_result(work())
        except BaseException as error:  # noqa: BLE001 - raised again in the calling thread
            future.set_exception(error)

    threading.Thread(target=work_there, daemon=True, name=f"inside {namespace}").start()
    return future.result(timeout)


def _enter(namespace: Path) -> None:
    try:
        descriptor = os.open(namespace, os.O_RDONLY | os.O_CLOEXEC)
    except OSError as error:
        raise CannotEnter(str(error)) from error
    try:
        os.setns(descriptor, os.CLONE_NEWNET)
    except OSError as error:
        raise CannotEnter(f"{error.strerror}: {namespace}") from error
    finally:
        os.close(descriptor)


def _create_socket_in_cgroup(
    namespace: Path | None, cgroup: Path, family: socket.AddressFamily, kind: socket.SocketKind
) -> socket.socket:
    """Create a socket in a cgroup, using a child process.

    A socket inherits its creator's cgroup, and a thread cannot join another cgroup.
    """
    parent_socket, child_socket = socket.socketpair()
    with parent_socket, child_socket:
        nsenter_prefix = ("nsenter", f"--net={namespace}", "--") if namespace else ()
        arguments = map(str, (cgroup / "cgroup.procs", child_socket.fileno(), int(family), int(kind)))
        argv = [*nsenter_prefix, sys.executable, "-I", "-S", "-c", _MAKE_SOCKET, *arguments]
        process = subprocess.run(
            argv, pass_fds=[child_socket.fileno()], capture_output=True, text=True, check=False
        )
        if process.returncode:
            raise CannotEnter(process.stderr.strip().rpartition("\n")[2])
        (descriptor,) = socket.recv_fds(parent_socket, 1, 1)[1]
    os.set_inheritable(descriptor, False)  # noqa: FBT003 - it takes no keyword
    return socket.socket(fileno=descriptor)


def _connect_socket(
    namespace: Path | None,
    address: tuple[str, int],
    kind: socket.SocketKind,
    timeout: float,
    cgroup: Path | None = None,
) -> socket.socket:
    family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET
    if cgroup is not None:
        sock = _create_socket_in_cgroup(namespace, cgroup, family, kind)
    elif namespace is None:
        sock = socket.socket(family, kind)
    else:
        # No timeout: a busy machine must not look like a network timeout, and a late socket would leak.
        sock = call_in_namespace(namespace, lambda: socket.socket(family, kind), None)
    try:
        sock.settimeout(timeout)
        if kind == socket.SOCK_STREAM:
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sock.connect(address)
    except BaseException:
        sock.close()
        raise
    return sock


def resolve_host(
    namespace: Path | None, host: str, timeout: float, nameservers: Sequence[str], cgroup: Path | None = None
) -> list[str]:
    """Return the addresses that `dial` would try. Raises CannotResolve or CannotEnter."""
    try:
        return [str(ipaddress.ip_address(host))]
    except ValueError:
        pass
    if nameservers:
        return _resolve_with_servers(namespace, host, timeout, nameservers, cgroup)
    # In a thread even without a namespace, because getaddrinfo has no timeout.
    try:
        address_infos = call_in_namespace(
            namespace, lambda: socket.getaddrinfo(host, None, type=socket.SOCK_STREAM), timeout
        )
    except socket.gaierror as error:
        raise CannotResolve(host, error.strerror or str(error)) from error
    except TimeoutError as error:
        raise CannotResolve(host, f"the resolver did not answer within {timeout:g} s") from error
    return list(dict.fromkeys(str(entry[4][0]) for entry in address_infos))


def _resolve_with_servers(
    namespace: Path | None, host: str, timeout: float, nameservers: Sequence[str], cgroup: Path | None
) -> list[str]:
    """Query the name servers in turn; the first response counts, even a negative one."""
    last_error = "no name server"
    for server in nameservers:
        try:
            resolved = [
                address
                for rdtype in (rdatatype.A, rdatatype.AAAA)
                for address in _query_server(
                    namespace, host, rdtype, server, timeout / len(nameservers) / 2, cgroup
                )
            ]
        except dns_errors.Timeout, TimeoutError:
            deadlines.record_expiry(timeout)
            last_error = f"name server {server} did not answer"
        except (OSError, dns_errors.DNSException) as error:
            last_error = f"name server {server}: {error or type(error).__name__}"
        else:
            if resolved:
                return resolved
            raise CannotResolve(host, f"name server {server} knows no address")
    raise CannotResolve(host, last_error)


def _query_server(
    namespace: Path | None,
    host: str,
    rdtype: rdatatype.RdataType,
    server: str,
    timeout: float,
    cgroup: Path | None,
) -> list[str]:
    question = message.make_query(host, rdtype)
    with _connect_socket(namespace, (server, _DNS_PORT), socket.SOCK_DGRAM, timeout, cgroup) as sock:
        reply = query.udp(question, server, timeout=timeout, port=_DNS_PORT, sock=sock)
    if reply.rcode() not in {rcode.NOERROR, rcode.NXDOMAIN}:
        raise OSError(rcode.to_text(reply.rcode()))
    record_sets = [rrset.to_text() for rrset in reply.answer if rrset.rdtype == rdtype]
    return [line.rsplit(" ", 1)[1] for text in record_sets for line in text.splitlines()]
