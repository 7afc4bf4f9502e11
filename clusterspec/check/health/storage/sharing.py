"""Finds the running pod that holds a volume to which a failing pod needs exclusive access."""

from collections.abc import Collection

from clusterspec.check.health.fields import PodIndex, get_desired_replicas, get_owner, is_ready
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_list, get_mapping


def map_volumes_to_pvcs(snapshot: Snapshot, pod: Ref) -> dict[str, Ref]:
    """Map the names of a pod's volumes to their PVCs."""
    return {
        volume["name"]: Ref("PersistentVolumeClaim", pod.namespace, name)
        for volume in get_list(snapshot.get(pod), "spec", "volumes")
        if (name := get_mapping(volume, "persistentVolumeClaim").get("claimName"))
    }


def list_other_users(snapshot: Snapshot, pod: Ref, pvc: Ref) -> list[Ref]:
    """Return the other pods that use a PVC."""
    pods = snapshot.of("Pod", pod.namespace)
    return [other for other in pods if other != pod and pvc in map_volumes_to_pvcs(snapshot, other).values()]


def advise_on_shared_volume(snapshot: Snapshot, pod: Ref, volumes: Collection[str]) -> str:
    """Return the fix if a ready pod of the same Deployment uses one of these volumes; otherwise ""."""
    find_workload = snapshot.derived(PodIndex).top
    workload = find_workload(pod)
    item = snapshot.get(workload)
    for name, pvc in map_volumes_to_pvcs(snapshot, pod).items():
        for other in list_other_users(snapshot, pod, pvc) if name in volumes else ():
            if (
                workload.kind != "Deployment"
                or find_workload(other) != workload
                or not is_ready(snapshot.get(other))
            ):
                continue
            if get_desired_replicas(workload, item) > 1:
                return f"Pod {other.name} already uses PVC {pvc.name}. Run one replica, or give each its own volume."
            is_rollout = get_owner(snapshot, other) != get_owner(snapshot, pod)
            if is_rollout and get_mapping(item, "spec", "strategy").get("type") != "Recreate":
                return (
                    f"The old pod {other.name} still uses PVC {pvc.name}. Set the Deployment's strategy to Recreate "
                    "and remove rollingUpdate, so that the old pod stops before the new one starts."
                )
    return ""
