"""Switching machines off and on, without a shutdown."""

from __future__ import annotations

from typing import Protocol

from pytest_bdd import parsers, when

from clusterspec.inventory import Node, Planned
from clusterspec.steps.vocabulary import places
from clusterspec.steps.wiring import Power


class Outages(Power, Protocol):
    """The machines that a scenario switched off."""

    def outdated(self) -> tuple[str, ...]:
        """Return the statuses in the API that are still from before the power cut."""
        ...


@when(parsers.re(r"(?P<which>the \w+ (control-plane node|worker)) is powered off"), target_fixture="switched")
def switch_off_one(power: Power, inventory: Planned, which: str) -> tuple[Node, ...]:
    return switch(power, (places.node(inventory, which),), "off")


@when("two control-plane nodes are powered off", target_fixture="switched")
def switch_off_two(power: Power, inventory: Planned) -> tuple[Node, ...]:
    return switch(power, (inventory.controlplanes[1], inventory.controlplanes[2]), "off")


@when("the power returns")
def switch_on(power: Power, switched: tuple[Node, ...]) -> None:
    switch(power, switched, "on")


def switch(power: Power, nodes: tuple[Node, ...], way: str) -> tuple[Node, ...]:
    """Switch these nodes "on" or "off", and assert that they are; return them."""
    for node in nodes:
        (power.off if way == "off" else power.on)(node.name)
    assert {node.name: power.is_on(node.name) for node in nodes} == {node.name: way == "on" for node in nodes}
    return nodes
