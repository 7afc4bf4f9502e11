"""Determine which of a workload's pods use its current template."""

from clusterspec.check.health.fields import (
    PodIndex,
    get_containers,
    get_creation_time,
    get_owner,
    get_pod_template,
)
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.rollouts import RolloutStatus


def find_outdated_pods(snapshot: Snapshot, workload: Ref) -> set[Ref]:
    """Return the active pods with an older template, compared by revision or else by images."""
    pods = dict(snapshot.derived(PodIndex).alive(workload))
    revisions = {ref: _get_revisions(snapshot, workload, ref) for ref in pods}
    if all(actual and expected for actual, expected in revisions.values()):
        return {ref for ref, (actual, expected) in revisions.items() if actual != expected}
    expected = _get_images(get_pod_template(snapshot.get(workload)))
    current_pods = {ref for ref, pod in pods.items() if expected <= _get_images(pod)}
    # If no pod matches the template, a webhook may have rewritten all images, so report none.
    return set(pods) - current_pods if current_pods else set()


def newest_first(snapshot: Snapshot, pods: list[Ref]) -> list[Ref]:
    """Sort pods newest first, because newer pods are more likely to use the current template."""
    return sorted(pods, key=lambda ref: get_creation_time(snapshot.get(ref)), reverse=True)


def _get_revisions(snapshot: Snapshot, workload: Ref, pod: Ref) -> tuple[str, str]:
    """Return the pod's revision and the workload's desired revision; "" where unknown."""
    rollout = RolloutStatus(workload.kind, snapshot.get(workload))
    owner = snapshot.get(get_owner(snapshot, pod) or pod)
    return rollout.revision_of(snapshot.get(pod), owner), rollout.revision


def _get_images(pod: JsonObject) -> set[tuple[object, object]]:
    return {(spec.get("name"), spec.get("image")) for spec in get_containers(pod)}
