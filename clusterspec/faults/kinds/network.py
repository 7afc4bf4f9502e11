"""A fault kind that changes addresses, routes, firewall rules and sysctls in a lab host's network namespace.

Powering off the host removes the namespace and the fault, which leaves nothing to revert.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from clusterspec.faults import hosts, reach
from clusterspec.faults.kinds.base import Change
from clusterspec.faults.words import filled
from clusterspec.provisioning.target import Target

_RULES = {"unreachable": ("unreachable",), "direct": ("lookup", "main")}
_PRIORITY = "99"
"""The priority of routing rules: between the kernel's tables local (0) and main (32766)."""


@dataclass(frozen=True, slots=True)
class NetworkChanged(Change):
    """Change one network setting on a host.

    on: a host selector (`faults.hosts`).
    what: the type of setting and its arguments, with placeholders (`faults.words`).
    value: the new value, which depends on the type:

    "address ADDRESS/PREFIX dev INTERFACE": True, an interface has this additional address.
    "unreachable NETWORK": True, the host has no route to it. This is a routing rule, because a routing daemon would
        restore a deleted route at once.
    "direct ADDRESS": True, a routing rule keeps it in the main table, before Tailscale's.
    "iptables TABLE CHAIN …": True, this rule exists, as arguments of iptables.
    "route NETWORK": None, the route is deleted; or its next hop, "via ADDRESS".
    "mtu INTERFACE": an int, in bytes.
    "sysctl KEY": a string, which may equal the current value.
    """

    on: str
    what: str
    value: bool | int | str | None = True

    @property
    def places(self) -> frozenset[str]:
        """The changed route, if any. Changes on different hosts conflict too, since they affect the same path."""
        return frozenset({self.what}) if self.what.startswith("route ") else frozenset()

    def _where(self, target: Target) -> Iterable[str]:
        # Expand placeholders once, here, so that reverting works without the Kubernetes API.
        what = filled(target, self.what)
        return [f"{host} {what}" for host in hosts.select(target, self.on)]

    def _save(self, target: Target, place: str) -> Any:
        if self.what.startswith("sysctl "):
            return self._read(target, place)
        return super(NetworkChanged, self)._save(target, place)

    def _alter(self, target: Target, _place: str, _saved: object) -> Any:
        return filled(target, self.value) if isinstance(self.value, str) else self.value

    def _read(self, target: Target, place: str) -> Any:
        host, word, *what = place.split()
        if word == "address":
            return f" {what[0]} " in reach.within(target, host, "ip", "-4", "-oneline", "address")
        if word in _RULES:
            rules = reach.within(target, host, "ip", "rule").splitlines()
            return any(line.startswith(f"{_PRIORITY}:") and what[0] in line for line in rules)
        if word == "iptables":
            return _has_rule(target, host, what)
        if word == "route":
            shown = reach.within(target, host, "ip", "-json", "-4", "route", "show", "exact", what[0])
            return next(map(_way, json.loads(shown or "[]")), None)
        if word == "mtu":
            return int(json.loads(reach.within(target, host, "ip", "-json", "link", "show", *what))[0]["mtu"])
        return reach.within(target, host, "sysctl", "-n", *what).strip()

    def _write(self, target: Target, place: str, value: Any) -> None:
        if self._same(self._read(target, place), value):
            return
        host, word, *what = place.split()
        if word == "address":
            argv = ["ip", "address", "replace" if value else "del", *what]
        elif word in _RULES:
            rule = ("to", *what, "priority", _PRIORITY, *_RULES[word])
            argv = ["ip", "rule", "add" if value else "del", *rule]
        elif word == "iptables":
            argv = _iptables("-I" if value else "-D", what)
        elif word == "route":
            argv = ["ip", "route", *(("replace", *what, *value.split()) if value else ("del", *what))]
        elif word == "mtu":
            argv = ["ip", "link", "set", "dev", *what, "mtu", str(value)]
        else:
            argv = ["sysctl", "-q", "-w", f"{what[0]}={value}"]
        reach.within(target, host, *argv)


def _way(route: dict[str, Any]) -> str:
    """Return the `ip route` arguments that recreate a route."""
    limits = [str(word) for each in route.get("metrics", []) for pair in each.items() for word in pair]
    return " ".join(["via", route["gateway"], "dev", route["dev"], *limits])


def _has_rule(target: Target, host: str, rule: list[str]) -> bool:
    """Return whether the rule exists. Raises OSError if iptables fails otherwise."""
    try:
        reach.within(target, host, *_iptables("-C", rule))
    except OSError as error:
        if "(1)" in str(error):  # iptables' exit status for a missing rule
            return False
        raise
    return True


def _iptables(verb: str, rule: list[str]) -> list[str]:
    table, chain, *packets = rule
    return ["iptables", "-w", "-t", table, verb, chain, *packets]
