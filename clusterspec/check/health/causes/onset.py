"""Says which revision a failure began with, from the history that workloads, Flux and Argo CD keep."""

import re
from collections.abc import Sequence

from clusterspec.check.health.fields import PodIndex, is_ready
from clusterspec.check.health.operators import reconciliation
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads import history, pod_revisions
from clusterspec.check.health.workloads.history import Rollout
from clusterspec.core.findings.finding import Finding
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, get_string, mapping_or_empty
from clusterspec.core.kube import argocd
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.rollouts import RolloutStatus

_AFTER_SECONDS = 900
"""A failure that begins later than this after a rollout is not attributed to it."""
_BEFORE_SECONDS = 120
"""The strategy Recreate stops the old pods before it creates the new revision."""
_COMMIT = re.compile(r"(?:.*@)?(?:sha\d+:)?([0-9a-f]{10})[0-9a-f]{30,}")
_MAY_AFFECT_DATA = re.compile(r"\]\.image$|\.volume")


def describe_onset(snapshot: Snapshot, root: Finding, effects: Sequence[Finding]) -> str:
    """Return a sentence about the revision with which a root cause began; "" if no evidence links it to one."""
    item = snapshot.get(root.object)
    if rollout := _find_causing_rollout(snapshot, root):
        return _describe_rollout(rollout, "")
    for effect in effects:  # such as a workload whose new revision refers to a missing Secret
        rollout = _find_causing_rollout(snapshot, effect)
        if rollout and any(root.object.name in re.findall(r"[\w.-]+", text) for text in rollout.changes):
            return _describe_rollout(rollout, f" of {effect.object}")
    if root.check != "conditions" or not root.object.namespace or not item:
        return ""
    if description := _describe_release(item) or _describe_sync(snapshot, item, root.since):
        return description
    controllers = reconciliation.controllers_of(snapshot, root.object)
    rollout = history.get_last_rollout(snapshot, controllers[0]) if len(controllers) == 1 else None
    if rollout and _is_soon_after(snapshot, root.since, rollout.at):
        return _describe_rollout(rollout, f" of its controller, {controllers[0]}")
    return ""


def advise_on_rollout(snapshot: Snapshot, root: Finding) -> str:
    """Advise reverting the revision with which a failure began, unless that may be unsafe; then return "".

    Another image may have migrated data, even in an external database, or may itself be a downgrade.
    """
    rollout = _find_causing_rollout(snapshot, root)
    settings = [path for path in rollout.paths if path.startswith("spec.")] if rollout else []
    return (
        "Correct or revert that change"
        if settings and not any(map(_MAY_AFFECT_DATA.search, settings))
        else ""
    )


def _describe_rollout(rollout: Rollout, of_workload: str) -> str:
    if not rollout.changes:
        return ""
    if rollout.revision - rollout.previous > 1 and rollout.at:
        return f"It began after revision {rollout.previous}{of_workload}. Changed since: {rollout.summary}"
    return f"It began with revision {rollout.revision}{of_workload}: {rollout.summary}"


def _is_soon_after(snapshot: Snapshot, time: object, change_time: object) -> bool:
    return -_BEFORE_SECONDS <= snapshot.age(change_time) - snapshot.age(time) <= _AFTER_SECONDS


def _find_causing_rollout(snapshot: Snapshot, finding: Finding) -> Rollout | None:
    """Return a workload's last rollout if its pods have failed since then, and did not fail before."""
    workload, item = finding.object, snapshot.get(finding.object)
    if finding.check != "workloads" or not (rollout := history.get_last_rollout(snapshot, workload)):
        return None
    at = rollout.at or reconciliation.get_spec_write_time(item)
    available = get_condition(item, "Available")
    was_down = available.get("status") == "False" and (
        snapshot.age(available.get("lastTransitionTime")) > snapshot.age(at) + _BEFORE_SECONDS
    )
    outdated = pod_revisions.find_outdated_pods(snapshot, workload)
    if finding.outdated or was_down or not all(is_ready(snapshot.get(pod)) for pod in outdated):
        return None
    # Without a readiness probe, a pod is ready after each restart, so only its Events show when it first failed.
    pods = snapshot.derived(PodIndex).alive(workload) if not finding.aside else ()
    times = [
        event.get("firstTimestamp")
        for pod, _ in pods
        if pod in finding.related
        for event in snapshot.events(pod)
    ]
    first_failure = max(filter(None, (finding.since, *times)), key=snapshot.age, default="")
    never_completed = RolloutStatus(workload.kind, item).is_overdue and not finding.aside
    return rollout if never_completed or _is_soon_after(snapshot, first_failure, at) else None


def _describe_release(item: JsonObject) -> str:
    """Compare what a HelmRelease or Kustomization last tried with what it last achieved."""
    status = mapping_or_empty(item, "status")
    attempted = get_string(status, "lastAttemptedRevision")
    if item["kind"] == "Kustomization":
        return _describe_failed_revision(get_string(status, "lastAppliedRevision"), attempted)
    releases = filter_mappings(status.get("history")) if item["kind"] == "HelmRelease" else []
    working = next((entry for entry in releases if entry.get("status") in {"deployed", "superseded"}), None)
    if not (working and attempted):
        return ""
    version, values = get_string(working, "chartVersion"), get_string(working, "configDigest")
    changes = [f"chart {history.describe_versions(version, attempted)}"] if version != attempted else []
    if values and get_string(status, "lastAttemptedConfigDigest") not in {"", values}:
        changes.append("values changed")
    if not changes:
        return ""
    return f"It began after release {working.get('version')}. Changed since: {' and '.join(changes)}"


def _describe_sync(snapshot: Snapshot, item: JsonObject, since: str) -> str:
    """Compare an Argo CD Application's failed sync, or the sync that preceded its failure, with the one before."""
    application = argocd.Application(item)
    if not argocd.is_application(item) or not application.syncs:
        return ""
    last, *earlier = map(_get_revision, application.syncs)
    if application.operation.get("phase") in {"Failed", "Error"}:
        return _describe_failed_revision(last, _get_revision(application.result))
    is_related = earlier and _is_soon_after(snapshot, since, application.syncs[0].get("deployedAt"))
    if is_related and earlier[0] != last:
        return f"It began with the sync of revision {_shorten(last)}, which followed {_shorten(earlier[0])}"
    return ""


def _get_revision(sync: JsonObject) -> str:
    return ", ".join(map(_shorten, map(str, sync.get("revisions") or [sync.get("revision") or ""])))


def _describe_failed_revision(applied: str, attempted: str) -> str:
    if not (applied and attempted) or applied == attempted:
        return ""
    return f"It began after revision {_shorten(applied)}, the last to succeed; it has tried {_shorten(attempted)}"


def _shorten(revision: str) -> str:
    return commit[1] if (commit := _COMMIT.fullmatch(revision)) else revision
