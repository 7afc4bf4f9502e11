"""The external programs that scenarios require.

Each program's ``uses`` lists the fixture names or needs (such as `program=tcpdump`) that depend on it, as exported by
`fixtures/needs.py`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from clusterspec.inventory import Inventory, VantageName


@dataclass(frozen=True, slots=True)
class Program:
    """A program required at a vantage point. ``when`` says whether an inventory needs it."""

    name: str
    place: VantageName
    package: str
    uses: frozenset[str]
    when: Callable[[Inventory], bool] = lambda _inventory: True


def _define_program(
    name: str,
    place: VantageName,
    uses: str,
    package: str = "",
    when: Callable[[Inventory], bool] = lambda _inventory: True,
) -> Program:
    return Program(name, place, package or name, frozenset(uses.split()), when)


_BROWSERS = "_browsers"
PROGRAMS = (
    _define_program("kubectl", "workstation", "in_pod on_node at_node pod_on program=kubectl"),
    _define_program(
        "talosctl",
        "workstation",
        "services_on talos-nodes",
        when=lambda inventory: inventory.node.services == "talos",
    ),
    _define_program("chromium", "workstation", _BROWSERS),
    _define_program(
        "certutil",
        "workstation",
        _BROWSERS,
        "libnss3-tools",
        lambda inventory: inventory.public_roots is not None,
    ),
    _define_program("git", "workstation", "program=git"),
    _define_program("testssl", "internet", "program=testssl", "testssl.sh"),
    _define_program("zonemaster-cli", "internet", "program=zonemaster-cli"),
    _define_program("ip", "vps", "program=ip", "iproute2"),
    _define_program("tcpdump", "vps", "program=tcpdump"),
)
