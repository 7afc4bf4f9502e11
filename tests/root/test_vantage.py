"""Vantage points in a network of two namespaces."""

import gc
import os
import shutil
import socket
import struct
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from subprocess import PIPE

import dns.message
import dns.rrset
import pytest

from clusterspec.probes.network import tcp
from clusterspec.probes.network.namespaces import call_in_namespace
from clusterspec.probes.outcomes import (
    CannotObserve,
    NetworkFailure,
    Refused,
    Reset,
    TimedOut,
    Truncated,
    Unreachable,
    Unresolvable,
)
from clusterspec.probes.vantage import DatagramVantage, ExecVantage, LocalVantage, NamespaceVantage, Vantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import http
from tests.unit.probes.servers import Network, Talk

PORT = 8080


def own_namespace() -> str:
    return str(Path("/proc/thread-self/ns/net").readlink())


def no_thread_is_new(before: set[threading.Thread]) -> None:
    """One that ends has its time; those of earlier tests may end meanwhile."""
    eventually(
        lambda: set(threading.enumerate()) - before,
        lambda new: not new,
        expected="no thread is left",
        timeouts=Timeouts(within=10.0, every=0.01),
    )


def sockets() -> int:
    gc.collect()
    return sum("socket:" in os.path.realpath(fd) for fd in Path("/proc/self/fd").iterdir())


@contextmanager
def listening(network: Network, talk: Talk, port: int = PORT) -> Iterator[None]:
    """A server on the network's server host; `talk` handles each connection."""
    _, there = network.namespaces
    listener = call_in_namespace(there, lambda: socket.create_server((network.address, port)), 5)

    def serve() -> None:
        while True:
            try:
                connection, _ = listener.accept()
            except OSError:
                return
            with connection:
                talk(connection)

    thread = threading.Thread(target=serve, daemon=True)
    thread.start()
    try:
        yield
    finally:
        listener.shutdown(socket.SHUT_RDWR)
        listener.close()
        thread.join()


def silent(_connection: socket.socket) -> None:
    pass


def close(connection: socket.socket) -> None:
    connection.recv(1000)


def reset(connection: socket.socket) -> None:
    connection.recv(1000)
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def hello(connection: socket.socket) -> None:
    connection.recv(1000)
    connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello")


OPENBSD_NC = """#!/bin/dash
# Prints what OpenBSD's nc 1.219 prints: -z is silent about a failure without -v.
verbose=
case "$1 $2" in
"-h ") echo "OpenBSD netcat (Debian patchlevel 1.219-1)" >&2; exit ;;
"-z -v") verbose=yes; shift 2 ;;
-z*) shift ;;
*) exec BUSYBOX nc "$@" ;;
esac
said=$(BUSYBOX nc "$@" -e true 2>&1) && echo "Connection to $3 $4 port [tcp/*] succeeded!" >&2 && exit
[ -z "$verbose" ] || case $said in
*"timed out"*) echo "nc: connect to $3 port $4 (tcp) timed out: Operation now in progress" ;;
*) echo "nc: connect to $3 port $4 (tcp) failed: ${said##*: }" ;;
esac >&2
exit 1
"""


def entered(network: Network) -> tuple[str, ...]:
    return ("nsenter", f"--net=/run/netns/{network.client.namespace}", "--")


def exec_vantage(network: Network, folder: Path) -> ExecVantage:
    busybox = shutil.which("busybox")
    assert busybox, "these tests need BusyBox"
    for name in ("nc", "sh", "grep", "true"):
        if not (folder / name).exists():
            (folder / name).symlink_to(busybox)
    return ExecVantage("a pod", (*entered(network), "env", f"PATH={folder}"))


def ssh_vantage(network: Network, folder: Path) -> ExecVantage:
    """The client host by ssh, with a server and keys for this connection only."""
    for name in ("host", "user"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / name], check=True)
    Path("/run/sshd").mkdir(exist_ok=True)
    keys = f"HostKey={folder / 'host'}", f"AuthorizedKeysFile={folder / 'user.pub'}"
    options = " ".join(f"-o {one}" for one in (*keys, "StrictModes=no", "UsePAM=no"))
    server = f"{' '.join(entered(network))} /usr/sbin/sshd -i -f /dev/null {options}"
    trust = ("StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "LogLevel=ERROR")
    prefix = (
        "ssh",
        "-F",
        "none",
        "-i",
        str(folder / "user"),
        *(f"-o{one}" for one in (*trust, f"ProxyCommand={server}")),
        "there",
        "--",
    )
    return ExecVantage("the VPS", prefix, joined=True)


@pytest.fixture
def from_pod(network: Network, tmp_path: Path) -> ExecVantage:
    """The client host as if only a program could be run there, and BusyBox' tools were all there is."""
    return exec_vantage(network, tmp_path)


@pytest.fixture(params=["namespace", "BusyBox", "OpenBSD", "ssh"])
def vantage(request: pytest.FixtureRequest, network: Network, tmp_path: Path) -> Vantage:
    if request.param == "namespace":
        return network.client
    if request.param == "ssh":
        return ssh_vantage(network, tmp_path)
    if request.param == "OpenBSD":
        (tmp_path / "nc").write_text(OPENBSD_NC.replace("BUSYBOX", shutil.which("busybox") or ""))
        (tmp_path / "nc").chmod(0o755)
        (tmp_path / "sh").symlink_to("/bin/dash")  # BusyBox' shell would run its own nc
    return exec_vantage(network, tmp_path)


def test_tcp_connection_succeeds_from_each_vantage_point(network: Network, vantage: Vantage) -> None:
    with listening(network, silent):
        assert tcp.connect(vantage, network.address, PORT) == tcp.Connected()


@pytest.mark.parametrize(
    ("address", "outcome"),
    [
        ("address", Refused()),
        ("dropped", TimedOut()),
        ("absent", Unreachable("No route to host")),
        ("nowhere", Unreachable("Network is unreachable")),
    ],
)
def test_refused_timed_out_and_unreachable_connections_are_distinguished(
    network: Network, vantage: Vantage, address: str, outcome: NetworkFailure
) -> None:
    began = time.monotonic()
    assert tcp.connect(vantage, getattr(network, address), PORT, timeout=0.5) == outcome
    assert time.monotonic() - began < 5.0


def test_a_connection_reset_is_distinguished_from_an_orderly_close(
    network: Network, vantage: Vantage
) -> None:
    url = f"http://{network.address}:{PORT}/"
    with listening(network, reset):
        torn = http.get(vantage, url, timeout=3)
    with listening(network, close):
        closed = http.get(vantage, url, timeout=3)
    # A relay cannot tell how the connection ended: the program there just ends.
    assert torn == (Reset() if isinstance(vantage, NamespaceVantage) else closed)
    assert closed == Truncated("closed without an answer")


def test_a_slow_reader_receives_a_large_response_completely(network: Network, tmp_path: Path) -> None:
    vantage, large = ssh_vantage(network, tmp_path), bytes(2_000_000)
    with listening(network, lambda peer: peer.sendall(large)), vantage.dial(network.address, PORT) as sock:
        time.sleep(1.0)  # until every buffer on the way is full
        with sock.makefile("rb") as answer:
            assert len(answer.read(len(large))) == len(large)


def test_http_response_includes_the_peer_address_if_connected_directly(
    network: Network, vantage: Vantage
) -> None:
    with listening(network, hello):
        answer = http.get(vantage, f"http://{network.address}:{PORT}/")
    direct = isinstance(vantage, NamespaceVantage)
    assert answer == http.Response(200, {}, b"hello", 0.0, f"{network.address}:{PORT}" if direct else None)


def test_the_thread_stays_in_its_own_namespace_and_no_socket_is_left(network: Network) -> None:
    before, open_sockets, threads = own_namespace(), sockets(), set(threading.enumerate())
    with listening(network, hello):
        assert tcp.connect(network.client, network.address, PORT) == tcp.Connected()
        with network.client.dial(network.address, PORT) as sock:
            assert own_namespace() == before
            assert sock.gettimeout() == 5.0
    for address in (network.address, network.dropped, network.absent, network.nowhere):
        assert isinstance(tcp.connect(network.client, address, 1, timeout=0.2), NetworkFailure)
        assert own_namespace() == before
    with pytest.raises(ZeroDivisionError):
        call_in_namespace(network.namespaces[0], lambda: 1 // 0, 5)
    assert own_namespace() == before
    assert call_in_namespace(network.namespaces[0], own_namespace, 5) != before
    no_thread_is_new(threads)
    assert sockets() == open_sockets
    assert "ESTAB" not in network.client.run(("ss", "-tan")).stdout


def test_a_relay_leaves_no_program_and_no_socket(network: Network, from_pod: ExecVantage) -> None:
    open_sockets, threads = sockets(), set(threading.enumerate())
    with listening(network, hello):
        with from_pod.dial(network.address, PORT) as sock:
            sock.sendall(b"x")
            assert sock.recv(100).startswith(b"HTTP/1.1 200")
        from_pod.dial(network.address, PORT).close()
        tcp.connect(from_pod, network.address, 1)
    no_thread_is_new(threads)
    assert sockets() == open_sockets
    assert "nc" not in network.client.run(("ip", "netns", "pids", network.client.namespace)).stdout


def test_a_namespace_that_is_not_there_cannot_be_observed() -> None:
    gone = NamespaceVantage("the VPS", "cs-probes-no-such")
    for look in (
        lambda: tcp.connect(gone, "10.0.0.1", 1),
        lambda: gone.run(("true",)),
        lambda: http.get(gone, "http://10.0.0.1/"),
    ):
        with pytest.raises(
            CannotObserve,
            match=r"the VPS: .*No such file or directory.*cs-probes-no-such|the VPS: nsenter: .*cs-probes-no-such",
        ):
            look()


def test_running_a_program_on_a_powered_off_machine_cannot_be_observed(network: Network) -> None:
    off = replace(network.client, whole=True)
    with pytest.raises(CannotObserve, match="the machine is off"):
        off.run(("true",))


def test_whole_machine_vantage_runs_programs_in_the_namespaces_of_the_machine(network: Network) -> None:
    """Its PID 1 is the first process of a pid namespace of its own."""
    machine = replace(network.client, whole=True)
    entered = (
        "nsenter",
        f"--net=/run/netns/{network.client.namespace}",
        "unshare",
        "--pid",
        "--fork",
        "--uts",
    )
    with subprocess.Popen(
        (*entered, "sh", "-c", "hostname whole; echo up; read end"), stdin=PIPE, stdout=PIPE
    ) as one:
        assert one.stdout
        assert one.stdout.readline() == b"up\n"
        assert machine.run(("hostname",)).stdout == "whole\n"
        assert network.client.run(("hostname",)).stdout != "whole\n"
        with pytest.raises(CannotObserve, match="no-such-program"):
            machine.run(("no-such-program",))
        one.communicate(b"\n")


def test_names_are_resolved_by_the_vantages_own_name_servers(network: Network) -> None:
    _, there = network.namespaces
    server = call_in_namespace(there, lambda: socket.socket(socket.AF_INET, socket.SOCK_DGRAM), 5)
    server.bind((network.address, 53))

    def answer() -> None:
        while True:
            wire, asker = server.recvfrom(4096)
            if wire == b"end":
                return
            reply = dns.message.make_response(dns.message.from_wire(wire))
            question = reply.question[0]
            if str(question.name) == "www.example." and question.rdtype == 1:
                reply.answer.append(dns.rrset.from_text(question.name, 60, "IN", "A", network.address))
            server.sendto(reply.to_wire(), asker)

    thread = threading.Thread(target=answer, daemon=True)
    thread.start()
    visitor = NamespaceVantage("the public internet", network.client.namespace, (network.address,))
    try:
        with listening(network, silent):
            assert tcp.connect(visitor, "www.example", PORT) == tcp.Connected()
        unknown = tcp.connect(visitor, "no.example", PORT)
        assert unknown == Unresolvable("no.example", f"name server {network.address} knows no address")
    finally:
        with network.client.dial_udp(network.address, 53) as sock:
            sock.send(b"end")
        thread.join(5)
        server.close()
    mute = NamespaceVantage("the public internet", network.client.namespace, (network.dropped,))
    silence = tcp.connect(mute, "www.example", PORT, timeout=0.4)
    assert silence == Unresolvable("www.example", f"name server {network.dropped} did not answer")


def test_a_program_runs_in_the_namespace_and_a_missing_one_raises_cannot_observe(network: Network) -> None:
    done = network.client.run(("ip", "-brief", "address", "show", "eth0"))
    assert done.returncode == 0
    assert done.argv == ("ip", "-brief", "address", "show", "eth0")
    assert "10.99.0.1/24" in done.stdout
    with pytest.raises(CannotObserve, match="no-such-program"):
        network.client.run(("no-such-program",))


def test_a_program_run_through_an_exec_prefix_returns_its_status_and_output(vantage: Vantage) -> None:
    done = vantage.run(("sh", "-c", "echo out; echo no >&2; exit 3"))
    assert (done.returncode, done.stdout, done.stderr) == (3, "out\n", "no\n")
    assert str(done) == "`sh -c echo out; echo no >&2; exit 3` exited with status 3: no"
    assert vantage.run(("sh", "-c", "printf x >&2")).stderr == "x"
    assert vantage.run(("true",)).stderr == ""


def test_local_and_namespace_vantages_support_udp_but_a_pod_vantage_does_not(
    here: LocalVantage, network: Network, from_pod: ExecVantage
) -> None:
    assert isinstance(here, DatagramVantage)
    assert isinstance(network.client, DatagramVantage)
    assert not isinstance(from_pod, DatagramVantage)
