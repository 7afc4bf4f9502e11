"""Map GitOps resources to the objects they apply, and find the change that preceded a failure."""

from collections import defaultdict
from collections.abc import Iterable, Iterator

from clusterspec.check.health.causes.model import Change
from clusterspec.check.health.fields import get_creation_time
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads import history
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_mapping
from clusterspec.core.kube import argocd, flux
from clusterspec.core.kube.gitops import AppliedObject
from clusterspec.core.kube.objects import qualify_kind
from clusterspec.core.text import join_with_and

_CHANGE_WINDOW_SECONDS = 900
"""Older changes are not suspected. A Deployment takes ten minutes to report a failed rollout."""
_SLACK_SECONDS = 30
"""Maximum gap between the writes of one change; the last write may come after the failure."""


def _index_by_applier(snapshot: Snapshot) -> dict[Ref, list[Ref]]:
    by_applier = defaultdict[Ref, list[Ref]](list)
    for ref, item in snapshot.objects.items():
        if (
            (applier := flux.get_flux_owner(item))
            and applier != ref
            and not item["metadata"].get("ownerReferences")
        ):
            by_applier[applier].append(ref)
    return by_applier


def list_status_inventory(item: JsonObject) -> list[Ref]:
    """Return the objects that a Kustomization or a HelmRelease lists in its status."""
    return [*map(to_ref, flux.list_applied_objects(item))]


def to_ref(entry: AppliedObject) -> Ref:
    """Return the Ref of an object that Flux or Argo CD lists as applied."""
    return Ref(
        qualify_kind(entry.kind, f"{entry.group}/" if entry.group else None), entry.namespace, entry.name
    )


def list_applied_objects(snapshot: Snapshot, ref: Ref, item: JsonObject) -> list[Ref]:
    """Return the objects that a Kustomization, HelmRelease or Argo CD Application has applied."""
    argocd_refs = map(to_ref, argocd.list_managed_objects(item))
    applied_refs = (
        *list_status_inventory(item),
        *argocd_refs,
        *snapshot.derived(_index_by_applier).get(ref, ()),
    )
    return [other for other in dict.fromkeys(applied_refs) if other != ref]


def find_last_change(snapshot: Snapshot, refs: Iterable[Ref], since: str) -> Change | None:
    """Return the latest change to these objects shortly before `since` (or now, if `since` is empty).

    The change has no Git revision, because Flux reports only its latest revision, not the one that changed the
    object. `clusterspec.verify.changes` finds the commit.
    """
    age = snapshot.age(since) if since else 0
    changes = (
        change for ref in dict.fromkeys(refs) if ref.kind != "Pod" for change in _list_changes(snapshot, ref)
    )
    recent_changes = [
        change
        for change in changes
        if age - _SLACK_SECONDS <= snapshot.age(change.at) <= age + _CHANGE_WINDOW_SECONDS
    ]
    return max(recent_changes, key=lambda change: change.at, default=None)


def _list_changes(snapshot: Snapshot, ref: Ref) -> Iterator[Change]:
    item = snapshot.get(ref)
    for write in filter_mappings(get_mapping(item, "metadata").get("managedFields")):
        fields = [
            str(field)
            for field in write.get("fields") or ()
            if not field.startswith("metadata.") or field == "metadata.labels"
        ]
        time, manager = write.get("time"), str(write.get("manager", ""))
        if not (fields and time) or write.get("subresource") == "status":
            continue
        description = (
            "created"
            if time == get_creation_time(item)
            else _describe_rollout(snapshot, ref, time) or f"written ({join_with_and(fields)})"
        )
        yield Change(ref, time, description, manager)
    if ref.kind in flux.APPLIER_KINDS and (time := flux.last_change_time(item)):
        yield Change(ref, time, "reconciled")


def _describe_rollout(snapshot: Snapshot, ref: Ref, time: str) -> str:
    """Describe how a workload's last two pod templates differ, if the latest was created at `time`."""
    rollout = history.get_last_rollout(snapshot, ref)
    if rollout and rollout.changes and abs(snapshot.age(rollout.at) - snapshot.age(time)) <= _SLACK_SECONDS:
        return f"changed ({rollout.summary})"
    return ""
