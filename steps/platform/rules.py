"""The ways in which the scenarios about the platform's services and backups fail."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

SNAPSHOT_JOB_OVERDUE = Rule(
    "SnapshotJobOverdue",
    summary="The CronJob that takes snapshots is suspended, has not succeeded within the last day, or will not "
    "run within the next.",
    remediation="Look at its schedule and its last Jobs, and read their logs: `kubectl describe`",
)
SNAPSHOT_OUTDATED = Rule(
    "SnapshotOutdated",
    summary="The CronJob that takes snapshots succeeds, but its folder has no recent snapshot that is not "
    "empty.",
    remediation="Read its script and the log of its last Job: check where it writes the snapshot, and which files "
    "its retention deletes.",
)
SNAPSHOT_NOT_TAKEN = Rule(
    "SnapshotNotTaken",
    summary="A Job that takes a snapshot for a scenario does not succeed in time, or leaves no file.",
    remediation="Read the log and the Events of that Job, and check the volume into which it writes.",
)
SNAPSHOT_NOT_RESTORED = Rule(
    "SnapshotNotRestored",
    summary="A new server that restores a fresh snapshot does not start, or does not have the data of that "
    "moment.",
    remediation="Check of which server the CronJob takes its snapshots, and restore the newest one by hand.",
)
SECRET_NOT_WRITTEN = Rule(
    "SecretNotWritten",
    summary="Vault does not acknowledge a new version of a secret.",
    remediation="Read Vault's log, and check that it is unsealed and that the administrator's token may write into "
    "the engine.",
)
CACHE_STATE_DIFFERS = Rule(
    "CacheStateDiffers",
    summary="The registry cache does not answer, answers although it was stopped, or does not have the expected"
    " images.",
    remediation="Read the log of the cache, and compare the mirrors of the node with it.",
)
MIRRORS_DIFFER = Rule(
    "MirrorsDiffer",
    summary="A node has no mirror for a planned registry, or one that does not try the cache first and the "
    "upstream registry last.",
    remediation="Correct the registry mirrors in the node's configuration.",
)
NOT_STARTED_AFTER_POWER_CUT = Rule(
    "NotStartedAfterPowerCut",
    summary="After a power cut, a workload, a login or Flux does not return in time.",
    remediation="Read in the report what was still missing, and then the Events and the log of the one that the "
    "others depend on.",
)
VAULT_DEPENDENCY_MISSING = Rule(
    "VaultDependencyMissing",
    summary="An application with single sign-on takes nothing from Vault when it starts.",
    remediation="Check from where its workload gets its OpenID Connect client secret.",
)
DEPENDENCY_CYCLE = Rule(
    "DependencyCycle",
    summary="A workload needs a Secret at its start that exists only after it has started.",
    remediation="Give one object of the cycle a source that needs none of the others, such as a SealedSecret.",
)
CONTENT_DIFFERS = Rule(
    "ContentDiffers",
    summary="An application does not give back what a user has just stored or sent.",
    remediation="Repeat it by hand, and read the logs of the application and of its proxy.",
)
