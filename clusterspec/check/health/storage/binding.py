"""Explain why a PVC binds to none of the PersistentVolumes of its class."""

from collections.abc import Iterator
from contextlib import suppress

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.core.text import join_with_and


def get_bound_pvc(volume: JsonObject) -> Ref:
    """Return the PVC that a volume is bound to or reserved for; its name is "" if there is none."""
    claim_ref = get_mapping(volume, "spec", "claimRef")
    return Ref("PersistentVolumeClaim", claim_ref.get("namespace", ""), claim_ref.get("name", ""))


def find_mismatched_volumes(snapshot: Snapshot, ref: Ref) -> dict[Ref, str]:
    """Return why each available candidate volume does not match a PVC, closest match first."""
    pvc_spec = get_mapping(snapshot.get(ref), "spec")
    mismatches: dict[Ref, list[str]] = {}
    for volume_ref, volume in _list_candidates(snapshot, pvc_spec, "Available"):
        reasons = [*_describe_mismatches(pvc_spec, volume)]
        if (holder := get_bound_pvc(volume)).name and holder != ref:
            reasons.append(f"is reserved for PVC {holder.namespace}/{holder.name}")
        if reasons:
            mismatches[volume_ref] = reasons
    return {
        volume_ref: join_with_and(mismatches[volume_ref])
        for volume_ref in sorted(mismatches, key=lambda volume_ref: (len(mismatches[volume_ref]), volume_ref))
    }


def find_bound_matches(snapshot: Snapshot, ref: Ref) -> dict[Ref, Ref]:
    """Return the volumes that would match a PVC but are already bound, each with the PVC that holds it."""
    pvc_spec = get_mapping(snapshot.get(ref), "spec")
    return {
        volume_ref: get_bound_pvc(volume)
        for volume_ref, volume in _list_candidates(snapshot, pvc_spec, "Bound")
        if get_bound_pvc(volume) != ref
        and (pvc_spec.get("volumeName") or not any(_describe_mismatches(pvc_spec, volume)))
    }


def _list_candidates(
    snapshot: Snapshot, pvc_spec: JsonObject, phase: str
) -> Iterator[tuple[Ref, JsonObject]]:
    for ref, volume in snapshot.of("PersistentVolume").items():
        is_candidate = (
            ref.name == pvc_spec["volumeName"]
            if pvc_spec.get("volumeName")
            else _has_same_class(pvc_spec, volume)
        )
        if is_candidate and get_mapping(volume, "status").get("phase") == phase:
            yield ref, volume


def _has_same_class(pvc_spec: JsonObject, volume: JsonObject) -> bool:
    return (get_mapping(volume, "spec").get("storageClassName") or "") == (
        pvc_spec.get("storageClassName") or ""
    )


def _describe_mismatches(pvc_spec: JsonObject, volume: JsonObject) -> Iterator[str]:
    spec, selector = get_mapping(volume, "spec"), get_mapping(pvc_spec, "selector")
    if not _has_same_class(pvc_spec, volume):
        yield f"has the class {spec.get('storageClassName') or '(none)'}"
    if not selector_matches(selector, labels_of(volume)):
        terms = [f"{key}={value}" for key, value in get_mapping(selector, "matchLabels").items()]
        terms += (str(expression.get("key")) for expression in get_list(selector, "matchExpressions"))
        yield f"lacks the labels of the PVC's selector ({', '.join(terms)})"
    requested = get_mapping(pvc_spec, "resources", "requests").get("storage")
    capacity = get_mapping(spec, "capacity").get("storage")
    with suppress(ValueError):
        if parse_quantity(capacity) < parse_quantity(requested):
            yield f"has a capacity of {capacity}, less than the {requested} requested"
    if lacking := {*(pvc_spec.get("accessModes") or ())} - {*(spec.get("accessModes") or ())}:
        yield f"lacks the access mode {join_with_and(sorted(lacking))}"
    if (mode := spec.get("volumeMode", "Filesystem")) != pvc_spec.get("volumeMode", "Filesystem"):
        yield f"has the volumeMode {mode}"
