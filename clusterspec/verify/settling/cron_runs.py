"""Runs each changed CronJob once, for ``clusterspec verify --run-cronjobs``."""

from dataclasses import replace

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NeverObserved, Progress, Timeouts
from clusterspec.reports.record.causes import finding_to_cause
from clusterspec.reports.record.model import Scenario, Step, Verdict
from clusterspec.target.resources.cron_jobs import run_cron_job_once
from clusterspec.verify.changes.batch_rules import CHANGED_CRON_JOB_FAILED
from clusterspec.verify.settling import batch
from clusterspec.verify.verdicts.activation import Activation
from clusterspec.verify.verdicts.comparison import Comparison


def find_changed_cron_jobs(snapshot: Snapshot, comparison: Comparison) -> list[Ref]:
    """Return the active CronJobs that have not run since this change or an open earlier one."""
    activation = Activation(snapshot, comparison.now)
    return sorted(
        {
            workload
            for change in comparison.series.include(comparison.differences)
            for workload in batch.list_runnable(snapshot, activation, change)
            if not activation.find_completed_job(workload, change)
        }
    )


def run_cron_jobs(api: Api, cron_jobs: list[Ref], seconds: float, progress: Progress) -> list[Scenario]:
    """Run CronJobs one at a time, because they may share a volume or a lock. Each may take ``seconds``."""
    return [_run_cron_job(api, ref, Timeouts(within=seconds, every=1.0), progress) for ref in cron_jobs]


def _run_cron_job(api: Api, ref: Ref, timeouts: Timeouts, progress: Progress) -> Scenario:
    def make_record(verdict: Verdict, reason: str = "") -> Scenario:
        return Scenario(
            f"cronjob-runs[{ref.namespace}/{ref.name}]",
            "Changed CronJobs still work",
            f"{ref} completes a run",
            verdict,
            reason,
            chapter="platform",
            tags=("conformance",),
            steps=(Step("Then", f"a new Job of {ref} completes", verdict, error=reason),),
            subjects=(ref,),
            contacted=(ref,),
        )

    try:
        result = run_cron_job_once(api, ref.namespace, ref.name, timeouts, progress=progress)
    except (CannotObserve, NeverObserved) as error:
        return make_record(Verdict.UNKNOWN, str(error))
    if result is None or result.state == "Unfinished":
        return make_record(Verdict.UNKNOWN, str(result or f"{ref} no longer exists"))
    if result.state == "Complete":
        return make_record(Verdict.PASS)
    cause = replace(
        finding_to_cause(Finding.of(CHANGED_CRON_JOB_FAILED, ref, str(result))),
        remediation=f"Read the log of the Job: `{result.job.kubectl('logs', '--all-containers')}`",
    )
    return replace(make_record(Verdict.FAIL, str(result)), diagnosis=(cause,), causes=(cause.name,))
