"""Steps that check that a volume and its data follow a pod to another node.

A "keeper" is a test pod that mounts the test PVC. The first pod writes a file, and its replacement on another node
must read the file.
"""

from collections.abc import Iterator
from dataclasses import dataclass

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.storage import (
    DATA_LEFT_BEHIND,
    DATA_NOT_KEPT,
    VOLUME_NOT_MOVED,
    VOLUME_NOT_PROVIDED,
)
from clusterspec.journeys.shared.record import no_findings, nothing_found
from clusterspec.journeys.wiring import GetPodVantage, Scratch, StopAsUnsupported, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import storage
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory

scenarios("storage/moving.feature")

PVC_NAME, FIRST, SECOND = "moved", "keeper", "next-keeper"
FILE = "/kept/note"


@dataclass(frozen=True, slots=True)
class VolumePods:
    """The pods that mount the scenario's volume, one after the other."""

    scratch: Scratch
    api: Api
    image: str
    class_name: str
    eventually: Wait

    def start(self, name: str, avoids: str = "") -> Pod:
        """Start a pod on any node except `avoids`, and wait until it is Ready."""
        self.scratch.apply("keeper.yaml", name=name, claim=PVC_NAME, image=self.image, avoids=avoids)
        self.eventually(
            lambda: self._check_mounted(name, avoids),
            nothing_found,
            expected=f"the pod {name} is Ready with its volume",
            timeouts="volume_mounted",
        )
        return self._list_pods(name)[0]

    def volumes(self) -> list[storage.Volume]:
        """Return the PVC's PersistentVolume, if it has one."""
        return [
            volume
            for volume in storage.list_pvs(self.api)
            if volume.claim == f"{self.scratch.namespace}/{PVC_NAME}"
        ]

    @property
    def storage_class(self) -> Ref:
        """A reference to the volume's StorageClass, for use in findings."""
        return Ref("StorageClass", "", self.class_name)

    def _list_pods(self, name: str) -> tuple[Pod, ...]:
        return kubernetes.pods(self.api, self.scratch.namespace, f"app={name}")

    def _check_mounted(self, name: str, excluded_node: str) -> tuple[Finding, ...]:
        if any(pod.ready for pod in self._list_pods(name)):
            return ()
        events = sorted(kubernetes.events(self.api, self.scratch.namespace), key=lambda event: event.last)
        message = next(
            (event.message for event in reversed(events) if event.type == "Warning"), "the pod is not Ready"
        )
        return (
            Finding.of(
                VOLUME_NOT_MOVED if excluded_node else VOLUME_NOT_PROVIDED, self.storage_class, message
            ),
        )


@pytest.fixture
def keepers(
    scratch: Scratch, api: Api, pod_image: str, inventory: Inventory, eventually: Wait
) -> Iterator[VolumePods]:
    """Create the test PVC and yield a helper that starts pods with it.

    Afterwards, the volume's reclaim policy is set to Delete, so that the volume is removed with the PVC.
    """
    class_name = inventory.storage.moving_class_name or inventory.storage.class_name
    scratch.apply("kept_volume.yaml", name=PVC_NAME, class_name=class_name)
    pods = VolumePods(scratch, api, pod_image, class_name, eventually)
    yield pods
    for volume in pods.volumes():
        scratch.apply("volume_to_delete.yaml", name=volume.name)


@given("a pod has written a file to a volume that is not local to its node", target_fixture="first")
def first_pod_writes(
    keepers: VolumePods, scratch: Scratch, in_pod: GetPodVantage, unsupported: StopAsUnsupported
) -> Pod:
    pod = keepers.start(FIRST)
    _write_file(keepers, in_pod(scratch.namespace, FIRST), unsupported)
    return pod


def _write_file(keepers: VolumePods, pod: Vantage, unsupported: StopAsUnsupported) -> None:
    if any(volume.node for volume in keepers.volumes()):
        unsupported(f"volumes of StorageClass {keepers.class_name} are node-local")
    process = pod.run(["sh", "-c", f"echo {keepers.scratch.namespace} > {FILE}"])
    with blaming(DATA_NOT_KEPT, keepers.storage_class):
        assert process.returncode == 0, f"the pod could not write to its volume: {process}"


@when("the pod is replaced by one on another worker", target_fixture="second")
def pod_is_replaced(keepers: VolumePods, scratch: Scratch, first: Pod) -> Pod:
    scratch.delete("Pod", FIRST)
    return keepers.start(SECOND, avoids=first.node)


@then("that pod reads the same file")
def second_pod_reads(
    keepers: VolumePods, scratch: Scratch, in_pod: GetPodVantage, first: Pod, second: Pod
) -> None:
    process = in_pod(scratch.namespace, SECOND).run(["cat", FILE])
    message = f"a pod on {second.node} cannot read the data that a pod on {first.node} wrote: {process}"
    no_findings(
        []
        if process.stdout.strip() == scratch.namespace
        else [Finding.of(DATA_LEFT_BEHIND, keepers.storage_class, message)]
    )
