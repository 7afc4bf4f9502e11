"""Finds objects that were suspended or paused manually and not resumed."""

import re
from collections.abc import Iterator

from clusterspec.check.health.operators.rules import SUSPENDED
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads.stalled_rollouts import PAUSED
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

# Field managers that indicate a manual change, such as kubectl-patch or the flux CLI. A web dashboard passes on the
# browser's user agent ("Mozilla").
_INTERACTIVE_MANAGER = re.compile(r"kubectl.*|flux|k9s|Mozilla")
RULE_BY_SUSPEND_FIELD = {"suspend": SUSPENDED, "paused": PAUSED}


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report manual suspensions. A suspension that is declared in the manifest is intended."""
    for ref, item in snapshot.objects.items():
        for suspend_field, rule in RULE_BY_SUSPEND_FIELD.items():
            if managed_entry := find_manual_write(item, suspend_field):
                yield _report_suspension(rule, ref, suspend_field, managed_entry)


def is_suspended(item: JsonObject) -> bool:
    """Whether an object is suspended or paused, which makes its status stale."""
    return any(
        mapping_or_empty(item, "spec").get(suspend_field) is True for suspend_field in RULE_BY_SUSPEND_FIELD
    )


def find_manual_write(item: JsonObject, suspend_field: str) -> JsonObject | None:
    """Return the managedFields entry of a suspension that a person set, or None."""
    if (
        mapping_or_empty(item, "spec").get(suspend_field) is not True
        or "deletionTimestamp" in item["metadata"]
    ):
        return None
    managed_entries = [
        managed_entry
        for managed_entry in filter_mappings(item["metadata"].get("managedFields"))
        if suspend_field in _list_spec_fields(managed_entry)
    ]
    # When kubectl applies a whole manifest, it owns other fields too.
    by_hand = all(
        _INTERACTIVE_MANAGER.fullmatch(str(managed_entry.get("manager")))
        and _list_spec_fields(managed_entry) == [suspend_field]
        for managed_entry in managed_entries
    )
    return managed_entries[0] if managed_entries and by_hand else None


def _list_spec_fields(managed_entry: JsonObject) -> list[str]:
    """Return the spec fields that a managedFields entry owns.

    Snapshots store these names as "spec.path"; the Kubernetes API returns them as "f:path".
    """
    field_names = [
        name.removeprefix("spec.") for name in managed_entry.get("fields") or () if name.startswith("spec.")
    ]
    return field_names or [
        name[2:] for name in mapping_or_empty(managed_entry, "fieldsV1", "f:spec") if name.startswith("f:")
    ]


def _report_suspension(rule: Rule, ref: Ref, suspend_field: str, managed_entry: JsonObject) -> Finding:
    since = str(managed_entry.get("time") or "")
    effect = "it starts no Jobs" if ref.kind == "CronJob" else "changes to it are not applied"
    return Finding.of(
        rule,
        ref,
        f"it was {rule.reason.lower()} by hand{since and f' at {since}'}, so {effect}",
        Evidence(f"managed fields of {ref}", f"{managed_entry['manager']} has set spec.{suspend_field}"),
        check="jobs" if ref.kind == "CronJob" else "conditions",
        latent=True,
        since=since,
    )
