"""Which object applies which, and the change that came just before a failure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator

from clusterspec.health.model import Change, Ref
from clusterspec.health.reading import Pods, containers, created, labels, table, tables, template
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import JsonObject, part
from clusterspec.text import listed

_APPLIERS = (("HelmRelease", "helm.toolkit.fluxcd.io"), ("Kustomization", "kustomize.toolkit.fluxcd.io"))
_BEFORE, _SLACK = 3600, 30
"""Seconds before a failure in which a change is "just before" it, and after it, for the steps of one change."""


def applier(item: JsonObject) -> Ref | None:
    """Return the HelmRelease or Kustomization that applied an object."""
    own = labels(item)
    named = (
        Ref(kind, own.get(f"{at}/namespace", ""), own[f"{at}/name"])
        for kind, at in _APPLIERS
        if f"{at}/name" in own
    )
    return next(named, None)


def _by_applier(snapshot: Snapshot) -> dict[Ref, list[Ref]]:
    found = defaultdict[Ref, list[Ref]](list)
    for ref, item in snapshot.objects.items():
        if (above := applier(item)) and above != ref and not item["metadata"].get("ownerReferences"):
            found[above].append(ref)
    return found


def inventory(item: JsonObject) -> list[Ref]:
    """Return the objects that a Kustomization or a HelmRelease lists in its status."""
    entries = (
        str(one.get("id")).split("_") for one in tables(table(item, "status", "inventory").get("entries"))
    )
    return [Ref(one[-1], one[0], one[1]) for one in entries if one[3:]]


def applied(snapshot: Snapshot, ref: Ref, item: JsonObject) -> list[Ref]:
    """Return what a Kustomization, a HelmRelease or an Application of Argo CD has applied."""
    status = table(item, "status")
    found = inventory(item)
    found += (
        Ref(str(one.get("kind")), str(one.get("namespace") or ""), str(one.get("name")))
        for one in tables(status.get("resources"))
    )
    return [one for one in dict.fromkeys((*found, *snapshot.derived(_by_applier).get(ref, ()))) if one != ref]


def last_change(snapshot: Snapshot, refs: Iterable[Ref], since: str) -> Change | None:
    """Return the last change of these objects before a time; "": within the last hour."""
    end = snapshot.age(since) if since else 0
    changes = (one for ref in dict.fromkeys(refs) if ref.kind != "Pod" for one in _changes(snapshot, ref))
    near = [one for one in changes if end - _SLACK <= snapshot.age(one.at) <= end + _BEFORE]
    return max(near, key=lambda one: one.at, default=None)


def _changes(snapshot: Snapshot, ref: Ref) -> Iterator[Change]:
    item = snapshot.get(ref)
    for one in tables(part(item, "metadata").get("managedFields")):
        fields = [
            str(each)
            for each in one.get("fields") or ()
            if not each.startswith("metadata.") or each == "metadata.labels"
        ]
        if fields and one.get("time") and one.get("subresource") != "status":
            by = str(one.get("manager", ""))
            what = (
                "created"
                if one["time"] == created(item)
                else _rolled(snapshot, ref, one["time"]) or f"written ({listed(fields)})"
            )
            yield Change(
                ref, one["time"], what, by, _revision(snapshot, ref) if by.endswith("-controller") else ""
            )
    if ref.kind in {kind for kind, _ in _APPLIERS}:
        for one in tables(table(item, "status").get("history"))[:1]:
            if at := one.get("firstReconciled") or one.get("lastDeployed"):
                yield Change(ref, str(at), "reconciled", revision=_revision(snapshot, ref))


def _rolled(snapshot: Snapshot, ref: Ref, at: str) -> str:
    """Say how the last two templates of a Deployment differ, if the last one came at this time."""
    sets = [
        snapshot.get(one) for one in snapshot.derived(Pods).owned.get(ref, ()) if one.kind == "ReplicaSet"
    ]
    sets.sort(key=created)
    if not sets[1:] or abs(snapshot.age(created(sets[-1])) - snapshot.age(at)) > _SLACK:
        return ""
    old, new = template(sets[-2]), template(sets[-1])
    was, now = part(old, "spec"), part(new, "spec")
    said = [
        key for key in sorted({*was, *now} - {"containers", "initContainers"}) if was.get(key) != now.get(key)
    ]
    for before, after in zip(containers(old), containers(new), strict=False):
        said += (
            f"image {before.get(key)} to {after.get(key)}"
            if key == "image"
            else f"{key} of container {after['name']}"
            for key in sorted({*before, *after})
            if before.get(key) != after.get(key)
        )
    return f"changed {listed(said)}" if said else ""


def _revision(snapshot: Snapshot, ref: Ref) -> str:
    for _ in _APPLIERS:
        if ref.kind != "Kustomization":
            ref = applier(snapshot.get(ref)) or ref
    status = table(snapshot.get(ref), "status") if ref.kind == "Kustomization" else {}
    return str(status.get("lastAttemptedRevision") or status.get("lastAppliedRevision") or "")
