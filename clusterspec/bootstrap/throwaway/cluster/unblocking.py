"""Carry on after a bootstrap that is blocked only by the order of its CRDs.

A running cluster hides this fault, so many repositories have it. Once the cluster has confirmed the plan's
prediction, the run records the failure and installs the CRDs by hand, as an operator would. The bootstrap scenario
stays red, but the same run also tests the applications.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from clusterspec.bootstrap.throwaway.planning.first_steps import Action
from clusterspec.bootstrap.throwaway.planning.viability import Obstacle
from clusterspec.bootstrap.throwaway.verdicts import blockers, watching
from clusterspec.bootstrap.throwaway.verdicts.timeline import Timeline
from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.target.inventory.problem import UserError


@dataclass(slots=True)
class Unblocker:
    """Installs the CRDs that the plan's `obstacles` lack.

    Attributes:
        prepare: Returns the step that installs the CRDs of an API group. Raises UserError.

    """

    obstacles: Sequence[Obstacle]
    prepare: Callable[[str], Action]
    timeline: Timeline
    verdict: Verdict
    _installed: set[str] = field(default_factory=set[str])

    def run_step(self, step: Action) -> None:
        """Run a step, and again if it has failed for lack of CRDs. Raises UserError."""
        try:
            step.run()
        except UserError as error:
            if not self._install_crds([(Ref("Step", "", step.name), error.says)]):
                raise
            step.run()

    def wait(self, api: Api, watcher: watching.Watcher, roots: Sequence[Ref]) -> watching.Result:
        """Wait for the bootstrap, and again if it is blocked for lack of CRDs. Raises CannotObserve."""
        while True:
            result = watcher.wait(roots)
            pending = [state for state in result.observation.pending if result.why and state.is_gitops]
            if not self._install_crds((state.ref, state.message) for state in pending):
                return result
            for state in (state for state in pending if state.ref.kind != "ApplicationSet"):
                watching.request_reconciliation(api, state, sync=True)

    def _install_crds(self, failures: Iterable[tuple[Ref, str]]) -> bool:
        """Return whether an error confirms an obstacle, and the CRDs of all obstacles are now installed."""
        predicted = [
            each for each in self.obstacles if each.late_crds and each.late_crds not in self._installed
        ]
        confirmed = {
            ref: blockers.explain_late_crds(ref, error, obstacle)
            for ref, error in failures
            for obstacle in predicted
            if f"{obstacle.late_crds}/" in error
        }
        if not confirmed:
            return False
        for group in dict.fromkeys(obstacle.late_crds for obstacle in predicted):
            self._installed.add(group)
            try:
                step = self.prepare(group)
            except UserError:
                return False  # The blocked bootstrap is the result that matters.
            with self.timeline.record_phase(f"{step.name}, by hand"):
                step.run()
        self.verdict.record_faults(confirmed.values())
        return True
