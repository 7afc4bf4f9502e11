"""Selects the logs to read: one replica of each workload's containers, up to a limit."""

from collections.abc import Collection, Iterable

from clusterspec.check.health.fields import PodIndex, get_creation_time, is_ready
from clusterspec.check.health.logs import k8up, reloads
from clusterspec.check.health.logs.sources import Run
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.objects import ref_of
from clusterspec.core.kube.pods import list_container_statuses

MAX_FAILING_CONTAINERS = 40
"""Limit for unready or restarting containers, and separately for reconfigured containers."""
MAX_HEALTHY_CONTAINERS = 150
"""Limit for containers that are ready or have succeeded."""
_MANY_RESTARTS = 3


def select_failing(items: Iterable[JsonObject], preferred: Collection[Ref] = ()) -> list[list[Run]]:
    """Return the logs of each failing container, with unready containers first.

    Pods in `preferred` are chosen over other replicas and are listed before all other pods.
    """
    pods = [
        item
        for item in items
        if item["kind"] == "Pod" and get_mapping(item, "status").get("phase") != "Succeeded"
    ]
    selected: dict[object, tuple[Ref, JsonObject]] = {}
    for pod in sorted(pods, key=lambda pod: (ref_of(pod) in preferred, get_creation_time(pod)), reverse=True):
        # The kubelet of a lost node does not respond.
        if (
            "deletionTimestamp" in pod["metadata"]
            or get_condition(pod, "Ready").get("reason") == "NodeNotReady"
        ):
            continue
        owner = next((owner.get("name") for owner in get_list(pod, "metadata", "ownerReferences")), None)
        for status in filter(_has_failed, list_container_statuses(pod)):
            ref = ref_of(pod)
            selected.setdefault((ref.namespace, owner or ref.name, status["name"]), (ref, status))
    containers = sorted(
        selected.values(), key=lambda pair: (pair[0] not in preferred, bool(pair[1].get("ready")), pair[0])
    )
    return [_list_runs(ref, status) for ref, status in containers]


def _list_runs(pod: Ref, status: JsonObject) -> list[Run]:
    current = Run(pod, status["name"])
    return [current, current._replace(previous=True)] if status.get("restartCount") else [current]


def select_neighbors(snapshot: Snapshot, failing: Collection[Run]) -> list[Run]:
    """Return the logs of the other containers that have run in the unready pods of `failing`."""
    return [
        run
        for pod in dict.fromkeys(run.pod for run in failing)
        if not is_ready(snapshot.get(pod))
        for status in list_container_statuses(snapshot.get(pod))
        if "waiting" not in get_mapping(status, "state") and (run := Run(pod, status["name"])) not in failing
    ]


def _has_failed(status: JsonObject) -> bool:
    restarts = status.get("restartCount", 0)
    has_run = "waiting" not in get_mapping(status, "state") or bool(get_mapping(status, "lastState"))
    has_succeeded = get_mapping(status, "state", "terminated").get("exitCode") == 0 and not restarts
    return has_run and not has_succeeded and (not status.get("ready") or restarts >= _MANY_RESTARTS)


def select_healthy(snapshot: Snapshot, preferred: Collection[Ref] = ()) -> list[Run]:
    """Return the logs of each workload's newest ready pod and each CronJob's last pod, newest first.

    The logs of the latest K8up backups follow. Pods in `preferred` are chosen over other replicas and are listed
    first, but a CronJob always uses its last Job.
    """
    selected: dict[Ref, Ref] = {}
    for ref, pod in sorted(
        snapshot.of("Pod").items(), key=lambda pair: get_creation_time(pair[1]), reverse=True
    ):
        workload = snapshot.derived(PodIndex).top(ref)
        has_succeeded = workload.kind == "CronJob" and get_mapping(pod, "status").get("phase") == "Succeeded"
        if has_succeeded or is_ready(pod):
            newer = selected.setdefault(workload, ref)
            if ref in preferred and newer not in preferred and workload.kind != "CronJob":
                selected[workload] = ref
    pods = (*selected.values(), *sorted(k8up.find_latest_backup_pods(snapshot)))
    return [
        Run(ref, spec["name"])
        for ref in sorted(pods, key=lambda ref: ref not in preferred)
        for spec in get_list(snapshot.get(ref), "spec", "containers")
    ]


def select_reconfigured(snapshot: Snapshot) -> dict[Run, str]:
    """Return the logs of ready containers whose mounted configuration changed after they started.

    Each log is mapped to the time of the last change, the most recent first.
    """
    selected: dict[object, tuple[str, Run]] = {}
    for ref, pod in snapshot.of("Pod").items():
        owner = next((owner.get("uid") for owner in get_list(pod, "metadata", "ownerReferences")), ref)
        for spec in get_list(pod, "spec", "containers") if is_ready(pod) else ():
            if change_times := reloads.find_changed_mounts(snapshot.get, pod, spec["name"]):
                selected.setdefault(
                    (owner, spec["name"]), (max(change_times.values()), Run(ref, spec["name"]))
                )
    return {run: at for at, run in sorted(selected.values(), reverse=True)}
