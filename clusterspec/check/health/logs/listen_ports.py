"""Finds the log line in which a server announces the port that it listens on."""

import re

from clusterspec.check.health.logs import lines

# listening on port 3000    Uvicorn running on http://0.0.0.0:8000    msg="HTTP Server Listen" address=[::]:3000
_ANNOUNCEMENT = re.compile(
    r"(?i)\b(?:listen\w*|serving|bound to|(?:running|started|ready|server) (?:on|at)|starting (?:\w+ ){0,2}server)\b"
)
_NOT_REACHABLE = re.compile(
    r"(?i)127\.0\.0\.1|\[::1\]|\bconnect(?:ed|ing|ion)? to\b|\b(?:not|waiting|upstream)\b"
)
_MAX_LINE_LENGTH = 500


def find_announcement(log: str, port: int | None) -> str:
    """Return the first line that says that the program listens on a port, or on any if None; "" if there is none."""
    number = port or r"\d{2,5}"
    port_pattern = re.compile(rf"(?i)(?::|\bport(?:\(s\))?\W{{1,4}}|\b(?:on|at) ){number}(?![\w:]|\.\d)")
    for text in log.splitlines():
        if (
            len(text) <= _MAX_LINE_LENGTH
            and port_pattern.search(text)
            and _ANNOUNCEMENT.search(text)
            and not ((port and _NOT_REACHABLE.search(text)) or lines.is_error(text))
        ):
            return text
    return ""
