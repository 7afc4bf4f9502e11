"""Poll a cluster until its bootstrap is complete or blocked, and meanwhile trigger the controllers' retries."""

import contextlib
import math
import re
import time
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase

from clusterspec.bootstrap.throwaway.cluster.surroundings import send
from clusterspec.bootstrap.throwaway.verdicts import states, waits
from clusterspec.bootstrap.throwaway.verdicts.containers import Uptime
from clusterspec.bootstrap.throwaway.verdicts.progress import INSPECTION_SECONDS, ProgressTracker
from clusterspec.bootstrap.throwaway.verdicts.states import Blame, Observation, State
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping, get_string
from clusterspec.core.kube import argocd, flux
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import SYSTEM_CLOCK, Clock

POLL_SECONDS = 2.0
_API_OUTAGE_SECONDS = 120.0
_STATUS_LAG_SECONDS = 10.0
_SYNC_RETRIES = 5
_RETRY_ANNOTATIONS = {
    f"/apis/*.{flux.FLUX_GROUP}/*": (states.REQUESTED_AT, ""),
    "/apis/external-secrets.io/*": ("force-sync", ""),
    "/apis/argoproj.io/*/namespaces/*/applications/*": ("argocd.argoproj.io/refresh", "hard"),
    "/apis/argoproj.io/*/namespaces/*/applicationsets/*": (
        "argocd.argoproj.io/application-set-refresh",
        "true",
    ),
}
"""The annotation that makes a controller process an object at once, by its API path. "" is the time."""


@dataclass(frozen=True, slots=True)
class Result:
    """How a wait ended. `why` is "" if everything is ready, and otherwise says why waiting longer is pointless."""

    observation: Observation
    why: str = ""


def request_reconciliation(api: Api, state: State, *, sync: bool = False) -> None:
    """Ask the controller to process an object now, if it has a way. With `sync`, Argo CD applies it.

    Raises CannotObserve.
    """
    if state.ref.kind == "Application" and sync:
        policy = get_mapping(state.item, "spec", "syncPolicy")
        operation = {
            "initiatedBy": {"username": "clusterspec"},
            "sync": {"syncOptions": policy.get("syncOptions", [])},
            "retry": policy.get("retry") or {"limit": _SYNC_RETRIES},
        }
        send(api, "PATCH", state.path, {"operation": operation})
        return
    for api_pattern, (key, value) in _RETRY_ANNOTATIONS.items():
        if fnmatchcase(state.path, api_pattern):
            send(api, "PATCH", state.path, {"metadata": {"annotations": {key: value or str(time.time_ns())}}})


@dataclass(slots=True)
class Watcher:
    """Polls the cluster.

    Attributes:
        quiet: The seconds without progress after which the bootstrap is blocked, unless something still runs.
        deadline: The time on `clock` at which the wait ends in any case.
        on_observation: Receives every observation.
        before_giving_up: Returns True if it has changed something, so that the wait goes on.
        exempt: Returns the reason why an object is not tested, or "".

    """

    api: Api
    quiet: float
    deadline: float
    on_observation: Callable[[Observation], None]
    clock: Clock = SYSTEM_CLOCK
    before_giving_up: Callable[[Observation], bool] = lambda _: False
    exempt: Callable[[State], str] = lambda _: ""
    _retried: dict[Ref, float] = field(default_factory=dict[Ref, float])
    _last_activity: float = -math.inf
    _is_inspected: bool = False  # whether the latest observation has fresh custom resources and logs

    def wait(self, required: Collection[Ref] = (), uptime: Uptime | None = None) -> Result:
        """Wait until the `required` objects exist, all objects are ready, and all containers have reached `uptime`.

        Give up, with `Result.why`, at a permanent failure, at the deadline, or when `ProgressTracker` finds that
        nothing can change any more. Raises CannotObserve.
        """
        tracker = ProgressTracker(self.clock.now(), uptime)
        polls, previous_outcome = self._poll(tracker, required), object()
        while True:
            observation, now = next(polls)
            failed = [state.ref for state in observation.pending if state.blame is Blame.PERMANENT]
            # Two polls in a row must agree, since a controller may be about to create more objects.
            outcome = failed or (_is_complete(observation, required) and len(observation.states))
            if outcome and outcome == previous_outcome and not failed:
                return Result(observation)
            if now >= self.deadline:
                return Result(observation, "the wait has reached throwaway.deadline")
            if outcome:
                why = (
                    _explain_permanent_failure(observation.pending[0]) if outcome == previous_outcome else ""
                )
            else:
                why = self._explain_standstill(tracker, observation, now)
            if why and not self.before_giving_up(observation):
                return Result(observation, why)
            if why:
                tracker.last_progress = tracker.last_ready = now
            previous_outcome = outcome
            self._retry(observation, tracker.last_ready, now)
            self.clock.sleep(POLL_SECONDS)

    def _poll(
        self, tracker: ProgressTracker, required: Collection[Ref]
    ) -> Iterator[tuple[Observation, float]]:
        """Yield an observation and its time whenever one is asked for."""
        basic, custom_states = Observation([]), list[State]()
        responded = inspected = self.clock.now()

        def combine() -> Observation:
            combined = replace(basic, states=waits.link_states([*basic.states, *custom_states], self.exempt))
            tracker.update(combined, now)
            return tracker.annotate(combined, now)

        while True:
            try:
                basic, now = states.keep_failures(basic, states.observe(self.api)), self.clock.now()
                observation = combine()
                # Inspecting custom resources and pods is slow, so do it only now and then, and before a decision.
                is_due = now - inspected >= INSPECTION_SECONDS * (1 if now > tracker.last_progress else 3)
                if is_due or _is_complete(observation, required):
                    custom_states, inspected = [*states.read_custom_states(self.api)], now
                    tracker.inspect_pods(self.api, basic, now)
                    observation = combine()
                self.on_observation(observation)
            except CannotObserve:
                # The API server of a new cluster is busy, and an APIService may not be available yet.
                if self.clock.now() - responded > max(self.quiet, _API_OUTAGE_SECONDS):
                    raise
                self.clock.sleep(POLL_SECONDS)
            else:
                responded, self._is_inspected = now, inspected == now
                yield observation, now

    def _explain_standstill(self, tracker: ProgressTracker, observation: Observation, now: float) -> str:
        if any(tracker.list_reasons_to_wait(observation, now)):
            self._last_activity = now
        seconds = now - tracker.last_progress
        # The status of a workload and of its Kustomization lags behind that of the pods.
        if seconds < self.quiet or now - self._last_activity < _STATUS_LAG_SECONDS or not self._is_inspected:
            return ""
        return f"nothing has made progress for {seconds:.0f} s; throwaway.quiet extends this wait"

    def _retry(self, observation: Observation, last_ready: float, now: float) -> None:
        """Sync each manual Application once, and request now the retries that a controller may delay for an hour."""
        ready = {state.ref for state in observation.states if state.is_ready}
        for state in observation.pending:
            has_synced = state.item.get("operation") or argocd.Application(state.item).operation
            needs_sync = needs_manual_sync(state) and not has_synced
            may_succeed_now = self._retried.get(state.ref, 0.0) < last_ready and _awaits_retry(state, ready)
            if needs_sync or may_succeed_now:
                with contextlib.suppress(CannotObserve):
                    request_reconciliation(self.api, state, sync=needs_sync)
                    self._retried[state.ref] = now


def _is_complete(observation: Observation, required: Collection[Ref]) -> bool:
    return not observation.pending and {state.ref for state in observation.states}.issuperset(required)


def _explain_permanent_failure(state: State) -> str:
    if state.ref.kind == "HelmRelease" and re.search("timed out|timeout|deadline exceeded", state.message):
        return "Flux will not try again; the release's spec.timeout extends its wait"
    return "no retry will get past this"


def needs_manual_sync(state: State) -> bool:
    """Return whether an object is an Application that is out of sync, and has no automated sync."""
    is_out_of_sync = get_string(state.item, "status", "sync", "status") == "OutOfSync"
    is_manual = state.ref.kind == "Application" and not argocd.Application(state.item).is_automated
    return is_out_of_sync and is_manual


def _awaits_retry(state: State, ready: Collection[Ref]) -> bool:
    if state.ref.kind == "Application":
        return state.reason in {"ComparisonError", "InvalidSpecError"}
    if state.ref.kind not in flux.APPLIER_KINDS:
        return not states.is_request_open(state.item)
    has_failed = flux.Resource(state.item).has_failed and not states.is_request_open(state.item)
    return has_failed and all(dependency in ready for dependency in waits.list_dependencies(state))
