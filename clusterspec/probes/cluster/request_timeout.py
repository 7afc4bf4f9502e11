"""The time limits of Kubernetes API requests, and the user's `--request-timeout`."""

import contextlib
import os
import re
from collections.abc import Generator
from typing import NamedTuple

from clusterspec.core import durations

ENV_VARIABLE = "CLUSTERSPEC_REQUEST_TIMEOUT"
"""Holds `--request-timeout`, so that pytest, its workers and other child processes inherit it."""
SHORT_SECONDS = 10.0
"""The default for writes, for requests to nodes and pods, and for clients that poll during an outage."""
_READ_SECONDS = 60.0
"""The default for reading objects. It equals kube-apiserver's own default limit."""
_MAX_SECONDS = 86400.0
"""Represents "no limit", because timers need a finite value."""
_CONNECT_SECONDS, _MAX_CONNECT_SECONDS = 5.0, 30.0
_TOTAL_FACTOR = 3
_FORWARDED_PATH = re.compile(r"/api/v1/(nodes|namespaces/[^/]+/(pods|services))/[^/?]+/(log|proxy)\b")
"""Requests that the API server forwards. They hang while a node is down, which must not delay the report."""


class Limits(NamedTuple):
    """Seconds to wait for a connection, for the next byte, and for the complete response."""

    connect: float
    read: float
    total: float


def parse_timeout(text: str) -> float:
    """Return seconds. As in kubectl, an integer means seconds and 0 means no limit. Raises ValueError."""
    seconds = durations.parse(f"{text}s" if text.isdecimal() else text)
    if seconds is None:
        raise ValueError(f"{text!r} is not a time like 30s or 2m, or 0 for no limit")
    return min(seconds or _MAX_SECONDS, _MAX_SECONDS)


@contextlib.contextmanager
def override_timeout(text: str) -> Generator[None]:
    """Set the user's timeout for this process and its children during the block."""
    previous = os.environ.get(ENV_VARIABLE)
    os.environ[ENV_VARIABLE] = text
    try:
        yield
    finally:
        os.environ.pop(ENV_VARIABLE, None)
        os.environ.update({} if previous is None else {ENV_VARIABLE: previous})


def unless_overridden(seconds: float) -> float | None:
    """Return `seconds` as the `timeout` for `Api`, or None if the user has set a timeout."""
    return None if os.environ.get(ENV_VARIABLE) else seconds


def resolve_limits(timeout: float | None) -> Limits | None:
    """Return the limits for a read timeout, or else the user's limits, or else None. Raises ValueError."""
    if timeout is not None:
        return _derive_limits(timeout)
    if not (text := os.environ.get(ENV_VARIABLE)):
        return None
    seconds = parse_timeout(text)
    return Limits(min(seconds, _MAX_CONNECT_SECONDS), seconds, seconds)


def choose_default_limits(method: str, path: str) -> Limits:
    """Return the limits of a request for which neither the caller nor the user has set a timeout."""
    reads_objects = method == "GET" and not _FORWARDED_PATH.match(path)
    return _derive_limits(_READ_SECONDS if reads_objects else SHORT_SECONDS)


def _derive_limits(read_seconds: float) -> Limits:
    return Limits(min(_CONNECT_SECONDS, read_seconds), read_seconds, _TOTAL_FACTOR * read_seconds)
