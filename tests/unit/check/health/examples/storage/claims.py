from clusterspec.check.health.storage.claims import (
    CLAIM_LOST,
    CLAIM_PENDING,
    NO_NODE_AFFINITY,
    NO_NODE_SELECTED,
    NO_STORAGE_CLASS,
    VOLUME_FAILED,
)
from tests.apiserver import failures
from tests.apiserver.objects import READY, waiting
from tests.unit.check.health.examples import failing, harmless

failing(CLAIM_LOST)(failures.FAILURES["claim-lost"].build)
failing(VOLUME_FAILED)(failures.FAILURES["unreclaimed"].build)


def late_binding(site):
    site.add(
        "StorageClass", "local", provisioner="example.org/local", volumeBindingMode="WaitForFirstConsumer"
    )


@failing(CLAIM_PENDING)
def free_volume_too_small(site):
    site.add("StorageClass", "local", provisioner="kubernetes.io/no-provisioner")
    spec = {"storageClassName": "local", "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Mi"}}
    site.add("PersistentVolume", "disk", {"phase": "Available"}, spec=spec)
    failures.claim(site, "Pending", storageClassName="local")


@harmless(CLAIM_PENDING)
def waits_for_its_first_pod(site):
    late_binding(site)
    failures.claim(site, "Pending", storageClassName="local")


@failing(NO_STORAGE_CLASS)
def no_default_class(site):
    late_binding(site)
    failures.claim(site, "Pending")


@harmless(NO_STORAGE_CLASS, CLAIM_LOST)
def bound_without_a_class(site):
    failures.volume(site, "east")
    site.item("PersistentVolumeClaim")["spec"]["storageClassName"] = ""


@failing(NO_NODE_SELECTED)
def pod_skips_the_scheduler(site):
    late_binding(site)
    failures.claim(site, "Pending", storageClassName="local")
    site.workload("web", waiting("ContainerCreating"), nodeName="east", **failures.mounts())


@harmless(NO_NODE_SELECTED)
def claim_was_bound_before(site):
    late_binding(site)
    failures.claim(site, "Bound", storageClassName="local")
    site.workload("web", READY, nodeName="east", **failures.mounts())


@harmless(VOLUME_FAILED)
def retained(site):
    site.add(
        "PersistentVolume", "disk", {"phase": "Released"}, spec={"persistentVolumeReclaimPolicy": "Retain"}
    )


def folder(site, **pod):
    failures.node(site, "east")
    failures.node(site, "west")
    spec = {"hostPath": {"path": "/data"}, "claimRef": {"namespace": site.name, "name": "data"}}
    site.add("PersistentVolume", "disk", spec=spec)
    failures.claim(site, "Bound", volumeName="disk")
    site.workload("web", READY, **failures.mounts(), **pod)


@failing(NO_NODE_AFFINITY)
def folder_of_any_node(site):
    folder(site)


@harmless(NO_NODE_AFFINITY)
def folder_of_the_selected_node(site):
    folder(site, nodeSelector={"kubernetes.io/hostname": "east"})
