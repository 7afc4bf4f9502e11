"""Watch a bootstrap, and report its phases and its result to the run's timeline."""

import contextlib
import time
from collections.abc import Callable, Generator

from clusterspec.bootstrap.throwaway.verdicts import states, watching
from clusterspec.bootstrap.throwaway.verdicts.states import Observation
from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import pluralize, shorten_error
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.events import Outcome, PhaseEvent, WaitEvent
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions

CLUSTER_LAYER = "01-cluster"
_WAIT_EVENT_SECONDS = 10.0
_MAX_DETAIL_LENGTH = 400


class Timeline:
    """The phases of one build. `finished` has their names, in order."""

    def __init__(self, options: ProviderOptions, verdict: Verdict) -> None:
        self._options, self._verdict, self._settings = options, verdict, verdict.settings
        self.finished: dict[str, None] = {}
        self._first_seen: dict[Ref, float] = {}
        self._started, self._reported = time.time(), 0.0

    def create_watcher(
        self,
        api: Api,
        layer: str,
        update: Callable[[Observation], None],
        rescue: Callable[[Observation], bool],
    ) -> watching.Watcher:
        """Return a watcher that passes each observation to `update`, and reports it. See `before_giving_up`."""

        def on_observation(observation: Observation) -> None:
            update(observation)
            self._report(layer, observation)

        return self._verdict.create_watcher(api, on_observation, rescue)

    def apply_again(self, api: Api) -> None:
        """Let the controllers apply the same commit again, and wait for them. Raises CannotObserve."""
        with self.record_phase("second apply"):
            for state in states.observe(api).states:
                if state.is_gitops and not state.untested and state.ref.kind != "ApplicationSet":
                    watching.request_reconciliation(api, state, sync=True)
            result = self._verdict.create_watcher(api, lambda _: None).wait()
        self.report_result(api, "second apply", result)

    @contextlib.contextmanager
    def record_phase(self, unit: str) -> Generator[None]:
        """Report the enclosed work as one phase."""
        started = time.time()
        self._options.listener.waiting(
            WaitEvent(CLUSTER_LAYER, unit, "in progress", "", 0.0, self._settings.deadline)
        )
        try:
            yield
        except (UserError, CannotObserve) as error:
            self._finish(CLUSTER_LAYER, unit, started, Outcome.FAILED, getattr(error, "says", str(error)))
            raise
        self._finish(CLUSTER_LAYER, unit, started, Outcome.READY)

    def _finish(self, layer: str, unit: str, started: float, outcome: Outcome, detail: str = "") -> None:
        self.finished[unit] = None
        event = PhaseEvent(
            self._options.build, layer, str(unit), started, time.time() - started, outcome, detail
        )
        self._options.listener.finished(event)

    def _report(self, layer: str, observation: Observation) -> None:
        """Report each GitOps object that has become ready as a finished phase."""
        now = time.time()
        for state in observation.states:
            started = self._first_seen.setdefault(state.ref, now)
            if state.is_gitops and state.is_ready and state.ref not in self.finished:
                self._finish(layer, state.ref, started, Outcome.READY)
        if (pending := observation.pending) and now - self._reported >= _WAIT_EVENT_SECONDS:
            self._reported, expected = now, f"{pluralize(len(pending), 'more object')} ready"
            wait = WaitEvent(
                layer, "bootstrap", expected, str(pending[0]), now - self._started, self._settings.deadline
            )
            self._options.listener.waiting(wait)

    def report_result(self, api: Api, layer: str, result: watching.Result) -> None:
        """Report the main cause of a blocked bootstrap as a failed phase. Raises CannotObserve."""
        causes = self._verdict.record_result(api, result)
        if not result.why:
            return
        unit, message = (
            (causes[0].object, causes[0].message) if causes else ("root objects", "they have vanished")
        )
        started = self._first_seen.get(Ref.read(unit), self._started)
        self._finish(layer, unit, started, Outcome.FAILED, f"{_shorten(message)} ({result.why})")
        for state in result.observation.pending:
            if state.is_gitops and state.ref not in self.finished:
                started = self._first_seen.get(state.ref, time.time())
                self._finish(layer, state.ref, started, Outcome.ABANDONED, _shorten(state.message))


def _shorten(message: str) -> str:
    return shorten_error(" ".join(message.split()), _MAX_DETAIL_LENGTH)
