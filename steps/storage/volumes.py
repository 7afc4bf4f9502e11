"""Data outlives its pod and its PersistentVolumeClaim."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.health.scenarios import facts
from clusterspec.inventory import Planned
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster import storage
from clusterspec.probes.cluster.kubeapi import NOT_OURS
from clusterspec.probes.cluster.storage import Claim, Deployment, Volume
from clusterspec.probes.kubernetes import Api
from clusterspec.steps.vocabulary.record import Recorder, Some, existing, no_findings
from clusterspec.steps.wiring import InPod, JudgedObjects, Scratch, Unhealthy, Wait

scenarios("storage/volumes.feature")

CLAIM, FIRST, SECOND = "kept", "keeper", "next-keeper"
FILE = "/kept/note"


@dataclass(frozen=True, slots=True)
class OwnClaim:
    """The scenario's PersistentVolumeClaim, and the pods that mount its volume."""

    scratch: Scratch
    api: Api
    image: str
    eventually: Wait

    def read(self) -> Claim | None:
        """Return the claim as it is now."""
        return next(iter(storage.claims(self.api, self.scratch.namespace)), None)

    def delete_volume_with_claim(self) -> bool:
        """Set the reclaim policy of its volume to Delete."""
        for volume in storage.volumes(self.api):
            if volume.claim == f"{self.scratch.namespace}/{CLAIM}":
                self.scratch.apply("volume_to_delete.yaml", name=volume.name)
        return True

    def start_pod(self, name: str) -> None:
        """Start a pod with the volume, and wait until it is Ready."""
        self.scratch.apply("keeper.yaml", name=name, claim=CLAIM, image=self.image)
        self.eventually(
            lambda: kubernetes.pods(self.api, self.scratch.namespace, f"app={name}"),
            lambda pods: any(pod.ready for pod in pods),
            expected=f"the pod {name} is Ready with its volume",
            timeouts="volume_mounted",
        )


@pytest.fixture
def own_claim(
    scratch: Scratch, api: Api, pod_image: str, eventually: Wait, inventory: Planned
) -> Iterator[OwnClaim]:
    """A PersistentVolumeClaim of the planned class; its volume is deleted with it."""
    scratch.apply("kept_volume.yaml", name=CLAIM, class_name=inventory.storage.class_name)
    claim = OwnClaim(scratch, api, pod_image, eventually)
    yield claim
    eventually(
        claim.delete_volume_with_claim,
        bool,
        expected="the scenario's volume has the reclaim policy Delete",
        timeouts="volume_mounted",
    )


@then("the planned StorageClass is the only default", target_fixture="default")
def default_class_is_planned(api: Api, inventory: Planned, record: Recorder) -> storage.StorageClass:
    found = [one for one in record("the StorageClasses", storage.classes(api)) if one.default]
    assert [one.name for one in found] == [inventory.storage.class_name]
    return found[0]


@then("on the roadmap's platform, its volumes have the reclaim policy Retain")
def volumes_are_retained(
    api: Api, inventory: Planned, default: storage.StorageClass, record: Recorder
) -> None:
    if inventory.conventions:
        assert default.reclaim_policy == "Retain", str(default)
        assert _not_retained(api, default.name, record) == []


def _not_retained(api: Api, class_name: str, record: Recorder) -> list[str]:
    own = record(
        "the volumes", [one for one in storage.volumes(api, NOT_OURS) if one.class_name == class_name]
    )
    return [str(one) for one in existing("volume of this class", own) if one.reclaim_policy != "Retain"]


@then("every PersistentVolumeClaim is Bound, or waits for its first pod")
def claims_are_bound(api: Api, eventually: Wait, record: Recorder, some: Some) -> None:
    some("PersistentVolumeClaim", record("the claims", storage.claims(api, selector=NOT_OURS)))
    eventually(
        lambda: storage.unbound(api, NOT_OURS),
        lambda found: not found,
        expected="every PersistentVolumeClaim that a pod mounts is Bound",
        timeouts="volume_mounted",
    )


@then("on the roadmap's platform, every PersistentVolume of the planned StorageClass is RWO")
def volumes_are_rwo(api: Api, inventory: Planned, record: Recorder) -> None:
    if inventory.conventions:
        found = record("the volumes", _of_class(api, inventory.storage.class_name))
        assert found, "the planned StorageClass has no PersistentVolume"
        assert [str(one) for one in found if not storage.is_rwo(one)] == []


def _of_class(api: Api, name: str) -> list[Volume]:
    return [one for one in storage.volumes(api) if one.class_name == name]


@given("the single-replica Deployments with an RWO volume", target_fixture="deployments")
def single_replica_deployments(api: Api, record: Recorder, some: Some) -> tuple[Deployment, ...]:
    return some(
        "single-replica Deployment with an RWO volume", record("the Deployments", _single_replica(api))
    )


def _single_replica(api: Api) -> tuple[Deployment, ...]:
    claims = storage.claims(api)
    return tuple(one for one in storage.deployments(api) if one.replicas == 1 and one.has_rwo(claims))


@then("each of them has the strategy Recreate")
def deployments_are_recreated(deployments: tuple[Deployment, ...]) -> None:
    assert [str(one) for one in deployments if one.strategy != "Recreate"] == []


@given("a pod with a PersistentVolumeClaim")
def pod_with_claim(own_claim: OwnClaim) -> None:
    own_claim.start_pod(FIRST)


@when("the pod writes a file and is replaced")
def write_and_replace(in_pod: InPod, scratch: Scratch, own_claim: OwnClaim) -> None:
    _write(in_pod, scratch)
    scratch.delete("Pod", FIRST)
    own_claim.start_pod(SECOND)


def _write(in_pod: InPod, scratch: Scratch) -> None:
    done = in_pod(scratch.namespace, FIRST).run(["sh", "-c", f"echo {scratch.namespace} > {FILE}"])
    assert done.returncode == 0, done


@then("the new pod reads the same file")
def read_file(in_pod: InPod, scratch: Scratch, record: Recorder) -> None:
    done = record("the file", in_pod(scratch.namespace, SECOND).run(["cat", FILE]), "the new pod")
    assert done.stdout.strip() == scratch.namespace, done


@when("the pod and the claim are deleted", target_fixture="volume")
def delete_claim(scratch: Scratch, own_claim: OwnClaim) -> str:
    """Return the name of the volume."""
    claim = own_claim.read()
    for kind, name in (("Pod", FIRST), ("PersistentVolumeClaim", CLAIM)):
        scratch.delete(kind, name)
    return claim.volume if claim else ""


@then("the volume is Released and retained")
def volume_is_retained(eventually: Wait, api: Api, volume: str) -> None:
    eventually(
        lambda: storage.volume(api, volume),
        lambda found: (
            isinstance(found, Volume) and (found.phase, found.reclaim_policy) == ("Released", "Retain")
        ),
        expected=f"the volume {volume} is Released, with the reclaim policy Retain",
        timeouts="volume_mounted",
    )


@then("no PersistentVolumeClaim waits for its pod to end, to be deleted")
def claims_are_not_deleted(unhealthy: Unhealthy, judged_objects: JudgedObjects, record: Recorder) -> None:
    if found := unhealthy("claims"):
        record("the claims that are being deleted", facts.deleted_claims(judged_objects()))
    no_findings(found)
