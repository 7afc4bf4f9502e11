"""Finds scheduled objects, such as backups, whose last run or last success is too old."""

import re
from dataclasses import dataclass

from clusterspec.check.health.fields import PodIndex, get_creation_time, is_alive
from clusterspec.check.health.operators import descriptions, reconciliation
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads import schedules
from clusterspec.core.durations import extract_timedelta
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.status import parse_timestamp

OVERDUE = Rule(
    "Overdue",
    summary="A scheduled object has missed two runs since it last ran or succeeded.",
    remediation="Find out what is blocking the scheduled run.",
    failing="An hourly VolSync ReplicationSource last synced five days ago.",
    harmless="An hourly ReplicationSource last synced ninety minutes ago, and the next sync is under way.",
    check="conditions",
    grace=3600,
)

_SCHEDULE_PATHS = ("spec.schedule", "spec.schedules", "spec.schedule.cron", "spec.cron", "spec.cronSchedule")
_ZONE_PATHS = ("spec.timeZone", "spec.timezone")
_OFF_PATHS = ("spec.disabled", "spec.schedule.suspend")
# lastSuccessfulTime, lastSuccessfulBackup
_LAST_SUCCESS = re.compile(r"last\w*Succe\w*")
# lastScheduleTime, lastExecutionTime, Velero's lastBackup and lastSkipped
_LAST_RUN = re.compile(r"last(?:Scheduled?|Backup|Snapshot|Run|Execution|Skipped)(?:Time|Timestamp|Ts|At)?")
_MISSED_STARTS = 2
"""One missed run is tolerated, since a reboot or a long previous run can cause it."""
FIRST_RUN_SECONDS = 7 * 86400
"""How long a first run, such as a full backup over a slow uplink, may take."""


@dataclass(frozen=True, slots=True)
class Timetable:
    """When something should run, and when it last did.

    Attributes:
        schedules: cron expressions.
        last: the time of the last run; "" if there has been none.
        of_success: `last` is the time of a success, not just of a start.
        not_before: missed runs are counted only from this time, because the schedule may have been different
            earlier.
        late_seconds: the allowed delay in addition to the rule's grace period.
        has_active_run: a separate run object, such as a Backup, is in progress.

    """

    schedules: list[str]
    last: str
    of_success: bool
    not_before: str = ""
    late_seconds: float = 0
    has_active_run: bool = False


def schedules_of(item: JsonObject) -> list[str]:
    """Return an object's cron expressions from the commonly used fields."""
    return _read_strings(item, *_SCHEDULE_PATHS)


def declared_schedules(snapshot: Snapshot, item: JsonObject) -> list[str]:
    """Return an object's cron expressions, using the field path in ``operators.toml`` if there is one."""
    paths = [entry.schedule for entry in descriptions.find_matching_entries(snapshot, item) if entry.schedule]
    return _read_strings(item, paths[0]) if paths else schedules_of(item)


def last_duration_seconds(item: JsonObject) -> float:
    """Return how long the last run of an object took; 0 if it does not say."""
    return max(
        (extract_timedelta(time).total_seconds() for time in _read_strings(item, "status.last*Duration")),
        default=0,
    )


def _read_strings(item: JsonObject, *paths: str) -> list[str]:
    values = (value for path in paths for value in descriptions.values_at(item, path))
    return [value for value in values if isinstance(value, str) and value]


def _read_timetable(snapshot: Snapshot, item: JsonObject) -> Timetable | None:
    for entry in descriptions.find_matching_entries(snapshot, item):
        if entry.schedule:
            last = max(_read_strings(item, entry.last_success), default="")
            return Timetable(_read_strings(item, entry.schedule), last, of_success=True)
    status = mapping_or_empty(item, "status")
    for pattern in (_LAST_SUCCESS, _LAST_RUN):
        if times := [
            str(time) for key, time in status.items() if pattern.fullmatch(key) and parse_timestamp(time)
        ]:
            return Timetable(schedules_of(item), max(times), of_success=pattern is _LAST_SUCCESS)
    return None


def check_missed_runs(snapshot: Snapshot, ref: Ref) -> Finding | None:
    """Return a finding if an object has missed two scheduled runs."""
    item = snapshot.get(ref)
    timetable = _read_timetable(snapshot, item) if mapping_or_empty(item, "status") else None
    if timetable is None or any(True in descriptions.values_at(item, path) for path in _OFF_PATHS):
        return None
    return check_timetable(snapshot, ref, timetable)


def check_timetable(snapshot: Snapshot, ref: Ref, timetable: Timetable) -> Finding | None:
    """Return a finding if two runs of the timetable were missed. The times may come from other objects."""
    item = snapshot.get(ref)
    # Count from the last edit too: the object may have been resumed or rescheduled since its last run.
    start = max(
        timetable.last or get_creation_time(item),
        reconciliation.get_spec_write_time(item),
        timetable.not_before,
    )
    late_seconds = max(OVERDUE.grace, 2 * last_duration_seconds(item)) + timetable.late_seconds
    zone = next(iter(_read_strings(item, *_ZONE_PATHS)), "")
    for schedule in timetable.schedules:
        due = schedules.find_missed_start(
            snapshot, schedule, start, zone, starts=_MISSED_STARTS, late_seconds=late_seconds
        )
        if not (due or timetable.last):
            # A monthly schedule that has never worked does not get a second month.
            due = schedules.find_missed_start(snapshot, schedule, start, zone, late_seconds=FIRST_RUN_SECONDS)
        if due:
            return _report_overdue(snapshot, ref, timetable, schedule, due.strftime("%Y-%m-%dT%H:%M:%SZ"))
    return None


def may_have_worker(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether an object owns a running pod or an active Job, or the snapshot cannot show that it has none."""
    index = snapshot.derived(PodIndex)
    if pods := [pod for _, pod in index.alive(ref)]:
        return any(mapping_or_empty(pod, "status").get("phase") == "Running" for pod in pods)
    jobs = (snapshot.get(child) for child in index.owned.get(ref, ()) if child.kind == "Job")
    if any(mapping_or_empty(job, "status").get("active") for job in jobs):
        return True
    return not snapshot.knows("Job", ref.namespace) and _may_have_job_pod(snapshot, ref.namespace)


def _may_have_job_pod(snapshot: Snapshot, namespace: str) -> bool:
    """Whether any Job may be running in a namespace. Pods show this even in a file that lists no Jobs."""
    return not snapshot.knows("Pod", namespace) or any(
        owner.get("kind") == "Job"
        for ref, pod in snapshot.of("Pod").items()
        if ref.namespace == namespace and is_alive(pod)
        for owner in filter_mappings(mapping_or_empty(pod, "metadata").get("ownerReferences"))
    )


def _report_overdue(snapshot: Snapshot, ref: Ref, timetable: Timetable, schedule: str, due: str) -> Finding:
    item = snapshot.get(ref)
    verb = "succeeded" if timetable.of_success else "run"
    history = f"not {verb} since {timetable.last}" if timetable.last else f"never {verb}"
    message = f'it has {history}, although its schedule is "{schedule}"'
    remediation = f"`{ref.kubectl('describe')}`"
    override_paths = (entry.overridden_by for entry in descriptions.find_matching_entries(snapshot, item))
    if override := next((path for path in override_paths if any(descriptions.values_at(item, path))), ""):
        message += f"; {override} is set, which disables the schedule"
        remediation = f"Remove {override} to resume the schedule."
    is_first_run_active = (
        not timetable.last
        and snapshot.age(due) < FIRST_RUN_SECONDS
        and (timetable.has_active_run or may_have_worker(snapshot, ref))
    )
    return Finding.of(
        OVERDUE,
        ref,
        message,
        Evidence(f"status of {ref}", f"it has {history}"),
        remediation=remediation,
        level="warning" if is_first_run_active else "problem",
        because=(
            *snapshot.derived(PodIndex).owned.get(ref, ()),
            *reconciliation.controllers_of(snapshot, ref),
        ),
        latent=True,
        since=due,
    )
