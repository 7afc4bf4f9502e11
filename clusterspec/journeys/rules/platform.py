"""The services that the platform itself is built from."""

from clusterspec.core.findings.rule import Rule

SNAPSHOT_JOB_OVERDUE = Rule(
    "SnapshotJobOverdue",
    summary="The snapshot CronJob is suspended, has not succeeded in the last day, or is not scheduled to run "
    "in the next day.",
    remediation="Check the CronJob's schedule and latest Jobs, and read their logs: `kubectl describe`",
)
SNAPSHOT_OUTDATED = Rule(
    "SnapshotOutdated",
    summary="The snapshot CronJob succeeds, but the backup folder contains no recent, non-empty snapshot.",
    remediation="Read the CronJob's script and the log of its last Job: check where it writes the snapshot, and "
    "which files "
    "its retention deletes.",
)
SNAPSHOT_NOT_TAKEN = Rule(
    "SnapshotNotTaken",
    summary="A Job that takes a snapshot for a scenario does not succeed in time, or leaves no file.",
    remediation="Read the log and the Events of the snapshot Job, and check the volume into which it writes.",
)
SNAPSHOT_NOT_RESTORED = Rule(
    "SnapshotNotRestored",
    summary="A new server restored from a fresh snapshot does not start, or lacks the data that existed when "
    "the snapshot was taken.",
    remediation="Check which server the CronJob backs up, and restore the newest snapshot manually.",
)
SECRET_NOT_WRITTEN = Rule(
    "SecretNotWritten",
    summary="Writing a new version of a secret to Vault fails.",
    remediation="Read Vault's log, and check that it is unsealed and that the administrator's token may write into "
    "the engine.",
)
CACHE_STATE_DIFFERS = Rule(
    "CacheStateDiffers",
    summary="The registry cache is unreachable, still responds after being stopped, or lacks the expected images.",
    remediation="Read the registry cache's log, and check that the node's mirrors point to the cache.",
)
MIRRORS_DIFFER = Rule(
    "MirrorsDiffer",
    summary="A node has no mirror for a registry in `registry.mirrored`, or the mirror does not try the cache "
    "first and the upstream registry last.",
    remediation="Correct the registry mirrors in the node's configuration.",
)
NOT_STARTED_AFTER_POWER_CUT = Rule(
    "NotStartedAfterPowerCut",
    summary="After a power cut, a workload, a login or Flux does not recover in time.",
    remediation="Find the components that did not recover in the report. Read the Events and the log of the one "
    "that the others depend on.",
)
VAULT_DEPENDENCY_MISSING = Rule(
    "VaultDependencyMissing",
    summary="An SSO application reads no secret from Vault at startup.",
    remediation="Check where the application's workload gets its OIDC client secret.",
)
DEPENDENCY_CYCLE = Rule(
    "DependencyCycle",
    summary="A workload has a circular dependency: it needs a Secret to start, but the Secret is created only "
    "after the workload has started.",
    remediation="Break the cycle by providing one of its Secrets from an independent source, such as a SealedSecret.",
)
CONTENT_DIFFERS = Rule(
    "ContentDiffers",
    summary="An application does not return the data that a user has just stored or sent.",
    remediation="Repeat the operation manually, and read the logs of the application and of its proxy.",
)
