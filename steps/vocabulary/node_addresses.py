"""Nodes by their ordinals ("the first control-plane node"), and vantage points by their addresses."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from clusterspec.inventory import Node, Planned, VantageName
from clusterspec.probes.vantage import Vantage
from clusterspec.steps.wiring import SayUnsupported

AddressOf = Callable[[VantageName], str]
Having = Callable[[Vantage, str], Vantage]
_FIND_PROGRAM = 'command -v "$1" >/dev/null || exit 1'


@pytest.fixture
def address_of(inventory: Planned) -> AddressOf:
    """The address of a vantage point as others see it; without one the scenario is *unsupported*."""
    return inventory.address_of


@pytest.fixture
def having(unsupported: SayUnsupported) -> Having:
    """``having(vantage, "testssl")``: this vantage point; *unsupported* where it lacks the program."""

    def require_program(vantage: Vantage, program: str) -> Vantage:
        if vantage.run(("sh", "-c", _FIND_PROGRAM, "sh", program)).returncode:
            unsupported(f"{vantage.name} has no program {program}")
        return vantage

    return require_program


def node(inventory: Planned, words: str) -> Node:
    """Return the node that words such as "the first control-plane node" or "the last worker" mean. Raises LeftOut."""
    nth, role = words.removeprefix("the ").split(" ", 1)
    return (inventory.workers if role == "worker" else inventory.controlplanes).called(nth)


def pod_node(inventory: Planned, words: str) -> Node:
    """Like `node`, but for starting a pod: control-plane nodes that run applications count as workers."""
    nth, role = words.removeprefix("the ").split(" ", 1)
    return inventory.pod_nodes.called(nth) if role == "worker" else node(inventory, words)
