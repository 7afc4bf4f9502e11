"""The table of `clusterspec backups` and of the report: a row for each PVC, database and inline volume."""

import json
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from typing import Literal

from clusterspec.check.health.backups import credentials, data, inline_volumes, longhorn, stores, tools
from clusterspec.check.health.backups.data import Data
from clusterspec.check.health.backups.model import PVC_KIND, Backup
from clusterspec.check.health.backups.objects import PvcUsers, text_at
from clusterspec.check.health.fields import get_creation_time
from clusterspec.check.health.operators.descriptions import values_at
from clusterspec.check.health.scenarios.selection import select_findings
from clusterspec.check.health.scheduling.node_fit import find_volume_nodes, get_bound_pv
from clusterspec.check.health.secrets.unread import find_unread_secrets
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage.claims import CLAIM_LOST
from clusterspec.check.health.storage.lost_data import CLAIM_MADE_ANEW, VOLUME_DATA_GONE
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Check
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.text import join_with_and, pluralize
from clusterspec.reports.pages.backups import TABLE_OBSERVATION
from clusterspec.reports.record.model import Observation, Verdict

State = Literal[
    "backed up", "failing", "not yet", "suspended", "only once", "in part", "no backup",
    "holds copies", "lost", "unknown",
]  # fmt: skip
"""A row's status. "not yet": scheduled, but no run has included the data. "holds copies": a backup destination."""
Where = Literal["same volume", "same storage", "same node", "this cluster", "elsewhere", ""]
_DATA_LOSS_RULES = (CLAIM_LOST, CLAIM_MADE_ANEW, VOLUME_DATA_GONE)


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


def build_rows(snapshot: Snapshot) -> list[Row]:
    """Return the rows, by namespace and name."""
    return [_build_row(snapshot, dataset) for dataset in data.list_data(snapshot)]


def build_overviews(snapshot: Snapshot, check: Check) -> list[Observation]:
    """Return the table as an observation for the report, if `check` is "backups"."""
    if check != "backups":
        return []
    table_rows = build_rows(snapshot)
    return [
        Observation(
            TABLE_OBSERVATION,
            format_state_counts(table_rows),
            fact=json.loads(json.dumps([*map(asdict, table_rows)])),
        )
    ]


def format_state_counts(table_rows: Sequence[Row]) -> str:
    """Return how many rows are in each state: "4 backed up, 1 no backup"."""
    states = Counter(row.state for row in table_rows)
    return ", ".join(f"{count} {state}" for state, count in states.most_common()) or "no PVC or database"


def count_without_backup(table_rows: Sequence[Row]) -> int:
    """Count the rows that are known to have no complete backup, whether or not one is scheduled."""
    return sum(
        all(backup.last_success == "" or backup.part for backup in row.backups)
        for row in table_rows
        if row.state not in {"backed up", "holds copies", "unknown"}
    )


def format_headline(table_rows: Sequence[Row]) -> str:
    """Return "1 of 5 volumes has no backup; 4 backed up". Backup destinations are not counted as volumes."""
    total, missing = sum(row.state != "holds copies" for row in table_rows), count_without_backup(table_rows)
    if not missing:
        return format_state_counts(table_rows)
    headline = f"{missing} of {pluralize(total, 'volume')} {'has' if missing == 1 else 'have'} no backup"
    other_rows = [row for row in table_rows if row.state != "no backup"]
    return f"{headline}; {format_state_counts(other_rows)}" if other_rows else headline


def _build_row(snapshot: Snapshot, dataset: Data) -> Row:
    ref, item = dataset.ref, snapshot.get(dataset.ref)
    summaries = [
        _summarize_backup(snapshot, dataset, backup) for backup in _select_displayed_backups(dataset)
    ]
    findings = _select_row_findings(snapshot, dataset)
    usage = inline_volumes.find_all(snapshot).get(ref)
    users = sorted(usage.writers) if usage else snapshot.derived(PvcUsers).workloads.get(ref, {})
    backup_plans = {*dataset.destination_of, *(backup.plan for backup in dataset.backups)}
    last_restore, restore_failures = _summarize_restore_tests(snapshot, ref)
    notes = [_describe_inline_volume(ref, usage)] if usage else []
    state = _derive_state(snapshot, dataset, summaries, _select_problems(dataset, findings))
    if state == "unknown" and (
        unread := find_unread_secrets(snapshot, list_unread_secrets(snapshot, dataset))
    ):
        notes.append(unread.summary)
    return Row(
        ref.kind,
        ref.namespace,
        ref.name,
        applications=tuple(f"{user.kind} {user.name}" for user in users if user not in backup_plans),
        size=text_at(item, "status.capacity.storage", "spec.resources.requests.storage", "spec.storage.size"),
        replicas=_count_replicas(snapshot, dataset),
        state=state,
        backups=tuple(summaries),
        findings=tuple(f"{finding.object}: {finding.reason}" for finding in findings),
        notes=(*notes, *_list_notes(dataset), *restore_failures),
        last_proven_restore=last_restore,
    )


def list_unread_secrets(snapshot: Snapshot, dataset: Data) -> list[Ref]:
    """Return the unread Secrets of the backups that contain the data."""
    backups = (backup for backup in dataset.backups if backup.plan in dataset.copies)
    return [secret for backup in backups for secret in credentials.list_unread_secrets(snapshot, backup)]


def _select_row_findings(snapshot: Snapshot, dataset: Data) -> list[Finding]:
    """Return the findings about the data itself, or about the objects of its recurring backups."""
    plan_objects = {ref for backup in dataset.backups if not backup.is_one_run for ref in backup.objects}
    return [
        finding
        for finding in snapshot.derived(_list_backup_findings)
        if (finding.check == "backups" and dataset.ref in {finding.object, *finding.related})
        or (finding.rule in _DATA_LOSS_RULES and finding.object in dataset.claims)
        or not plan_objects.isdisjoint((finding.object, *finding.needed_by))
        or (finding.check == "backups" and not plan_objects.isdisjoint(finding.related))
    ]


def _select_problems(dataset: Data, findings: Sequence[Finding]) -> list[Finding]:
    # If a failed run backed up this data completely, its failure concerns other data.
    unrelated = {
        run.object
        for backup, evidence in dataset.whole_copies
        for run in backup.runs
        if run.state == "failed" and run.object == evidence.run
    }
    return [finding for finding in findings if finding.level == "problem" and finding.object not in unrelated]


def _summarize_restore_tests(snapshot: Snapshot, ref: Ref) -> tuple[Restore | None, list[str]]:
    """Return the last restore test that passed, and a note for each one that has failed since."""
    tests = [test for test in snapshot.expectations.drills if str(ref) in test.data]
    # Ignore restore tests of an earlier PVC with the same name.
    passed = [test for test in tests if test.passed and test.passed >= get_creation_time(snapshot.get(ref))]
    last = max(passed, key=lambda test: test.passed, default=None)
    failures = [
        f"restore test {test.scenario} failed at {test.tried}"
        for test in tests
        if test.verdict == Verdict.FAIL.value and (last is None or test.tried >= last.passed)
    ]
    return Restore(last.passed, last.seconds, last.scenario) if last else None, failures


def _describe_inline_volume(ref: Ref, usage: inline_volumes.Usage) -> str:
    if not inline_volumes.is_host_path(ref):
        return "not a PVC; backups that the storage server makes are not visible here"
    return f"not a PVC; stored on {join_with_and(sorted(usage.nodes)) if usage.nodes else 'the node where its pod ran'}"


def _list_backup_findings(snapshot: Snapshot) -> list[Finding]:
    return select_findings(snapshot, "backups")


def _select_displayed_backups(dataset: Data) -> list[Backup]:
    """Return the backup plans, plus the best one-off backup of each tool."""
    one_off = [
        (backup, dataset.copies[backup.plan])
        for backup in dataset.backups
        if backup.is_one_run and backup.plan in dataset.copies
    ]
    best = {
        backup.tool: backup
        for backup, _ in sorted(one_off, key=lambda pair: (pair[1].is_whole, pair[1].ended))
    }
    return [*(backup for backup in dataset.backups if not backup.is_one_run), *best.values()]


def _summarize_backup(snapshot: Snapshot, dataset: Data, backup: Backup) -> Copy:
    evidence = dataset.copies.get(backup.plan)
    where, node = _classify_location(snapshot, dataset, stores.locate_store(snapshot, backup, evidence))
    is_unconfirmed = evidence and credentials.list_unread_secrets(snapshot, backup)
    return Copy(
        backup.tool,
        str(backup.plan),
        ", ".join(backup.schedules),
        None if is_unconfirmed else data.get_last_backup_time(snapshot, dataset, backup),
        backup.is_suspended,
        f"the {where}{node and f', {node}'}" if where.startswith("same") else "",
        where,
        evidence.part if evidence else "",
        tools.is_tried(backup.tool, backup.method),
    )


def _has_manual_first_run(snapshot: Snapshot, dataset: Data) -> bool:
    """Whether the first backup of a new schedule was triggered manually."""
    return any(
        plan.tool == one_off.tool
        and one_off.is_one_run
        and evidence.started >= get_creation_time(snapshot.get(plan.plan))
        for plan in dataset.plans
        if not (plan.runs or plan.last_success or plan.is_suspended)
        for one_off, evidence in dataset.whole_copies
        if not credentials.list_unread_secrets(snapshot, one_off)
    )


def _derive_state(
    snapshot: Snapshot, dataset: Data, summaries: Sequence[Copy], problems: Sequence[Finding]
) -> State:
    # Every instance of a database has all the data, so the data is lost only if all PVCs are lost.
    lost_pvcs = {finding.object for finding in problems if finding.rule in _DATA_LOSS_RULES}
    if dataset.claims and lost_pvcs.issuperset(dataset.claims):
        return "lost"
    if problems and summaries:
        return "failing"
    active = [summary for summary in summaries if summary.schedule and not summary.suspended]
    complete = [summary for summary in summaries if summary.last_success and not summary.part]
    has_unknown_result = any(summary.last_success is None for summary in active)
    states: dict[State, object] = {  # the first state that applies wins
        "backed up": _has_manual_first_run(snapshot, dataset)
        or any(summary in active for summary in complete),
        "unknown": dataset.guess
        or has_unknown_result
        or (dataset.doubt and not active)
        or (not complete and list_unread_secrets(snapshot, dataset)),
        "in part": any(summary.part for summary in active),  # only some files are backed up
        "not yet": active,
        "suspended": any(summary.suspended for summary in summaries),
        "only once": complete,  # a complete backup exists, but no schedule
        "holds copies": dataset.destination_of,
    }
    first: State | None = next((state for state, applies in states.items() if applies), None)
    return first or ("in part" if any(summary.part for summary in summaries) else "no backup")


def _list_notes(dataset: Data) -> Iterator[str]:
    if dataset.destination_of:
        yield f"this volume stores the backups of {join_with_and([*map(str, dataset.destination_of)])}"
    if any(backup.schedules for backup, _ in dataset.whole_copies):
        return
    yield from filter(None, (dataset.guess, dataset.doubt))
    if dataset.expired and not dataset.copies:
        yield f"its last backup expired at {dataset.expired}"
    for backup in dataset.plans:
        if backup.last_success and backup.plan not in dataset.copies and not dataset.expired:
            yield f"no run of {backup.plan} has backed it up"
    if dataset.objects_only and not dataset.plans:
        yield f"Velero's {dataset.objects_only[0].plan} contains the PVC object, but not its files"


def _find_single_storage_node(snapshot: Snapshot, pvcs: Sequence[Ref]) -> str:
    """Return the one node that has all these PVCs on its own disks; "" if there is none."""
    nodes = set[str]()
    for pvc in pvcs:
        volume = get_bound_pv(snapshot, pvc)
        spec = mapping_or_empty(snapshot.get(volume), "spec")
        if not spec.get("nodeAffinity") and "hostPath" not in spec:
            return ""
        nodes.update(node.name for node in find_volume_nodes(snapshot, volume))
    return nodes.pop() if len(nodes) == 1 else ""


def _classify_location(snapshot: Snapshot, dataset: Data, store: stores.Store) -> tuple[Where, str]:
    """Return the backup's location relative to its source, and the node name for "same node"."""
    if store.is_snapshot:
        return "same storage", ""
    if store.claims and set(store.claims) <= set(dataset.claims):
        return "same volume", ""
    usage = inline_volumes.find_all(snapshot).get(dataset.ref)
    if usage and len(usage.nodes) == 1:
        (node,) = usage.nodes
    else:
        node = _find_single_storage_node(snapshot, dataset.claims)
    if node and (store.is_on_node or node in _list_store_nodes(snapshot, store)):
        return "same node", node
    if store.is_in_cluster:
        return "this cluster", ""
    return "elsewhere" if store.is_elsewhere else "", ""


def _list_store_nodes(snapshot: Snapshot, store: stores.Store) -> list[str]:
    return [_find_single_storage_node(snapshot, store.claims), *(node.name for node in store.nodes)]


def _count_replicas(snapshot: Snapshot, dataset: Data) -> int | None:
    if dataset.ref.kind != PVC_KIND:
        counts = values_at(snapshot.get(dataset.ref), "spec.instances")
    elif volume := longhorn.map_pvcs_to_volumes(snapshot).get(dataset.ref):
        counts = values_at(snapshot.get(volume), "spec.numberOfReplicas")
    elif text_at(snapshot.get(get_bound_pv(snapshot, dataset.ref)), "spec.csi.driver").endswith(
        "rbd.csi.ceph.com"
    ):
        # A snapshot does not say in which pool a volume is, so all pools must agree.
        counts = [
            mapping_or_empty(pool, "spec", "replicated").get("size")
            for pool in snapshot.of("CephBlockPool").values()
        ]
    else:
        counts = [1] if _find_single_storage_node(snapshot, dataset.claims) else []
    if counts and isinstance(counts[0], int) and all(count == counts[0] for count in counts):
        return counts[0]
    return None
