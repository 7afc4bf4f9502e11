"""Labels and annotations that keep a restore test's decrypted data and copied Secrets out of backups.

Sources: vmware-tanzu/velero, pkg/apis/velero/v1/labels_annotations.go; longhorn/longhorn-manager,
datastore/longhorn.go; k8up-io/k8up, api/v1; libopenstorage/stork, pkg/resourcecollector.
VolSync and Kopiur only back up explicitly configured PVCs.
"""

from collections.abc import Mapping

from clusterspec.core.jsonobjects import JsonObject, get_mapping

LABELS: Mapping[str, str] = {"velero.io/exclude-from-backup": "true"}
ANNOTATIONS: Mapping[str, str] = {"k8up.io/backup": "false", "stork.libopenstorage.org/skip-resource": "true"}
PVC_LABELS: Mapping[str, str] = {
    "recurring-job.longhorn.io/source": "enabled",
    "recurring-job-group.longhorn.io/clusterspec-no-jobs": "enabled",
}
"""Additional PVC labels. Longhorn adds a volume to the "default" group unless it belongs to another group."""


def exclude_from_backups(metadata: JsonObject, *, is_claim: bool = False) -> JsonObject:
    """Return the metadata with the exclusion labels and annotations added. Set `is_claim` for a PVC."""
    return {
        **metadata,
        "labels": {**get_mapping(metadata, "labels"), **LABELS, **(PVC_LABELS if is_claim else {})},
        "annotations": {**get_mapping(metadata, "annotations"), **ANNOTATIONS},
    }
