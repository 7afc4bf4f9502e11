"""Explain a blocked bootstrap with the diagnosis that `clusterspec check` uses."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from clusterspec.bootstrap.throwaway.planning.viability import Obstacle
from clusterspec.bootstrap.throwaway.verdicts import waits
from clusterspec.bootstrap.throwaway.verdicts.progress import CRASH_LOOP
from clusterspec.bootstrap.throwaway.verdicts.states import Blame, State
from clusterspec.check import health
from clusterspec.check.health.fields import PodIndex
from clusterspec.check.health.logs.crashes import find_key_line
from clusterspec.check.tracing import objects
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import shorten_error

_MAX_TRACED = 30
_MAX_MESSAGE_LENGTH = 400

_ADVICE = {
    waits.CYCLE: "Remove one of these dependencies.",
    "NoApplications": "Declare what the generators select, such as a cluster Secret with these labels, in the "
    "repository, or add the ApplicationSet to throwaway.skip.",
    "Pending": "Check that its controller is deployed. If it cannot run here, add the object to throwaway.skip.",
}


def explain_pending(
    pending: Sequence[State], snapshot: health.Snapshot, owners: Mapping[str, str]
) -> list[Finding]:
    """Return the root causes of the objects that are not ready, starting with the one that blocks the most.

    `owners` has the Kustomization that applies each object. A finding that only quotes a controller has no rule.
    """
    awaits = {state.ref: state.awaits for state in pending}
    # After a permanent failure the run ends early, and the other objects may merely have had too little time.
    origins = [state for state in pending if state.blame is Blame.PERMANENT]
    if not origins:
        if cycle := waits.find_cycle(awaits):
            first = next(state for state in pending if state.ref == cycle[0])
            origins = [replace(first, message=waits.describe_cycle(cycle), reason=waits.CYCLE)]
        origins += (state for state in pending if awaits.keys().isdisjoint(state.awaits))
        origins = [state for state in origins if state.blame is not Blame.WAITING] or origins
    blocked = Counter[Finding]()
    for state in origins[:_MAX_TRACED]:
        count = sum(state.ref in _list_reachable(awaits, ref) for ref in awaits)
        for cause in _find_causes(state, snapshot):
            finding, is_symptom = _explain_late_object(cause, state, pending, owners)
            blocked[finding] += 0 if is_symptom else count
    return [finding for finding, _ in blocked.most_common()]


def explain_late_crds(subject: Ref, error: str, obstacle: Obstacle) -> Finding:
    """Return the finding for an obstacle of the plan that the cluster has confirmed with an error."""
    evidence = (
        Evidence("", shorten_error(" ".join(error.split()), _MAX_MESSAGE_LENGTH)),
        Evidence("", "The run then installed the CRDs by hand, to test the applications."),
    )
    return Finding(subject, "CrdsComeTooLate", obstacle.what, obstacle.advice, evidence)


def _find_causes(state: State, snapshot: health.Snapshot) -> Iterator[Finding]:
    # A Service that has no pod explains a client that calls it.
    subjects = (*(ref for ref in state.awaits if ref.kind == "Service"), state.ref)
    for subject in () if state.reason in {waits.CYCLE, waits.SUSPENDED_DEPENDENCY} else subjects:
        if causes := [cause for cause in objects.find_causes_behind(snapshot, subject) if not cause.suspect]:
            # The diagnosis only warns about a recent failure, but this run has shown that the failure persists.
            # In a new cluster, the preceding change is always the object's creation.
            for cause in causes:
                # Only the state has the errors of the objects for which Argo CD says that "tasks are not valid".
                is_sync = cause.object == state.ref and state.reason == "SyncFailed"
                message = shorten_error(state.message, _MAX_MESSAGE_LENGTH) if is_sync else cause.message
                yield replace(cause, message=message, level="problem", change="")
            return
    # The diagnosis tolerates some failures, such as those of a Job that has attempts left.
    logs = (log for log in snapshot.logs if snapshot.derived(PodIndex).top(log.pod) == state.ref and log.text)
    log = max(logs, key=lambda log: log.previous, default=None) if state.reason == CRASH_LOOP else None
    message = shorten_error(
        state.message + (f": {find_key_line(log.text)}" if log else ""), _MAX_MESSAGE_LENGTH
    )
    advice = _ADVICE.get(state.reason, f"Run again with --keep, then `{state.ref.kubectl('describe')}`.")
    yield Finding(state.ref, state.reason or "UnitNotReady", message, advice)


def _list_reachable(awaits: Mapping[Ref, Sequence[Ref]], start: Ref) -> list[Ref]:
    """Return an object, and all for which it waits directly or indirectly."""
    reached = [start]
    for ref in reached:
        reached += (other for other in awaits.get(ref, ()) if other not in reached)
    return reached


def _explain_late_object(
    finding: Finding, blocked: State, pending: Sequence[State], owners: Mapping[str, str]
) -> tuple[Finding, bool]:
    """Correct the advice for a missing object that the repository defines, and say whether it is only a symptom."""
    owner = next((state for state in pending if state.ref == owners.get(finding.object)), None)
    if finding.reason != "NotFound" or owner is None or owner.reason != "DependencyNotReady":
        return finding, False
    is_cycle = blocked.ref in _list_reachable({state.ref: state.awaits for state in pending}, owner.ref)
    if is_cycle:
        obstacle = f"waits for {blocked.ref}: a dependency cycle"
        advice = f"Change dependsOn so that {owner.ref} is applied before what needs {finding.object}."
    else:
        # The owner would stay blocked in any order.
        obstacle, advice = f"its {owner.message}", f"Fix that dependency of {owner.ref} first."
    message = f"{finding.message}; {owner.ref} would create it, but {obstacle}"
    return replace(finding, message=message, remediation=advice), not is_cycle
