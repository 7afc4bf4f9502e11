"""Finds the objects whose failure could explain another object's failed status."""

import re
from collections.abc import Iterator

from clusterspec.check.health.fields import WORKLOAD_KINDS, PodIndex
from clusterspec.check.health.gitops.appliers import list_applied_objects
from clusterspec.check.health.operators import descriptions, polarity, reconciliation
from clusterspec.check.health.operators.status_parts import SUMMARY_CONDITIONS
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.references.model import SUPPLIER_ROLES
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.conditions import list_conditions

_BUILT_IN = frozenset({*WORKLOAD_KINDS, "Pod", "Job", "CronJob", "PodDisruptionBudget", "Secret"})
# health check failed after 5m0s: timeout waiting for: [Deployment/shop/web status: 'InProgress']
_TIMED_OUT = re.compile(
    r"(?i)timeout waiting|timed out waiting|deadline exceeded|health check|stalled resources"
)
# Source 'GitRepository/flux-system/home' is not ready; source artifact not found
_SOURCE_NOT_READY = re.compile(r"(?i)source\W*(?:\w+ )?(?:is )?not|artifact|chart.*not ready")


def find_possible_causes(snapshot: Snapshot, finding: Finding) -> tuple[Ref, ...]:
    """Return a finding's possible causes: objects its messages name, dependencies, and owned objects."""
    ref = finding.object
    item = snapshot.get(ref)
    text = "\n".join((finding.reason, finding.message, *(evidence.text for evidence in finding.evidence)))
    mentioned_objects = messages.find_blamed_objects(snapshot, text, ref.namespace)
    possible_causes = [
        *mentioned_objects,
        *_list_dependencies(snapshot, ref, text),
        *_list_owned_objects(snapshot, ref),
        *_list_summarized_objects(snapshot, ref),
    ]
    timed_out = _TIMED_OUT.search(text) and all(other.kind == "Service" for other in mentioned_objects)
    # An Argo CD Application inherits the worst health of its resources.
    if timed_out or mapping_or_empty(item, "status", "health").get("status") in ("Degraded", "Progressing"):
        possible_causes += list_applied_objects(snapshot, ref, item)
    if ref in snapshot.derived(PodIndex).of:
        possible_causes.append(ref)
    has_unknown_status = any(
        condition.get("status") == "Unknown"
        for condition in list_conditions(item)
        if condition.get("type") in SUMMARY_CONDITIONS
    )
    if has_unknown_status and not possible_causes and not snapshot.events(ref):
        possible_causes += reconciliation.controllers_of(snapshot, ref)
    return tuple(dict.fromkeys(possible_causes))


def _list_dependencies(snapshot: Snapshot, ref: Ref, text: str) -> Iterator[Ref]:
    """Yield the referenced objects that are always required, or that the error `text` implicates.

    Objects that supply content (`SUPPLIER_ROLES`: issuers and secret stores) always count.
    """
    for reference in snapshot.derived(ReferenceIndex).of.get(ref, ()):
        target = reference.target
        if (
            reference.need == "now"
            or reference.role in SUPPLIER_ROLES
            or re.search(rf"[\"'/]{re.escape(target.name)}[\"']", text)
            or (reference.role == "source" and _SOURCE_NOT_READY.search(text))
            or (target.kind == "Service" and messages.NO_CONNECTION.search(text))
            or (reference.role == "scale-target" and polarity.NO_METRICS_YET.search(text))
        ):
            yield target


def _list_owned_objects(snapshot: Snapshot, ref: Ref) -> Iterator[Ref]:
    owned = snapshot.derived(PodIndex).owned
    children = [child for child in owned.get(ref, ()) if child.kind not in {"Pod", "Secret", "Service"}]
    yield from children
    for child in children:
        # An intermediate object may have no conditions, like the Order above a cert-manager Challenge.
        if child.kind not in _BUILT_IN and not list_conditions(snapshot.get(child)):
            yield from (grandchild for grandchild in owned.get(child, ()) if grandchild.kind not in _BUILT_IN)


def _list_summarized_objects(snapshot: Snapshot, ref: Ref) -> Iterator[Ref]:
    """Yield the objects named in a summary condition, such as the Bundles of a Fleet Cluster.

    In ``operators.toml``, `repeats` lists the kinds whose failures such a condition summarizes.
    """
    item = snapshot.get(ref)
    names = {
        name
        for condition in list_conditions(item)
        for name in re.findall(r"[\w.-]+", str(condition.get("message")))
    }
    for entry in descriptions.find_matching_entries(snapshot, item):
        yield from (other for kind in entry.repeats for other in snapshot.of(kind) if other.name in names)
