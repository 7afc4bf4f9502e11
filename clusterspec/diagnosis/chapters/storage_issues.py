"""Known causes of volumes that are not provisioned, not retained or not mounted."""

from __future__ import annotations

from clusterspec.diagnosis.chapters.storage import Snapshot
from clusterspec.diagnosis.known_issue import Evidence, KnownIssue, contradicted, either
from clusterspec.diagnosis.snapshot import value_or
from clusterspec.probes.cluster.storage import Claim, Deployment, StorageClass


def _classes(evidence: Evidence) -> set[StorageClass]:
    snapshot = evidence.snapshot(Snapshot)
    return {*evidence.facts(StorageClass), *(value_or(snapshot.classes, ()) if snapshot else ())}


def _second_default(evidence: Evidence) -> bool:
    return len({each.name for each in _classes(evidence) if each.default}) > 1


def _no_provisioner(evidence: Evidence) -> bool:
    snapshot = evidence.snapshot(Snapshot)
    if snapshot is None:
        return False
    mounting = {(each.namespace, each.name) for each in value_or(snapshot.deployments, ()) if each.claims}
    return any(
        each.kind == "Deployment" and each.ready == 0 and (each.namespace, each.name) not in mounting
        for each in value_or(snapshot.provisioners, ())
    )


def rolled(evidence: Evidence) -> bool:
    """A single-replica Deployment with an RWO volume has the strategy RollingUpdate."""
    snapshot = evidence.snapshot(Snapshot)
    claims = value_or(snapshot.claims, ()) if snapshot else ()
    found = (*evidence.facts(Deployment), *(value_or(snapshot.deployments, ()) if snapshot else ()))
    return any(
        each.replicas == 1 and each.strategy == "RollingUpdate" and each.has_rwo(claims) for each in found
    )


def _deleting(evidence: Evidence) -> bool:
    """A claim is being deleted while a pod mounts it."""
    return any(each.deleting for each in evidence.facts(Claim))


KNOWN_ISSUES = (
    KnownIssue(
        slug="second-default-class",
        symptom="A claim without a class gets a volume of an unplanned class.",
        cause="A chart installed a second default StorageClass.",
        remediation="Remove the annotation is-default-class from it.",
        matches=_second_default,
        about=("storage/volumes",),
        reproduce="clusterspec lab run --profile conformance --fault second_default_class",
    ),
    KnownIssue(
        slug="provisioner-down",
        symptom="PersistentVolumeClaims and their pods stay Pending.",
        cause="The storage provisioner has no Ready pod.",
        remediation="Scale it up; read its log.",
        matches=_no_provisioner,
        about=("storage/volumes",),
        reproduce="clusterspec lab run --profile conformance --fault provisioner_absent",
    ),
    KnownIssue(
        slug="rwo-rolling-deadlock",
        symptom="A rollout hangs: the new pod waits for the volume of the old pod.",
        cause="A Deployment with one replica and an RWO volume has the strategy RollingUpdate.",
        remediation="Set the strategy to Recreate in the chart's values.",
        matches=either(contradicted, rolled),
        about=("storage/volumes", "decisions/repository/storage", "decision-rwo-recreate"),
        reproduce="clusterspec lab run --profile conformance --fault rwo_rolled",
    ),
    KnownIssue(
        slug="storageclass-missing",
        symptom='A claim stays Pending with "storageclass not found".',
        cause="A manifest names a StorageClass that does not exist.",
        remediation="Name an existing class, or none for the default.",
        matches=contradicted,
        about=("decision-storage-classes-exist",),
        unproven="Only the owner's repository shows it; the tests of its rule prove it.",
    ),
    KnownIssue(
        slug="rwx-not-available",
        symptom="A claim stays Pending.",
        cause="It requests ReadWriteMany, and the class supports ReadWriteOnce only.",
        remediation="Give each pod its own volume, or wait for the NFS class.",
        matches=contradicted,
        about=("decision-no-shared-volumes",),
        unproven="Only the owner's repository shows it; the tests of its rule prove it.",
    ),
    KnownIssue(
        slug="rejected-storage-returns",
        symptom="Each worker uses a whole core for storage, or volumes do not mount.",
        cause="Longhorn, OpenEBS or Rook-Ceph is deployed.",
        remediation="Use the Proxmox CSI class, and NFS for shared volumes.",
        matches=contradicted,
        about=("decision-no-rejected-storage",),
        unproven="Only the owner's repository shows it; the tests of its rule prove it.",
    ),
    KnownIssue(
        slug="csi-401-token-desync",
        symptom="Volumes stay Pending; Proxmox answers the CSI driver with 401.",
        cause="Layer 00 generated a new token on its second run, after the old one had been sealed.",
        remediation="Generate it once and keep it in layer 00.",
        about=(
            "bootstrap/second_run",
            "planned/*",
            "second-bootstrap-changes-nothing",
            "claims-bound-and-rwo",
            "volume-keeps-data",
        ),
        unproven="The lab has neither a Proxmox API nor a layer 00 that generates tokens.",
    ),
    KnownIssue(
        slug="claim-deleted-in-use",
        symptom="An application works, and loses its volume at its next restart.",
        cause="Its PersistentVolumeClaim was deleted, and only waits for the pod to end.",
        remediation="Copy the data to a new claim before the pod ends.",
        matches=_deleting,
        reproduce="clusterspec lab run --profile conformance --fault claim_deleted_in_use",
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
