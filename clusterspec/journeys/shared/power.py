"""Shared steps that cut and restore the power of nodes, without a graceful shutdown.

The `switched` fixture holds the nodes that the scenario powered off.
"""

from typing import Protocol

from pytest_bdd import parsers, when

from clusterspec.core.findings.blame import blaming
from clusterspec.journeys.messages import describe_mismatch
from clusterspec.journeys.rules.shared import POWER_NOT_SWITCHED
from clusterspec.journeys.shared import node_addresses
from clusterspec.journeys.subjects import first_mismatch_ref
from clusterspec.journeys.wiring import Power
from clusterspec.target.inventory import Inventory, Node


class Outages(Power, Protocol):
    """A power control that also tracks the outages that the scenario caused."""

    def outdated(self) -> tuple[str, ...]:
        """Return the statuses in the API that are still from before the power cut."""
        ...


@when(parsers.re(r"(?P<which>the \w+ (control-plane node|worker)) is powered off"), target_fixture="switched")
def switch_off_one(power: Power, inventory: Inventory, which: str) -> tuple[Node, ...]:
    return switch_power(power, (node_addresses.select_node(inventory, which),), "off")


@when("two control-plane nodes are powered off", target_fixture="switched")
def switch_off_two(power: Power, inventory: Inventory) -> tuple[Node, ...]:
    return switch_power(power, (inventory.controlplanes[1], inventory.controlplanes[2]), "off")


@when("the power returns")
def switch_on(power: Power, switched: tuple[Node, ...]) -> None:
    switch_power(power, switched, "on")


def switch_power(power: Power, nodes: tuple[Node, ...], way: str) -> tuple[Node, ...]:
    """Power the nodes on or off, assert that they reached that state, and return them. `way` is "on" or "off"."""
    for node in nodes:
        (power.off if way == "off" else power.on)(node.name)
    is_on = {node.name: power.is_on(node.name) for node in nodes}
    expected = dict.fromkeys(is_on, way == "on")
    with blaming(POWER_NOT_SWITCHED, first_mismatch_ref("Node", is_on, expected)):
        assert is_on == expected, describe_mismatch("whether each machine is powered on", is_on, expected)
    return nodes
