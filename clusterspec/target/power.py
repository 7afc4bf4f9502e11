"""Powers the nodes of an existing cluster on and off with user-defined commands."""

from dataclasses import dataclass

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, LocalVantage
from clusterspec.target.inventory import ParsedInventory, PowerCommands
from clusterspec.target.inventory.problem import UserError

_TIMEOUT_SECONDS = 60.0
_LOCAL_MACHINE = LocalVantage("the machine that runs the suite")


@dataclass(frozen=True, slots=True)
class CommandPower:
    """Runs the commands of the inventory's ``[power]`` on this machine.

    A command that fails, or takes more than a minute, raises ``UserError``: the node's state is then unknown.
    """

    commands: PowerCommands
    nodes: tuple[str, ...]

    @classmethod
    def of(cls, inventory: ParsedInventory) -> CommandPower | None:
        """Return the power switch of an inventory's nodes, or None if it has no commands."""
        names = tuple(node.name for node in inventory.nodes)
        return cls(inventory.power, names) if inventory.power is not None else None

    def off(self, node: str) -> None:
        """Switch a node off."""
        self._require_success("off", self._run(self.commands.off, node))

    def on(self, node: str) -> None:
        """Switch a node on."""
        self._require_success("on", self._run(self.commands.on, node))

    def is_on(self, node: str) -> bool:
        """Return whether the node is on. The command prints it, because an exit status could also mean an error."""
        process = self._run(self.commands.status, node)
        self._require_success("status", process)
        word = process.stdout.strip()
        if word not in ("on", "off"):
            raise UserError(
                f"{process}, and printed neither on nor off",
                "make power.status in the inventory print `on` or `off`",
            )
        return word == "on"

    def hosts(self) -> tuple[str, ...]:
        """The names of the nodes."""
        return self.nodes

    def _run(self, command: tuple[str, ...], node: str) -> Completed:
        if node not in self.nodes:
            raise UserError(f"the inventory has no node '{node}'", f"use one of {', '.join(self.nodes)}")
        try:
            return _LOCAL_MACHINE.run(
                [word.replace("{node}", node) for word in command], timeout=_TIMEOUT_SECONDS
            )
        except CannotObserve as error:
            raise UserError(str(error), "correct the commands in [power] of the inventory") from error

    def _require_success(self, command_name: str, process: Completed) -> None:
        if process.returncode != 0:
            raise UserError(
                str(process), f"correct power.{command_name} in the inventory, or the system that it controls"
            )
