"""Explain why a PVC binds to none of the PersistentVolumes of its class."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from clusterspec.findings.ref import Ref
from clusterspec.health.fields import labels, selects
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.kube.quantities import quantity
from clusterspec.text import listed


def claim_of(volume: JsonObject) -> Ref:
    """Return the PVC that a volume is bound to or reserved for; its name is "" if there is none."""
    claim = part(volume, "spec", "claimRef")
    return Ref("PersistentVolumeClaim", claim.get("namespace", ""), claim.get("name", ""))


def misfits(snapshot: Snapshot, ref: Ref) -> dict[Ref, str]:
    """Return why each available candidate volume does not match a PVC, closest match first."""
    wanted = part(snapshot.get(ref), "spec")
    found: dict[Ref, list[str]] = {}
    for name, volume in _candidates(snapshot, wanted, "Available"):
        reasons = [*_differences(wanted, volume)]
        if (holder := claim_of(volume)).name and holder != ref:
            reasons.append(f"is reserved for PVC {holder.namespace}/{holder.name}")
        if reasons:
            found[name] = reasons
    return {name: listed(found[name]) for name in sorted(found, key=lambda name: (len(found[name]), name))}


def taken(snapshot: Snapshot, ref: Ref) -> dict[Ref, Ref]:
    """Return the volumes that would match a PVC but are already bound, each with the PVC that holds it."""
    wanted = part(snapshot.get(ref), "spec")
    return {
        name: claim_of(volume)
        for name, volume in _candidates(snapshot, wanted, "Bound")
        if claim_of(volume) != ref and (wanted.get("volumeName") or not any(_differences(wanted, volume)))
    }


def _candidates(snapshot: Snapshot, wanted: JsonObject, phase: str) -> Iterator[tuple[Ref, JsonObject]]:
    for ref, volume in snapshot.of("PersistentVolume").items():
        meant = ref.name == wanted["volumeName"] if wanted.get("volumeName") else _same_class(wanted, volume)
        if meant and part(volume, "status").get("phase") == phase:
            yield ref, volume


def _same_class(wanted: JsonObject, volume: JsonObject) -> bool:
    return (part(volume, "spec").get("storageClassName") or "") == (wanted.get("storageClassName") or "")


def _differences(wanted: JsonObject, volume: JsonObject) -> Iterator[str]:
    spec, selector = part(volume, "spec"), part(wanted, "selector")
    if not _same_class(wanted, volume):
        yield f"has the class {spec.get('storageClassName') or '(none)'}"
    if not selects(selector, labels(volume)):
        terms = [f"{key}={value}" for key, value in part(selector, "matchLabels").items()]
        terms += (str(expression.get("key")) for expression in parts(selector, "matchExpressions"))
        yield f"lacks the labels of the PVC's selector ({', '.join(terms)})"
    requested = part(wanted, "resources", "requests").get("storage")
    capacity = part(spec, "capacity").get("storage")
    with suppress(ValueError):
        if quantity(capacity) < quantity(requested):
            yield f"has a capacity of {capacity}, less than the {requested} requested"
    if lacking := {*(wanted.get("accessModes") or ())} - {*(spec.get("accessModes") or ())}:
        yield f"lacks the access mode {listed(sorted(lacking))}"
    if (mode := spec.get("volumeMode", "Filesystem")) != wanted.get("volumeMode", "Filesystem"):
        yield f"has the volumeMode {mode}"
