"""The external programs that scenarios require, which the preflight checks look for before a run."""

from collections.abc import Callable
from dataclasses import dataclass

from clusterspec.target.inventory import ParsedInventory, VantageName


@dataclass(frozen=True, slots=True)
class RequiredProgram:
    """A program that a machine from which scenarios test the cluster needs, if `when` is true for the inventory.

    Attributes:
        place: The machine's name under `[vantages]` in the inventory. The "workstation" runs clusterspec itself.
        package: The package to recommend if the program is missing.
        uses: The fixture names and `@needs:` tags (such as `program=tcpdump`) through which scenarios depend on the
            program, as exported by `clusterspec/runner/collection/needs.py`.

    """

    name: str
    place: VantageName
    package: str
    uses: frozenset[str]
    when: Callable[[ParsedInventory], bool] = lambda _inventory: True


def _define_program(
    name: str,
    vantage_name: VantageName,
    used_by: str,
    package: str = "",
    when: Callable[[ParsedInventory], bool] = lambda _inventory: True,
) -> RequiredProgram:
    return RequiredProgram(name, vantage_name, package or name, frozenset(used_by.split()), when)


_BROWSER_FIXTURE = "_browsers"
REQUIRED_PROGRAMS = (
    _define_program("kubectl", "workstation", "in_pod on_node at_node pod_on program=kubectl"),
    _define_program(
        "talosctl",
        "workstation",
        "services_on talos-nodes",
        when=lambda inventory: inventory.node.services == "talos",
    ),
    _define_program("chromium", "workstation", _BROWSER_FIXTURE),
    _define_program(
        "certutil",
        "workstation",
        _BROWSER_FIXTURE,
        "libnss3-tools",
        lambda inventory: inventory.public_roots is not None or inventory.cluster.ca_file is not None,
    ),
    _define_program("git", "workstation", "program=git"),
    _define_program("testssl", "internet", "program=testssl", "testssl.sh"),
    _define_program("zonemaster-cli", "internet", "program=zonemaster-cli"),
    _define_program("ip", "vps", "program=ip", "iproute2"),
    _define_program("tcpdump", "vps", "program=tcpdump"),
)
