"""Extract hostnames and ports from settings, scripts and log lines."""

import re
from collections.abc import Container

_NAME = r"[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?"
_PORT = r"(?::(?P<port>\d{2,5})\b)?"
# postgres://shop:password@db:5432/shop    nfs://nas:/backups
_IN_URL = re.compile(rf"(?:\w:|^|\s)//(?:\S*@)?(?P<host>{_NAME}){_PORT}(?![\w.@-]|:(?!/))")
# connecting to db.shop.svc.cluster.local:5432
_IN_CLUSTER = re.compile(rf"(?<![\w.-])(?P<host>{_NAME}\.svc(?:\.[a-z][a-z.]*[a-z])?)\b\.?{_PORT}")
# until nc -z db 5432; do sleep 1; done
_AFTER_COMMAND = re.compile(
    r"\b(?:nslookup|getent a?hosts|dig|ping|nc|ncat|pg_isready|wait-for(?:-it)?(?:\.sh)?)"
    rf"(?:\s+-[\w=]+(?:\s+\d+(?=\s))?)*\s+[\"']?(?P<host>[a-z]{_NAME})(?:[: ](?P<port>\d{{2,5}})\b)?(?![\w$.-])"
)
_WORD = re.compile(rf"(?<![\w./-])(?P<host>{_NAME}){_PORT}(?![\w-])")
# --listen=:8080    port: 8080
_LISTENS = re.compile(
    r"(?i)(?:(?:^|[\s=\"'\]]|0\.0\.0\.0):|(?:\s-l?p|port|listen|http\.server)[\"']?[=: ]+)(\d{2,5})(?![\w.])"
)
# host=db    psql -h db
_HOST = re.compile(r"(?i)(?:host(?:name)?|addr(?:ess)?|server|\s-h)[\"']?[\s=:]+[\"']?$")
# cart:7070    cart.shop
_BARE_ADDRESS = re.compile(
    r"(?P<host>[a-z][a-z0-9-]{0,62}(?:\.[a-z][a-z0-9-]{0,62})?)(?::(?P<port>\d{2,5}))?"
)
_ADDRESS_VARIABLE = re.compile(
    r"(?i)(?:host(?:name)?|addr(?:ess)?|server|service|endpoint|ur[il]|broker|backend|upstream)(?:e?s)?$"
)
_MAX_TEXT_LENGTH = 20_000


def extract_addresses(
    text: str, services: Container[str] = (), *, anywhere: bool = False
) -> tuple[tuple[str, int], ...]:
    """Return (host, port) pairs from URLs, cluster DNS names and network commands. An unknown port is 0.

    The short Service names in `services` also count as hosts when they have a port, make up the whole text, or are
    the value of a host setting. With `anywhere`, they count in any position.
    """
    text = text[:_MAX_TEXT_LENGTH]
    matches = [
        match for pattern in (_IN_URL, _IN_CLUSTER, _AFTER_COMMAND) for match in pattern.finditer(text)
    ]
    if services:
        matches += (
            word
            for word in _WORD.finditer(text)
            if word["host"] in services
            and (
                anywhere
                or word["port"]
                or word[0] == text
                or _HOST.search(text, max(0, word.start() - 20), word.start())
            )
        )
    return tuple(dict.fromkeys((match["host"], int(match["port"] or 0)) for match in matches))


def is_address_variable(name: str) -> bool:
    """Whether a variable's name suggests an address, such as CART_SERVICE_ADDR or DB_HOST."""
    return _ADDRESS_VARIABLE.search(name) is not None


def parse_host_ports(name: str, value: str) -> tuple[tuple[str, int], ...]:
    """Parse a `host:port` value or a list of them. Ports are optional if `name` suggests an address."""
    entries = value.split(",") if len(value) < _MAX_TEXT_LENGTH else []
    matches = [*filter(None, (_BARE_ADDRESS.fullmatch(entry.strip()) for entry in entries))]
    if len(matches) < len(entries) or not (
        is_address_variable(name) or all(match["port"] for match in matches)
    ):
        return ()
    return tuple((match["host"], int(match["port"] or 0)) for match in matches)


def extract_listen_ports(text: str) -> tuple[int, ...]:
    """Return the ports on which a setting or a script may tell a server to listen."""
    return tuple(dict.fromkeys(int(port) for port in _LISTENS.findall(text[:_MAX_TEXT_LENGTH])))
