"""Evaluates what a Velero Backup spec selects. The `velero` module reads the actual results.

The logic follows pkg/backup/item_backupper.go and pkg/util/podvolume/pod_volume.go.
"""

from collections.abc import Sequence
from fnmatch import fnmatchcase

from clusterspec.check.health.backups.objects import PvcUsers, is_redacted, text_at, texts_at
from clusterspec.check.health.backups.tools import VELERO_VOLUME_ANNOTATIONS
from clusterspec.check.health.fields import get_desired_replicas, get_pod_template
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.selectors import selector_matches

_PVC_ALIASES = ("persistentvolumeclaims", "persistentvolumeclaim", "pvc")
_POD_ALIASES = ("pods", "pod", "po")
_PV_ALIASES = ("persistentvolumes", "persistentvolume", "pv")


def includes_pvcs(spec: JsonObject) -> bool:
    """Whether the spec includes PVC objects."""
    return _has_resource(spec, _PVC_ALIASES)


def excludes_volumes(spec: JsonObject) -> bool:
    """Whether the spec excludes PersistentVolumes, which are otherwise backed up with their PVCs."""
    patterns = texts_at(spec, "excludedResources", "excludedClusterScopedResources")
    return spec.get("includeClusterResources") is False or _matches_any(_PV_ALIASES, patterns)


def uses_fs_backup(snapshot: Snapshot, spec: JsonObject, claim: Ref) -> bool | None:
    """Whether file system backup is enabled for a PVC; None if unknown."""
    pod_settings = [
        _pod_uses_fs_backup(spec, pod, claim) for pod in _list_selected_pods(snapshot, spec, claim)
    ]
    return None if None in pod_settings else any(pod_settings)


def may_have_hooks(snapshot: Snapshot, spec: JsonObject, claim: Ref) -> bool:
    """Whether a backup hook, such as a database dump, may have run in a pod that mounts the PVC."""
    pods = [*map(snapshot.get, snapshot.derived(PvcUsers).pods.get(claim, ()))]
    has_hook_in_spec = any(
        _is_included(hook, "Namespaces", claim.namespace)
        for hook in filter_mappings(mapping_or_empty(spec, "hooks").get("resources"))
    )
    keys = (key for pod in pods for key in mapping_or_empty(pod, "metadata", "annotations"))
    return has_hook_in_spec or not pods or any("hook.backup.velero.io/" in key for key in keys)


def _matches_any(names: Sequence[str], patterns: Sequence[str]) -> bool:
    return any(fnmatchcase(name, pattern.lower()) for name in names for pattern in patterns)


def _is_included(spec: JsonObject, suffix: str, *names: str) -> bool:
    """Whether a name or its aliases pass the spec's ``included<suffix>`` and ``excluded<suffix>`` lists."""
    included = [pattern for pattern in texts_at(spec, f"included{suffix}") if not is_redacted(pattern)]
    return _matches_any(names, included or ["*"]) and not _matches_any(
        names, texts_at(spec, f"excluded{suffix}")
    )


def _has_resource(spec: JsonObject, names: Sequence[str]) -> bool:
    return _is_included(spec, "Resources", *names) and _is_included(spec, "NamespaceScopedResources", *names)


def is_excluded(item: JsonObject) -> bool:
    """Whether an object has the label that keeps it out of every backup."""
    return labels_of(item).get("velero.io/exclude-from-backup") == "true"


def _matches(spec: JsonObject, item: JsonObject) -> bool:
    selectors = filter_mappings(spec.get("orLabelSelectors")) or [mapping_or_empty(spec, "labelSelector")]
    return not is_excluded(item) and any(
        selector_matches(selector, labels_of(item)) for selector in selectors
    )


def _list_selected_pods(snapshot: Snapshot, spec: JsonObject, pvc: Ref) -> list[JsonObject]:
    """Return the selected pods that mount a PVC, or the pod templates if there are no pods."""
    users = snapshot.derived(PvcUsers)
    pods = [*map(snapshot.get, users.pods.get(pvc, ()))] or [
        get_pod_template(snapshot.get(workload))
        for workload in users.workloads.get(pvc, ())
        if workload.kind != "CronJob" and not _is_left_over(snapshot, workload, pvc)
    ]
    return [pod for pod in pods if _matches(spec, pod)] if _has_resource(spec, _POD_ALIASES) else []


def is_selected(snapshot: Snapshot, spec: JsonObject, claim: Ref) -> bool:
    """Whether the spec selects a PVC object. A selected pod includes its PVCs regardless of their labels."""
    item, namespace = snapshot.get(claim), snapshot.get(Ref("Namespace", "", claim.namespace))
    return (
        _is_included(spec, "Namespaces", claim.namespace)
        and includes_pvcs(spec)
        and not (is_excluded(namespace) or is_excluded(item))
        and (_matches(spec, item) or bool(_list_selected_pods(snapshot, spec, claim)))
    )


def _is_left_over(snapshot: Snapshot, workload: Ref, pvc: Ref) -> bool:
    """Whether a PVC is left over from scaling down a StatefulSet that still has replicas."""
    _, name_infix, ordinal = pvc.name.rpartition(f"-{workload.name}-")
    if workload.kind != "StatefulSet" or not (name_infix and ordinal.isdigit()):
        return False
    return 0 < get_desired_replicas(workload, snapshot.get(workload)) <= int(ordinal)


def _pod_uses_fs_backup(settings: JsonObject, pod: JsonObject, pvc: Ref) -> bool | None:
    """Whether this pod enables file system backup for a PVC; None if unknown."""
    is_default = bool(settings.get("defaultVolumesToFsBackup") or settings.get("defaultVolumesToRestic"))
    opt_in, opt_out = VELERO_VOLUME_ANNOTATIONS
    annotation = str(
        mapping_or_empty(pod, "metadata", "annotations").get(opt_out if is_default else opt_in) or ""
    )
    if is_redacted(annotation):
        return None
    names = [
        volume.get("name")
        for volume in filter_mappings(mapping_or_empty(pod, "spec").get("volumes"))
        if text_at(volume, "persistentVolumeClaim.claimName") == pvc.name
    ]
    # A StatefulSet's pod template omits the volume, but the PVC's name starts with the volume's name.
    names = names or [name for name in annotation.split(",") if pvc.name.startswith(f"{name}-")]
    return any(name in annotation.split(",") for name in names) != is_default
