"""The phases of a rebuild. Each is recorded, and a rebuild that was cut continues at the first one that is not over."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from clusterspec.inventory.problem import Problem
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.provisioning.consent import PLAN_OPTION
from clusterspec.provisioning.events import Listener, Outcome, PhaseEvent, Silence
from clusterspec.provisioning.rebuild import gate, live, sentinels, streams, watch
from clusterspec.provisioning.rebuild.agreement import Agreement, plan_file
from clusterspec.provisioning.rebuild.gate import Refused
from clusterspec.provisioning.rebuild.journal import APPLIES, COMPLETE, Journal
from clusterspec.provisioning.rebuild.site import Site
from clusterspec.provisioning.rebuild.states import Layer
from clusterspec.provisioning.rebuild.streams import Stream, Streams
from clusterspec.provisioning.rebuild.tool import sealed
from clusterspec.provisioning.rebuild.watch import Ended, Limits

LAYER = "rebuild"
"""The layer of the phases that belong to no layer."""
_SLOWER = 1.5


@dataclass(frozen=True, slots=True)
class Phase:
    """One phase. work: does it and returns a short summary. over: observes whether nothing is left to do."""

    name: str
    layer: str
    work: Callable[[], str]
    over: Callable[[], bool] = lambda: False


@dataclass(slots=True)
class Run:
    """One rebuild, by what the owner agreed to.

    grace: seconds for an interrupted tool to save its state.
    """

    site: Site
    journal: Journal
    agreement: Agreement
    listener: Listener = field(default_factory=Silence)
    build: str = LAYER
    grace: float = 900.0
    planned: set[str] = field(default_factory=set[str])
    """The names of the units that this run had to build."""

    @property
    def destruction(self) -> tuple[Phase, ...]:
        """The phases after which only the persistent layers are left."""
        layers = [
            Phase(f"destroy {layer.name}", layer.name, partial(self._destroy, layer), self._empty(layer))
            for layer in self.site.doomed
        ]
        return (Phase("sentinels", LAYER, self._plant), *layers, Phase("residue", LAYER, self._look))

    @property
    def construction(self) -> tuple[Phase, ...]:
        """The phases after which the cluster is there again."""
        return (
            Phase("procedure", LAYER, self._procedure),
            Phase("converge", LAYER, self._converge),
            Phase("again", LAYER, self._again),
            Phase("judge", LAYER, self._judge),
        )

    def go(self, phases: Sequence[Phase], *, after: Sequence[Phase] = ()) -> None:
        """Do the phases that are not over. after: phases that must be.

        Raises:
            Problem: one failed; or a persistent layer has changed, which stops everything.

        """
        if group := self.journal.working:
            raise Problem(
                f"the process group {group} of this rebuild still works",
                "wait until it has ended; do not kill it",
            )
        if waiting := [phase.name for phase in after if not self.journal.done(phase.name)]:
            raise Problem(
                f"the destroy is not complete: {waiting[0]}",
                f"use `clusterspec rebuild --resume {PLAN_OPTION}={self.agreement.digest} …`",
            )
        for phase in phases:
            if not self.journal.done(phase.name):
                self._do(phase)

    def _do(self, phase: Phase) -> None:
        self.site.resting()
        self.site.intact(self.agreement.content["kept"])
        started, begun = time.time(), time.monotonic()
        self.journal.write("begins", phase=phase.name)
        outcome, detail = Outcome.FAILED, "interrupted"
        try:
            detail = "it was over" if phase.over() else phase.work()
            self.site.intact(self.agreement.content["kept"])
            outcome = Outcome.READY
        except (Problem, CannotObserve) as problem:
            detail = str(problem)
            raise
        finally:
            seconds = time.monotonic() - begun
            if outcome is Outcome.READY:
                self.journal.write("done", phase=phase.name, seconds=seconds)
            self.listener.finished(
                PhaseEvent(self.build, phase.layer, phase.name, started, seconds, outcome, detail)
            )

    def _limits(self) -> Limits:
        return Limits(self.site.rebuild.deadline, self.site.rebuild.silence, self.grace)

    def _note(self, group: int) -> None:
        """Record the process group that works; 0 for none."""
        self.journal.write("process", group=group)

    def _plant(self) -> str:
        planted = sentinels.plant(self.site.rebuild)
        self.journal.write("sentinels", planted=planted)
        return f"{len(planted)} planted"

    @staticmethod
    def _empty(layer: Layer) -> Callable[[], bool]:
        return lambda: layer.state().empty

    def _destroy(self, layer: Layer) -> str:
        """Apply the saved plan; after a cut or a resource that had to be forgotten, a new plan of the rest."""
        allowed, file = self.agreement.deletions(layer), plan_file(self.journal, layer)
        agreed = self.agreement.content["layers"][layer.name]
        first = layer.state().digest == agreed["state"]
        if not first and not self.journal.last(f"{APPLIES}{layer.name}"):
            raise Problem(f"the state of {layer.name} changed after it was planned", "make a new plan")
        # Each round without an end has forgotten at least one resource.
        for round_ in range(len(allowed) + 1):
            if not first or round_:
                file = self.journal.folder / f"{layer.name}-{time.time_ns()}.tfplan"
                self.site.tool.plan_destroy(layer, file)
            with sealed(file) as plan:
                if first and not round_ and plan.digest != agreed["plan"]:
                    raise Problem(f"{file} is not the plan that was agreed to", "make a new plan")
                deletes = gate.judge(self.site.tool.show(layer, plan), self.site.rules(layer))
                if more := sorted(set(deletes) - allowed):
                    raise Refused(layer.name, [f"{each.address} was not agreed to" for each in more])
                log = self.journal.folder / f"{layer.name}-{time.time_ns()}.jsonl"
                self.journal.write(f"{APPLIES}{layer.name}")
                ended = self.site.tool.apply(layer, plan, log, self._limits(), self._note)
            said = streams.messages(log)
            forgotten = [
                each for each in streams.failed_commands(said) if gate.matches(each, layer.spec.forgets)
            ]
            for event in streams.phases(said, self.build, layer.name):
                # A failure that the inventory expects does not make the run red.
                expected = replace(event, outcome=Outcome.READY, detail="its command failed; it is forgotten")
                self.listener.finished(expected if event.unit in forgotten else event)
            if ended.code == 0 and not ended.stopped and layer.state().empty:
                self._note(0)
                return f"{len(deletes)} deleted"
            self._stopped(ended, layer.name, [said])
            self.site.resting()
            self._forget(layer, sorted(forgotten), said, log)
        raise Problem(f"{layer.name} could not be destroyed", f"read the streams in {self.journal.folder}")

    def _stopped(self, ended: Ended, what: str, said: Sequence[Stream]) -> None:
        self._note(0)
        if ended.stopped:
            self.journal.write("stopped", why=ended.stopped)
            waits = "".join(f"\n  it waited for {each}" for one in said for each in streams.unfinished(one))
            raise Problem(
                f"{what} was interrupted: {ended.stopped}{waits}",
                f"repair the cause, and repeat the command with --resume (output: {self.journal.folder})",
            )

    def _forget(self, layer: Layer, forgotten: Sequence[str], stream: Stream, log: Path) -> None:
        """Remove resources from the state whose only task, a command, has failed. Raises Problem if there is none."""
        if not forgotten:
            said = "; ".join(streams.errors(stream)) or "the tool gave no reason"
            raise Problem(
                f"{layer.name} was not destroyed: {said}", f"read {log}, repair it, and use --resume"
            )
        for address in forgotten:
            self.journal.write("forgets", layer=layer.name, address=address)
            self.site.tool.forget(layer, address)

    def _look(self) -> str:
        commits = self.site.checkout.follow()
        if left := residue(self.site):
            listed = "".join(f"\n  {each}" for each in left)
            raise Problem(f"the destroy has left:{listed}", "remove it by hand, and use --resume")
        return "; ".join(["nothing", *commits])

    def _procedure(self) -> str:
        found, log = Streams(self.journal.folder), self.journal.folder / f"procedure-{time.time_ns()}.log"
        found.forget()
        flag = f"-json-into={found.into}" if self.site.tool.streams else "-json"
        environment = {**self.site.tool.environment, "TF_CLI_ARGS_apply": flag}
        ended = watch.run(
            self.site.rebuild.procedure,
            self.site.rebuild.root,
            environment,
            log,
            self._limits(),
            started=self._note,
            tick=found.tick,
        )
        said = [each for file in found.taken or [log] for each in streams.applies(file)]
        errors = [error for each in said for error in streams.errors(each)]
        self.journal.write("ended", code=ended.code, errors=errors)
        self._report(said)
        self._stopped(ended, "the procedure", said)
        self.site.checkout.follow()
        if ended.code or errors:
            raise Problem(
                f"the procedure ended with {ended.code}: {'; '.join(errors) or 'it gave no reason'}\n"
                f"  {live.state(self.site.inventory)}",
                f"read {log}, repair it, and use --resume; import what exists and is in no state",
            )
        if empty := [layer.name for layer in self.site.doomed if layer.state().empty]:
            raise Problem(
                f"the procedure ended with 0 and did not build {', '.join(empty)}",
                f"read {log}, repair it, and use --resume",
            )
        return f"it ended with 0 after {ended.seconds:.0f} s"

    def _report(self, found: Sequence[Stream]) -> None:
        """Report the resources of each stream under the layer whose state has them."""
        known = {layer.name: layer.state().addresses for layer in self.site.layers}
        for stream in found:
            planned = streams.planned(stream)
            bare = {address.partition("[")[0] for address in planned}
            layer = max(known, key=lambda name: len(known[name] & bare))
            self.planned |= planned
            for event in streams.phases(stream, self.build, layer):
                self.listener.finished(event)

    def _converge(self) -> str:
        identity = live.converged(self.site.inventory)
        if identity == self.agreement.content["identity"]:
            raise Problem(
                "the cluster is the old one: it was not destroyed", "look for machines without a state"
            )
        self.journal.write("built", identity=identity)
        return f'set identity = "{identity}" in [cluster]'

    def _again(self) -> str:
        """A layer that was just built needs no change."""
        wrong: list[str] = []
        for layer in reversed(self.site.doomed):
            changed = self.site.tool.changes(layer, self.journal.folder / f"{layer.name}-again.tfplan")
            wrong += [
                f"{layer.name}: {each}" for each in changed if not gate.matches(each, layer.spec.volatile)
            ]
        if wrong:
            raise Problem(
                f"a second run would change {', '.join(wrong)}",
                "correct the layers; what every plan changes belongs into `volatile`",
            )
        return "no layer would change"

    def _judge(self) -> str:
        planted = self.journal.last("sentinels") or {"planted": {}}
        if lost := sentinels.lost(self.site.rebuild, planted["planted"]):
            raise Problem(
                f"these sentinels did not survive: {', '.join(lost)}", "restore the backup, and correct it"
            )
        slower = [
            f"{name} took {seconds:.0f} s, usually {usual:.0f} s"
            for name, seconds in self.journal.seconds.items()
            if (usual := _usual(self.site.name, name)) and seconds > _SLOWER * usual
        ]
        self.journal.write(COMPLETE)
        return "; ".join([f"{len(planted['planted'])} sentinels survived", *slower])


def residue(site: Site) -> tuple[str, ...]:
    """What a destroy has left of the ephemeral layers."""
    return (
        *(f"the kubelet of {node} still answers" for node in _answering(site)),
        *(f"{layer.name} has resources" for layer in site.doomed if not layer.state().empty),
        *sentinels.residue(site.rebuild),
    )


def _answering(site: Site) -> list[str]:
    try:
        return live.still_there(site.inventory)
    except CannotObserve:
        # The way to the nodes may be gone with them. Then only the hypervisor can tell.
        if "machines" not in site.rebuild.residue:
            raise
        return []


def _usual(cluster: str, phase: str) -> float:
    """The median duration of a phase in complete rebuilds; 0 without any."""
    times = sorted(
        each.seconds[phase] for each in Journal.all(cluster) if each.last(COMPLETE) and phase in each.seconds
    )
    return times[len(times) // 2] if times else 0.0
