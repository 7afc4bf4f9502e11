"""The phases of a rebuild. Each is journaled, so an interrupted rebuild resumes at the first unfinished phase.

If `site.by_commands` is set, there are no layers and the user's own command destroys the cluster.

The phases run in this order. "sentinels" writes marker values that must survive the rebuild. "destroy" removes the
cluster, and "residue" checks for leftover resources. "procedure" runs the user's bootstrap command. "converge"
waits for the nodes and "services" for the workloads. "again" checks that a new Terraform plan has no changes.
"judge" reads the marker values back.
"""

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from clusterspec.bootstrap.rebuild import (
    arrival,
    gate,
    handover,
    live,
    procedure,
    recovery_advice,
    sentinels,
    streams,
    teardown,
)
from clusterspec.bootstrap.rebuild.agreement import RebuildPlan
from clusterspec.bootstrap.rebuild.destroy import LayerDestroyer
from clusterspec.bootstrap.rebuild.recovery_advice import record_command_end
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.bootstrap.rebuild.states import Layer
from clusterspec.bootstrap.rebuild.streams import Stream
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.events import Listener, NullListener, Outcome, PhaseEvent, WaitEvent
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.rebuild_journal import (
    COMPLETE_ENTRY,
    NO_DESTROY_ENTRY,
    UNDONE_ENTRY,
    Journal,
    find_unfinished,
)
from clusterspec.target.watched_commands import TimeLimits

LAYER = "rebuild"
"""The layer name in the progress events of phases that do not belong to a Terraform layer."""
_SLOWDOWN_FACTOR = 1.5


@dataclass(frozen=True, slots=True)
class Phase:
    """One phase of a rebuild. `work` runs it and returns a summary, unless `over` reports nothing left to do."""

    name: str
    layer: str
    work: Callable[[], str]
    over: Callable[[], bool] = lambda: False


@dataclass(slots=True)
class RebuildRun:
    """The execution of a confirmed rebuild.

    Attributes:
        build: The label that identifies this rebuild in progress events.
        grace: The seconds that an interrupted command gets to save its state.
        asked: The value of the `--procedure` option: "skip", "repeat" or None.
        file: The inventory file, which receives the new identity and appears in suggested commands.
        thorough: If True, a failure that leaves the cluster running is raised only after the remaining phases.

    """

    site: RebuildContext
    journal: Journal
    agreement: RebuildPlan
    listener: Listener = field(default_factory=NullListener)
    build: str = LAYER
    grace: float = 900.0
    planned: set[str] = field(default_factory=set[str])
    """The addresses of the Terraform resources that this run had to build."""
    asked: str | None = None
    file: Path | None = None
    thorough: bool = False

    @property
    def destruction(self) -> tuple[Phase, ...]:
        """The phases that destroy everything except the persistent layers."""
        layers = [
            Phase(
                f"destroy {layer.name}",
                layer.name,
                partial(self._destroy, layer),
                partial(_is_destroyed, layer),
            )
            for layer in self.site.ephemeral_layers
        ]
        if self.site.by_commands:
            layers = [Phase(teardown.PHASE, LAYER, self._tear_down)]
        return (
            Phase("sentinels", LAYER, self._plant_sentinels),
            *layers,
            Phase("residue", LAYER, self._check_residue),
        )

    @property
    def construction(self) -> tuple[Phase, ...]:
        """The phases that recreate and verify the cluster."""
        return (
            Phase("procedure", LAYER, self._run_procedure),
            Phase("converge", LAYER, self._wait_for_new_cluster),
            Phase("services", LAYER, self._wait_for_services),
            *(() if self.site.by_commands else (Phase("again", LAYER, self._check_idempotence),)),
            Phase("judge", LAYER, self._verify_sentinels),
        )

    def run_phases(self, phases: Sequence[Phase], *, after: Sequence[Phase] = ()) -> None:
        """Run the unfinished `phases`. The phases in `after` must already be complete.

        Raises:
            UserError: a phase failed, or a persistent layer changed. The message includes the cluster's state and
                the command to continue with.

        """
        try:
            self._run_phases(phases, after)
        except (UserError, CannotObserve) as problem:
            raise self.explained(problem) from problem

    def explained(self, problem: UserError | CannotObserve) -> UserError:
        """Add the cluster's state and the command to continue with to a problem."""
        return recovery_advice.add_recovery_advice(problem, self.site, self.journal, self.file)

    def _run_phases(self, phases: Sequence[Phase], after: Sequence[Phase]) -> None:
        if group := self.journal.working:
            raise UserError(
                f"the process group {group} of this rebuild is still running",
                "wait until the process group has exited; do not kill it",
            )
        if unfinished_phases := [phase.name for phase in after if not self.journal.done(phase.name)]:
            raise UserError(f"the destroy is not complete: {unfinished_phases[0]}", "")
        if self.asked == "repeat":
            for phase in self.construction:
                if self.journal.done(phase.name):
                    self.journal.write(UNDONE_ENTRY, phase=phase.name)
        if failures := [*self._run_and_yield_failures(phases)]:
            raise _merge_failures(failures)
        is_complete = all(self.journal.done(phase.name) for phase in self.construction)
        if is_complete and self.journal.last(COMPLETE_ENTRY) is None:
            self.journal.write(COMPLETE_ENTRY)

    def _run_and_yield_failures(self, phases: Sequence[Phase]) -> Iterator[UserError]:
        for phase in phases:
            if self.journal.done(phase.name):
                continue
            try:
                self._run_phase(phase)
            except UserError as problem:
                yield problem
                if not (self.thorough and self._can_continue_after(phase)):
                    return

    def _can_continue_after(self, phase: Phase) -> bool:
        """Return whether later phases can follow a failure: the nodes are Ready, or the procedure built everything."""
        if phase.name != "procedure":
            return self.journal.done("converge")
        attempt = procedure.find_last_attempt(self.site, self.journal)
        # An interrupted procedure stops the run.
        return bool(attempt and attempt.built and not self.journal.last("stopped"))

    def _run_phase(self, phase: Phase) -> None:
        self.site.require_idle()
        self.site.verify_persistent_layers(self.agreement.content["kept"])
        started, started_monotonic = time.time(), time.monotonic()
        self.journal.write("begins", phase=phase.name)
        outcome, detail = Outcome.FAILED, "interrupted"
        try:
            detail = "already complete" if phase.over() else phase.work()
            self.site.verify_persistent_layers(self.agreement.content["kept"])
            outcome = Outcome.READY
        except (UserError, CannotObserve) as problem:
            detail = str(problem)
            raise
        finally:
            seconds = time.monotonic() - started_monotonic
            if outcome is Outcome.READY:
                self.journal.write("done", phase=phase.name, seconds=seconds)
            self.listener.finished(
                PhaseEvent(self.build, phase.layer, phase.name, started, seconds, outcome, detail)
            )

    def _limits(self) -> TimeLimits:
        return TimeLimits(self.site.rebuild.deadline, self.site.rebuild.silence, self.grace)

    def _plant_sentinels(self) -> str:
        if self.agreement.only_builds:
            self.journal.write(NO_DESTROY_ENTRY)
            return "none: there is no old cluster"
        planted = sentinels.write_test_data(self.site.rebuild, self.site.guard(self.journal).protect)
        sentinels.keep_canary_records(self.site.inventory)
        self.journal.write("sentinels", planted=planted)
        return f"{len(planted)} planted"

    def _destroy(self, layer: Layer) -> str:
        destroyer = LayerDestroyer(
            self.site, self.journal, self.agreement, self._limits(), self.listener, self.build
        )
        return destroyer.layer(layer)

    def _tear_down(self) -> str:
        return teardown.destroy_once(self.site, self.journal, self.agreement, self._limits())

    def _check_residue(self) -> str:
        if self.site.by_commands:
            teardown.wait_for_shutdown(self.site)
        commits = self._follow_upstream()
        if leftovers := list_leftovers(self.site, self.journal):
            listed = "".join(f"\n  {leftover}" for leftover in leftovers)
            raise UserError(f"the destroy has left:{listed}", "remove it by hand")
        return "; ".join(["nothing", *commits])

    def _follow_upstream(self) -> list[str]:
        """Merge Flux's commits into the checkout, and return their subjects and any warnings.

        Git errors become warnings, because they must not stop a rebuild whose cluster is already destroyed.
        """
        subjects: list[str] = []
        try:
            subjects = self.site.checkout.follow()
            warnings = [
                f"commit {commit} was pushed during the rebuild and was not merged into the checkout"
                for commit in self.site.checkout.list_unmerged()
            ]
        except UserError as problem:
            warnings = [f"{problem.says}, so the checkout was used without an update"]
        for warning in warnings:
            self._warn(warning)
        return [*subjects, *warnings]

    def _warn(self, warning: str) -> None:
        if warning not in self.journal.warnings:
            self.journal.write("warning", text=warning)

    def _run_procedure(self) -> str:
        """Run the procedure unless it has already run: a second apply may damage the nodes from the first."""
        last_attempt = procedure.find_last_attempt(self.site, self.journal)
        requested_action, self.asked = self.asked, None
        if requested_action == "skip":
            self._follow_upstream()
            return "it is skipped"
        # Without --procedure: accept a complete attempt, raise an unreported failure, and retry a reported one.
        if last_attempt and requested_action is None:
            if last_attempt.built:
                self._follow_upstream()
                return f"{last_attempt.end}, and has built every layer; it is not repeated"
            if not last_attempt.reported:
                procedure.record_attempt(self.journal, last_attempt)
                raise last_attempt.problem()
        attempt, command_exit = procedure.run(self.site, self.journal, self._limits())
        self._emit_resource_events(attempt.streams)
        record_command_end(self.journal, command_exit, "the procedure", attempt.streams)
        self._follow_upstream()
        if attempt.code or attempt.errors or attempt.unbuilt:
            raise attempt.problem()
        return f"the procedure exited with status 0 after {command_exit.seconds:.0f} s"

    def _emit_resource_events(self, apply_streams: Sequence[Stream]) -> None:
        """Emit an event for each resource in the `apply` logs, under the layer whose state matches that log best."""
        addresses_by_layer = {layer.name: layer.state().addresses for layer in self.site.layers}
        for stream in apply_streams:
            planned = streams.list_planned_addresses(stream)
            unindexed_addresses = {
                address.rpartition("[")[0] if address.endswith("]") else address for address in planned
            }
            layer = max(
                addresses_by_layer, key=lambda name: len(addresses_by_layer[name] & unindexed_addresses)
            )
            events = list(streams.parse_phase_events(stream, self.build, layer))
            # An update whose values were unknown may turn out to change nothing, and has no event then.
            self.planned |= {event.unit for event in events} if streams.is_complete(stream) else planned
            for event in events:
                self.listener.finished(event)

    def _wait_for_new_cluster(self) -> str:
        if self.site.by_commands:
            identity = arrival.wait_for_new_cluster(self.site, self.journal, self.agreement)
        else:
            identity = live.wait_for_nodes(self.site.inventory)
        if identity == self.agreement.content["identity"]:
            raise UserError(
                "the cluster is the old one: it was not destroyed",
                "look for machines that are not tracked in a Terraform state",
            )
        self.site.guard(self.journal).check_new_cluster()
        # A procedure that is repeated on request may replace the cluster of its first attempt.
        previous = (self.journal.last("built") or self.agreement.content)["identity"]
        self.journal.write("built", identity=identity)
        if warning := handover.pin_new_identity(
            self.file, {previous, self.agreement.content["identity"]}, identity
        ):
            self._warn(warning)
        return warning or f"the inventory pins the new cluster, {identity}"

    def _wait_for_services(self) -> str:
        """Wait for the workloads, because the procedure may exit as soon as Flux is installed."""

        def report_wait(expected: str, observed: object, elapsed: float, within: float) -> None:
            self.listener.waiting(WaitEvent(LAYER, "services", expected, observed, elapsed, within))

        if self.site.by_commands:
            arrival.wait_for_gitops(self.site, self.agreement, report_wait)
        return live.wait_for_workloads(self.site.inventory, self.site.rebuild.deadline, report_wait)

    def _check_idempotence(self) -> str:
        """Check that a second plan of the rebuilt layers has no changes."""
        unexpected_changes: list[str] = []
        has_changes = False
        for layer in reversed(self.site.ephemeral_layers):
            with self.site.guard_tool(self.journal) as tool:
                changed_addresses = tool.changes(layer, self.journal.folder / f"{layer.name}-again.tfplan")
            has_changes |= bool(changed_addresses)
            unexpected_changes += [
                f"{layer.name}: {address}"
                for address in changed_addresses
                if not gate.matches_any_glob(address, layer.spec.volatile)
            ]
        if unexpected_changes:
            raise UserError(
                f"a second run would change {', '.join(unexpected_changes)}",
                "correct the layers, and add resources that change in every plan to `volatile`",
            )
        return "only volatile resources would change" if has_changes else "no layer would change"

    def _verify_sentinels(self) -> str:
        entry = self.journal.last("sentinels") or {"planted": {}}
        guard = self.site.guard(self.journal)
        if lost := sentinels.find_lost_sentinels(self.site.rebuild, entry["planted"], guard.protect):
            raise UserError(
                f"the test data of these sentinels did not survive: {', '.join(lost)}",
                "restore the data, and fix its backup",
            )
        slow_phases: list[str] = []
        for name, seconds in self.journal.seconds.items():
            median_seconds = _compute_median_duration(self.site.name, name)
            if median_seconds and seconds > _SLOWDOWN_FACTOR * median_seconds:
                slow_phases.append(f"{name} took {seconds:.0f} s, usually {median_seconds:.0f} s")
        return "; ".join([f"{len(entry['planted'])} sentinels survived", *slow_phases])


def list_leftovers(site: RebuildContext, journal: Journal | None = None) -> tuple[str, ...]:
    """Describe the resources of the ephemeral layers that remain after a destroy."""
    return (
        *(teardown.find_running_api(site) if site.by_commands else ()),
        *(f"the kubelet of {node} still responds" for node in _list_reachable_nodes(site)),
        *(f"{layer.name} has resources" for layer in site.ephemeral_layers if not layer.state().empty),
        *sentinels.list_leftovers(site.rebuild, site.guard(journal or find_unfinished(site.name)).protect),
    )


def _merge_failures(failures: Sequence[UserError]) -> UserError:
    if len(failures) == 1:
        return failures[0]
    messages = dict.fromkeys(failure.args[0] for failure in failures)
    advice = dict.fromkeys(failure.args[1] for failure in failures)
    return UserError("\n".join(messages), "; ".join(advice))


def _is_destroyed(layer: Layer) -> bool:
    return layer.state().empty


def _list_reachable_nodes(site: RebuildContext) -> list[str]:
    try:
        return live.list_reachable_nodes(site.inventory)
    except CannotObserve:
        # The route to the nodes may have been destroyed too. Then only the hypervisor check can find them.
        if "machines" not in site.rebuild.residue:
            raise
        return []


def _compute_median_duration(cluster: str, phase: str) -> float:
    """The median duration of a phase in complete rebuilds; 0 without any."""
    times = sorted(
        journal.seconds[phase]
        for journal in Journal.all(cluster)
        if journal.last(COMPLETE_ENTRY) and phase in journal.seconds
    )
    return times[len(times) // 2] if times else 0.0
