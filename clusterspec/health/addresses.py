"""The hosts that a setting, a script or a log line names."""

from __future__ import annotations

import re
from collections.abc import Container

_NAME = r"[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?"
_PORT = r"(?::(?P<port>\d{2,5})\b)?"
_IN_URL = re.compile(rf"(?:\w:|^|\s)//(?:\S*@)?(?P<host>{_NAME}){_PORT}(?![\w.:@-])")
_IN_CLUSTER = re.compile(rf"(?<![\w.-])(?P<host>{_NAME}\.svc(?:\.[a-z][a-z.]*[a-z])?)\b\.?{_PORT}")
_AFTER_COMMAND = re.compile(
    r"\b(?:nslookup|getent a?hosts|dig|ping|nc|ncat|pg_isready|wait-for(?:-it)?(?:\.sh)?)"
    rf"(?:\s+-[\w=]+(?:\s+\d+(?=\s))?)*\s+[\"']?(?P<host>[a-z]{_NAME})(?:[: ](?P<port>\d{{2,5}})\b)?(?![\w$.-])"
)
_WORD = re.compile(rf"(?<![\w./-])(?P<host>{_NAME}){_PORT}(?![\w-])")
_LISTENS = re.compile(
    r"(?i)(?:(?:^|[\s=\"'\]]|0\.0\.0\.0):|(?:\s-l?p|port|listen|http\.server)[\"']?[=: ]+)(\d{2,5})(?![\w.])"
)
_HOST = re.compile(r"(?i)(?:host(?:name)?|addr(?:ess)?|server|\s-h)[\"']?[\s=:]+[\"']?$")
_LONGEST = 20_000


def addresses(
    text: str, services: Container[str] = (), *, anywhere: bool = False
) -> tuple[tuple[str, int], ...]:
    """Return each host with its port, or 0: in a URL, as a name in the cluster, or after a command that asks for one.

    services: names that are hosts with a port, alone, or as the value of a setting for a host; or `anywhere`.
    """
    text = text[:_LONGEST]
    found = [one for pattern in (_IN_URL, _IN_CLUSTER, _AFTER_COMMAND) for one in pattern.finditer(text)]
    if services:
        named = (one for one in _WORD.finditer(text) if one["host"] in services)
        found += (
            one
            for one in named
            if anywhere
            or one["port"]
            or one[0] == text
            or _HOST.search(text, max(0, one.start() - 20), one.start())
        )
    return tuple(dict.fromkeys((one["host"], int(one["port"] or 0)) for one in found))


def listening(text: str) -> tuple[int, ...]:
    """Return the ports on which a setting or a script may tell a server to listen."""
    return tuple(dict.fromkeys(int(one) for one in _LISTENS.findall(text[:_LONGEST])))
