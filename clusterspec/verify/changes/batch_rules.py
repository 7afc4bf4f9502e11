"""The rule for a changed CronJob that fails when it is run on request."""

from clusterspec.core.findings.rule import Rule

CHANGED_CRON_JOB_FAILED = Rule(
    "ChangedCronJobFailed",
    summary="`verify --run-cronjobs` created a Job from a changed CronJob, and the Job failed.",
    remediation="Read the log of the Job.",
    failing="A backup CronJob now runs as a user that cannot open the database.",
    harmless="A backup CronJob has a new image, and its Job completes.",
)
