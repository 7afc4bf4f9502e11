"""Determines how much of a snapshot a scenario could check, which decides whether it can pass."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from clusterspec.check.health.analysis import collect_findings
from clusterspec.check.health.backups import problems
from clusterspec.check.health.causes import walk
from clusterspec.check.health.fields import PodIndex, is_ready, is_scratch
from clusterspec.check.health.nodes import failure_domains, next_node
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.scenarios.definitions import Scenario, scenario_of
from clusterspec.check.health.scenarios.selection import is_reported_by
from clusterspec.check.health.secrets import unread as unread_secrets
from clusterspec.check.health.secrets.unread import UnreadSecrets
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Check
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.text import join_with_and, pluralize
from clusterspec.reports.record.model import NotJudged

Extent = Literal["all", "part", "none", "refused", "unknown"]
"""How many of the relevant objects a scenario checked.

* "all": Every relevant object was checked.
* "part": Some objects were not read.
* "none": No relevant objects exist.
* "refused": The objects are outside the selected namespace, the user's permissions or the input file.
* "unknown": The objects should have been readable but were not, or their state is not settled yet.
"""
_MAX_SAMPLE_NAMES = 20
_FORBIDDEN = "the user may not list"
_IN_PROGRESS_TEXTS = {
    "workloads": "may still be starting",
    "terminating": "is being deleted and may be within its grace period",
}
_REQUIRED_SECRETS: Mapping[Check, Callable[[Snapshot], Iterable[Ref]]] = {
    "backups": unread_secrets.list_backup_secrets,
    "comeback": next_node.list_required_secrets,
    "next-secrets": unread_secrets.list_workload_secrets,
    "references": unread_secrets.list_workload_secrets,
    "spreading": failure_domains.list_required_secrets,
}
"""The Secrets whose keys each check needs to pass."""
_DOUBTS: Mapping[Check, Callable[[Snapshot], Iterable[str]]] = {
    "backups": problems.list_unconfirmed_requirements,
    "spreading": failure_domains.list_doubts,
}
"""Why a requirement of the inventory is neither met nor violated for certain."""


@dataclass(frozen=True, slots=True)
class Coverage:
    """How much of a snapshot one scenario checked.

    Attributes:
        why: The explanation for any extent other than "all".
        judged: The number of objects that were checked.
        gaps: The groups of objects or logs that were not checked, each with the reason.
        lacks_needed_kind: Whether a kind in `Scenario.needs` could not be read.
        unread_secrets: The Secrets that the scenario needs to pass, if any were not read.

    """

    extent: Extent
    why: str = ""
    judged: int = 0
    gaps: tuple[NotJudged, ...] = ()
    lacks_needed_kind: bool = False
    unread_secrets: UnreadSecrets | None = None


def measure_coverage(snapshot: Snapshot, check: Check) -> Coverage:
    """Return a scenario's coverage of a snapshot."""
    coverage = _measure_objects(snapshot, check)
    if check == "references":
        # Report objects that were omitted from the snapshot here, because this scenario covers all kinds and so
        # applies to every snapshot.
        left_out = (
            NotJudged(
                part.count, pluralize(part.count, part.noun), part.why, tuple(dict.fromkeys(part.names))
            )
            for part in snapshot.left_out
        )
        coverage = replace(coverage, gaps=(*left_out, *coverage.gaps))
    if snapshot.incomplete and coverage.extent != "refused":
        return replace(coverage, extent="unknown", why=f"the snapshot is incomplete: {snapshot.incomplete}")
    if check in _REQUIRED_SECRETS and coverage.extent in {"all", "part"}:
        unread = unread_secrets.find_unread_secrets(snapshot, _REQUIRED_SECRETS[check](snapshot))
        # A dump rarely has Secrets, and its missing kinds are already reported.
        if unread and (unread.why or check != "references"):
            extent = "unknown" if unread.is_failure else "part"
            return replace(coverage, extent=extent, why=unread.describe(), unread_secrets=unread)
    if coverage.extent == "all" and check in _DOUBTS and (doubt := next(iter(_DOUBTS[check](snapshot)), "")):
        return replace(coverage, extent="unknown", why=doubt)
    return coverage


def _measure_objects(snapshot: Snapshot, check: Check) -> Coverage:
    scenario = scenario_of(check)
    if unavailable := _check_access(snapshot, check, scenario):
        return unavailable
    objects = _select_objects(snapshot, scenario)
    if not objects:
        return _explain_no_objects(snapshot, scenario)
    unread = tuple(_list_unread_gaps(snapshot, check, scenario, objects))
    starting = _find_starting_objects(snapshot, check)
    logs = tuple(_list_unread_log_gaps(snapshot)) if check == "workloads" else ()
    gaps = (*unread, *_list_starting_gaps(check, starting), *logs)
    top_owner = snapshot.derived(PodIndex).top
    checked_count = sum(top_owner(ref) not in starting for ref in objects) if starting else len(objects)
    if why := _explain_undecided(snapshot, check, objects, starting):
        return Coverage("unknown", why, checked_count, gaps)
    # An error that appears only in a log is a warning, so unread logs matter only in strict mode.
    if significant_gaps := (*unread, *(logs if snapshot.expectations.strict else ())):
        lacks_needed_kind = any(kind in snapshot.unread for kind in scenario.needs)
        return Coverage(
            "part",
            f"it was only partly checked: {significant_gaps[0]}",
            checked_count,
            gaps,
            lacks_needed_kind,
        )
    return Coverage("all", "", checked_count, gaps)


def _explain_undecided(
    snapshot: Snapshot, check: Check, objects: Sequence[Ref], starting: dict[Ref, None]
) -> str:
    """Return why the result is unknown, or "". While objects are starting, a pass needs another, healthy object."""
    if check == "services" and _lacks_all_pods(snapshot, objects):
        return "the file contains Services but not their pods or workloads"
    if not starting:
        return ""
    if snapshot.clock_inferred:
        state = _IN_PROGRESS_TEXTS.get(check, "is not ready yet and may be within its grace period")
        return f"{_summarize_refs(starting)} {state}, and the file has no capture time"
    top_owner = snapshot.derived(PodIndex).top
    if any(top_owner(ref) not in starting and _shows_health(snapshot, check, ref) for ref in objects):
        return ""
    if check == "workloads":
        return f"{_summarize_refs(starting)} is still starting, and nothing else runs"
    state = "is still being deleted" if check == "terminating" else "is not ready yet"
    return f"{_summarize_refs(starting)} {state}, and no other object passed the check"


def _shows_health(snapshot: Snapshot, check: Check, ref: Ref) -> bool:
    """Whether an object is healthy, so that the scenario can pass while other objects are starting."""
    item = snapshot.get(ref)
    if check != "workloads":
        return all(
            finding.young or finding.suspect for finding in snapshot.derived(collect_findings).get(ref, ())
        )
    counts = ("readyReplicas", "availableReplicas", "numberReady")
    return is_ready(item) if ref.kind == "Pod" else any(map(mapping_or_empty(item, "status").get, counts))


def unknown_kinds(snapshot: Snapshot) -> list[str]:
    """Return the referenced kinds for which the snapshot cannot tell whether the target exists."""
    return sorted(snapshot.derived(_index_unknown_targets))


def _forbidden_kinds(snapshot: Snapshot) -> list[str]:
    return sorted(kind for kind, why in snapshot.unread.items() if why.startswith("forbidden"))


def _check_access(snapshot: Snapshot, check: Check, scenario: Scenario) -> Coverage | None:
    """Return the coverage of a scenario whose objects are out of scope or could not be listed; otherwise None."""
    if snapshot.namespace and scenario.whole_cluster:
        return Coverage("refused", f"the check is limited to the namespace {snapshot.namespace}")
    forbidden = _forbidden_kinds(snapshot)
    for kind, why in snapshot.unread.items():
        failed = kind not in forbidden and not why.startswith("not found")
        needed = kind in {*scenario.kinds, *scenario.needs} or check == "conditions"
        # If workloads cannot be listed, a passing result would be meaningless.
        if (failed and needed) or (check == "workloads" and kind in scenario.kinds):
            return Coverage("unknown", f"{kind} objects could not be listed: {why}")
    if scenario.kinds and {*scenario.kinds} <= {*forbidden}:
        return Coverage("refused", f"{_FORBIDDEN} any {scenario.noun}")
    return None


def _select_objects(snapshot: Snapshot, scenario: Scenario) -> list[Ref]:
    candidates = (
        (ref for kind in scenario.kinds for ref in snapshot.of(kind)) if scenario.kinds else snapshot.objects
    )
    return [
        ref
        for ref in candidates
        if snapshot.namespace in {"", ref.namespace} and scenario.applies_to(snapshot, ref)
    ]


def _explain_no_objects(snapshot: Snapshot, scenario: Scenario) -> Coverage:
    unlisted = [kind for kind in scenario.kinds if kind not in snapshot.complete]
    if unlisted and snapshot.clock_inferred:  # a dump, which may lack whole kinds
        return Coverage("refused", f"the file has no {scenario.noun}")
    if refused := [kind for kind in unlisted if kind in snapshot.unread]:
        return Coverage("refused", f"{_FORBIDDEN} any {join_with_and(refused)}")
    if scenario.may_be_empty and not unlisted:
        return Coverage("all")
    return Coverage("none", f"there is no {scenario.noun}")


def _explain_unknown_kind(snapshot: Snapshot, kind: str) -> str:
    if kind in _forbidden_kinds(snapshot):
        return f"{_FORBIDDEN} the kind {kind}"
    if kind in snapshot.unread:
        return f"{kind} objects could not be listed"
    if not snapshot.clock_inferred:
        return f"{kind} objects were not collected in that namespace"
    if snapshot.of(kind) or kind in snapshot.complete:
        return f"the file has the kind {kind}, but no complete list of it for that namespace"
    return f"the file lacks the kind {kind}"


def _build_gap(noun: str, why: str, names: Sequence[object]) -> NotJudged:
    sample_names = tuple(map(str, names[:_MAX_SAMPLE_NAMES]))
    return NotJudged(
        len(names), pluralize(len(names), noun), why, sample_names, is_about_objects=isinstance(names[0], Ref)
    )


def _list_unread_gaps(
    snapshot: Snapshot, check: Check, scenario: Scenario, objects: Sequence[Ref]
) -> Iterator[NotJudged]:
    forbidden = [kind for kind in _forbidden_kinds(snapshot) if not scenario.kinds or kind in scenario.kinds]
    if forbidden:
        yield _build_gap("kind", f"{_FORBIDDEN} {join_with_and(forbidden)}", forbidden)
    for kind in scenario.needs:
        if lacking := [ref for ref in objects if not _is_known(snapshot, kind, ref.namespace)]:
            yield _build_gap("object", _explain_unknown_kind(snapshot, kind), lacking)
    if check == "references":
        for kind, targets in sorted(snapshot.derived(_index_unknown_targets).items()):
            yield _build_gap("reference", _explain_unknown_kind(snapshot, kind), targets)


def _is_known(snapshot: Snapshot, kind: str, namespace: str) -> bool:
    return snapshot.knows(kind, namespace) if namespace else kind in snapshot.complete


def _index_unknown_targets(snapshot: Snapshot) -> dict[str, list[Ref]]:
    """Return, by kind, the objects that are needed and neither in the snapshot nor known to be absent."""
    targets = defaultdict[str, list[Ref]](list)
    for target, uses in snapshot.derived(ReferenceIndex).to.items():
        if target in snapshot.objects or snapshot.lacks(target):
            continue
        if any(
            reference.need != "perhaps"
            and snapshot.namespace in {"", referrer.namespace}
            and not is_scratch(snapshot, referrer)
            for referrer, reference in uses
        ):
            targets[target.kind].append(target)
    return targets


def _lacks_all_pods(snapshot: Snapshot, services: Sequence[Ref]) -> bool:
    """Whether nothing is running and the file has no pod information for at least one Service."""
    selectors = ((ref.namespace, mapping_or_empty(snapshot.get(ref), "spec", "selector")) for ref in services)
    unavailable = any(
        selector
        and not snapshot.knows("Pod", namespace)
        and not snapshot.derived(PodIndex).labelled(namespace, selector)
        for namespace, selector in selectors
    )
    workloads = (ref for kind in scenario_of("workloads").kinds for ref in snapshot.of(kind))
    return unavailable and not any(_shows_health(snapshot, "workloads", ref) for ref in workloads)


def _find_starting_objects(snapshot: Snapshot, check: Check) -> dict[Ref, None]:
    """Return the objects with a finding within its grace period and no confirmed problem. Warnings do not count."""
    problems = (
        finding
        for finding in walk.list_confirmed_findings(snapshot)
        if finding.level == "problem" and not finding.suspect
    )
    failing_objects = {finding.object for finding in problems}
    within_grace = (
        finding
        for finding in walk.list_findings_in_grace(snapshot)
        if is_reported_by(snapshot, check, finding)
    )
    return dict.fromkeys(finding.object for finding in within_grace if finding.object not in failing_objects)


def _list_starting_gaps(check: Check, starting: dict[Ref, None]) -> Iterator[NotJudged]:
    if starting and check == "workloads":
        yield _build_gap("workload", "still starting", list(starting))
    elif starting and check == "terminating":
        yield _build_gap("object", "being deleted, but within the grace period", list(starting))
    elif starting:
        yield _build_gap("object", "not ready yet, but within the grace period", list(starting))


def _summarize_refs(refs: dict[Ref, None]) -> str:
    first = next(iter(refs))
    return f"{first} (and {len(refs) - 1} more)" if len(refs) > 1 else str(first)


def _list_unread_log_gaps(snapshot: Snapshot) -> Iterator[NotJudged]:
    containers = defaultdict[str, list[str]](list)
    for log in snapshot.unread_logs:
        if snapshot.namespace in {"", log.pod.namespace}:
            containers[log.why].append(f"{log.pod}, container {log.container}")
    for why, names in containers.items():
        yield _build_gap("log", why, names)
