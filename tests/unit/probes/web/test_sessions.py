"""Large requests and idle connections, on a real TLS server."""

import socket
from collections.abc import Callable
from pathlib import Path

import pytest

from clusterspec.probes.outcomes import Malformed, NetworkFailure, TimedOut, Truncated, Untrusted
from clusterspec.probes.web import sessions
from clusterspec.probes.web.sessions import Announced, Idle, Session
from tests.unit.probes.servers import Authority, Talk
from tests.unit.probes.sites import Sites

HOST = "web.example.org"


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    return Authority.made(tmp_path, "test")


@pytest.fixture
def answering(authority: Authority, talking: Callable[[Talk], int]) -> Callable[..., Sites]:
    """``answering(b"HTTP/1.1 413 ")``: a website that sends this after each request's headers, then closes."""

    def start(answer: bytes, *, closes: bool = True) -> Sites:
        context = authority.server(HOST)

        def talk(connection: socket.socket) -> None:
            with context.wrap_socket(connection, server_side=True) as secure:
                while b"\r\n\r\n" in secure.recv(4096):
                    secure.sendall(answer)
                    if closes:
                        return

        return Sites(lambda _: None, talking(talk))

    return start


@pytest.mark.parametrize(
    ("answer", "expected"),
    [
        (b"HTTP/1.1 413 Request Entity Too Large\r\n\r\n", Announced(413)),
        (b"HTTP/1.1 100 Continue\r\n\r\n", Announced(100)),
        (b"garbage\n", Malformed("not a response: b'garbage\\n'")),
        (b"", Truncated()),
    ],
)
def test_body_size_probe_returns_the_response_to_the_announced_size(
    answering: Callable[..., Sites], authority: Authority, answer: bytes, expected: object
) -> None:
    assert sessions.probe_body_size(answering(answer), HOST, 50_000_000, authority.file) == expected


def test_body_size_probe_times_out_on_a_silent_server(
    answering: Callable[..., Sites], authority: Authority, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sessions, "_RESPONSE_SECONDS", 0.1)
    assert isinstance(
        sessions.probe_body_size(answering(b"", closes=False), HOST, 1, authority.file), TimedOut
    )


def test_an_announced_size_is_not_accepted_on_413_or_a_server_error() -> None:
    assert [each for each in (100, 302, 413, 502) if Announced(each).accepted] == [100, 302]


def test_body_size_probe_returns_untrusted_for_an_unknown_ca(
    answering: Callable[..., Sites], tmp_path: Path
) -> None:
    (tmp_path / "other").mkdir()
    other = Authority.made(tmp_path / "other", "other")
    assert isinstance(sessions.probe_body_size(answering(b""), HOST, 1, other.file), Untrusted)


def test_a_session_is_idle_until_its_peer_closes_it(
    answering: Callable[..., Sites], authority: Authority
) -> None:
    with sessions.open_session(
        answering(b"HTTP/1.1 200 OK\r\n\r\n", closes=False), HOST, authority.file
    ) as opened:
        assert isinstance(opened, Session)
        assert opened.idle() == Idle()
        assert opened.status() == 200
    with sessions.open_session(answering(b"HTTP/1.1 200 OK\r\n\r\n"), HOST, authority.file) as opened:
        assert isinstance(opened, Session)
        opened.secure.sendall(b"\r\n\r\n")
        opened.secure.settimeout(5)
        while opened.secure.recv(100):
            pass
        assert opened.idle() == Idle(closed=True)
        assert isinstance(opened.status(), NetworkFailure)
