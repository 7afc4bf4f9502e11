"""Find policies that have no effect because their target does not exist."""

import difflib
from collections.abc import Iterator

from clusterspec.check.health.fields import get_creation_time
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.objects import qualify_kind
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.core.text import join_with_and

TARGET_NOT_FOUND = Rule(
    "TargetNotFound",
    summary="The `targetRef` of a policy names an object that does not exist, so the policy has no effect.",
    remediation="Correct the name in its targetRef.",
    failing="A SecurityPolicy requires a login on the HTTPRoute `shop-app`, and the route is called `shop`.",
    harmless="The snapshot has no HTTPRoutes at all, so the target is unknown.",
    check="references",
    grace=90,
)

_SECTIONS = {"Gateway": "listeners", "HTTPRoute": "rules", "GRPCRoute": "rules", "Service": "ports"}


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report the objects whose ``targetRef`` or ``targetRefs`` point to a missing target."""
    for ref, item in snapshot.objects.items():
        spec = mapping_or_empty(item, "spec")
        target_refs = filter_mappings([spec.get("targetRef"), *filter_mappings(spec.get("targetRefs"))])
        targets = [
            target for target_ref in target_refs if (target := _resolve_target(snapshot, ref, target_ref))
        ]
        missing_targets = [target for target in targets if snapshot.lacks(target)]
        if "deletionTimestamp" in item["metadata"]:
            continue
        if missing_targets:
            yield _report_missing_target(
                snapshot, ref, missing_targets, has_existing_target=len(targets) > len(missing_targets)
            )
        elif mismatch := next(_describe_missing_sections(snapshot, ref, target_refs), ""):
            yield _build_finding(snapshot, ref, mismatch, "Correct the sectionName in its targetRef.")
        elif not target_refs and (mismatch := _describe_unmatched_selectors(snapshot, ref, spec)):
            yield _build_finding(
                snapshot, ref, mismatch, "Correct the selector, or label the intended targets."
            )


def _describe_missing_sections(
    snapshot: Snapshot, policy: Ref, target_refs: list[JsonObject]
) -> Iterator[str]:
    """Describe each sectionName that matches no Gateway listener, route rule or Service port."""
    for target_ref in target_refs:
        target, section = _resolve_target(snapshot, policy, target_ref), target_ref.get("sectionName")
        if target and target in snapshot.objects and section and (field := _SECTIONS.get(target.kind)):
            names = [
                str(entry.get("name"))
                for entry in filter_mappings(mapping_or_empty(snapshot.get(target), "spec").get(field))
            ]
            if section not in names:
                yield f"it has no effect on {target}, which has no section {section}"


def _describe_unmatched_selectors(snapshot: Snapshot, policy: Ref, spec: JsonObject) -> str:
    selectors = filter_mappings(spec.get("targetSelectors"))
    kinds = list(dict.fromkeys(str(selector.get("kind")) for selector in selectors))
    if not kinds or not all(snapshot.knows(kind, policy.namespace) for kind in kinds):
        return ""
    for selector in selectors:
        namespace = None if "namespaces" in selector else policy.namespace
        candidates = snapshot.of(str(selector.get("kind")), namespace).values()
        if any(selector_matches(selector, labels_of(item)) for item in candidates):
            return ""
    return f"its targetSelectors match no {join_with_and(kinds)}"


def _build_finding(snapshot: Snapshot, policy: Ref, message: str, remediation: str) -> Finding:
    within_grace = snapshot.age(get_creation_time(snapshot.get(policy))) < TARGET_NOT_FOUND.grace
    return Finding.of(
        TARGET_NOT_FOUND, policy, message, remediation=remediation, young=within_grace, aside=True
    )


def _resolve_target(snapshot: Snapshot, policy: Ref, target_ref: JsonObject) -> Ref | None:
    """Resolve a targetRef to an object.

    A kind without an API group is skipped, because it may not be a Kubernetes kind (as in Kuma).
    """
    kind, name = target_ref.get("kind"), target_ref.get("name")
    has_group = "group" in target_ref or "apiVersion" in target_ref or kind in ("Service", "Gateway")
    if not (isinstance(kind, str) and isinstance(name, str) and name and has_group):
        return None
    group = "" if target_ref.get("group") == "core" else target_ref.get("group")
    kind = qualify_kind(kind, f"{group}/" if group else str(target_ref.get("apiVersion") or ""))
    if any(not other.namespace for other in snapshot.of(kind)):  # a cluster-scoped kind
        return Ref(kind, "", name)
    namespace = str(target_ref.get("namespace") or policy.namespace)
    return Ref(kind, namespace, name) if namespace else None


def _report_missing_target(
    snapshot: Snapshot, ref: Ref, missing_targets: list[Ref], *, has_existing_target: bool
) -> Finding:
    first = missing_targets[0]
    names = [other.name for other in snapshot.of(first.kind, first.namespace)]
    similar_names = difflib.get_close_matches(first.name, names, 1)
    hint = f"; did you mean {first.kind} {similar_names[0]}?" if similar_names else ""
    # Only warn if a policy still applies to another target, or the object is not a policy (such as an autoscaler).
    protects_nothing = ref.kind.partition(".")[0].endswith("Policy") and (
        bool(similar_names) or not has_existing_target
    )
    return Finding.of(
        TARGET_NOT_FOUND,
        ref,
        f"it has no effect on {join_with_and([*map(str, missing_targets)])}, which does not exist{hint}",
        level="problem" if protects_nothing else "warning",
        related=missing_targets,
        young=snapshot.age(get_creation_time(snapshot.get(ref))) < TARGET_NOT_FOUND.grace,
        aside=True,
    )
