"""A fault kind that changes addresses, routes, firewall rules and sysctls in a lab host's network namespace.

Powering off the host removes the namespace and the fault, which leaves nothing to revert.
"""

import json
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from clusterspec.lab.faults import hosts, target_access
from clusterspec.lab.faults.kinds.base import Change
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.target.target import Target

_ROUTING_RULE_ACTIONS = {"unreachable": ("unreachable",), "direct": ("lookup", "main")}
_PRIORITY = "99"
"""The priority of routing rules: between the kernel's tables local (0) and main (32766)."""


@dataclass(frozen=True, slots=True)
class NetworkChanged(Change):
    """Change one network setting on a host.

    `what` names the setting, and may contain placeholders. The meaning of `value` depends on the form of `what`:

    * "address ADDRESS/PREFIX dev INTERFACE": True adds the address to the interface.
    * "unreachable NETWORK": True makes the network unreachable from the host. This uses a routing rule, because
      a routing daemon would restore a deleted route at once.
    * "direct ADDRESS": True adds a rule that looks up the address in the main routing table before Tailscale's
      table.
    * "iptables TABLE CHAIN …": True inserts the iptables rule with these arguments.
    * "route NETWORK": None deletes the route, and "via ADDRESS" sets its next hop.
    * "mtu INTERFACE": an integer sets the MTU in bytes.
    * "sysctl KEY": a string sets the sysctl. The string may equal the current value.
    """

    on: str
    what: str
    value: bool | int | str | None = True

    @property
    def places(self) -> frozenset[str]:
        """The resource that no other active fault may change: the route, if this fault changes one.

        Changes to the same route on different hosts conflict too, since they affect the same network path.
        """
        return frozenset({self.what}) if self.what.startswith("route ") else frozenset()

    def _where(self, target: Target) -> Iterable[str]:
        """Return one "HOST SETTING" string per selected host."""
        # Expand placeholders once, here, so that reverting works without the Kubernetes API.
        setting = expand_text(target, self.what)
        return [f"{host} {setting}" for host in hosts.select(target, self.on)]

    def _save(self, target: Target, place: str) -> Any:
        if self.what.startswith("sysctl "):
            return self._read(target, place)
        return super(NetworkChanged, self)._save(target, place)

    def _alter(self, target: Target, _place: str, _saved: object) -> Any:
        return expand_text(target, self.value) if isinstance(self.value, str) else self.value

    def _read(self, target: Target, place: str) -> Any:
        host, setting_type, *arguments = place.split()
        if setting_type == "address":
            addresses = target_access.run_in_netns(target, host, "ip", "-4", "-oneline", "address")
            return f" {arguments[0]} " in addresses
        if setting_type in _ROUTING_RULE_ACTIONS:
            rules = target_access.run_in_netns(target, host, "ip", "rule").splitlines()
            return any(line.startswith(f"{_PRIORITY}:") and arguments[0] in line for line in rules)
        if setting_type == "iptables":
            return _has_iptables_rule(target, host, arguments)
        if setting_type == "route":
            output = target_access.run_in_netns(
                target, host, "ip", "-json", "-4", "route", "show", "exact", arguments[0]
            )
            return next(map(_format_route, json.loads(output or "[]")), None)
        if setting_type == "mtu":
            output = target_access.run_in_netns(target, host, "ip", "-json", "link", "show", *arguments)
            return int(json.loads(output)[0]["mtu"])
        return target_access.run_in_netns(target, host, "sysctl", "-n", *arguments).strip()

    def _write(self, target: Target, place: str, value: Any) -> None:
        if self._same(self._read(target, place), value):
            return
        host, setting_type, *arguments = place.split()
        if setting_type == "address":
            argv = ["ip", "address", "replace" if value else "del", *arguments]
        elif setting_type in _ROUTING_RULE_ACTIONS:
            rule = ("to", *arguments, "priority", _PRIORITY, *_ROUTING_RULE_ACTIONS[setting_type])
            argv = ["ip", "rule", "add" if value else "del", *rule]
        elif setting_type == "iptables":
            argv = _build_iptables_command("-I" if value else "-D", arguments)
        elif setting_type == "route":
            change = ("replace", *arguments, *value.split()) if value else ("del", *arguments)
            argv = ["ip", "route", *change]
        elif setting_type == "mtu":
            argv = ["ip", "link", "set", "dev", *arguments, "mtu", str(value)]
        else:
            argv = ["sysctl", "-q", "-w", f"{arguments[0]}={value}"]
        target_access.run_in_netns(target, host, *argv)


def _format_route(route: dict[str, Any]) -> str:
    """Return the `ip route` arguments that recreate a route."""
    metric_arguments = [
        str(argument) for metric in route.get("metrics", []) for pair in metric.items() for argument in pair
    ]
    return " ".join(["via", route["gateway"], "dev", route["dev"], *metric_arguments])


def _has_iptables_rule(target: Target, host: str, rule: list[str]) -> bool:
    """Return whether the rule exists. Raises OSError if iptables fails otherwise."""
    try:
        target_access.run_in_netns(target, host, *_build_iptables_command("-C", rule))
    except OSError as error:
        if "(1)" in str(error):  # iptables' exit status for a missing rule
            return False
        raise
    return True


def _build_iptables_command(verb: str, rule: list[str]) -> list[str]:
    table, chain, *rule_spec = rule
    return ["iptables", "-w", "-t", table, verb, chain, *rule_spec]
