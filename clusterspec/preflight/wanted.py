"""The programs that scenarios need, each with what uses it.

A use is a fixture by name, or a function of another room, as `fixtures/needs.py` writes them.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from clusterspec.inventory import Inventory, VantageName


@dataclass(frozen=True, slots=True)
class Program:
    """A program at a vantage point. when: whether this inventory needs it."""

    name: str
    place: VantageName
    package: str
    uses: frozenset[str]
    when: Callable[[Inventory], bool] = lambda _inventory: True


def _program(
    name: str,
    place: VantageName,
    uses: str,
    package: str = "",
    when: Callable[[Inventory], bool] = lambda _inventory: True,
) -> Program:
    return Program(name, place, package or name, frozenset(uses.split()), when)


_IN_PODS = "provisioning.vantages.in_pod provisioning.vantages.on_node probes.node.pod_host"
_BROWSERS = "workbench.browsers.Browsers"
PROGRAMS = (
    _program("kubectl", "workstation", f"{_IN_PODS} probes.usage.top_nodes"),
    _program(
        "talosctl", "workstation", "services_on", when=lambda inventory: inventory.node.services == "talos"
    ),
    _program("chromium", "workstation", _BROWSERS),
    _program(
        "certutil",
        "workstation",
        _BROWSERS,
        "libnss3-tools",
        lambda inventory: inventory.public_roots is not None,
    ),
    _program("testssl", "internet", "probes.testssl.scan", "testssl.sh"),
    _program("zonemaster-cli", "internet", "probes.zonemaster.examine"),
    _program("ip", "vps", "probes.routes.path_to", "iproute2"),
    _program("tcpdump", "vps", "probes.notify.capture"),
)
