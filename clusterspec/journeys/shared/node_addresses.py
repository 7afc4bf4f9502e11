"""Look up the nodes that steps describe in words, and the addresses and programs of vantage points."""

from collections.abc import Callable

import pytest

from clusterspec.journeys.wiring import StopAsUnsupported
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory, Node, VantageName

AddressOf = Callable[[VantageName], str]
RequireProgram = Callable[[Vantage, str], Vantage]
_FIND_PROGRAM = 'command -v "$1" >/dev/null || exit 1'


@pytest.fixture
def address_of(inventory: Inventory) -> AddressOf:
    """Return a function that gives a vantage point's IP address as other machines see it.

    If the inventory has no such address, the scenario is marked as unsupported.
    """
    return inventory.address_of


@pytest.fixture
def having(unsupported: StopAsUnsupported) -> RequireProgram:
    """Return a function that checks that a program is installed, as in `having(vantage, "testssl")`.

    The function returns the vantage point, or marks the scenario as unsupported if the program is missing.
    """

    def require_program(vantage: Vantage, program: str) -> Vantage:
        if vantage.run(("sh", "-c", _FIND_PROGRAM, "sh", program)).returncode:
            unsupported(f"{program} is not installed on {vantage.name}")
        return vantage

    return require_program


def select_node(inventory: Inventory, words: str) -> Node:
    """Return the node described by a phrase such as "the first control-plane node" or "the last worker".

    Raises LeftOut if the inventory has no such node.
    """
    ordinal, role = words.removeprefix("the ").split(" ", 1)
    return (inventory.workers if role == "worker" else inventory.controlplanes).called(ordinal)


def select_node_for_pod(inventory: Inventory, words: str) -> Node:
    """Like `select_node`, but for starting a pod: control-plane nodes that run applications count as workers."""
    ordinal, role = words.removeprefix("the ").split(" ", 1)
    return inventory.pod_nodes.called(ordinal) if role == "worker" else select_node(inventory, words)
