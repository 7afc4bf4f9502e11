"""Inject groups of incidents into the running lab, and describe them in the recording's notes.

The notes:
    domain: the domain of the lab's websites.
    groups: one mapping from application to incident for each group. Each group is replayed separately.
    errors: the error of each incident that did not take effect. These incidents are in no group.
    left_out: the applications of those failed incidents.
    before: the applications' objects while they were healthy, in the shape of `Recording.lists`.
"""

import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

from bench.blind import incidents
from bench.blind.incidents import Incident
from bench.blind.lab import RunningLab
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import pause

_BUILDING = threading.Semaphore(10)
"""Limits concurrent application starts, because the load alone breaks some on two CPUs."""
_HEALTHY_SECONDS = 30
_AFTER_INJECTION_SECONDS = 150
_AFTER_WITNESS_SECONDS = 75
"""Rules report only after errors repeat or a startup grace period ends, which mostly takes up to two minutes."""
_BASELINE_KINDS = (
    ("/api/v1", "persistentvolumeclaims"),
    ("/api/v1", "services"),
    ("/apis/apps/v1", "daemonsets"),
    ("/apis/apps/v1", "deployments"),
    ("/apis/apps/v1", "statefulsets"),
    ("/apis/batch/v1", "cronjobs"),
    ("/apis/networking.k8s.io/v1", "ingresses"),
)
"""The kinds whose loss `clusterspec drift --accept` guards against."""


@dataclass(frozen=True, slots=True)
class _Outcome:
    error: str = ""
    record_after: float = 0.0
    before: dict[str, list[JsonObject]] = field(default_factory=dict[str, list[JsonObject]])


def inject(lab: RunningLab, api: Api, groups: Sequence[Sequence[Incident]]) -> dict[str, Any]:
    """Return the notes, once every incident has lasted long enough. Each group gets an unrelated broken pod."""
    bound_groups = [
        [incident.bind(incidents.random_name(), lab.domain) for incident in (*group, incidents.BYSTANDER)]
        for group in groups
    ]
    injected = [incident for group in bound_groups for incident in group]

    with ThreadPoolExecutor(len(injected)) as pool:
        ordered_outcomes = pool.map(lambda incident: _inject_incident(lab, api, incident), injected)
        outcomes = {
            incident.app: outcome for incident, outcome in zip(injected, ordered_outcomes, strict=True)
        }
    pause(max(0.0, *(outcome.record_after - time.monotonic() for outcome in outcomes.values())))
    before: dict[str, list[JsonObject]] = {}
    for outcome in outcomes.values():
        for path, items in outcome.before.items():
            before.setdefault(path, []).extend(items)
    return {
        "domain": lab.domain,
        "groups": [
            {incident.app: incident.name for incident in group if not outcomes[incident.app].error}
            for group in bound_groups
        ],
        "errors": {incident.name: error for incident in injected if (error := outcomes[incident.app].error)},
        "left_out": [app for app, outcome in outcomes.items() if outcome.error],
        "before": before,
    }


def _inject_incident(lab: RunningLab, api: Api, incident: Incident) -> _Outcome:
    with _BUILDING:
        if error := lab.build(incident):
            return _Outcome(error)
    pause(_HEALTHY_SECONDS)
    try:
        before = {
            f"{version}/{plural}": api.list(plural, f"{version}/namespaces/{incident.app}/{plural}")
            for version, plural in _BASELINE_KINDS
        }
    except CannotObserve as failure:
        return _Outcome(f"healthy: {failure}")
    start_time = time.monotonic()
    if error := lab.inject_fault(incident):
        return _Outcome(error)
    return _Outcome(
        "", max(start_time + _AFTER_INJECTION_SECONDS, time.monotonic() + _AFTER_WITNESS_SECONDS), before
    )


def subjects(notes: dict[str, Any]) -> list[str]:
    """Return the namespaces of the incidents that have taken effect."""
    return [app for group in notes["groups"] for app in group]
