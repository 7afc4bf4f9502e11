"""Poll a cluster until its bootstrap is complete or blocked, and meanwhile trigger the controllers' retries."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, field, replace

from clusterspec._throwaway import states
from clusterspec._throwaway.plan import is_automated
from clusterspec._throwaway.progress import ProgressTracker
from clusterspec._throwaway.states import Blame, Observation, State
from clusterspec._throwaway.surroundings import send
from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import get_mapping
from clusterspec.kube.conditions import get_condition
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import SYSTEM_CLOCK, Clock

POLL_SECONDS = 2.0
_INSPECTION_SECONDS = 10.0
_SYNC_RETRIES = 5


@dataclass(frozen=True, slots=True)
class Result:
    """How a wait ended. `why` is "" if everything is ready, and otherwise says why waiting longer is pointless."""

    observation: Observation
    why: str = ""


def request_reconciliation(api: Api, state: State, *, sync: bool = False) -> None:
    """Ask the controller to process an object now. With `sync`, Argo CD applies it. Raises CannotObserve."""
    if state.ref.kind in {"Kustomization", "HelmRelease"}:
        annotations = {states.REQUESTED_AT: str(time.time_ns())}
        send(api, "PATCH", state.path, {"metadata": {"annotations": annotations}})
    elif state.ref.kind == "Application" and sync:
        policy = get_mapping(state.item, "spec", "syncPolicy")
        operation = {
            "initiatedBy": {"username": "clusterspec"},
            "sync": {"syncOptions": policy.get("syncOptions", [])},
            "retry": policy.get("retry") or {"limit": _SYNC_RETRIES},
        }
        send(api, "PATCH", state.path, {"operation": operation})
    elif state.ref.kind == "Application":
        send(api, "PATCH", state.path, {"metadata": {"annotations": {"argocd.argoproj.io/refresh": "hard"}}})


@dataclass(slots=True)
class Watcher:
    """Polls the cluster.

    Attributes:
        quiet: The seconds without progress after which the bootstrap is blocked.
        deadline: The time on `clock` at which the wait ends in any case.
        on_observation: Receives every observation.

    """

    api: Api
    quiet: float
    deadline: float
    on_observation: Callable[[Observation], None]
    clock: Clock = SYSTEM_CLOCK
    _retried: dict[Ref, float] = field(default_factory=dict[Ref, float])

    def wait(self, required: Collection[Ref] = ()) -> Result:
        """Wait until the `required` objects exist and all objects are ready. Raises CannotObserve.

        Give up, with `Result.why`, at a permanent failure, at the deadline, or after `quiet` seconds without progress.
        """
        tracker, custom_states = ProgressTracker(self.clock.now()), list[State]()
        last_response_at = last_inspection_at = self.clock.now()
        previous_outcome: object = None
        observation = Observation([])
        while True:
            try:
                observation = states.keep_failures(observation, states.observe(self.api))
                now = self.clock.now()
                self.on_observation(observation)
                is_complete = _is_complete(observation, required)
                tracker.update(observation, now)
                should_inspect = now - max(tracker.last_progress, last_inspection_at) >= _INSPECTION_SECONDS
                is_quiet_too_long = now - tracker.last_progress >= self.quiet
                # Inspecting custom resources and pods is slow, so do it only after a lull or before a decision.
                if is_complete or should_inspect or is_quiet_too_long:
                    custom_states, last_inspection_at = list(states.read_custom_states(self.api)), now
                    tracker.inspect_pods(self.api, observation, now)
                observation = replace(observation, states=[*observation.states, *custom_states])
                tracker.update(observation, now)
                last_response_at = now
            except CannotObserve:
                # The API server of a new cluster is busy, and an APIService may not be available yet.
                if self.clock.now() - last_response_at > max(self.quiet, 120.0):
                    raise
                self.clock.sleep(POLL_SECONDS)
                continue
            failed = [state.ref for state in observation.pending if state.blame is Blame.PERMANENT]
            ready_count = len(observation.states) if is_complete and not observation.pending else 0
            # Two polls in a row must agree, since a controller may be about to create more objects.
            outcome = failed or ready_count  # 0 while the bootstrap is in progress
            if outcome and outcome == previous_outcome:
                return Result(observation, "its controller will not get past this" if failed else "")
            if not outcome and (why := self._explain_giving_up(tracker, observation, now)):
                return Result(observation, why)
            previous_outcome = outcome
            self._retry(observation, tracker.last_ready, now)
            self.clock.sleep(POLL_SECONDS)

    def _explain_giving_up(self, tracker: ProgressTracker, observation: Observation, now: float) -> str:
        if now >= self.deadline:
            return "the bootstrap has reached throwaway.deadline"
        if now - tracker.last_progress >= self.quiet and not tracker.explain_patience(observation, now):
            return f"nothing has made progress for {now - tracker.last_progress:.0f} s"
        return ""

    def _retry(self, observation: Observation, last_ready: float, now: float) -> None:
        """Sync each manual Application once, and request now the retries that a controller may delay for an hour."""
        ready = {state.ref for state in observation.states if not state.message}
        for state in observation.pending:
            needs_sync = _needs_first_sync(state)
            may_succeed_now = self._retried.get(state.ref, 0.0) < last_ready and _awaits_retry(state, ready)
            if needs_sync or may_succeed_now:
                with contextlib.suppress(CannotObserve):
                    request_reconciliation(self.api, state, sync=needs_sync)
                    self._retried[state.ref] = now


def _is_complete(observation: Observation, required: Collection[Ref]) -> bool:
    return not observation.pending and {state.ref for state in observation.states}.issuperset(required)


def _needs_first_sync(state: State) -> bool:
    if state.ref.kind != "Application" or is_automated(state.item):
        return False
    status = get_mapping(state.item, "status")
    has_synced = state.item.get("operation") or status.get("operationState")
    return get_mapping(status, "sync").get("status") == "OutOfSync" and not has_synced


def _awaits_retry(state: State, ready: Collection[Ref]) -> bool:
    if state.ref.kind == "Application":
        return state.reason in {"ComparisonError", "InvalidSpecError"}
    if state.ref.kind not in {"Kustomization", "HelmRelease"} or states.is_request_open(state.item):
        return False
    dependencies = (
        Ref(state.ref.kind, entry.get("namespace") or state.ref.namespace, entry["name"])
        for entry in get_mapping(state.item, "spec").get("dependsOn") or ()
    )
    has_failed = get_condition(state.item, "Ready").get("status") == "False"
    return has_failed and all(dependency in ready for dependency in dependencies)
