"""Steps that check StorageClasses and PVCs, and that data outlives its pod and its PVC.

A "keeper" is a test pod that mounts the test PVC.
"""

from collections.abc import Iterator
from dataclasses import dataclass

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.check.health.scenarios import facts
from clusterspec.check.health.storage.claims import CLAIM_PENDING
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.shared import TEST_OBJECTS_REMAIN
from clusterspec.journeys.rules.storage import (
    DATA_NOT_KEPT,
    DEFAULT_CLASS_DIFFERS,
    STRATEGY_NOT_RECREATE,
    VOLUME_NOT_PROVIDED,
    VOLUME_NOT_RETAINED,
    VOLUME_NOT_RWO,
)
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings, require_any
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import GetHealthSnapshot, GetPodVantage, RunHealthCheck, Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import storage
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR
from clusterspec.probes.cluster.storage import Claim, Deployment, Volume
from clusterspec.probes.kubernetes import Api
from clusterspec.target.inventory import Inventory

scenarios("storage/volumes.feature")

PVC_NAME, FIRST, SECOND = "kept", "keeper", "next-keeper"
FILE = "/kept/note"


@dataclass(frozen=True, slots=True)
class ScratchPvc:
    """The scenario's PersistentVolumeClaim, and the pods that mount its volume."""

    scratch: Scratch
    api: Api
    image: str
    eventually: Wait
    non_root: bool = False

    def read(self) -> Claim | None:
        """Return the current state of the PVC."""
        return next(iter(storage.list_pvcs(self.api, self.scratch.namespace)), None)

    def delete_volume_with_claim(self) -> bool:
        """Set the reclaim policy of the PVC's volume to Delete.

        Always returns True, so that the call can be passed to `eventually` for retries.
        """
        for volume in storage.list_pvs(self.api):
            if volume.claim == f"{self.scratch.namespace}/{PVC_NAME}":
                self.scratch.apply("volume_to_delete.yaml", name=volume.name)
        return True

    def start_pod(self, name: str) -> None:
        """Start a pod with the volume, and wait until it is Ready."""
        self.scratch.apply("keeper.yaml", name=name, claim=PVC_NAME, image=self.image, non_root=self.non_root)
        with blaming(VOLUME_NOT_PROVIDED, Ref("PersistentVolumeClaim", self.scratch.namespace, PVC_NAME)):
            self.eventually(
                lambda: kubernetes.pods(self.api, self.scratch.namespace, f"app={name}"),
                lambda pods: any(pod.ready for pod in pods),
                expected=f"the pod {name} is Ready with its volume",
                timeouts="volume_mounted",
            )


@pytest.fixture
def own_claim(
    scratch: Scratch, api: Api, pod_image: str, eventually: Wait, inventory: Inventory
) -> Iterator[ScratchPvc]:
    """Create a test PVC with the inventory's StorageClass, and make sure that its volume is deleted afterwards."""
    scratch.apply("kept_volume.yaml", name=PVC_NAME, class_name=inventory.storage.class_name)
    # On other platforms, a volume that ignores fsGroup, such as an NFS export, may be intended.
    pvc = ScratchPvc(scratch, api, pod_image, eventually, non_root=inventory.conventions)
    yield pvc
    with blaming(TEST_OBJECTS_REMAIN, Ref("PersistentVolumeClaim", scratch.namespace, PVC_NAME)):
        eventually(
            pvc.delete_volume_with_claim,
            bool,
            expected="the scenario's volume has the reclaim policy Delete",
            timeouts="volume_mounted",
        )


@then("the StorageClass in the inventory is the only default", target_fixture="default")
def default_class_is_planned(api: Api, inventory: Inventory, record: Recorder) -> storage.StorageClass:
    defaults = [
        storage_class
        for storage_class in record("the StorageClasses", storage.list_storage_classes(api))
        if storage_class.default
    ]
    with blaming(DEFAULT_CLASS_DIFFERS, Ref("StorageClass", "", inventory.storage.class_name)):
        assert [storage_class.name for storage_class in defaults] == [inventory.storage.class_name], (
            _describe_defaults(defaults, inventory.storage.class_name)
        )
    return defaults[0]


def _describe_defaults(defaults: list[storage.StorageClass], expected: str) -> str:
    names = ", ".join(f"`{storage_class.name}`" for storage_class in defaults)
    if not defaults:
        return f"The cluster has no default StorageClass; the inventory expects `{expected}`."
    if len(defaults) == 1:
        return f"The default StorageClass is {names}; the inventory expects `{expected}`."
    return f"The default StorageClasses are {names}; the inventory expects only `{expected}`."


@then("on the reference platform, its volumes have the reclaim policy Retain")
def volumes_are_retained(
    api: Api, inventory: Inventory, default: storage.StorageClass, record: Recorder
) -> None:
    if inventory.conventions:
        with blaming(VOLUME_NOT_RETAINED, Ref("StorageClass", "", default.name)):
            assert default.reclaim_policy == "Retain", (
                f"StorageClass {default.name} has the reclaim policy "
                f"{format_value(default.reclaim_policy)}; expected Retain"
            )
        unretained = _find_unretained(api, default.name, record)
        with blaming(VOLUME_NOT_RETAINED, _get_first_ref(unretained)):
            assert [str(volume) for volume in unretained] == [], (
                f"PersistentVolumes do not have the reclaim policy Retain: {format_value(unretained)}"
            )


def _find_unretained(api: Api, class_name: str, record: Recorder) -> list[Volume]:
    volumes = record(
        "the volumes",
        [volume for volume in storage.list_pvs(api, NON_TEST_SELECTOR) if volume.class_name == class_name],
    )
    return [
        volume for volume in require_any("volume of this class", volumes) if volume.reclaim_policy != "Retain"
    ]


def _get_first_ref(volumes: list[Volume]) -> Ref:
    return subjects.first_name_ref("PersistentVolume", (volume.name for volume in volumes))


@then("every PersistentVolumeClaim is Bound, or waits for its first pod")
def claims_are_bound(api: Api, eventually: Wait, record: Recorder, some: RequireSome) -> None:
    some("PersistentVolumeClaim", record("the PVCs", storage.list_pvcs(api, selector=NON_TEST_SELECTOR)))
    with blaming_last_poll(
        CLAIM_PENDING, lambda unbound: subjects.first_object_ref("PersistentVolumeClaim", unbound)
    ):
        eventually(
            lambda: storage.find_unbound_pvcs(api, NON_TEST_SELECTOR),
            lambda unbound: not unbound,
            expected="every PersistentVolumeClaim that a pod mounts is Bound",
            timeouts="volume_mounted",
        )


@then("on the reference platform, every PersistentVolume of the StorageClass in the inventory is RWO")
def volumes_are_rwo(api: Api, inventory: Inventory, record: Recorder) -> None:
    if inventory.conventions:
        volumes = record("the volumes", _list_class_volumes(api, inventory.storage.class_name))
        shared = [
            volume
            for volume in require_any("PersistentVolume of the planned StorageClass", volumes)
            if not storage.is_rwo(volume)
        ]
        with blaming(VOLUME_NOT_RWO, _get_first_ref(shared)):
            assert [str(volume) for volume in shared] == [], (
                f"PersistentVolumes are not ReadWriteOnce: {format_value(shared)}"
            )


def _list_class_volumes(api: Api, name: str) -> list[Volume]:
    return [volume for volume in storage.list_pvs(api) if volume.class_name == name]


@given("the single-replica Deployments with an RWO volume", target_fixture="deployments")
def single_replica_deployments(api: Api, record: Recorder, some: RequireSome) -> tuple[Deployment, ...]:
    return some(
        "single-replica Deployment with an RWO volume", record("the Deployments", _list_single_replica(api))
    )


def _list_single_replica(api: Api) -> tuple[Deployment, ...]:
    pvcs = storage.list_pvcs(api)
    return tuple(
        deployment
        for deployment in storage.list_deployments(api)
        if deployment.replicas == 1 and deployment.has_rwo(pvcs)
    )


@then("each of them has the strategy Recreate")
def deployments_are_recreated(deployments: tuple[Deployment, ...]) -> None:
    rolling = [deployment for deployment in deployments if deployment.strategy != "Recreate"]
    with blaming(STRATEGY_NOT_RECREATE, subjects.first_object_ref("Deployment", rolling)):
        assert [str(deployment) for deployment in rolling] == [], (
            f"Deployments with a ReadWriteOnce volume do not use the Recreate strategy: {format_value(rolling)}"
        )


@given("a pod with a PersistentVolumeClaim")
def pod_with_claim(own_claim: ScratchPvc) -> None:
    own_claim.start_pod(FIRST)


@when("the pod writes a file and is replaced")
def write_and_replace(in_pod: GetPodVantage, scratch: Scratch, own_claim: ScratchPvc) -> None:
    _write_file(in_pod, scratch)
    scratch.delete("Pod", FIRST)
    own_claim.start_pod(SECOND)


def _write_file(in_pod: GetPodVantage, scratch: Scratch) -> None:
    process = in_pod(scratch.namespace, FIRST).run(["sh", "-c", f"echo {scratch.namespace} > {FILE}"])
    with blaming(DATA_NOT_KEPT, Ref("PersistentVolumeClaim", scratch.namespace, PVC_NAME)):
        assert process.returncode == 0, f"the pod could not write to its volume: {process}"


@then("the new pod reads the same file")
def read_file(in_pod: GetPodVantage, scratch: Scratch, record: Recorder) -> None:
    process = record("the file", in_pod(scratch.namespace, SECOND).run(["cat", FILE]), "the new pod")
    with blaming(DATA_NOT_KEPT, Ref("PersistentVolumeClaim", scratch.namespace, PVC_NAME)):
        assert process.stdout.strip() == scratch.namespace, (
            f"the new pod did not read the file that the old pod wrote: {process}"
        )


@when("the pod and the PersistentVolumeClaim are deleted", target_fixture="volume")
def delete_claim(scratch: Scratch, own_claim: ScratchPvc) -> str:
    """Delete the pod and the PVC, and return the name of the PersistentVolume that was bound to the PVC."""
    pvc = own_claim.read()
    for kind, name in (("Pod", FIRST), ("PersistentVolumeClaim", PVC_NAME)):
        scratch.delete(kind, name)
    return pvc.volume if pvc else ""


@then("the volume is Released and retained")
def volume_is_retained(eventually: Wait, api: Api, volume: str) -> None:
    with blaming(VOLUME_NOT_RETAINED, Ref("PersistentVolume", "", volume)):
        eventually(
            lambda: storage.get_pv(api, volume),
            lambda current: (
                isinstance(current, Volume)
                and (current.phase, current.reclaim_policy) == ("Released", "Retain")
            ),
            expected=f"the volume {volume} is Released, with the reclaim policy Retain",
            timeouts="volume_mounted",
        )


@then("no PersistentVolumeClaim is Terminating while a pod still uses it")
def claims_are_not_deleted(
    unhealthy: RunHealthCheck, judged_objects: GetHealthSnapshot, record: Recorder
) -> None:
    if findings := unhealthy("claims"):
        record("the PVCs that are being deleted", facts.list_terminating_pvcs(judged_objects()))
    no_findings(findings)
