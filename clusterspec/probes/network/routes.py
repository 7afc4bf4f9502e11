"""Routes of a vantage point, from `ip route get` of iproute2 or BusyBox."""

import re
from dataclasses import dataclass
from typing import Any
lazy from collections.abc import Iterable

from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import require_object_list
from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import Vantage


@dataclass(frozen=True, slots=True)
class NetworkPath:
    """The route to an address.

    `gateway` is None if the address is on the interface's own network. `mtu` is in bytes: the route's MTU if one is
    set, and otherwise the interface's.
    """

    interface: str
    source: str
    gateway: str | None
    mtu: int

    def __str__(self) -> str:
        via = f" via {self.gateway}" if self.gateway else ""
        return f"by {self.interface}{via}, as {self.source}, MTU {self.mtu}"


@dataclass(frozen=True, slots=True)
class NoRoute:
    """The kernel has no usable route to the address. `reason` is the kernel's error message."""

    reason: str

    def __str__(self) -> str:
        return f"no route: {self.reason}"


@dataclass(frozen=True, slots=True)
class Hop:
    """The first hop to an address. `gateway` is None if the address is on the interface's network."""

    interface: str
    gateway: str | None

    def __str__(self) -> str:
        return f"by {self.interface}" + (f" via {self.gateway}" if self.gateway else "")


_HOP = re.compile(r"(?: via (?P<gateway>\S+))? dev (?P<interface>\S+)")
_NO_ROUTE = 2
"""The exit status of `ip route get` without a route."""


def get_route(vantage: Vantage, address: str, *, timeout: float = 10.0) -> NetworkPath | NoRoute:
    """Return the route to one IPv4 address. Raises CannotObserve if `ip` fails."""
    process = vantage.run(["ip", "-json", "route", "get", address], timeout=timeout)
    if process.returncode == _NO_ROUTE and process.stderr.startswith("RTNETLINK answers:"):
        return NoRoute(process.stderr.strip().removeprefix("RTNETLINK answers: "))
    route = _parse_first_entry(process.stdout, f"the route to {address}", vantage.name, str(process))
    mtu = next((item["mtu"] for item in route.get("metrics", []) if "mtu" in item), None)
    return NetworkPath(
        interface=route["dev"],
        source=route["prefsrc"],
        gateway=route.get("gateway"),
        mtu=int(mtu) if mtu else _read_mtu(vantage, route["dev"], timeout),
    )


def get_first_hops(
    vantage: Vantage, addresses: Iterable[str], *, timeout: float = 10.0
) -> dict[str, Hop | NoRoute]:
    """Return the first hop to each IPv4 address; BusyBox suffices. Raises CannotObserve if `ip` fails."""
    destinations = tuple(addresses)
    script = 'for one in "$@"; do echo "$one" $(ip route get "$one" 2>&1); done'
    process = vantage.run(["/bin/sh", "-c", script, "sh", *destinations], timeout=timeout)
    lines = [line.partition(" ")[::2] for line in process.stdout.splitlines()]
    if process.returncode or [address for address, _ in lines] != list(destinations):
        raise CannotObserve(f"the routes to {', '.join(destinations)}", vantage.name, str(process))
    return {address: _parse_hop(output, address, vantage.name) for address, output in lines}


def _parse_hop(output: str, address: str, vantage: str) -> Hop | NoRoute:
    match = _HOP.search(f" {output}")
    if match is not None:
        return Hop(match["interface"], match["gateway"])
    _, prefix, reason = output.rpartition("RTNETLINK answers: ")
    if not prefix:
        raise CannotObserve(f"the route to {address}", vantage, output or "`ip` prints nothing")
    return NoRoute(reason)


def _read_mtu(vantage: Vantage, interface: str, timeout: float) -> int:
    process = vantage.run(["ip", "-json", "link", "show", "dev", interface], timeout=timeout)
    return int(
        _parse_first_entry(process.stdout, f"the MTU of {interface}", vantage.name, str(process))["mtu"]
    )


def _parse_first_entry(text: str, what: str, vantage: str, output: str) -> dict[str, Any]:
    try:
        entries = require_object_list(load_json(text))
    except ValueError:
        raise CannotObserve(what, vantage, output) from None
    if not entries:
        raise CannotObserve(what, vantage, output)
    return entries[0]
