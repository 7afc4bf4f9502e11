"""Why a claim binds to none of the free volumes of its class."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from kubernetes.utils.quantity import parse_quantity  # pyright: ignore[reportUnknownVariableType]

from clusterspec.health.model import Ref
from clusterspec.health.reading import labels, selects
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import JsonObject, part, parts
from clusterspec.text import listed


def misfits(snapshot: Snapshot, ref: Ref) -> dict[Ref, str]:
    """Return what is wrong with each free volume that a claim names, or that has its class; the nearest first."""
    wanted = part(snapshot.get(ref), "spec")
    found = {
        one: reasons
        for one, item in snapshot.of("PersistentVolume").items()
        if part(item, "status").get("phase") == "Available"
        and (one.name == wanted["volumeName"] if wanted.get("volumeName") else _same_class(wanted, item))
        and (reasons := [*_differences(ref, wanted, item)])
    }
    return {one: listed(found[one]) for one in sorted(found, key=lambda one: (len(found[one]), one))}


def _same_class(wanted: JsonObject, volume: JsonObject) -> bool:
    return part(volume, "spec").get("storageClassName", "") == wanted.get("storageClassName", "")


def _differences(ref: Ref, wanted: JsonObject, volume: JsonObject) -> Iterator[str]:
    spec, selector = part(volume, "spec"), part(wanted, "selector")
    if not _same_class(wanted, volume):
        yield f"has the class {spec.get('storageClassName') or '(none)'}"
    if not selects(selector, labels(volume)):
        terms = [f"{key}={value}" for key, value in part(selector, "matchLabels").items()]
        terms += (str(one.get("key")) for one in parts(selector, "matchExpressions"))
        yield f"lacks the labels of the claim's selector ({', '.join(terms)})"
    asked, has = part(wanted, "resources", "requests").get("storage"), part(spec, "capacity").get("storage")
    with suppress(ValueError):
        if parse_quantity(has or 0) < parse_quantity(asked or 0):
            yield f"has a capacity of {has}, less than the {asked} requested"
    if lacking := {*(wanted.get("accessModes") or ())} - {*(spec.get("accessModes") or ())}:
        yield f"lacks the access mode {listed(sorted(lacking))}"
    if (mode := spec.get("volumeMode", "Filesystem")) != wanted.get("volumeMode", "Filesystem"):
        yield f"has the volumeMode {mode}"
    claim = part(spec, "claimRef")
    if claim and (claim.get("namespace"), claim.get("name")) != (ref.namespace, ref.name):
        yield f"is reserved for the claim {claim.get('namespace')}/{claim.get('name')}"
