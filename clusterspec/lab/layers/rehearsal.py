"""Test `clusterspec rebuild` by running it against the lab.

`Rehearsal.destroy` gets the plan's hash from a dry run and starts the destroy. To test recovery, it kills the command
once in layer 01, waits for the orphaned OpenTofu process, and resumes. `Rehearsal.build` later recreates the lab.
"""

import re
import signal
import sys
import textwrap
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.core import paths
from clusterspec.lab.lab import Lab
from clusterspec.lab.layers.workspace import Shell, base_search_path
from clusterspec.target import events
from clusterspec.target.consent import OPTION, PLAN_OPTION
from clusterspec.target.rebuild_journal import Journal

NAME = "rebuild"
"""The name of the rebuild's log, and the label of the progress events while the cluster is recreated."""
_REFUSED_STATUS = 3
MessageCallback = Callable[[str], None]
"""A callback that tells the user which step the rehearsal takes on the cluster owner's behalf."""


def discard_message(_text: str) -> None:
    """Discard a progress message."""


def describe(lab: Lab) -> Path:
    """Write the inventory of the running lab with `[rebuild]`; return its path."""
    _inventory_path(lab).write_text((lab.state / "inventory.toml").read_text() + lab.render("rebuild.toml"))
    return _inventory_path(lab)


def _inventory_path(lab: Lab) -> Path:
    return lab.workspace / "inventory.toml"


@dataclass(frozen=True, slots=True)
class Rehearsal:
    """One rebuild of the lab. Its methods raise UserError, with the end of the command's output."""

    shell: Shell
    listener: events.Listener

    @property
    def journal(self) -> Journal:
        """The journal in which the latest rebuild records its progress."""
        return Journal.below(self._lab.workspace / "state")[-1]

    def plan(self, say: MessageCallback = discard_message) -> str:
        """Run the dry run that plans the destroy, and return the option that approves that plan."""
        describe(self._lab)
        dry_run = self.command()
        approval = re.search(rf"{PLAN_OPTION}=[0-9a-f]{{64}}", dry_run[1])
        # A successful dry run prints the option and is refused, because the plan is not approved yet.
        self.shell.require(NAME, dry_run, _REFUSED_STATUS if approval else 0)
        say(f"Output of the `clusterspec rebuild` dry run:\n{textwrap.indent(dry_run[1].rstrip(), '  | ')}")
        return approval[0] if approval else ""

    def destroy(self, say: MessageCallback = discard_message) -> None:
        """Destroy the ephemeral layers."""
        approval_option = self.plan(say)
        say("The rebuild test approves this plan. It will kill the command once, in the middle of layer 01.")
        self._run_rebuild(approval_option, "--destroy-only", kill=lambda: not self._lab.kubeconfig.exists())
        say(
            "The command was killed. The rebuild test waits for OpenTofu to exit, then continues with --resume."
        )
        self.settle()
        self._run_rebuild(approval_option, "--destroy-only", "--resume")

    def build(self) -> None:
        """Resume the rebuild, which recreates the destroyed layers and verifies the result."""
        self._run_rebuild(f"{PLAN_OPTION}={(self.journal.last('consent') or {})['plan']}", "--resume")

    def settle(self) -> None:
        """Wait for the OpenTofu process that a killed rebuild left running, as a real operator must."""
        journal = self.journal
        self.shell.serve(lambda: journal.working)

    def command(self, *options: str, kill: Callable[[], bool] = bool) -> tuple[int, str]:
        """Run the rebuild command once, and return its exit status and output.

        `kill` is polled while the command runs, and the command is killed when `kill` returns true.
        """
        program = (
            "env",
            f"PATH={base_search_path(self._lab)}",
            f"KUBECONFIG={self._lab.kubeconfig}",  # the user's current context may be a real cluster
            f"PYTHONPATH={paths.PACKAGE.parent}",
            sys.executable,
            *("-m", "clusterspec", "rebuild"),
        )
        target_options = (
            f"--inventory={_inventory_path(self._lab)}",
            f"{OPTION}={self._lab.inventory.cluster.name}",
        )
        return self.shell.script(NAME, (*program, *target_options, *options), kill=kill)

    def _run_rebuild(self, *options: str, kill: Callable[[], bool] | None = None) -> None:
        """Run the rebuild command until it exits or is killed, and forward its events to the listener."""
        seen_events = len(events.read(self.journal.phases))
        # Use separate labels, or the report's timeline would show a resource's deletion and creation in one row.
        label = "destroy" if "--destroy-only" in options else NAME
        try:
            self.shell.require(
                NAME, self.command(*options, kill=kill or bool), -signal.SIGKILL if kill else 0
            )
        finally:
            for event in events.read(self.journal.phases)[seen_events:]:
                self.listener.finished(replace(event, build=label))

    @property
    def _lab(self) -> Lab:
        return self.shell.operations.lab
