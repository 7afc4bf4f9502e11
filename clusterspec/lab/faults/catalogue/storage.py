"""Faults in StorageClasses, PersistentVolumeClaims and the Deployments that mount them."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes, samples
from clusterspec.lab.faults.kinds.builders import add_to_cluster, add_to_namespace
from clusterspec.lab.faults.kinds.patches import TextReplaced
from clusterspec.lab.faults.kinds.together import Together

_PVCS_PATH = kubernetes.collection_path("storage", "v1 persistentvolumeclaims")


def _add_pvc(name: str, **spec: object) -> kubernetes.ObjectAdded:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}, **spec}
    return add_to_namespace("{services.storage.namespace}", "v1", "PersistentVolumeClaim", name, spec=spec)


def _add_deployment_with_pvc(name: str, strategy: str, **then: object) -> kubernetes.ObjectAdded:
    """Add a single-replica Deployment that mounts the PVC of the same name.

    The keyword arguments in `then` form a patch that is applied after the first rollout.
    """
    container = {
        **samples.IDLE_CONTAINER,
        "name": "holder",
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    deployment = samples.add_deployment(name, 1, containers=[container], volumes=volumes).manifest
    return kubernetes.ObjectAdded(
        kubernetes.collection_path("storage", "apps/v1 deployments"),
        {**deployment, "spec": {**deployment["spec"], "strategy": {"type": strategy}}},
        then=then,
    )


def _add_deadlocked_rollout(name: str) -> tuple[kubernetes.ObjectAdded, ...]:
    """Return a Deployment whose rollout hangs: its new pod waits for the volume of the old one."""
    # The lab does not attach volumes, so only ReadWriteOncePod stops two pods on one node from sharing a volume.
    modes = ["ReadWriteOncePod"]
    volume = {
        "accessModes": modes,
        "capacity": {"storage": "1Mi"},
        "storageClassName": "",
        "persistentVolumeReclaimPolicy": "Retain",
        "hostPath": {"path": f"/var/lib/{name}", "type": "DirectoryOrCreate"},
        "claimRef": {"namespace": "{services.storage.namespace}", "name": name},
    }
    return (
        add_to_cluster("v1", "PersistentVolume", name, spec=volume),
        _add_pvc(name, accessModes=modes, storageClassName="", volumeName=name),
        # With one replica and RollingUpdate, the old pod stays until the new one is Ready.
        _add_deployment_with_pvc(
            name,
            "RollingUpdate",
            spec={"template": {"metadata": {"annotations": {"clusterspec/rolled": "again"}}}},
        ),
    )


SECOND_DEFAULT_CLASS = Fault(
    slug="second_default_class",
    kind=kubernetes.ObjectAdded(
        "/apis/storage.k8s.io/v1/storageclasses",
        {
            "apiVersion": "storage.k8s.io/v1",
            "kind": "StorageClass",
            "metadata": {
                "name": "fast",
                "annotations": {"storageclass.kubernetes.io/is-default-class": "true"},
            },
            "provisioner": "clusterspec/absent",
            "reclaimPolicy": "Delete",
            "volumeBindingMode": "WaitForFirstConsumer",
        },
    ),
    says="a second StorageClass is the default, with the reclaim policy Delete",
    cause="second-default-class",
    object="StorageClass *fast*",
    must_fail=("storage-class-default",),
    # With two default StorageClasses, a PVC gets the newer one.
    may_fail=(
        "volume-keeps-data",
        "volume-outlives-claim",
    ),
)
PROVISIONER_ABSENT = Fault(
    slug="provisioner_absent",
    kind=Together(
        (
            kubernetes.scale_to_zero("storage"),
            _add_pvc("waiting"),
            _add_deployment_with_pvc("waiting", "Recreate"),
        )
    ),
    says="the storage provisioner has no pod, and a pod waits for its PersistentVolumeClaim",
    cause="provisioner-down",
    object="Deployment {services.storage.namespace}/{services.storage.workload}",
    must_fail=(
        "claims-bound-and-rwo",
        "volume-keeps-data",
        "volume-outlives-claim",
    ),
    may_fail=("bootstrap/second_run", "volume-moves", "workloads-have-pods", "storage/restore"),
    shows=symptoms.detect_no_pods("storage"),
)
RWO_ROLLED = Fault(
    slug="rwo_rolled",
    kind=Together(_add_deadlocked_rollout("held")),
    says="a single-replica Deployment with a ReadWriteOncePod volume has the strategy RollingUpdate",
    cause="rwo-rolling-deadlock",
    object="Deployment {services.storage.namespace}/held",
    must_fail=("rwo-recreate", "rollouts-finished"),
    may_fail=("bootstrap/second_run",),
    shows=symptoms.detect_pending_pod("{services.storage.namespace}", "held"),
)
CLAIM_DELETED_IN_USE = Fault(
    slug="claim_deleted_in_use",
    kind=Together(
        (
            _add_pvc("doomed"),
            _add_deployment_with_pvc(
                "doomed", "Recreate", metadata={"annotations": {"clusterspec/mounted": "true"}}
            ),
            kubernetes.DeletionRequested(f"{_PVCS_PATH}/doomed"),
        )
    ),
    says="a PVC is Terminating and will be removed as soon as its pod exits",
    cause="claim-deleted-in-use",
    object="PersistentVolumeClaim {services.storage.namespace}/doomed",
    must_fail=("claims-not-deleted",),
    may_fail=("bootstrap/second_run",),
)
DISKS_UNSHARED = Fault(
    slug="disks_unshared",
    kind=kubernetes.ObjectChanged(
        kubernetes.collection_path("storage", "v1 configmaps/local-path-config"),
        {"data": {"config.json": TextReplaced((("/var/lib/disks", "/var/lib/unshared"),))}},
        rolls=kubernetes.workload_path("storage"),
    ),
    says="volumes that should move between nodes are backed by node-local directories",
    cause="DataLeftBehind",
    object="StorageClass {storage.moving_class_name}",
    must_fail=("volume-moves",),
    may_fail=("bootstrap/second_run",),
)
