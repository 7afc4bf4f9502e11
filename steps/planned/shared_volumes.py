"""Steps that check that pods on two nodes can write to one volume and read each other's files."""

import re
from collections.abc import Mapping

from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import NOT_YET_BUILT, WRITES_NOT_SHARED
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.wiring import GetPodVantage, Scratch, Wait
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import storage
from clusterspec.probes.cluster.storage import StorageClass
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.views import to_plain_inventory

scenarios("planned/shared_volumes.feature")

NAME = "shared"
_SHARED_PROVISIONER_PATTERN = re.compile(r"nfs|smb|cephfs")
"""Matches the names of provisioners whose volumes can be shared between nodes."""
_ADVICE = "Install an NFS provisioner, or set storage.shared_class_name to a StorageClass for shared volumes."


@given("a StorageClass for shared volumes", target_fixture="storage_class")
def sharing_class(api: Api, inventory: Inventory, record: Recorder) -> StorageClass:
    classes = _find_shared_classes(record("the StorageClasses", storage.list_storage_classes(api)), inventory)
    with blaming(NONE_EXISTS, Ref("StorageClass", "", ""), _ADVICE):
        assert classes, "there is no StorageClass for shared volumes"
    return classes[0]


def _find_shared_classes(classes: tuple[StorageClass, ...], inventory: Inventory) -> list[StorageClass]:
    settings = to_plain_inventory(inventory).storage
    if class_name := settings and settings.shared_class_name:
        return [storage_class for storage_class in classes if storage_class.name == class_name]
    return [
        storage_class
        for storage_class in classes
        if _SHARED_PROVISIONER_PATTERN.search(storage_class.provisioner)
    ]


@when("pods on two workers mount the same volume of this StorageClass", target_fixture="sharers")
def pods_mount_volume(
    scratch: Scratch,
    api: Api,
    inventory: Inventory,
    eventually: Wait,
    pod_image: str,
    storage_class: StorageClass,
) -> Mapping[str, Pod]:
    nodes = [inventory.workers[0].name, inventory.workers[1].name]
    scratch.apply(
        "shared_volume.yaml", name=NAME, nodes=nodes, image=pod_image, storage_class=storage_class.name
    )
    with blaming(NOT_YET_BUILT, Ref("StorageClass", "", storage_class.name)):
        return eventually(
            lambda: {pod.node: pod for pod in kubernetes.pods(api, scratch.namespace, f"app={NAME}")},
            lambda pods: [name for name in nodes if name in pods and pods[name].ready] == nodes,
            expected=f"a pod with the volume is ready on {', '.join(nodes)}",
            timeouts="volume_mounted",
        )


@when("each of them writes a file")
def write_files(in_pod: GetPodVantage, sharers: Mapping[str, Pod]) -> None:
    for node, pod in sharers.items():
        process = in_pod(pod.namespace, pod.name).run(["sh", "-c", f"echo {node} > /{NAME}/{node}.txt"])
        with blaming(NOT_YET_BUILT, Ref("Pod", pod.namespace, pod.name)):
            assert process.returncode == 0, f"the pod could not write to the shared volume: {process}"


@then("in time each of them reads both files")
def read_files(
    in_pod: GetPodVantage, sharers: Mapping[str, Pod], storage_class: StorageClass, eventually: Wait
) -> None:
    # Poll, because an NFS client may cache a directory listing for 30 seconds.
    with blaming(WRITES_NOT_SHARED, Ref("StorageClass", "", storage_class.name)):
        eventually(
            lambda: {node: _read_files(in_pod, pod) for node, pod in sharers.items()},
            lambda contents: all(lines == sorted(sharers) for lines in contents.values()),
            expected=f"each pod reads the files of {' and '.join(sharers)}",
            timeouts="volume_mounted",
        )


def _read_files(in_pod: GetPodVantage, pod: Pod) -> list[str]:
    return sorted(in_pod(pod.namespace, pod.name).run(["sh", "-c", f"cat /{NAME}/*.txt"]).stdout.split())
