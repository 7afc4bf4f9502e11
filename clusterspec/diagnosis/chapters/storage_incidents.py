"""Known causes of volumes that are not provisioned, not retained or not mounted."""

from __future__ import annotations

from clusterspec.diagnosis.chapters.storage import Look
from clusterspec.diagnosis.incident import Evidence, Incident, contradicted, either
from clusterspec.diagnosis.look import seen
from clusterspec.probes.cluster.storage import Claim, Deployment, StorageClass


def _classes(evidence: Evidence) -> set[StorageClass]:
    look = evidence.look(Look)
    return {*evidence.facts(StorageClass), *(seen(look.classes, ()) if look else ())}


def _second_default(evidence: Evidence) -> bool:
    return len({each.name for each in _classes(evidence) if each.default}) > 1


def _no_provisioner(evidence: Evidence) -> bool:
    look = evidence.look(Look)
    if look is None:
        return False
    mounting = {(each.namespace, each.name) for each in seen(look.deployments, ()) if each.claims}
    return any(
        each.kind == "Deployment" and each.ready == 0 and (each.namespace, each.name) not in mounting
        for each in seen(look.provisioners, ())
    )


def rolled(evidence: Evidence) -> bool:
    """A single-replica Deployment with an RWO volume has the strategy RollingUpdate."""
    look = evidence.look(Look)
    claims = seen(look.claims, ()) if look else ()
    found = (*evidence.facts(Deployment), *(seen(look.deployments, ()) if look else ()))
    return any(
        each.replicas == 1 and each.strategy == "RollingUpdate" and each.has_rwo(claims) for each in found
    )


def _deleting(evidence: Evidence) -> bool:
    """A claim is being deleted while a pod mounts it."""
    return any(each.deleting for each in evidence.facts(Claim))


INCIDENTS = (
    Incident(
        slug="second-default-class",
        symptom="A claim without a class gets a volume of an unplanned class.",
        cause="A chart installed a second default StorageClass.",
        cure="Remove the annotation is-default-class from it.",
        matches=_second_default,
        about=("storage/volumes",),
        reproduce="pytest -m conformance --fault second_default_class",
    ),
    Incident(
        slug="provisioner-down",
        symptom="PersistentVolumeClaims and their pods stay Pending.",
        cause="The storage provisioner has no Ready pod.",
        cure="Scale it up; read its log.",
        matches=_no_provisioner,
        about=("storage/volumes",),
        reproduce="pytest -m conformance --fault provisioner_absent",
    ),
    Incident(
        slug="rwo-rolling-deadlock",
        symptom="A rollout hangs: the new pod waits for the volume of the old pod.",
        cause="A Deployment with one replica and an RWO volume has the strategy RollingUpdate.",
        cure="Set the strategy to Recreate in the chart's values.",
        matches=either(contradicted, rolled),
        about=("storage/volumes", "decisions/repository/storage", "decision-rwo-recreate"),
        reproduce="pytest -m conformance --fault rwo_rolled",
    ),
    Incident(
        slug="storageclass-missing",
        symptom='A claim stays Pending with "storageclass not found".',
        cause="A manifest names a StorageClass that does not exist.",
        cure="Name an existing class, or none for the default.",
        matches=contradicted,
        about=("decision-storage-classes-exist",),
        unproven="Only the owner's repository shows it; the tests of its rule prove it.",
    ),
    Incident(
        slug="rwx-not-available",
        symptom="A claim stays Pending.",
        cause="It requests ReadWriteMany, and the class supports ReadWriteOnce only.",
        cure="Give each pod its own volume, or wait for the NFS class.",
        matches=contradicted,
        about=("decision-no-shared-volumes",),
        unproven="Only the owner's repository shows it; the tests of its rule prove it.",
    ),
    Incident(
        slug="rejected-storage-returns",
        symptom="Each worker uses a whole core for storage, or volumes do not mount.",
        cause="Longhorn, OpenEBS or Rook-Ceph is deployed.",
        cure="Use the Proxmox CSI class, and NFS for shared volumes.",
        matches=contradicted,
        about=("decision-no-rejected-storage",),
        unproven="Only the owner's repository shows it; the tests of its rule prove it.",
    ),
    Incident(
        slug="csi-401-token-desync",
        symptom="Volumes stay Pending; Proxmox answers the CSI driver with 401.",
        cause="Layer 00 generated a new token on its second run, after the old one had been sealed.",
        cure="Generate it once and keep it in layer 00.",
        about=(
            "bootstrap/second_run",
            "planned/*",
            "second-bootstrap-changes-nothing",
            "claims-bound-and-rwo",
            "volume-keeps-data",
        ),
        unproven="The lab has neither a Proxmox API nor a layer 00 that generates tokens.",
    ),
    Incident(
        slug="claim-deleted-in-use",
        symptom="An application works, and loses its volume at its next restart.",
        cause="Its PersistentVolumeClaim was deleted, and only waits for the pod to end.",
        cure="Copy the data to a new claim before the pod ends.",
        matches=_deleting,
        reproduce="pytest -m conformance --fault claim_deleted_in_use",
    ),
)
