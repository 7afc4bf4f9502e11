"""Lists each website and workload with its state, for the report of `clusterspec check`."""

from collections.abc import Iterator, Mapping, Sequence

from clusterspec.check.health.causes import outages, walk
from clusterspec.check.health.causes.model import Cause
from clusterspec.check.health.fields import PodIndex, get_desired_replicas, is_ready, is_scratch
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.reports.record.model import Application, Hop, Scenario

_WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob")
States = Mapping[tuple[str, str], str]
"""Maps a finding's (object, reason) to "problem", "warning" or "accepted" (tolerated by the user)."""


def list_applications(snapshot: Snapshot, scenarios: Sequence[Scenario]) -> tuple[Application, ...]:
    """Return the websites, then the workloads. `scenarios` are the results for this snapshot."""
    states: dict[tuple[str, str], str] = {}
    for scenario in scenarios:
        states |= {(cause.object, cause.reason): "accepted" for cause in scenario.accepted}
        states |= {(cause.object, cause.reason): "warning" for cause in scenario.warnings}
    states |= {
        (cause.object, cause.reason): "problem" for scenario in scenarios for cause in scenario.diagnosis
    }
    return (*_list_websites(snapshot, states), *_list_workloads(snapshot, states))


def _look_up_state(cause: Cause, states: States) -> str:
    """Return the reported state of the root-cause finding, or else of its first symptom that has one.

    A root cause therefore appears as accepted if the user accepted one of its symptoms.
    """
    chain = (finding for finding in (cause.finding, *cause.symptoms) if finding)
    return next(filter(None, (states.get((str(finding.object), finding.reason)) for finding in chain)), "")


def _build_hops(cause: Cause) -> tuple[Hop, ...]:
    if cause.finding is None:
        return tuple(Hop(str(ref), "ok") for ref in cause.path)
    symptoms = {finding.object: finding.reason for finding in cause.symptoms}

    def hop(ref: Ref) -> Hop:
        if cause.finding and ref == cause.finding.object:
            return Hop(str(ref), "broken", cause.finding.reason)
        fails = ref in symptoms or ref == cause.start
        return Hop(str(ref), "affected" if fails else "ok", symptoms.get(ref, ""))

    return tuple(map(hop, cause.path))


def _build_application(
    kind: str, name: str, namespace: str, state: str, detail: str, cause: Cause
) -> Application:
    root = cause.finding
    root_fields = (str(root.object), root.reason) if root else ("", "")
    return Application(kind, name, namespace, state, detail, *root_fields, path=_build_hops(cause))


def _list_websites(snapshot: Snapshot, states: States) -> Iterator[Application]:
    """Yield each hostname with one of its dependency paths (a `Cause`), preferring a path that leads to a problem."""
    pods = snapshot.derived(PodIndex)
    for host, causes in snapshot.derived(outages.map_hosts_to_causes).items():
        cause = min(causes, key=lambda cause: _look_up_state(cause, states) != "problem")
        namespace = cause.path[1].namespace if len(cause.path) > 1 else ""
        if cause.finding is not None:
            down_hosts = snapshot.derived(outages.map_findings_to_down_hosts).get(cause.finding, ())
            failure_state = "down" if host in down_hosts else "failing"
            state = "accepted" if _look_up_state(cause, states) == "accepted" else failure_state
            yield _build_application("Website", host, namespace, state, "", cause)
        elif any(is_ready(pod) for _, pod in pods.alive(next(reversed(cause.path), cause.start))):
            yield _build_application("Website", host, namespace, "ok", "routes to a ready pod", cause)
        else:
            yield _build_application(
                "Website", host, namespace, "unknown", "no ready backend pod was found", cause
            )


def _list_workloads(snapshot: Snapshot, states: States) -> Iterator[Application]:
    """Yield each workload with its worst state. A problem is "down" if no desired pod is ready, or else "failing"."""
    pods = snapshot.derived(PodIndex)
    causes: dict[Ref, list[Cause]] = {}
    for finding in walk.list_confirmed_findings(snapshot):
        if finding.object.kind in _WORKLOAD_KINDS or finding.object in pods.of:
            causes.setdefault(finding.object, []).append(walk.explain(snapshot, finding))
    starting = {recent_finding.object for recent_finding in walk.list_findings_in_grace(snapshot)}
    refs = {*(ref for kind in _WORKLOAD_KINDS for ref in snapshot.of(kind)), *causes}
    for ref in sorted(refs, key=lambda ref: (ref.namespace, ref.name, ref.kind)):
        if snapshot.namespace not in {"", ref.namespace} or is_scratch(snapshot, ref):
            continue
        desired_replicas = get_desired_replicas(ref, snapshot.get(ref))
        ready = sum(is_ready(pod) for _, pod in pods.alive(ref))
        keeps_running = ref.kind not in {"CronJob", "Job"}
        detail = f"{ready} of {desired_replicas} ready" if keeps_running else ""
        by_state = {_look_up_state(cause, states): cause for cause in reversed(causes.get(ref, ()))}
        worst_state = next((state for state in ("problem", "warning", "accepted") if state in by_state), "")
        if worst_state:
            failure_state = "down" if keeps_running and desired_replicas and not ready else "failing"
            state = failure_state if worst_state == "problem" else worst_state
            yield _build_application(ref.kind, ref.name, ref.namespace, state, detail, by_state[worst_state])
        elif ref in starting:
            yield Application(ref.kind, ref.name, ref.namespace, "starting", detail)
        else:
            is_idle = keeps_running and not (desired_replicas and ready)
            yield Application(ref.kind, ref.name, ref.namespace, "idle" if is_idle else "ok", detail)
