"""Find Jobs that failed or cannot start, and CronJobs that have stopped starting Jobs."""

import re
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any

from clusterspec.check.health.admission.refusals import check_pod_admission
from clusterspec.check.health.fields import (
    PodIndex,
    get_containers,
    get_creation_time,
    quote_condition,
    quote_event,
    to_single_line,
)
from clusterspec.check.health.logs.lines import OMITTED_DATA_PATTERN
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.nodes import absent_pods
from clusterspec.check.health.operators.rules import SUSPENDED
from clusterspec.check.health.pods.containers import Container
from clusterspec.check.health.pods.memory_kills import OOM_KILLED
from clusterspec.check.health.snapshot import Log, Snapshot
from clusterspec.check.health.workloads import schedules
from clusterspec.check.health.workloads.availability import check_workload_pods
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import CONTAINER_LOGS, Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube import argocd, flux
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.pods import list_container_statuses

JOB_FAILED = Rule(
    "JobFailed",
    summary="A CronJob's last Job failed, or a standalone Job failed that is less than a day old or managed by GitOps.",
    remediation="Run the Job again and read its log.",
    failing="The last backup ended with `access denied`.",
    harmless="A Job that an operator made failed half a year ago.",
    check="jobs",
    grace=45,
)
SCHEDULE_MISSED = Rule(
    "ScheduleMissed",
    summary="A CronJob no longer starts its Jobs.",
    remediation="Check the CronJob's startingDeadlineSeconds and the health of kube-controller-manager.",
    failing="A daily CronJob last started five days ago.",
    harmless="An office-hours CronJob is idle because it is evening in its controller's time zone.",
    check="jobs",
    grace=3600,
    needs=("CronJob",),
)
JOBS_DO_NOT_END = Rule(
    "JobsDoNotEnd",
    summary="Several Jobs of a CronJob run ten times as long as the earlier ones.",
    remediation="Read the log of the oldest running Job, and set activeDeadlineSeconds.",
    failing="Two Jobs have run for hours, and the one before them took twenty seconds.",
    harmless="The previous Job also took hours.",
    check="jobs",
    level="warning",
    grace=3600,
    needs=("CronJob", "Job"),
)
BACKUP_INCOMPLETE = Rule(
    "BackupIncomplete",
    summary="A backup succeeded, and its log says that it left out data.",
    remediation="Check the backup's configured sources, and list the contents of the last backup.",
    failing="A backup logs that it skipped a source that does not exist.",
    harmless="A cleanup Job, not a backup, logs that it skipped a missing path.",
    check="jobs",
    level="warning",
    needs=("CronJob", "Pod", CONTAINER_LOGS),
)

_HISTORY_SECONDS = 86400
"""The failure of a one-off Job is no longer reported after this time."""
_HUNG_FACTOR = 10
"""A Job counts as hung after this multiple of the longest previous run time."""
_RUN_TIME_TOLERANCE_FACTOR = 2
"""Missed starts are not reported until a Job has run for this multiple of the longest previous run."""
_MISSED_STARTS = 2
"""Missed starts needed for a finding. A single start may coincide with a cluster restart."""
_PREVENTED_STARTS = 5
"""After a hung Job has prevented this many starts, no grace period applies."""
# pg-backup, restic/restic:0.17
_BACKUP = re.compile(r"back[- ]?up|dump|snapshot|restic|borg|kopia")
# migrate-x7k2p, migrate-20260301, migrate-v1.4
_GENERATED_SUFFIX = re.compile(r"-(?:[b-df-hj-np-tv-xz]{5}|[a-z]*\d[\w.]*)$")
_GITOPS_METADATA_KEYS = frozenset({flux.OWNER_NAME_LABEL, flux.RELEASE_NAME_LABEL, *argocd.TRACKING_KEYS})
_HOOK_METADATA_KEYS = frozenset({"helm.sh/hook", "argocd.argoproj.io/hook"})


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the findings of CronJobs and standalone Jobs."""
    for ref, cron_job in snapshot.of("CronJob").items():
        if get_mapping(cron_job, "spec").get("suspend"):
            yield Finding.of(SUSPENDED, ref, "it starts no Jobs", check="other", latent=True)
        elif not absent_pods.is_offline_with_nodes(snapshot, ref):
            yield from _check_cron_job(snapshot, ref, cron_job)
    for ref, job in snapshot.of("Job").items():
        if snapshot.derived(PodIndex).top(ref).kind != "CronJob" and not get_mapping(job, "spec").get(
            "suspend"
        ):
            yield from _check_unfinished_jobs(snapshot, ref, [ref])
            if _get_final_condition(job).get("type") == "Failed" and _is_failure_current(snapshot, ref, job):
                yield from _report_failed_job(snapshot, ref, ref)
    yield from _check_backup_logs(snapshot)


def _check_cron_job(snapshot: Snapshot, ref: Ref, cron_job: JsonObject) -> Iterator[Finding]:
    jobs = _list_owned_by_age(snapshot, ref, "Job")
    findings = [*_check_unfinished_jobs(snapshot, ref, jobs), *_check_last_run(snapshot, ref, cron_job, jobs)]
    yield from findings
    if all(finding.young for finding in findings):  # no failure explains missing or hanging runs
        yield from [*_check_schedule(snapshot, ref, cron_job, jobs)] or _check_hung_jobs(snapshot, ref, jobs)


def _list_owned_by_age(snapshot: Snapshot, owner: Ref, kind: str) -> list[Ref]:
    owned = (ref for ref in snapshot.derived(PodIndex).owned.get(owner, ()) if ref.kind == kind)
    return sorted(owned, key=lambda ref: (get_creation_time(snapshot.get(ref)), ref))


def _check_backup_logs(snapshot: Snapshot) -> Iterator[Finding]:
    for log in snapshot.logs:
        ref = snapshot.derived(PodIndex).top(log.pod)
        done = get_mapping(snapshot.get(log.pod), "status").get("phase") == "Succeeded"
        if (
            done
            and ref.kind == "CronJob"
            and OMITTED_DATA_PATTERN.search(log.text)
            and _is_backup(snapshot, ref, log)
        ):
            yield Finding.of(
                BACKUP_INCOMPLETE,
                ref,
                f"its last Job succeeded, but left out data: {to_single_line(log.text)}",
                quote_log(log.pod, log.container, to_single_line(log.text)),
                latent=True,
            )


def _is_backup(snapshot: Snapshot, ref: Ref, log: Log) -> bool:
    """Whether a Job is a backup. For other Jobs it is normal to have nothing to do."""
    programs = (
        f"{container.get('image')} {container.get('command')}"
        for container in get_containers(snapshot.get(log.pod))
        if container["name"] == log.container
    )
    return has_backup_name(ref.name, log.container, log.text.lower(), *programs)


def has_backup_name(*names: str) -> bool:
    """Whether any of these names, images or commands suggests a backup."""
    return any(map(_BACKUP.search, names))


def _get_final_condition(job: JsonObject) -> JsonObject:
    """Return a finished Job's Failed or Complete condition; empty if it has not finished."""
    final_conditions = (get_condition(job, name) for name in ("Failed", "Complete"))
    return next(
        (job_condition for job_condition in final_conditions if job_condition.get("status") == "True"),
        dict[str, Any](),
    )


def _is_failure_current(snapshot: Snapshot, ref: Ref, job: JsonObject) -> bool:
    """Whether a failed Job should still be reported.

    The failure expires when a later Job with the same base name succeeds, or after a day unless GitOps manages the
    Job.
    """
    stem = _GENERATED_SUFFIX.sub("", ref.name)
    if any(
        f"{other.name}-".startswith(f"{stem}-")
        and get_creation_time(later) > get_creation_time(job)
        and _get_final_condition(later).get("type") == "Complete"
        for other, later in snapshot.of("Job", ref.namespace).items()
    ):
        return False
    metadata_keys = {*labels_of(job), *get_mapping(job, "metadata", "annotations")}
    # An operator may copy the labels of its own resource to the Jobs that it creates.
    from_git = (
        metadata_keys & _GITOPS_METADATA_KEYS
        and not metadata_keys & _HOOK_METADATA_KEYS
        and not get_list(job, "metadata", "ownerReferences")
    )
    failed_at = _get_final_condition(job).get("lastTransitionTime") or get_creation_time(job)
    return bool(from_git) or snapshot.age(failed_at) < _HISTORY_SECONDS


def _check_unfinished_jobs(snapshot: Snapshot, ref: Ref, jobs: Sequence[Ref]) -> Iterator[Finding]:
    findings = [*check_workload_pods(snapshot, ref)]
    findings += (
        finding
        for job in jobs
        if not _get_final_condition(snapshot.get(job))
        for finding in check_pod_admission(snapshot, job)
    )
    return (replace(finding, check="jobs") if finding.object == ref else finding for finding in findings)


def _check_last_run(
    snapshot: Snapshot, ref: Ref, cron_job: JsonObject, jobs: Sequence[Ref]
) -> Iterator[Finding]:
    status = get_mapping(cron_job, "status")
    last_success, last_start = status.get("lastSuccessfulTime") or "", status.get("lastScheduleTime") or ""
    finished_jobs = [job for job in jobs if _get_final_condition(snapshot.get(job))]
    if finished_jobs:
        last_job = snapshot.get(finished_jobs[-1])
        if _get_final_condition(last_job)["type"] == "Failed" and last_success <= get_creation_time(last_job):
            yield from _report_failed_job(snapshot, ref, finished_jobs[-1])
            return
    ended_without_success = last_success < last_start and not status.get("active")
    if ended_without_success and all(get_creation_time(snapshot.get(job)) < last_start for job in jobs):
        # The Job itself has been removed, or the snapshot has none.
        options = ("-n", ref.namespace, f"--from=cronjob/{ref.name}")
        command = shlex.join(("kubectl", "create", "job", f"{ref.name[:50]}-by-hand", *options))
        yield Finding.of(
            JOB_FAILED,
            ref,
            f"its Job scheduled at {last_start} did not succeed; the last success was {last_success or 'never'}",
            remediation=f"Start a Job manually and read its log: `{command}`",
            young=snapshot.age(last_start) < JOB_FAILED.grace,
            since=last_start,
        )


def _report_failed_job(snapshot: Snapshot, ref: Ref, job: Ref) -> Iterator[Finding]:
    failure, since = _get_final_condition(snapshot.get(job)), get_creation_time(snapshot.get(job))
    headline = f"{job} failed: {failure.get('reason')}"
    failed = [
        container
        for pod in _list_owned_by_age(snapshot, job, "Pod")[-1:]
        for status in list_container_statuses(snapshot.get(pod))
        if (container := Container(snapshot, ref, pod, status, 0)).ended.get("exitCode")
    ]
    if not failed:
        message = "; ".join(filter(None, (headline, to_single_line(failure.get("message")))))
        advice = f"No failed container is left to inspect. Read the Job's Events: `{job.kubectl('describe')}`"
        yield Finding.of(
            JOB_FAILED,
            ref,
            message,
            quote_condition(job, failure),
            remediation=advice,
            related=(job,),
            since=since,
        )
        return
    # Prefer a regular container: the kubelet kills sidecars once the other containers have exited.
    crash, *related_findings = min(failed, key=lambda container: container.is_sidecar).crash()
    yield Finding.of(
        OOM_KILLED if crash.rule is OOM_KILLED else JOB_FAILED,
        ref,
        f"{headline}; {crash.message}",
        quote_condition(job, failure),
        *crash.evidence,
        remediation=crash.remediation,
        check="jobs",
        related=(job, *crash.related),
        because=crash.because,
        since=since,
    )
    yield from related_findings


def _check_hung_jobs(snapshot: Snapshot, ref: Ref, jobs: Sequence[Ref]) -> Iterator[Finding]:
    """Report several Jobs that run far longer than earlier ones. A single long Job is not suspicious."""
    statuses = {job: get_mapping(snapshot.get(job), "status") for job in jobs}
    start_times = {job: status["startTime"] for job, status in statuses.items() if status.get("startTime")}
    completed = [job for job in start_times if statuses[job].get("completionTime")]
    active = [
        job
        for job in start_times
        if statuses[job].get("active") and not _get_final_condition(snapshot.get(job))
    ]
    if not completed or len(active) <= 1:
        return
    oldest = min(active, key=start_times.__getitem__)
    since, usual_seconds = start_times[oldest], _longest_run_seconds(snapshot, jobs)
    overdue = snapshot.age(since) > max(JOBS_DO_NOT_END.grace, _HUNG_FACTOR * usual_seconds)
    if overdue and all(start_times[job] < since for job in completed):
        yield Finding.of(
            JOBS_DO_NOT_END,
            ref,
            (
                f"{len(active)} of its Jobs have not finished, {oldest} since {since}; earlier ones took "
                f"{usual_seconds:.0f} s"
            ),
            remediation=_advise_reading_log(oldest),
            related=(oldest,),
            since=since,
        )


def _advise_reading_log(job: Ref) -> str:
    return f"`{job.kubectl('logs')}`"


def _longest_run_seconds(snapshot: Snapshot, jobs: Sequence[Ref]) -> float:
    """Return the run time in seconds of the longest completed Job; 0 if none has completed."""
    statuses = (get_mapping(snapshot.get(job), "status") for job in jobs)
    return max(
        (
            snapshot.age(status["startTime"]) - snapshot.age(status["completionTime"])
            for status in statuses
            if status.get("completionTime") and status.get("startTime")
        ),
        default=0,
    )


def _find_first_missed_start(
    snapshot: Snapshot, cron_job: JsonObject, starts: int, late_seconds: float = 0
) -> datetime | None:
    spec, last = get_mapping(cron_job, "spec"), get_mapping(cron_job, "status").get("lastScheduleTime")
    return schedules.find_missed_start(
        snapshot,
        spec.get("schedule"),
        last or get_creation_time(cron_job),
        spec.get("timeZone") or "",
        starts=starts,
        late_seconds=late_seconds,
        last_was_due=bool(last),
    )


def is_overrun(snapshot: Snapshot, ref: Ref) -> bool:
    """Whether a CronJob's next start is overdue in every time zone that its controller might use."""
    return _find_first_missed_start(snapshot, snapshot.get(ref), 1) is not None


def _check_schedule(
    snapshot: Snapshot, ref: Ref, cron_job: JsonObject, jobs: Sequence[Ref]
) -> Iterator[Finding]:
    """Report missed starts. A running Job may prevent them, but only for a multiple of the usual run time."""
    status, usual_seconds = get_mapping(cron_job, "status"), _longest_run_seconds(snapshot, jobs)
    active = [Ref("Job", ref.namespace, job.get("name", "")) for job in get_list(status, "active")]
    running_seconds = snapshot.age(status.get("lastScheduleTime"))
    if active and running_seconds < _RUN_TIME_TOLERANCE_FACTOR * usual_seconds:
        return
    # If successful Jobs were already deleted, their run time is unknown, so this Job may not be hung.
    may_be_hung = usual_seconds or not status.get("lastSuccessfulTime")
    first_missed_start = _find_first_missed_start(snapshot, cron_job, _MISSED_STARTS, SCHEDULE_MISSED.grace)
    if not first_missed_start and active and may_be_hung and running_seconds > _HUNG_FACTOR * usual_seconds:
        first_missed_start = _find_first_missed_start(snapshot, cron_job, _PREVENTED_STARTS)
    if not first_missed_start:
        return
    since = first_missed_start.strftime("%Y-%m-%dT%H:%M:%SZ")
    events = [quote_event(ref, event) for event in snapshot.events(ref)[:1]]
    detail = f"; {active[0]} still runs" if active else "".join(f"; {event.text}" for event in events)
    yield Finding.of(
        SCHEDULE_MISSED,
        ref,
        f"it missed the run due at {since} and has started no Job since{detail}",
        *events,
        remediation=_advise_reading_log(active[0]) if active else f"`{ref.kubectl('describe')}`",
        related=active,
        since=since,
    )
