"""Shared setup and cleanup of the restore benchmark: images, object store and StorageClasses."""

import base64
import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field
from uuid import uuid4

from bench.restores.kubectl import Failed, Kubectl, Object, at, name_of, wait

PREFIX = "judged"
"""The name prefix of the benchmark's namespaces and of its objects outside them."""
LABEL = "bench.clusterspec/restores"
"""The label on those namespaces and objects. Its value is the story's name."""
VELERO = "velero"
LOCAL, RETAINED, HOST_PATH = (f"{PREFIX}-{name}" for name in ("local", "retained", "host-path"))
KEYS = "store"
"""The Secret with the keys `id` and `key` of the store, and the `password` of a repository."""


@dataclass(frozen=True)
class Site:
    """The environment that all test cases ("stories", see `story`) share.

    location: the spec of the lab's BackupStorageLocation. folder: this run's prefix in that bucket.
    """

    kubectl: Kubectl
    busybox: str
    postgres: str
    location: Object
    keys: dict[str, str] = field(repr=False)
    folder: str = field(default_factory=lambda: f"{PREFIX}-{uuid4().hex[:8]}")

    @property
    def url(self) -> str:
        """The object store's URL."""
        return at(self.location, "config.s3Url")

    def path(self, name: str) -> str:
        """Return the bucket and a folder in it."""
        return f"{at(self.location, 'objectStorage.bucket')}/{self.folder}/{name}"

    def namespace(self, name: str, story: str) -> None:
        """Create a namespace and wait for its default ServiceAccount."""
        self.kubectl.create("namespaces", "", {"kind": "Namespace", "metadata": build_metadata(name, story)})
        wait(
            f"{name} has its ServiceAccount",
            lambda: self.kubectl.get("serviceaccounts", name, "default"),
            every=1,
        )

    def secret(self, namespace: str, name: str, values: dict[str, str]) -> None:
        """Create a Secret."""
        self.kubectl.create(
            "secrets", namespace, {"kind": "Secret", "metadata": {"name": name}, "stringData": values}
        )

    def pod(self, pvcs: Sequence[str], script: str = "exec sleep 999999") -> Object:
        """Return the spec of a pod that mounts each PVC below /claims."""
        volumes = [{"name": volume_name(pvc), "persistentVolumeClaim": {"claimName": pvc}} for pvc in pvcs]
        mounts = [{"name": volume_name(pvc), "mountPath": f"/claims/{pvc}"} for pvc in pvcs]
        container = {"name": "main", "image": self.busybox, "command": ["sh", "-ec", script]}
        return {
            "automountServiceAccountToken": False,
            "terminationGracePeriodSeconds": 0,
            "containers": [{**container, "imagePullPolicy": "IfNotPresent", "volumeMounts": mounts}],
            "volumes": volumes,
        }

    def run(self, namespace: str, pvcs: list[str], script: str) -> str:
        """Run a script in a temporary pod that mounts these PVCs, and return its output."""
        name, spec = f"script-{uuid4().hex[:6]}", {**self.pod(pvcs, script), "restartPolicy": "Never"}
        self.kubectl.create("pods", namespace, {"kind": "Pod", "metadata": {"name": name}, "spec": spec})

        def read_outcome() -> str | None:
            phase = at(self.kubectl.get("pods", namespace, name), "status.phase")
            return phase if phase in {"Succeeded", "Failed"} else None

        phase, output = (
            wait(f"{namespace}/{name} has ended", read_outcome),
            self.kubectl.log(namespace, name, "main"),
        )
        if phase == "Failed":
            raise Failed(f"{shlex.quote(script)} has failed in {namespace}: {output}")
        self.remove("pods", namespace, name)
        return output

    def remove(self, resource: str, namespace: str, name: str) -> None:
        """Delete an object, and wait until it is gone."""
        self.kubectl.delete(resource, namespace, name)
        wait(f"{namespace}/{name} is gone", lambda: not self.kubectl.get(resource, namespace, name), every=1)


def volume_name(pvc: str) -> str:
    """Return a pod volume name that differs from the PVC's name, as in most charts."""
    return f"v-{pvc}"


def build_metadata(name: str, story: str) -> Object:
    """Return the metadata by which `clear` finds an object."""
    return {"name": name, "labels": {LABEL: story}}


def build_pvc(name: str, storage_class: str = LOCAL, metadata: Object | None = None) -> Object:
    """Return a PersistentVolumeClaim."""
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": storage_class,
        "resources": {"requests": {"storage": "64Mi"}},
    }
    return {"kind": "PersistentVolumeClaim", "metadata": {"name": name, **(metadata or {})}, "spec": spec}


def prepare(kubectl: Kubectl) -> Site:
    """Create the StorageClasses, and read the other settings from the lab."""
    for name, volume_type, policy in (
        (LOCAL, "local", "Delete"),
        (RETAINED, "local", "Retain"),
        (HOST_PATH, "hostPath", "Delete"),
    ):
        manifest = {
            "kind": "StorageClass",
            "metadata": {**build_metadata(name, "all"), "annotations": {"defaultVolumeType": volume_type}},
            "provisioner": "rancher.io/local-path",
            "volumeBindingMode": "WaitForFirstConsumer",
            "reclaimPolicy": policy,
        }
        kubectl.create("storageclasses", "", manifest)
    (provisioner,) = at(
        kubectl.get("deployments", "volumes", "local-path-provisioner"), "spec.template.spec.containers"
    )
    (busybox,) = (
        word.partition("=")[2] for word in provisioner["args"] if word.startswith("--helper-image=")
    )
    encoded: dict[str, str] = at(kubectl.get("secrets", "shop", "object-store"), "data")
    return Site(
        kubectl,
        busybox,
        at(kubectl.get("clusters", "shop", "orders"), "spec.imageName"),
        at(kubectl.get("backupstoragelocations", VELERO, "default"), "spec"),
        {key: base64.b64decode(encoded[key]).decode() for key in ("id", "key")},
    )


def clear(kubectl: Kubectl) -> None:
    """Remove the objects of this run or of a killed run. The backups stay in the store until the lab is removed."""

    def delete(resource: str, namespace: str) -> list[Object]:
        objects = kubectl.list(resource, namespace, LABEL)
        for manifest in objects:
            if not at(manifest, "metadata.deletionTimestamp"):
                kubectl.delete(resource, namespace, name_of(manifest))
        return objects

    def volumes() -> list[Object]:
        all_volumes = kubectl.list("persistentvolumes", "")
        return [
            volume
            for volume in all_volumes
            if at(volume, "spec.storageClassName") in {LOCAL, RETAINED, HOST_PATH}
        ]

    # Order matters: deleting a Restore needs its location, and Velero resyncs Backups from a location.
    wait("the Restores are gone", lambda: not delete("restores.velero", VELERO))
    for resource in ("schedules.velero", "backupstoragelocations", "backups.velero", "configmaps"):
        delete(resource, VELERO)
    for repository in kubectl.list("backuprepositories", VELERO):
        if name_of(repository).startswith(PREFIX):
            kubectl.delete("backuprepositories", VELERO, name_of(repository))
    for volume in volumes():
        if at(volume, "spec.storageClassName") == RETAINED:
            kubectl.patch(
                "persistentvolumes",
                "",
                name_of(volume),
                {"spec": {"persistentVolumeReclaimPolicy": "Delete"}},
            )
    wait("the namespaces and volumes are gone", lambda: not (delete("namespaces", "") or volumes()), every=5)
    delete("storageclasses", "")
