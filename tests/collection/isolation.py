"""Keeps runs against the fake target on this machine. The fake inventory's addresses may exist on a real network."""

import errno
import socket
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from ipaddress import ip_address
from typing import Any, NoReturn

from clusterspec.probes.outcomes import CannotObserve

_SENDING_EVENTS = frozenset({"socket.connect", "socket.sendto", "socket.sendmsg"})
_RESOLVING_EVENTS = frozenset({"socket.getaddrinfo", "socket.gethostbyname", "socket.gethostbyaddr"})
_active_runs: list[object] = []


@dataclass(frozen=True)
class OfflineVantage:
    """A workstation that opens no socket and starts no program, even for threads that outlive the run."""

    name: str

    def run(self, argv: Sequence[str], **_options: object) -> NoReturn:
        raise CannotObserve(f"`{argv[0]}`", self.name, "the fake target runs no programs")

    def dial(self, host: str, port: int, **_options: object) -> NoReturn:
        raise CannotObserve(f"{host}:{port}", self.name, "the fake target has no network")

    dial_udp = dial


def restrict_to_loopback() -> Callable[[], object]:
    """Also block Python code that bypasses the target's vantage point. Return a function that lifts the block."""
    _active_runs.append(object())
    return _active_runs.pop


def _is_local(host: str | None) -> bool:
    try:
        return host is None or host == "localhost" or ip_address(host).is_loopback
    except ValueError:
        return False


def _check_event(event: str, arguments: tuple[Any, ...]) -> None:
    if not _active_runs:
        return
    if event in _RESOLVING_EVENTS and not _is_local(arguments[0]):
        raise socket.gaierror(socket.EAI_NONAME, f"tests may only use loopback, not {arguments[0]}")
    if event in _SENDING_EVENTS and isinstance(arguments[1], tuple) and not _is_local(arguments[1][0]):
        raise OSError(errno.ENETUNREACH, f"tests may only use loopback, not {arguments[1][0]}")


sys.addaudithook(_check_event)
