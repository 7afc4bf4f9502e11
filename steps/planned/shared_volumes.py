"""Pods on several nodes share a volume."""

from __future__ import annotations

from collections.abc import Mapping

from pytest_bdd import given, scenarios, then, when

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.inventory import Planned
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import storage
from clusterspec.probes.cluster.storage import StorageClass
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.steps.planned.rules import NOT_YET_BUILT
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.vocabulary.rules import NONE_EXISTS
from clusterspec.steps.wiring import InPod, Scratch, Wait

scenarios("planned/shared_volumes.feature")

NAME = "shared"
FILE = f"/{NAME}/file"


@given("an NFS StorageClass", target_fixture="storage_class")
def nfs_storage_class(api: Api, record: Recorder) -> StorageClass:
    found = record("the StorageClasses", storage.classes(api))
    with blaming(
        NONE_EXISTS, Ref("StorageClass", "", ""), "Install an NFS provisioner, with a StorageClass."
    ):
        assert any("nfs" in storage_class.provisioner for storage_class in found), (
            "no StorageClass has an NFS provisioner"
        )
    return next(storage_class for storage_class in found if "nfs" in storage_class.provisioner)


@when("a pod on every worker mounts one volume of it", target_fixture="sharers")
def pods_mount_volume(
    scratch: Scratch,
    api: Api,
    inventory: Planned,
    eventually: Wait,
    pod_image: str,
    storage_class: StorageClass,
) -> Mapping[str, Pod]:
    nodes = [node.name for node in inventory.workers]
    scratch.apply(
        "shared_volume.yaml", name=NAME, nodes=nodes, image=pod_image, storage_class=storage_class.name
    )
    with blaming(NOT_YET_BUILT, Ref("StorageClass", "", storage_class.name)):
        return eventually(
            lambda: {pod.node: pod for pod in kubernetes.pods(api, scratch.namespace, f"app={NAME}")},
            lambda pods: [name for name in nodes if name in pods and pods[name].ready] == nodes,
            expected=f"a pod with the volume is ready on {', '.join(nodes)}",
            timeouts="pod_ready",
        )


@when("the pod on the first worker writes a file")
def write_file(in_pod: InPod, inventory: Planned, sharers: Mapping[str, Pod]) -> None:
    pod = sharers[inventory.workers[0].name]
    done = in_pod(pod.namespace, pod.name).run(["sh", "-c", f"echo {pod.namespace} > {FILE}"])
    with blaming(NOT_YET_BUILT, Ref("Pod", pod.namespace, pod.name)):
        assert done.returncode == 0, done


@then("the pod on the second worker reads the same content")
def read_file(in_pod: InPod, inventory: Planned, sharers: Mapping[str, Pod], record: Recorder) -> None:
    pod = sharers[inventory.workers[1].name]
    done = record(
        "the file", in_pod(pod.namespace, pod.name).run(["cat", FILE]), "a pod on the second worker"
    )
    with blaming(NOT_YET_BUILT, Ref("Pod", pod.namespace, pod.name)):
        assert done.stdout.strip() == pod.namespace, done
