"""Rehearse a cluster rebuild on the lab, by running the real rebuild command in the lab's checkout.

Every rehearsal kills the command once, in the middle of layer 01, and then resumes it.
"""

from __future__ import annotations

import re
import signal
import sys
import textwrap
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from clusterspec import paths
from clusterspec.provisioning import events
from clusterspec.provisioning.consent import OPTION, PLAN_OPTION
from clusterspec.provisioning.lab.layers.workspace import path_outside
from clusterspec.provisioning.rebuild.journal import Journal

if TYPE_CHECKING:
    from pathlib import Path

    from clusterspec.provisioning.lab.lab import Lab
    from clusterspec.provisioning.lab.layers.workspace import Shell

NAME = "rebuild"
"""The name of the rebuild's log, and the label of the events after the destroy."""
Say = Callable[[str], None]
"""A callback that tells the user which step the rehearsal takes on the cluster owner's behalf."""


def unsaid(_text: str) -> None:
    """Discard a progress message."""


def describe(lab: Lab) -> Path:
    """Write the inventory of the running lab with `[rebuild]`; return its path."""
    _inventory(lab).write_text((lab.state / "inventory.toml").read_text() + lab.render("rebuild.toml"))
    return _inventory(lab)


def _inventory(lab: Lab) -> Path:
    return lab.workspace / "inventory.toml"


@dataclass(frozen=True, slots=True)
class Rehearsal:
    """One rebuild of the lab. Its methods raise Problem, with the end of the command's output."""

    shell: Shell
    listener: events.Listener

    @property
    def journal(self) -> Journal:
        """The newest journal, as it is now."""
        return Journal.below(self._lab.workspace / "state")[-1]

    def plan(self, say: Say = unsaid) -> str:
        """Run the dry run that plans the destroy, and return the option that approves that plan."""
        describe(self._lab)
        ended = self.command()
        found = re.search(rf"{PLAN_OPTION}=[0-9a-f]{{64}}", ended[1])
        self.shell.require(NAME, ended, 1 if found else 0)
        say(f"The dry run of `clusterspec rebuild` says:\n{textwrap.indent(ended[1].rstrip(), '  | ')}")
        return found[0] if found else ""

    def destroy(self, say: Say = unsaid) -> None:
        """Destroy the ephemeral layers."""
        agreed = self.plan(say)
        say("The rehearsal approves this plan. It will kill the command once, in the middle of layer 01.")
        self._do(agreed, "--destroy-only", kill=lambda: not self._lab.kubeconfig.exists())
        say("The command was killed. The rehearsal waits for OpenTofu to exit, then continues with --resume.")
        self.settle()
        self._do(agreed, "--destroy-only", "--resume")

    def build(self) -> None:
        """Resume the rebuild, which recreates the destroyed layers and verifies the result."""
        self._do(f"{PLAN_OPTION}={(self.journal.last('consent') or {})['plan']}", "--resume")

    def settle(self) -> None:
        """Wait for the OpenTofu process that a killed rebuild left running, as a real operator must."""
        journal = self.journal
        self.shell.serve(lambda: journal.working)

    def command(self, *options: str, kill: Callable[[], bool] = bool) -> tuple[int, str]:
        """Run the command once; return its status and its output. kill: as in `Shell.run`."""
        program = (
            "env",
            f"PATH={path_outside(self._lab)}",
            f"KUBECONFIG={self._lab.kubeconfig}",  # the user's current context may be a real cluster
            f"PYTHONPATH={paths.PACKAGE.parent}",
            sys.executable,
            "-m",
            "clusterspec.provisioning.rebuild",
        )
        named = (f"--inventory={_inventory(self._lab)}", f"{OPTION}={self._lab.inventory.cluster.name}")
        return self.shell.script(NAME, (*program, *named, *options), kill=kill)

    def _do(self, *options: str, kill: Callable[[], bool] | None = None) -> None:
        """Run the rebuild command until it exits or is killed, and forward its events to the listener."""
        known = len(events.read(self.journal.phases))
        # In one timeline, a resource's deletion and its creation would share a row.
        label = "destroy" if "--destroy-only" in options else NAME
        try:
            self.shell.require(
                NAME, self.command(*options, kill=kill or bool), -signal.SIGKILL if kill else 0
            )
        finally:
            for event in events.read(self.journal.phases)[known:]:
                self.listener.finished(replace(event, build=label))

    @property
    def _lab(self) -> Lab:
        return self.shell.operations.lab
