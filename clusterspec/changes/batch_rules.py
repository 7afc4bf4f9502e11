"""Changed CronJobs: the result of running one on request."""

from clusterspec.findings.rule import Rule

CHANGED_CRON_JOB_FAILED = Rule(
    "ChangedCronJobFailed",
    summary="`verify --run-cronjobs` created a Job from a changed CronJob, and the Job failed.",
    remediation="Read the log of the Job.",
    failing="A backup CronJob now runs as a user that cannot open the database.",
    harmless="A backup CronJob has a new image, and its Job completes.",
)
