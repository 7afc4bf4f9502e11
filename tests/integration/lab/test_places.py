"""Tests that start programs; the related unit tests are in tests/unit/lab/test_places.py."""

from pathlib import Path

import pytest

from clusterspec.target.inventory import PowerCommands
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.power import CommandPower
from tests.unit.lab.test_places import switch


def test_power_commands_switch_each_node_separately(tmp_path: Path) -> None:
    power = switch(tmp_path)
    assert power.hosts() == ("controlplane0", "worker0")
    power.on("worker0")
    assert [power.is_on(node) for node in power.hosts()] == [False, True]
    power.off("worker0")
    assert not power.is_on("worker0")


@pytest.mark.parametrize("verb", ["off", "on", "is_on"])
@pytest.mark.parametrize(
    "command", [("sh", "-c", "echo No such VM >&2; exit 1"), ("/no/such/command",)], ids=len
)
def test_a_failing_power_command_is_an_error(verb: str, command: tuple[str, ...]) -> None:
    power = CommandPower(PowerCommands(command, command, command), ("worker0",))
    with pytest.raises(UserError, match="No such"):
        getattr(power, verb)("worker0")


def test_power_status_that_is_neither_on_nor_off_is_an_error() -> None:
    echo = ("echo", "{node} is fine")
    with pytest.raises(UserError, match="worker0 is fine, and printed neither on nor off"):
        CommandPower(PowerCommands(echo, echo, echo), ("worker0",)).is_on("worker0")
