"""Finds rollouts, Jobs and Helm releases that are still in progress.

``clusterspec verify`` waits for these before it reports. The temporary objects of scenarios are ignored.
"""

from collections.abc import Iterator

from clusterspec.check.health.fields import get_owner, is_scratch
from clusterspec.check.health.nodes import absent_pods
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube import flux
from clusterspec.core.kube.rollouts import ROLLOUT_KINDS, RolloutStatus
from clusterspec.core.kube.status import is_condition_true
from clusterspec.core.text import pluralize


def find_unfinished(snapshot: Snapshot) -> Iterator[tuple[Ref, str]]:
    """Yield workloads that are replacing pods, running standalone Jobs, and HelmReleases in progress.

    Unready pods are left to the health rules, which know when that state is intended.
    """
    for kind in (*ROLLOUT_KINDS, "Job", "HelmRelease"):
        for ref, item in snapshot.of(kind).items():
            if "deletionTimestamp" in item["metadata"] or mapping_or_empty(item, "spec").get("suspend"):
                continue
            if not is_scratch(snapshot, ref) and (reason := _describe_progress(snapshot, ref, item)):
                yield ref, reason


def _describe_progress(snapshot: Snapshot, ref: Ref, item: JsonObject) -> str:
    if ref.kind == "Job":
        has_ended = any(is_condition_true(item, name) for name in ("Complete", "Failed"))
        return (
            "" if has_ended or filter_mappings(item["metadata"].get("ownerReferences")) else "it is running"
        )
    if ref.kind == "HelmRelease":
        return "it is being released" if flux.HelmRelease(item).is_under_way else ""
    rollout = RolloutStatus(ref.kind, item)
    if rollout.has_foreign_status:
        return ""
    if not rollout.is_observed:
        return "its controller has not seen the change yet"
    if rollout.remaining and rollout.remaining > absent_pods.count_offline_pods(snapshot, ref):
        return f"{pluralize(rollout.remaining, 'pod')} still to be replaced"
    return ""


def is_about_outdated_pods(snapshot: Snapshot, defect: Finding) -> bool:
    """Whether a finding concerns only old pods that a rollout, such as a fix, is about to replace."""
    pods = [ref for ref in defect.related if ref.kind == "Pod"]
    return bool(pods) and all(_is_outdated_pod(snapshot, defect.object, pod) for pod in pods)


def _is_outdated_pod(snapshot: Snapshot, workload: Ref, pod: Ref) -> bool:
    """Whether a rollout will replace a pod. StatefulSets are excluded: they never replace an unready pod."""
    rollout = RolloutStatus(workload.kind, snapshot.get(workload))
    replica_set = snapshot.get(get_owner(snapshot, pod) or pod)
    return workload.kind in {"Deployment", "DaemonSet"} and rollout.is_outdated(
        snapshot.get(pod), replica_set
    )
