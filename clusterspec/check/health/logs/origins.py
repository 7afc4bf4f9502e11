"""Decides whether a logged error is the program's own, or was caused by a client or a probe.

The direction of the connection decides: failures of outbound connections are the program's own.
"""

import re

from clusterspec.check.health.logs import signatures
from clusterspec.check.health.logs.rules import CANNOT_CONNECT

_FIRST_EPHEMERAL_PORT = 32768
"""The start of Linux's ephemeral port range, which identifies the client side of a connection."""
_INBOUND = signatures.compile_pattern("inbound")
_HANG_UP = signatures.compile_pattern("hang-up")
_ROUTINE = signatures.compile_pattern("routine")
_ADDRESS = r"(?:\d{1,3}(?:\.\d{1,3}){3}|\[[\da-f:.]+\]|::ffff:[\d.]+)"
# read tcp 10.42.0.8:8443->10.42.0.1:28318: i/o timeout
_SOCKET = re.compile(rf"{_ADDRESS}:(?P<local>\d+)\S{{0,2}}(?: \w+=\")?->{_ADDRESS}:\d+")
# ssl:10.42.0.1:43980: receive error    Connection closed by 10.42.0.1 port 51012
_PEER = re.compile(rf"{_ADDRESS}(?::| port )(?P<port>\d{{5}})\b")
# Post "https://login/token": EOF    cannot connect to database    while reading response header from upstream
_OUTBOUND = re.compile(
    r"(?i)\b(?:get|post|put|head|patch|delete) \\*\"?https?://|\bdial(?:ing)?\b|\bupstream\b|"
    r"\bconnect(?:ing|ion)? to (?!client)|(?:cannot|can't|could not|failed to|unable to) (?:connect|reach)"
)
# client: 10.42.0.1    remote_addr=10.42.0.1    "ipAddress":"10.42.0.1"
_NAMED_CLIENT = re.compile(
    r"(?i)\b(?:client|ip_?address|(?:remote|client|source|src)[ _.-]?(?:addr(?:ess)?|ip|host))"
    rf"\W{{1,4}}{_ADDRESS}"
)
# Socket error on client <unknown>    Client 7f disconnected    could not send data to client
_CLIENT = re.compile(
    r"(?i)\b(?:to|from|on|by) (?:the |a )?client\b(?![.=_-]| (?:library|id|secret|config))|"
    r"\bclient(?: \S+)? (?:has )?(?:disconnect(?!ed from)|closed|sent|abort|timed out|exceeded)|\bclient connection\b"
)
# Failed password for root from 10.42.0.1; a short port is that of a server: failed to fetch from 10.96.0.7:443
_FROM_ADDRESS = re.compile(rf"(?i)\bfrom (?:\W{{1,2}}|ip=)?{_ADDRESS}(?!\d|:\d{{1,4}}\b)")
_REQUEST = re.compile(r"(?i)\brequest from\b")
_CONNECTION = re.compile(
    r"(?i)socket|\b(?:dis)?connect|\bconn\b|ssl|\btls|handshake|\beof\b|\bpeer|packet|protocol|\btcp\b|i/o timeout"
)
_LOCAL = re.compile(r"localhost|127\.0\.0\.1|\[local\]")
_LOGIN = re.compile(r"(?i)\blog.?in\b|\bauth|password|\buser\b")
# 10.42.0.1 - - [02/Jan/2030:03:04:05 +0000] "GET / HTTP/1.1" 200 6
_ACCESS_LOG = re.compile(r'"[A-Z]{3,8} \S+ HTTP/[\d.]+" \d{3}\b')


def is_excused(text: str) -> bool:
    """Whether a line can be ignored: it concerns a client, a connection closed by the peer, or cancelled work."""
    if _ACCESS_LOG.search(text) or _ROUTINE.search(text):
        return True
    return (is_inbound(text) or _HANG_UP.search(text) is not None) and not is_own(text)


def is_inbound(text: str) -> bool:
    """Whether a line mentions a client or an inbound connection."""
    if socket := _SOCKET.search(text):
        return int(socket["local"]) < _FIRST_EPHEMERAL_PORT
    if _INBOUND.search(text) or _NAMED_CLIENT.search(text) or _CLIENT.search(text):
        return True
    if _FROM_ADDRESS.search(text):
        return bool(_CONNECTION.search(text) or _LOGIN.search(text) or _REQUEST.search(text))
    ephemeral = any(int(peer["port"]) >= _FIRST_EPHEMERAL_PORT for peer in _PEER.finditer(text))
    return ephemeral and _CONNECTION.search(text) is not None


def is_own(text: str) -> bool:
    """Whether an error is the program's own: an outbound connection failed, or no client can cause it.

    A known failure phrase has `visitors` set if servers also log that phrase about their clients.
    """
    socket, failure = _SOCKET.search(text), signatures.match_failure(text)
    if failure and not failure.visitors:
        return True
    if socket:
        return int(socket["local"]) >= _FIRST_EPHEMERAL_PORT
    return _OUTBOUND.search(text) is not None


def may_be_inbound(text: str) -> bool:
    """Whether a line is about a connection and does not show that the program itself opened it."""
    return _CONNECTION.search(text) is not None and not is_own(text)


def may_be_local_login(text: str) -> bool:
    """Whether a line may be about a login from within the pod, such as by an exec probe."""
    return bool(_LOCAL.search(text) and _LOGIN.search(text)) and not is_own(text)


def is_connection_failure(text: str) -> bool:
    """Whether a line reports a failure to reach a server."""
    failure = signatures.match_failure(text)
    return failure is not None and failure.rule is CANNOT_CONNECT
