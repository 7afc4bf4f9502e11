"""A change must not modify immutable fields.

This rule of ``clusterspec decisions --against`` compares each object in two commits. Objects with several owners are
skipped.
"""

from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Any

lazy from kubernetes.utils import parse_quantity

from clusterspec.bootstrap.repository.against import owners, pruning
from clusterspec.bootstrap.repository.against.owners import OwnedObject, Ownership
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.clusters import SOPS_PREFIX, decode_data
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.core.kube.flux import find_exemption

_ASSIGNED_BY_CLUSTER = object()
"""Marks a default that the cluster assigns. Only a change between two explicit values is then certain."""
_SELECTOR = {"spec.selector": None}
_ROLE = {"roleRef.kind": None, "roleRef.name": None}
_IMMUTABLE: Mapping[str, Mapping[str, object]] = {
    "/PersistentVolume": {f"spec.{source}": None for source in ("hostPath", "iscsi", "local", "nfs")}
    | {"spec.csi.driver": None, "spec.csi.volumeHandle": None, "spec.csi.volumeAttributes": None}
    | {"spec.volumeMode": "Filesystem"},
    "/PersistentVolumeClaim": {
        "spec.accessModes": None,
        "spec.dataSource": _ASSIGNED_BY_CLUSTER,
        "spec.dataSourceRef": None,
        "spec.selector": None,
        "spec.storageClassName": _ASSIGNED_BY_CLUSTER,
        "spec.volumeMode": "Filesystem",
        "spec.volumeName": _ASSIGNED_BY_CLUSTER,
    },
    f"/{owners.INFERRED_PVC_KIND}": dict.fromkeys(
        ("spec.accessMode", "spec.storageClass", "spec.storageClassName"), _ASSIGNED_BY_CLUSTER
    ),
    "/Secret": {"type": "Opaque"},
    "/Service": {"spec.clusterIP": _ASSIGNED_BY_CLUSTER},
    "apiextensions.k8s.io/CustomResourceDefinition": {"spec.scope": None},
    "apps/DaemonSet": _SELECTOR,
    "apps/Deployment": _SELECTOR,
    "apps/StatefulSet": _SELECTOR
    | {
        "spec.podManagementPolicy": "OrderedReady",
        "spec.serviceName": None,
        "spec.volumeClaimTemplates": None,
    },
    "batch/Job": {"spec.completionMode": "NonIndexed", "spec.template": None},
    "gateway.networking.k8s.io/GatewayClass": {"spec.controllerName": None},
    "networking.k8s.io/IngressClass": {"spec.controller": None},
    "node.k8s.io/RuntimeClass": {"handler": None},
    "rbac.authorization.k8s.io/ClusterRoleBinding": _ROLE,
    "rbac.authorization.k8s.io/RoleBinding": _ROLE,
    "scheduling.k8s.io/PriorityClass": {"preemptionPolicy": "PreemptLowerPriority", "value": None},
    "storage.k8s.io/StorageClass": {
        "parameters": None,
        "provisioner": None,
        "reclaimPolicy": "Delete",
        "volumeBindingMode": "Immediate",
    },
}
"""The fields of each group and kind that the API server refuses to update, with their defaults."""
_PVC_SIZE_PATH = ("spec", "resources", "requests", "storage")
_IMPLICIT_FIELDS = {("volumeMode", "Filesystem"), ("apiVersion", "v1"), ("kind", "PersistentVolumeClaim")}
_HOOK_ANNOTATIONS = ("helm.sh/hook", "argocd.argoproj.io/hook")


def check(repo: Repository) -> Iterator[Violation]:
    """Report updates that the API server rejects, unless the object is recreated and holds no data."""
    before, after = owners.index_before_and_after(repo)
    for key, (owned, *other_owners) in after.held.items():
        earlier = before.first(key)
        if earlier is None or other_owners or len(before.held[key]) > 1 or _is_short_lived(earlier.object):
            continue
        obj = owned.object
        fields = list(_find_changed_fields(earlier.object, obj))
        if not fields or find_exemption(obj.body, "update"):
            continue
        message = f"{', '.join(fields)} cannot be changed"
        if not _is_forced(owned, after):
            message += ": the API server refuses the update"
        elif obj.kind == "PersistentVolumeClaim":
            message += ", and its owner uses force, which deletes the PVC and its data"
        else:
            continue
        remedy = f"the earlier value, or a {obj.kind} with a new name"
        yield Violation(obj.at(*fields[0].split(".")), str(obj), message, remedy)


def _find_changed_fields(old: RenderedObject, new: RenderedObject) -> Iterator[str]:
    for field, default in _IMMUTABLE.get(f"{new.group}/{new.kind}", {}).items():
        old_value, new_value = (obj.get(*field.split("."), default=default) for obj in (old, new))
        if old_value is _ASSIGNED_BY_CLUSTER or new_value is _ASSIGNED_BY_CLUSTER:
            # A Service that already has an address cannot become headless.
            if new_value == "None" and old.get("spec", "type") != "ExternalName":
                yield field
        elif _normalize_value(old_value) != _normalize_value(new_value) and not _is_indeterminate(
            old_value, new_value
        ):
            yield field
    old_size, new_size = (_parse_quantity(obj.get(*_PVC_SIZE_PATH)) for obj in (old, new))
    if new.kind == "PersistentVolumeClaim" and old_size and new_size and new_size < old_size:
        yield ".".join(_PVC_SIZE_PATH)
    if (
        old.get("immutable") is True
        and new.kind in ("ConfigMap", "Secret")
        and decode_data(old) != decode_data(new)
    ):
        yield "data"


def _is_indeterminate(old_value: object, new_value: object) -> bool:
    """Whether a variable or ciphertext makes it impossible to tell if two values differ."""
    texts = str(old_value), str(new_value)
    return SOPS_PREFIX in "".join(texts) or texts[0].count("${") != texts[1].count("${")


def _normalize_value(value: Any) -> Any:
    """Drop the differences that the API server ignores: empty fields, defaults and quantity notation."""
    if isinstance(value, dict):
        fields: dict[str, Any] = {}
        for key, inner in value.items():
            if key in ("cpu", "memory", "storage"):
                fields[key] = _parse_quantity(inner) or inner
            elif (key, str(inner)) not in _IMPLICIT_FIELDS:
                fields[key] = _normalize_value(inner)
        return {key: inner for key, inner in fields.items() if inner is not None} or None
    if isinstance(value, list):
        return list(map(_normalize_value, value)) or None
    return None if value == "" else value


def _parse_quantity(quantity: object) -> Decimal | None:
    if quantity is None:
        return None
    try:
        return parse_quantity(str(quantity))
    except ValueError, ArithmeticError:
        return None


def _is_short_lived(obj: RenderedObject) -> bool:
    annotations = obj.get("metadata", "annotations", default={})
    has_ttl = obj.get("spec", "ttlSecondsAfterFinished") is not None
    return (
        has_ttl
        or bool(obj.get("metadata", "generateName"))
        or any(hook in annotations for hook in _HOOK_ANNOTATIONS)
    )


def _is_forced(owned: OwnedObject, after: Ownership) -> bool:
    """Whether the object's owner deletes and recreates it when an update is rejected."""
    if (owner := after.first(owned.owner)) is None:
        return False
    if flux.is_kustomization(owner.object):
        force_settings = (
            owned.object.get("metadata", part, f"{flux.GROUP}/force") for part in ("annotations", "labels")
        )
        return get(owner.object.body, "spec", "force") is True or "enabled" in (
            str(setting).lower() for setting in force_settings
        )
    return pruning.argo_options(owner.object, owned.object).get("Force") == "true"


DECISION = Decision(slug="fields-can-change", check=check)
