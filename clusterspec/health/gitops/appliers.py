"""Map GitOps resources to the objects they apply, and find the change that preceded a failure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator

from clusterspec.findings.ref import Ref
from clusterspec.health.causes.model import Change
from clusterspec.health.fields import Pods, containers, created, template
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject, part, tables
from clusterspec.kube import argocd, flux
from clusterspec.kube.gitops import AppliedObject
from clusterspec.kube.objects import kind_of
from clusterspec.text import listed

_JUST_BEFORE_SECONDS = 900
"""Older changes are not suspected. A Deployment takes ten minutes to report a failed rollout."""
_SLACK_SECONDS = 30
"""Maximum gap between the writes of one change; the last write may come after the failure."""


def _by_applier(snapshot: Snapshot) -> dict[Ref, list[Ref]]:
    found = defaultdict[Ref, list[Ref]](list)
    for ref, item in snapshot.objects.items():
        if (above := flux.applier(item)) and above != ref and not item["metadata"].get("ownerReferences"):
            found[above].append(ref)
    return found


def inventory(item: JsonObject) -> list[Ref]:
    """Return the objects that a Kustomization or a HelmRelease lists in its status."""
    return [*map(_ref, flux.inventory(item))]


def _ref(entry: AppliedObject) -> Ref:
    return Ref(kind_of(entry.kind, f"{entry.group}/" if entry.group else None), entry.namespace, entry.name)


def applied(snapshot: Snapshot, ref: Ref, item: JsonObject) -> list[Ref]:
    """Return the objects that a Kustomization, HelmRelease or Argo CD Application has applied."""
    of_argo = map(_ref, argocd.resources(item))
    every = (*inventory(item), *of_argo, *snapshot.derived(_by_applier).get(ref, ()))
    return [other for other in dict.fromkeys(every) if other != ref]


def last_change(snapshot: Snapshot, refs: Iterable[Ref], since: str) -> Change | None:
    """Return the latest change to these objects shortly before `since` (or now, if `since` is empty).

    The change has no Git revision, because Flux reports only its latest revision, not the one that changed the
    object. `clusterspec.changes` finds the commit.
    """
    age = snapshot.age(since) if since else 0
    changes = (
        change for ref in dict.fromkeys(refs) if ref.kind != "Pod" for change in _changes(snapshot, ref)
    )
    near = [
        change
        for change in changes
        if age - _SLACK_SECONDS <= snapshot.age(change.at) <= age + _JUST_BEFORE_SECONDS
    ]
    return max(near, key=lambda change: change.at, default=None)


def _changes(snapshot: Snapshot, ref: Ref) -> Iterator[Change]:
    item = snapshot.get(ref)
    for write in tables(part(item, "metadata").get("managedFields")):
        fields = [
            str(field)
            for field in write.get("fields") or ()
            if not field.startswith("metadata.") or field == "metadata.labels"
        ]
        time, manager = write.get("time"), str(write.get("manager", ""))
        if not (fields and time) or write.get("subresource") == "status":
            continue
        what = (
            "created"
            if time == created(item)
            else _rollout(snapshot, ref, time) or f"written ({listed(fields)})"
        )
        yield Change(ref, time, what, manager)
    if ref.kind in flux.APPLIERS and (time := flux.last_change(item)):
        yield Change(ref, time, "reconciled")


def _rollout(snapshot: Snapshot, ref: Ref, time: str) -> str:
    """Describe how a Deployment's last two pod templates differ, if the latest was created at `time`."""
    owned = snapshot.derived(Pods).owned.get(ref, ())
    replica_sets = sorted((snapshot.get(child) for child in owned if child.kind == "ReplicaSet"), key=created)
    if (
        len(replica_sets) <= 1
        or abs(snapshot.age(created(replica_sets[-1])) - snapshot.age(time)) > _SLACK_SECONDS
    ):
        return ""
    old, new = template(replica_sets[-2]), template(replica_sets[-1])
    differences = [
        key
        for key in _differing(part(old, "spec"), part(new, "spec"))
        if key not in {"containers", "initContainers"}
    ]
    for before, after in zip(containers(old), containers(new), strict=False):
        differences += (
            f"image {before.get(key)} to {after.get(key)}"
            if key == "image"
            else f"{key} of container {after['name']}"
            for key in _differing(before, after)
        )
    return f"changed {listed(differences)}" if differences else ""


def _differing(before: JsonObject, after: JsonObject) -> list[str]:
    return [key for key in sorted({*before, *after}) if before.get(key) != after.get(key)]
