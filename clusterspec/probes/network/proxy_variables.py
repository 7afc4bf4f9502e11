"""Interprets HTTPS_PROXY, HTTP_PROXY and NO_PROXY by Go's rules, which kubectl follows.

Python's libraries differ: they prefer the lower-case variables, send loopback traffic to the proxy, and let
".example.org" match example.org itself.
"""

import os
import re
from ipaddress import IPv4Address, IPv6Address, ip_network
from urllib.parse import urlsplit

from clusterspec.core.text import parse_ip_address

NAMES = ("HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy")
"""The variables that make programs use a proxy. kubectl ignores ALL_PROXY, but curl and git do not."""
_HOST_AND_PORT = re.compile(r"(\[.+\]|[^:]+):(\d*)")


def select_variable(url: str) -> str | None:
    """Return the name of the variable that holds the proxy for a URL, or None for a direct connection."""
    target = urlsplit(url)
    variable = _find_variable(f"{target.scheme}_proxy")
    if variable is None:
        return None
    host, port = target.hostname or "", target.port or (443 if target.scheme == "https" else 80)
    address = _parse_address(host)
    if host == "localhost" or (address and address.is_loopback):
        return None
    entries = map(str.strip, os.environ.get(_find_variable("no_proxy") or "NO_PROXY", "").lower().split(","))
    is_exempt = any(entry == "*" or _matches_exemption(entry, host, port) for entry in entries)
    return None if is_exempt else variable


def build_direct_prefix() -> tuple[str, ...]:
    """Return a command prefix that unsets the proxy variables. It is empty if none is set."""
    options = [word for name in NAMES if name in os.environ for word in ("-u", name)]
    return ("env", *options) if options else ()


def build_direct_environment() -> dict[str, str]:
    """Return this process's environment without the proxy variables."""
    return {name: value for name, value in os.environ.items() if name not in NAMES}


def _find_variable(name: str) -> str | None:
    return next(filter(os.environ.get, (name.upper(), name)), None)


def _parse_address(host: str) -> IPv4Address | IPv6Address | None:
    address = parse_ip_address(host)
    return (address.ipv4_mapped or address) if isinstance(address, IPv6Address) else address


def _matches_exemption(entry: str, host: str, port: int) -> bool:
    """Return whether one NO_PROXY entry covers a destination. A malformed entry covers nothing."""
    address = _parse_address(host)
    if "/" in entry:
        try:
            return address is not None and address in ip_network(entry, strict=False)
        except ValueError:
            return False
    if with_port := _HOST_AND_PORT.fullmatch(entry):
        if with_port[2] not in {"", str(port)}:
            return False
        entry = with_port[1].strip("[]")
    if address is not None:
        return address == _parse_address(entry)
    if entry.startswith((".", "*.")):
        return host.endswith(entry.removeprefix("*"))
    return bool(entry) and f".{host}".endswith(f".{entry}")
