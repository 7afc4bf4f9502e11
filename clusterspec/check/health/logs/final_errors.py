"""Evaluates a single error at the end of a container's log.

Healthy programs log errors too, so even a warning requires additional evidence.
"""

import re

from clusterspec.check.health.fields import PodIndex, get_creation_time, get_owner
from clusterspec.check.health.logs import lines, origins, signatures
from clusterspec.check.health.logs.lines import Line
from clusterspec.check.health.logs.rules import JOB_HANGS
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.references.messages import NO_CONNECTION
from clusterspec.check.health.references.pods import list_pod_references
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads.jobs import is_overrun
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition

_AFTER_ROLLOUT_SECONDS = 3600
_AFTER_JOB_SECONDS = 60
_START_SECONDS = 60
"""The assumed startup time of a container without probes."""


def explain_significance(snapshot: Snapshot, pod: Ref, error: Line) -> str:
    """Return a message fragment that says why the error matters; "" if it may be harmless."""
    age, level = snapshot.age(error.at), lines.parse_level(error.text)
    ready_seconds = snapshot.age(get_condition(snapshot.get(pod), "Ready").get("lastTransitionTime"))
    # Many programs log errors about optional features at startup.
    if age > ready_seconds or level == "warning":
        return ""
    if signatures.PERMANENT_ERROR_PATTERN.search(error.text):
        return "is ready, but its log ends with an error that retrying cannot fix"
    if level != "error" or NO_CONNECTION.search(error.text) or origins.may_be_inbound(error.text):
        return ""
    if job := _find_calling_job(snapshot, pod, age):
        # Any other client may have called at the same time, so the time alone does not identify the caller.
        is_named = _names_pod_of(snapshot, job, error.text)
        return f"is ready, but {f'failed when {job} called it' if is_named else 'its log ends with an error'}"
    starting = ready_seconds - age < _START_SECONDS and not _is_probed(snapshot, pod)
    is_login_failure = (
        lines.CREDENTIALS_REFUSED_PATTERN.search(error.text) or "password" in error.text.lower()
    )
    if _was_recently_rolled_out(snapshot, pod) and not starting and not is_login_failure:
        return "is ready after its rollout, but its log ends with an error"
    return ""


def is_job_stuck(snapshot: Snapshot, workload: Ref, error: Line) -> bool:
    """Whether a Job has logged nothing since an error and blocks the next run of its CronJob (`workload`)."""
    forbids = mapping_or_empty(snapshot.get(workload), "spec").get("concurrencyPolicy") == "Forbid"
    return forbids and snapshot.age(error.at) > JOB_HANGS.grace and is_overrun(snapshot, workload)


def _is_probed(snapshot: Snapshot, pod: Ref) -> bool:
    specs = filter_mappings(mapping_or_empty(snapshot.get(pod), "spec").get("containers"))
    return any(spec.get("readinessProbe") or spec.get("startupProbe") for spec in specs)


def _was_recently_rolled_out(snapshot: Snapshot, pod: Ref) -> bool:
    """Whether the pod's ReplicaSet replaced an earlier one within the last hour."""
    pods, since = snapshot.derived(PodIndex), get_creation_time(snapshot.get(get_owner(snapshot, pod) or pod))
    replica_sets = (ref for ref in pods.owned.get(pods.top(pod), ()) if ref.kind == "ReplicaSet")
    return snapshot.age(since) < _AFTER_ROLLOUT_SECONDS and any(
        get_creation_time(snapshot.get(ref)) < since for ref in replica_sets
    )


def _names_pod_of(snapshot: Snapshot, job: Ref, error: str) -> bool:
    pods = snapshot.derived(PodIndex).owned.get(job, ())
    addresses = (mapping_or_empty(snapshot.get(pod), "status").get("podIP") for pod in pods)
    return not {*re.findall(r"[\w.-]*\w", error)}.isdisjoint((*(pod.name for pod in pods), *addresses))


def _find_calling_job(snapshot: Snapshot, pod: Ref, age: float) -> Ref | None:
    """Return a completed Job that is configured to call this pod and ran at the time of the error or just before it."""
    for ref, job in snapshot.of("Job").items():
        status = mapping_or_empty(job, "status")
        start_age = snapshot.age(status.get("startTime"))
        completion_age = snapshot.age(status.get("completionTime"))
        if completion_age - _AFTER_JOB_SECONDS <= age <= start_age:
            targets = (
                use.target
                for use in list_pod_references(
                    snapshot, ref.namespace, mapping_or_empty(job, "spec", "template")
                )
            )
            if any(pod in Service(snapshot, target).pods() for target in targets if target.kind == "Service"):
                return ref
    return None
