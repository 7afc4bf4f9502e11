"""Policies that are attached to an object that does not exist, and so have no effect."""

from __future__ import annotations

import difflib
from collections.abc import Iterator

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.health.fields import created, labels, selects
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject, table, tables
from clusterspec.kube.objects import kind_of
from clusterspec.text import listed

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
    """Yield the objects whose ``targetRef`` or ``targetRefs`` name something absent."""
    for ref, item in snapshot.objects.items():
        spec = table(item, "spec")
        written = tables([spec.get("targetRef"), *tables(spec.get("targetRefs"))])
        targets = [target for named in written if (target := _target(snapshot, ref, named))]
        absent = [target for target in targets if snapshot.lacks(target)]
        if "deletionTimestamp" in item["metadata"]:
            continue
        if absent:
            yield _without_target(snapshot, ref, absent, has_other=len(targets) > len(absent))
        elif missed := next(_absent_sections(snapshot, ref, written), ""):
            yield _finding(snapshot, ref, missed, "Correct the sectionName in its targetRef.")
        elif not written and (
            missed := _nothing_selected(snapshot, ref, tables(spec.get("targetSelectors")))
        ):
            yield _finding(snapshot, ref, missed, "Correct the selector, or label the intended targets.")


def _absent_sections(snapshot: Snapshot, policy: Ref, written: list[JsonObject]) -> Iterator[str]:
    """Describe each sectionName that matches no Gateway listener, route rule or Service port."""
    for named in written:
        target, section = _target(snapshot, policy, named), named.get("sectionName")
        if target and target in snapshot.objects and section and (field := _SECTIONS.get(target.kind)):
            names = [
                str(entry.get("name")) for entry in tables(table(snapshot.get(target), "spec").get(field))
            ]
            if section not in names:
                yield f"it has no effect on {target}, which has no section {section}"


def _nothing_selected(snapshot: Snapshot, policy: Ref, selectors: list[JsonObject]) -> str:
    kinds = list(dict.fromkeys(str(selector.get("kind")) for selector in selectors))
    is_known = bool(kinds) and all(snapshot.knows(kind, policy.namespace) for kind in kinds)
    selected = (
        selects(selector, labels(item))
        for selector in selectors
        for item in snapshot.of(
            str(selector.get("kind")), None if "namespaces" in selector else policy.namespace
        ).values()
    )
    return f"its targetSelectors match no {listed(kinds)}" if is_known and not any(selected) else ""


def _finding(snapshot: Snapshot, policy: Ref, message: str, remediation: str) -> Finding:
    young = snapshot.age(created(snapshot.get(policy))) < TARGET_NOT_FOUND.grace
    return Finding.of(TARGET_NOT_FOUND, policy, message, remediation=remediation, young=young, aside=True)


def _target(snapshot: Snapshot, policy: Ref, named: JsonObject) -> Ref | None:
    """Resolve a targetRef to an object.

    A kind without an API group is skipped, because it may not be a Kubernetes kind (as in Kuma).
    """
    kind, name = named.get("kind"), named.get("name")
    has_group = "group" in named or "apiVersion" in named or kind in ("Service", "Gateway")
    if not (isinstance(kind, str) and isinstance(name, str) and name and has_group):
        return None
    group = "" if named.get("group") == "core" else named.get("group")
    kind = kind_of(kind, f"{group}/" if group else str(named.get("apiVersion") or ""))
    of_the_cluster = any(not other.namespace for other in snapshot.of(kind))
    namespace = str(named.get("namespace") or policy.namespace)
    return Ref(kind, "" if of_the_cluster else namespace, name) if of_the_cluster or namespace else None


def _without_target(snapshot: Snapshot, ref: Ref, absent: list[Ref], *, has_other: bool) -> Finding:
    first = absent[0]
    names = [other.name for other in snapshot.of(first.kind, first.namespace)]
    alike = difflib.get_close_matches(first.name, names, 1)
    hint = f"; there is {first.kind} {alike[0]}" if alike else ""
    # Only warn if a policy still applies to another target, or the object is not a policy (such as an autoscaler).
    protects_nothing = ref.kind.partition(".")[0].endswith("Policy") and (bool(alike) or not has_other)
    return Finding.of(
        TARGET_NOT_FOUND,
        ref,
        f"it has no effect on {listed([*map(str, absent)])}, which does not exist{hint}",
        level="problem" if protects_nothing else "warning",
        related=absent,
        young=snapshot.age(created(snapshot.get(ref))) < TARGET_NOT_FOUND.grace,
        aside=True,
    )
