import select
import socket
import struct
import threading
from collections.abc import Callable

import pytest

from clusterspec.probes.network import tcp
from clusterspec.probes.outcomes import Refused, Reset, Unresolvable
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web import http
from tests.unit.probes.servers import Talk


def silent(_connection: socket.socket) -> None:
    pass


def hang_up(listener: socket.socket) -> None:
    connection, _ = listener.accept()
    with connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def test_a_connection_reset_before_first_use_is_returned_as_reset(here: LocalVantage) -> None:
    class Slow(LocalVantage):
        def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
            sock = super().dial(host, port, timeout=timeout)
            assert select.select([sock], [], [], 5)[0]
            return sock

    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(5)
        resetting = threading.Thread(target=hang_up, args=(listener,))
        resetting.start()
        found = http.get(Slow(here.name), f"https://127.0.0.1:{listener.getsockname()[1]}/", timeout=5)
        resetting.join()
    assert found == Reset()


def test_an_unknown_name_is_unresolvable_and_not_a_crash(
    here: LocalVantage, monkeypatch: pytest.MonkeyPatch
) -> None:
    def unknown(*_args: object, **_kwargs: object) -> None:
        raise socket.gaierror(-2, "Name or service not known")

    monkeypatch.setattr(socket, "getaddrinfo", unknown)
    assert tcp.connect(here, "no.example", 1) == Unresolvable("no.example", "Name or service not known")


def test_a_resolver_that_hangs_does_not_hang_the_probe(
    here: LocalVantage, monkeypatch: pytest.MonkeyPatch
) -> None:
    released = threading.Event()
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_args, **_kwargs: released.wait(10))
    try:
        found = tcp.connect(here, "slow.example", 1, timeout=0.2)
    finally:
        released.set()
    assert found == Unresolvable("slow.example", "the resolver did not answer within 0.2 s")


def test_all_addresses_of_a_host_are_tried(
    here: LocalVantage, talking: Callable[[Talk], int], monkeypatch: pytest.MonkeyPatch
) -> None:
    port = talking(silent)
    entries = [(0, 0, 0, "", ("127.0.0.2", 0)), (0, 0, 0, "", ("127.0.0.1", 0))]
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_args, **_kwargs: entries)
    assert tcp.connect(here, "two.example", port) == tcp.Connected()
    assert tcp.connect(here, "two.example", 1) == Refused()
