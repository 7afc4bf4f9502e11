"""What is still on its way to the state that its spec asks for."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.health.fields import condition, desired, is_scratch, labels, owner
from clusterspec.health.nodes import absent_pods
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import JsonObject, table, tables
from clusterspec.text import counted

WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet")
_REVISION = "deployment.kubernetes.io/revision"


def unfinished(snapshot: Snapshot) -> Iterator[tuple[Ref, str]]:
    """Yield the workloads that still replace pods, the Jobs of no schedule that run, and the releases under way.

    That a pod is not ready yet is left to the findings, which know when that is meant.
    """
    for kind in (*WORKLOADS, "Job", "HelmRelease"):
        for ref, item in snapshot.of(kind).items():
            is_left_alone = "deletionTimestamp" in item["metadata"] or table(item, "spec").get("suspend")
            if not is_left_alone and not is_scratch(snapshot, ref) and (why := _why(snapshot, ref, item)):
                yield ref, why


def ready_pods(item: JsonObject) -> int:
    """Return how many pods of a workload are ready; 0 for another object."""
    status = table(item, "status")
    return status.get("readyReplicas") or status.get("numberReady") or 0


def _why(snapshot: Snapshot, ref: Ref, item: JsonObject) -> str:
    status = table(item, "status")
    if ref.kind == "Job":
        has_ended = any(condition(item, name).get("status") == "True" for name in ("Complete", "Failed"))
        return "" if has_ended or tables(item["metadata"].get("ownerReferences")) else "it is running"
    if ref.kind == "HelmRelease":
        ready = condition(item, "Ready")
        is_seen = ready.get("observedGeneration") in {item["metadata"].get("generation"), None}
        return "" if is_seen and ready.get("status") in {"True", "False"} else "it is being released"
    if "observedGeneration" not in status and any(status.values()):
        return ""  # no controller of Kubernetes has written this status, so it does not tell
    if status.get("observedGeneration", 0) < item["metadata"].get("generation", 0):
        return "its controller has not seen the change yet"
    outdated = _outdated_pods(ref, item)
    if outdated > 0 and outdated > absent_pods.excused_count(snapshot, ref):
        return f"{counted(outdated, 'pod')} still to be replaced"
    return ""


def _outdated_pods(ref: Ref, item: JsonObject) -> int:
    spec, status = table(item, "spec"), table(item, "status")
    strategy = table(spec, "updateStrategy")
    if spec.get("paused") or strategy.get("type") == "OnDelete":
        return 0
    if ref.kind == "DaemonSet":
        return desired(ref, item) - status.get("updatedNumberScheduled", 0)
    wanted = max(desired(ref, item), status.get("replicas", 0))
    return wanted - table(strategy, "rollingUpdate").get("partition", 0) - status.get("updatedReplicas", 0)


def is_of_former_pods(snapshot: Snapshot, defect: Finding) -> bool:
    """Whether a finding is only about pods that a rollout is going to replace, such as those that a fix is for."""
    pods = [ref for ref in defect.related if ref.kind == "Pod"]
    return bool(pods) and all(_is_former(snapshot, defect.object, pod) for pod in pods)


def _is_former(snapshot: Snapshot, workload: Ref, pod: Ref) -> bool:
    """A StatefulSet is left out: it replaces no pod that is not ready."""
    annotations = table(snapshot.get(workload), "metadata", "annotations")
    if workload.kind == "Deployment" and (replica_set := owner(snapshot, pod)):
        own = table(snapshot.get(replica_set), "metadata", "annotations").get(_REVISION)
        return own is not None and own != annotations.get(_REVISION, own)
    if workload.kind == "DaemonSet":
        generation = labels(snapshot.get(pod)).get("pod-template-generation")
        return generation is not None and generation != str(
            snapshot.get(workload)["metadata"].get("generation")
        )
    return False
