"""Destroys one layer (a Terraform root module) of a rebuild, deleting only what the user confirmed.

Some resources only run a cleanup command when they are destroyed. If that command fails and the layer's `forgets`
setting lists the resource, the resource is forgotten (`terraform state rm`) and the destroy is retried.
"""

import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.rebuild import gate, live, streams
from clusterspec.bootstrap.rebuild.agreement import RebuildPlan, plan_file
from clusterspec.bootstrap.rebuild.gate import Deletion, Refused
from clusterspec.bootstrap.rebuild.recovery_advice import Outdated, record_command_end
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.bootstrap.rebuild.states import Layer
from clusterspec.bootstrap.rebuild.streams import Stream
from clusterspec.bootstrap.rebuild.tool import SealedPlan, seal_plan
from clusterspec.target.events import Listener, Outcome
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.rebuild_journal import DESTROY_ENTRY_PREFIX, Journal
from clusterspec.target.watched_commands import CommandExit, TimeLimits


@dataclass(frozen=True, slots=True)
class LayerDestroyer:
    """Destroys the layers of one rebuild. `limits` applies to each `apply`, and `build` labels the progress events."""

    site: RebuildContext
    journal: Journal
    agreement: RebuildPlan
    limits: TimeLimits
    listener: Listener
    build: str

    def layer(self, layer: Layer) -> str:
        """Destroy a layer and return a summary. Raises UserError.

        The saved plan is applied if it is still valid. After an interruption or a `state rm`, or if the layer needs
        a refresh, a new plan is created and validated.
        """
        if not self.journal.applied:
            self._validate_later_layers(layer)
        # Each unsuccessful iteration removes at least one resource from the state.
        for _ in range(len(self.agreement.deletions(layer)) + 1):
            deletes, log, command_exit = self._apply_plan(layer, self._obtain_plan(layer))
            stream = streams.read_messages(log)
            failed_addresses = sorted(
                address
                for address in streams.failed_commands(stream)
                if gate.matches_any_glob(address, layer.spec.forgets)
            )
            self._emit_events(layer, stream, failed_addresses if self._may_forget(layer) else ())
            record_command_end(self.journal, command_exit, layer.name, [stream])
            if command_exit.code == 0 and layer.state().empty:
                return f"{len(deletes)} deleted"
            self.site.require_idle()
            self._forget(layer, failed_addresses, stream, log)
        raise UserError(
            f"{layer.name} could not be destroyed",
            f"read the OpenTofu or Terraform output in {self.journal.folder}",
        )

    def _apply_plan(self, layer: Layer, file: Path) -> tuple[tuple[Deletion, ...], Path, CommandExit]:
        """Validate and apply a destroy plan. Return its deletions, Terraform's log and how Terraform exited."""
        with seal_plan(file) as plan:
            is_saved_plan = file == plan_file(self.journal, layer)
            if is_saved_plan and plan.digest != self._get_agreed_entry(layer)["plan"]:
                raise Outdated(f"{file} is not the plan that was agreed to", "")
            deletes = self._validate_plan(layer, plan)
            log = self.journal.folder / f"{layer.name}-{time.time_ns()}.jsonl"
            # Only layers with `forgets` need this check, which is slow if the API server is down.
            is_api_reachable = bool(layer.spec.forgets) and live.answers(self.site.inventory)
            with self.site.guard_tool(self.journal) as tool:
                self.journal.write(f"{DESTROY_ENTRY_PREFIX}{layer.name}", answers=is_api_reachable)
                command_exit = tool.apply(layer, plan, log, self.limits, self._record_process)
                self._record_process(0)  # no command is running
        return deletes, log, command_exit

    def _get_agreed_entry(self, layer: Layer) -> dict[str, Any]:
        return self.agreement.content["layers"][layer.name]

    def _is_state_unchanged(self, layer: Layer) -> bool:
        return layer.state().digest == self._get_agreed_entry(layer)["state"]

    def _record_process(self, group: int) -> None:
        self.journal.write("process", group=group)

    def _validate_later_layers(self, first: Layer) -> None:
        """Plan later layers that need a refresh now, so that a failure leaves the cluster intact."""
        for layer in self.site.ephemeral_layers:
            if layer != first and layer.refreshes:
                with seal_plan(self._obtain_plan(layer)) as plan:
                    self._validate_plan(layer, plan)

    def _obtain_plan(self, layer: Layer) -> Path:
        """Return the confirmed plan's file, or a new plan's if the state has changed or the layer needs a refresh."""
        # An interrupted destroy may have removed the data sources from the state.
        planned_refresh: bool = self._get_agreed_entry(layer).get("refresh", False)
        refresh = layer.refreshes or (planned_refresh and layer.spec.refresh is None)
        if self._is_state_unchanged(layer) and not refresh:
            return plan_file(self.journal, layer)
        file = self.journal.folder / f"{layer.name}-{time.time_ns()}.tfplan"
        with self.site.guard_tool(self.journal) as tool:
            tool.plan_destroy(layer, file, refresh=refresh)
        return file

    def _validate_plan(self, layer: Layer, plan: SealedPlan) -> tuple[Deletion, ...]:
        """Return a plan's deletions. Raises UserError for an unconfirmed deletion or a machine missing from it."""
        deletes = gate.validate_destroy_plan(self.site.tool.show(layer, plan), self.site.rules(layer))
        allowed, machines = self.agreement.deletions(layer), self.site.rebuild.machines
        if unconfirmed := sorted(set(deletes) - allowed):
            raise Refused(layer.name, [f"{deletion.address} was not agreed to" for deletion in unconfirmed])
        # A refresh drops the machines that it cannot find. That is normal only after an interrupted destroy.
        is_first_apply = not self.journal.last(f"{DESTROY_ENTRY_PREFIX}{layer.name}")
        if machines and is_first_apply and self._is_state_unchanged(layer):
            undeleted = sorted(deletion.address for deletion in allowed - set(deletes))
            missing = [name for name in undeleted if gate.matches_any_glob(name, (machines.resources,))]
            if missing:
                raise UserError(
                    f"the refresh of {layer.name} does not find {', '.join(missing)}, "
                    "which would therefore not be destroyed",
                    "fix the connection to the hypervisor; if the machine is gone, set the layer's `refresh = false`",
                )
        return deletes

    def _emit_events(self, layer: Layer, stream: Stream, forgotten: Sequence[str]) -> None:
        for event in streams.parse_phase_events(stream, self.build, layer.name):
            # A failure that the inventory expects does not fail the run.
            if event.unit in forgotten:
                detail = "the resource's destroy command failed; the resource is removed from the state"
                self.listener.finished(replace(event, outcome=Outcome.READY, detail=detail))
            else:
                self.listener.finished(event)

    def _may_forget(self, layer: Layer) -> bool:
        """Return whether a failed cleanup command can be ignored.

        If the Kubernetes API was down, the cleanup may have left volumes behind. Ignoring the failure then requires
        `rebuild.residue.volumes`, the user's command that finds leftover volumes on the hypervisor.
        """
        entry_type = f"{DESTROY_ENTRY_PREFIX}{layer.name}"
        applies = [entry for entry in self.journal.entries if entry["what"] == entry_type]
        was_api_reachable = any(entry.get("answers", True) for entry in applies)
        return was_api_reachable or "volumes" in self.site.rebuild.residue

    def _forget(self, layer: Layer, failed_addresses: Sequence[str], stream: Stream, log: Path) -> None:
        """Remove command-only resources whose command failed from the state. Raises UserError if there are none."""
        if not failed_addresses:
            errors = "; ".join(streams.list_errors(stream)) or "no error message was reported"
            raise UserError(
                f"{layer.name} was not destroyed: {errors}", f"read {log}, and fix the error that it shows"
            )
        if not self._may_forget(layer):
            raise UserError(
                (
                    f"{', '.join(failed_addresses)} failed while the cluster's API did not answer, so it "
                    "may have left volumes"
                ),
                "restore access to the API, or set rebuild.residue.volumes to find leftover volumes",
            )
        for address in failed_addresses:
            self.journal.write("forgets", layer=layer.name, address=address)
            self.site.tool.forget(layer, address)
