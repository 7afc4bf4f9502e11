"""Known causes of volumes that are not provisioned, not retained or not mounted."""

from clusterspec.check.diagnosis.chapters.storage import Observations
from clusterspec.check.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    define_issues,
    find_in_facts,
    has_violation,
)
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.cluster.storage import Claim, Deployment, StorageClass


def _list_storage_classes(evidence: Evidence) -> set[StorageClass]:
    snapshot = evidence.snapshot(Observations)
    return {*evidence.facts(StorageClass), *(value_or(snapshot.classes, ()) if snapshot else ())}


def _find_multiple_defaults(evidence: Evidence) -> list[str]:
    defaults = sorted(
        {storage_class.name for storage_class in _list_storage_classes(evidence) if storage_class.default}
    )
    return [" and ".join(defaults)] if defaults[1:] else []


def _find_rolling_rwo_deployments(evidence: Evidence) -> list[Deployment]:
    """Return the single-replica Deployments that combine a ReadWriteOnce volume with RollingUpdate."""
    snapshot = evidence.snapshot(Observations)
    pvcs = value_or(snapshot.claims, ()) if snapshot else ()
    deployments = (*evidence.facts(Deployment), *(value_or(snapshot.deployments, ()) if snapshot else ()))
    return [
        deployment
        for deployment in deployments
        if deployment.replicas == 1 and deployment.strategy == "RollingUpdate" and deployment.has_rwo(pvcs)
    ]


def has_rolling_rwo_deployment(evidence: Evidence) -> bool:
    """Return whether any single-replica Deployment combines a ReadWriteOnce volume with RollingUpdate."""
    return bool(_find_rolling_rwo_deployments(evidence))


KNOWN_ISSUES = define_issues(
    "PersistentVolumeClaim *",
    KnownIssue(
        slug="second-default-class",
        symptom="A PVC without storageClassName gets a volume from an unexpected StorageClass.",
        cause="More than one StorageClass is marked as the default.",
        finds=_find_multiple_defaults,
        object="StorageClass *",
        about=("storage/volumes",),
        reproduce="clusterspec lab run --profile conformance --fault second_default_class",
    ),
    KnownIssue(
        slug="rwo-rolling-deadlock",
        symptom="A rollout hangs: the new pod waits for the volume of the old pod.",
        matches=has_violation,
        finds=_find_rolling_rwo_deployments,
        object="Deployment *",
        about=("storage/volumes", "decision-rwo-recreate"),
        reproduce="clusterspec lab run --profile conformance --fault rwo_rolled",
    ),
    KnownIssue(
        slug="claim-deleted-in-use",
        symptom="An application works now, but loses its volume at the next restart.",
        cause="The PVC is marked for deletion, and will be removed once no pod uses it.",
        remediation="Copy the data to a new PVC before the pod exits.",
        finds=find_in_facts(Claim, lambda pvc: pvc.deleting),
        reproduce="clusterspec lab run --profile conformance --fault claim_deleted_in_use",
    ),
)
