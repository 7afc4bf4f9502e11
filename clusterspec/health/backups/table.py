"""The table of `clusterspec backups` and of the report: a row for each PVC, database and inline volume.

A dataset is the PVC, database or inline volume of one row. A plan is the object that configures a backup, such as a
Velero Schedule.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from typing import Literal

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Check
from clusterspec.health.backups import data, inline_volumes, longhorn, stores, tools
from clusterspec.health.backups.data import Data
from clusterspec.health.backups.model import CLAIM, Backup
from clusterspec.health.backups.objects import Users, text_at
from clusterspec.health.fields import get_creation_time
from clusterspec.health.operators.descriptions import values_at
from clusterspec.health.scenarios.selection import of_scenario
from clusterspec.health.scheduling.node_fit import find_volume_nodes, volume_of
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.storage.claims import CLAIM_LOST
from clusterspec.health.storage.lost_data import CLAIM_MADE_ANEW, VOLUME_DATA_GONE
from clusterspec.jsonobjects import table
from clusterspec.reports.backups import OBSERVATION
from clusterspec.reports.model import Observation, Verdict
from clusterspec.text import join_with_and

State = Literal[
    "backed up", "failing", "not yet", "suspended", "only once", "in part", "no backup",
    "holds copies", "lost", "unknown",
]  # fmt: skip
"""A row's status. "not yet": scheduled, but no run has included the data. "holds copies": a backup destination."""
Where = Literal["same volume", "same storage", "same node", "this cluster", "elsewhere", ""]
_LOST = (CLAIM_LOST, CLAIM_MADE_ANEW, VOLUME_DATA_GONE)


@dataclass(frozen=True, slots=True)
class Copy:
    """The summary of one backup of a dataset, as shown in the table.

    Attributes:
        last_success: the time of the last successful backup; "" if there is none, None if unknown.
        beside: the failure domain shared with the source, such as "the same node, worker-1"; "" if none is known.
        where: the location of the backup; "" if unknown.
        part: the content of a partial backup.
        tried: whether clusterspec's support for this backup tool is tested against the real tool.

    """

    tool: str
    object: str
    schedule: str
    last_success: str | None
    suspended: bool
    beside: str
    where: Where = ""
    part: str = ""
    tried: bool = True

    @property
    def is_in_cluster(self) -> bool:
        """Whether the backup would be lost together with the cluster."""
        return self.where not in {"elsewhere", ""}


@dataclass(frozen=True, slots=True)
class Restore:
    """A passed restore test: its time, duration and scenario id."""

    at: str
    seconds: float
    scenario: str


@dataclass(frozen=True, slots=True)
class Row:
    """The backup status of one PVC, database or inline volume.

    `replicas` is None if unknown. `findings` holds "object: reason" strings. `last_proven_restore` is None if no
    restore test has passed.
    """

    kind: str
    namespace: str
    name: str
    applications: tuple[str, ...]
    size: str
    replicas: int | None
    state: State
    backups: tuple[Copy, ...]
    findings: tuple[str, ...]
    notes: tuple[str, ...]
    last_proven_restore: Restore | None = None


def rows(snapshot: Snapshot) -> list[Row]:
    """Return the rows, by namespace and name."""
    return [_build_row(snapshot, stored) for stored in data.list_data(snapshot)]


def overviews(snapshot: Snapshot, check: Check) -> list[Observation]:
    """Return the table as an observation for the report, if `check` is "backups"."""
    if check != "backups":
        return []
    table_rows = rows(snapshot)
    return [
        Observation(OBSERVATION, summary(table_rows), fact=json.loads(json.dumps([*map(asdict, table_rows)])))
    ]


def summary(table_rows: Sequence[Row]) -> str:
    """Return how many rows are in each state: "4 backed up, 1 no backup"."""
    states = Counter(row.state for row in table_rows)
    return ", ".join(f"{count} {state}" for state, count in states.most_common()) or "no PVC or database"


def _build_row(snapshot: Snapshot, stored: Data) -> Row:
    item = snapshot.get(stored.ref)
    copies = tuple(
        _summarize_backup(snapshot, stored, backup) for backup in _select_displayed_backups(stored)
    )
    involved = {ref for backup in stored.backups if not backup.is_one_run for ref in backup.objects}
    own_findings = [
        finding
        for finding in snapshot.derived(_findings)
        if (finding.check == "backups" and stored.ref in {finding.object, *finding.related})
        or (finding.rule in _LOST and finding.object in stored.claims)
        or not involved.isdisjoint((finding.object, *finding.needed_by))
        or (finding.check == "backups" and not involved.isdisjoint(finding.related))
    ]
    # If a failed run backed up this data completely, its failure concerns other data.
    unrelated_failures = {
        run.object
        for backup, copied in stored.whole_copies
        for run in backup.runs
        if run.state == "failed" and run.object == copied.run
    }
    problems = [
        finding
        for finding in own_findings
        if finding.level == "problem" and finding.object not in unrelated_failures
    ]
    usage = inline_volumes.find_all(snapshot).get(stored.ref)
    users = sorted(usage.writers) if usage else snapshot.derived(Users).workloads.get(stored.ref, {})
    copiers = {*stored.destination_of, *(backup.plan for backup in stored.backups)}
    restore_tests = [
        restore_test for restore_test in snapshot.expectations.drills if str(stored.ref) in restore_test.data
    ]
    # Ignore restore tests of an earlier PVC with the same name.
    passed = [
        restore_test
        for restore_test in restore_tests
        if restore_test.passed and restore_test.passed >= get_creation_time(item)
    ]
    last_pass = max(passed, key=lambda restore_test: restore_test.passed, default=None)
    failed = (
        f"restore test {restore_test.scenario} failed at {restore_test.tried}"
        for restore_test in restore_tests
        if restore_test.verdict == Verdict.FAIL.value
        and restore_test.tried >= (last_pass.passed if last_pass else "")
    )
    return Row(
        stored.ref.kind,
        stored.ref.namespace,
        stored.ref.name,
        tuple(f"{user.kind} {user.name}" for user in users if user not in copiers),
        text_at(item, "status.capacity.storage", "spec.resources.requests.storage", "spec.storage.size"),
        _count_replicas(snapshot, stored),
        _derive_state(stored, copies, problems, has_manual_first_run=_has_manual_first_run(snapshot, stored)),
        copies,
        tuple(f"{finding.object}: {finding.reason}" for finding in own_findings),
        (*([_describe_inline_volume(stored.ref, usage)] if usage else []), *_list_notes(stored), *failed),
        Restore(last_pass.passed, last_pass.seconds, last_pass.scenario) if last_pass else None,
    )


def _describe_inline_volume(ref: Ref, usage: inline_volumes.Usage) -> str:
    if not inline_volumes.is_host_path(ref):
        return "not a PVC; backups that the storage server makes are not visible here"
    return f"not a PVC; stored on {join_with_and(sorted(usage.nodes)) if usage.nodes else 'the node where its pod ran'}"


def _findings(snapshot: Snapshot) -> list[Finding]:
    return of_scenario(snapshot, "backups")


def _select_displayed_backups(stored: Data) -> list[Backup]:
    """Return the backup plans, plus the best one-off backup of each tool."""
    single = [
        (backup, stored.copies[backup.plan])
        for backup in stored.backups
        if backup.is_one_run and backup.plan in stored.copies
    ]
    best = {
        backup.tool: backup
        for backup, _ in sorted(single, key=lambda pair: (pair[1].is_whole, pair[1].ended))
    }
    return [*(backup for backup in stored.backups if not backup.is_one_run), *best.values()]


def _summarize_backup(snapshot: Snapshot, stored: Data, backup: Backup) -> Copy:
    copied = stored.copies.get(backup.plan)
    where, node = _classify_location(snapshot, stored, stores.locate_store(snapshot, backup, copied))
    return Copy(
        backup.tool,
        str(backup.plan),
        ", ".join(backup.schedules),
        data.last_copy(snapshot, stored, backup),
        backup.is_suspended,
        f"the {where}{node and f', {node}'}" if where.startswith("same") else "",
        where,
        copied.part if copied else "",
        tools.is_tried(backup.tool, backup.method),
    )


def _has_manual_first_run(snapshot: Snapshot, stored: Data) -> bool:
    """Whether the first backup of a new schedule was triggered manually."""
    return any(
        plan.tool == single.tool
        and single.is_one_run
        and copied.started >= get_creation_time(snapshot.get(plan.plan))
        for plan in stored.plans
        if not (plan.runs or plan.last_success or plan.is_suspended)
        for single, copied in stored.whole_copies
    )


def _derive_state(
    stored: Data, copies: Sequence[Copy], problems: Sequence[Finding], *, has_manual_first_run: bool
) -> State:
    # Every instance of a database has all the data, so the data is lost only if all PVCs are lost.
    if stored.claims and {finding.object for finding in problems if finding.rule in _LOST}.issuperset(
        stored.claims
    ):
        return "lost"
    if problems and copies:
        return "failing"
    active = [copy for copy in copies if copy.schedule and not copy.suspended]
    whole = [copy for copy in copies if copy.last_success and not copy.part]
    states: dict[State, object] = {
        "backed up": has_manual_first_run or any(copy in active for copy in whole),
        "unknown": stored.guess
        or any(copy.last_success is None for copy in active)
        or (stored.doubt and not active),
        "in part": any(copy.part for copy in active),
        "not yet": active,
        "suspended": any(copy.suspended for copy in copies),
        "only once": whole,
        "holds copies": stored.destination_of,
    }
    first: State | None = next((state for state, holds in states.items() if holds), None)
    return first or ("in part" if any(copy.part for copy in copies) else "no backup")


def _list_notes(stored: Data) -> Iterator[str]:
    if stored.destination_of:
        yield f"it stores the backups of {join_with_and([*map(str, stored.destination_of)])}"
    if any(backup.schedules for backup, _ in stored.whole_copies):
        return
    yield from filter(None, (stored.guess, stored.doubt))
    if stored.expired and not stored.copies:
        yield f"its last backup expired at {stored.expired}"
    for backup in stored.plans:
        if backup.last_success and backup.plan not in stored.copies and not stored.expired:
            yield f"no run of {backup.plan} has backed it up"
    if stored.objects_only and not stored.plans:
        yield f"Velero's {stored.objects_only[0].plan} contains the PVC object, but not its files"


def _only_node(snapshot: Snapshot, claims: Sequence[Ref]) -> str:
    """Return the one node that has all these PVCs on its own disks; "" if there is none."""
    nodes = set[str]()
    for claim in claims:
        volume = volume_of(snapshot, claim)
        spec = table(snapshot.get(volume), "spec")
        if not spec.get("nodeAffinity") and "hostPath" not in spec:
            return ""
        nodes.update(node.name for node in find_volume_nodes(snapshot, volume))
    return nodes.pop() if len(nodes) == 1 else ""


def _classify_location(snapshot: Snapshot, stored: Data, store: stores.Store) -> tuple[Where, str]:
    """Return the backup's location relative to its source, and the node name for "same node"."""
    if store.is_snapshot:
        return "same storage", ""
    if store.claims and set(store.claims) <= set(stored.claims):
        return "same volume", ""
    usage = inline_volumes.find_all(snapshot).get(stored.ref)
    node = min(usage.nodes) if usage and len(usage.nodes) == 1 else _only_node(snapshot, stored.claims)
    if node and (
        store.is_on_node
        or node in {_only_node(snapshot, store.claims), *(store_node.name for store_node in store.nodes)}
    ):
        return "same node", node
    return "this cluster" if store.is_in_cluster else "elsewhere" if store.is_elsewhere else "", ""


def _count_replicas(snapshot: Snapshot, stored: Data) -> int | None:
    if stored.ref.kind != CLAIM:
        counts = values_at(snapshot.get(stored.ref), "spec.instances")
    elif volume := longhorn.volumes(snapshot).get(stored.ref):
        counts = values_at(snapshot.get(volume), "spec.numberOfReplicas")
    elif text_at(snapshot.get(volume_of(snapshot, stored.ref)), "spec.csi.driver").endswith(
        "rbd.csi.ceph.com"
    ):
        # A snapshot does not say in which pool a volume is, so all pools must agree.
        counts = [
            table(pool, "spec", "replicated").get("size") for pool in snapshot.of("CephBlockPool").values()
        ]
    else:
        counts = [1] if _only_node(snapshot, stored.claims) else []
    return (
        counts[0]
        if counts and isinstance(counts[0], int) and counts.count(counts[0]) == len(counts)
        else None
    )
