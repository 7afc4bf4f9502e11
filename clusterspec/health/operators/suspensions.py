"""Finds objects that were suspended or paused manually and not resumed."""

from __future__ import annotations

import re
from collections.abc import Iterator

from clusterspec.findings.finding import Evidence, Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.health.operators.rules import SUSPENDED
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.workloads.stalled_rollouts import PAUSED
from clusterspec.jsonobjects import JsonObject, table, tables

# Field managers that indicate a manual change, such as kubectl-patch or the flux CLI. A web dashboard passes on the
# browser's user agent ("Mozilla").
_INTERACTIVE_MANAGER = re.compile(r"kubectl.*|flux|k9s|Mozilla")
_SWITCHES = {"suspend": SUSPENDED, "paused": PAUSED}


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report manual suspensions. A suspension that is declared in the manifest is intended."""
    for ref, item in snapshot.objects.items():
        for switch, rule in _SWITCHES.items():
            if write := _find_manual_write(item, switch):
                yield _report_suspension(rule, ref, switch, write)


def is_suspended(item: JsonObject) -> bool:
    """Whether an object is suspended or paused, which makes its status stale."""
    return any(table(item, "spec").get(switch) is True for switch in _SWITCHES)


def _find_manual_write(item: JsonObject, switch: str) -> JsonObject | None:
    if table(item, "spec").get(switch) is not True or "deletionTimestamp" in item["metadata"]:
        return None
    writes = [
        write for write in tables(item["metadata"].get("managedFields")) if switch in _spec_fields(write)
    ]
    # kubectl that applies a whole manifest owns other fields too.
    by_hand = all(
        _INTERACTIVE_MANAGER.fullmatch(str(write.get("manager"))) and _spec_fields(write) == [switch]
        for write in writes
    )
    return writes[0] if writes and by_hand else None


def _spec_fields(write: JsonObject) -> list[str]:
    """Return the spec fields that a managedFields entry owns.

    Snapshots store these names as "spec.path"; the Kubernetes API returns them as "f:path".
    """
    field_names = [
        name.removeprefix("spec.") for name in write.get("fields") or () if name.startswith("spec.")
    ]
    return field_names or [name[2:] for name in table(write, "fieldsV1", "f:spec") if name.startswith("f:")]


def _report_suspension(rule: Rule, ref: Ref, switch: str, write: JsonObject) -> Finding:
    since = str(write.get("time") or "")
    effect = "it starts no Jobs" if ref.kind == "CronJob" else "changes to it are not applied"
    return Finding.of(
        rule,
        ref,
        f"it was {rule.reason.lower()} by hand{since and f' at {since}'}, so {effect}",
        Evidence(f"managed fields of {ref}", f"{write['manager']} has set spec.{switch}"),
        check="jobs" if ref.kind == "CronJob" else "conditions",
        latent=True,
        since=since,
    )
