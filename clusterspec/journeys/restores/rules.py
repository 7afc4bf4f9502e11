"""Rules for restore test failures."""

from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.text import take_start

REPOSITORY_PASSWORD_WRONG = Rule(
    "RepositoryPasswordWrong",
    summary="The configured password does not unlock the backup repository.",
    remediation="Restore the password that the repository was created with.",
    failing="The Secret was regenerated.",
    harmless="The repository cannot be reached at all.",
)
REPOSITORY_MISSING = Rule(
    "RepositoryMissing",
    summary="No repository exists at the backup's configured address.",
    remediation="Check the repository address against the contents of the backup storage.",
    failing="The bucket was emptied.",
    harmless="The repository exists but has no snapshots.",
)
REPOSITORY_UNREADABLE = Rule(
    "RepositoryUnreadable",
    summary="The backup storage cannot be listed from the restore test's namespace.",
    remediation="",
    failing="The storage only accepts connections from certain namespaces.",
    harmless="The storage is reachable, but the repository password is wrong.",
)
NOT_BACKED_UP = Rule(
    "NotBackedUp",
    summary="The PVC or database in a restore test has no backup.",
    remediation="",
    failing="The PVC's backup was removed.",
    harmless="A backup is configured but has never succeeded.",
)
BACKUP_MISSING = Rule(
    "BackupMissing",
    summary="The backup storage contains no snapshot or dump for this backup.",
    remediation="Run the backup, and read its log.",
    failing="The newest backup run completed but skipped the PVC.",
    harmless="The newest snapshot is a month old.",
)
BACKUP_EMPTY = Rule(
    "BackupEmpty",
    summary="The newest backup contains no files, or only empty files.",
    remediation="Check that the backup reads the directory that the application writes to.",
    failing="The backup reads the wrong directory.",
    harmless="Some files in the backup are empty.",
)
BACKUP_DAMAGED = Rule(
    "BackupDamaged",
    summary="The newest snapshot cannot be read completely.",
    remediation="Find out how much is damaged: `restic check --read-data`",
    failing="A pack file is missing from the repository.",
    harmless="The snapshot is readable but cannot be written to the new volume.",
)
BACKUP_TOO_OLD = Rule(
    "BackupTooOld",
    summary="The newest backup in the backup storage is older than the scenario allows.",
    remediation="",
    failing="The Job succeeds every night but writes to another location.",
    harmless="The repository has old snapshots as well as one from last night.",
)
DUMP_TRUNCATED = Rule(
    "DumpTruncated",
    summary="A database dump is truncated.",
    remediation="Make the backup fail when its dump fails, as `set -o pipefail` does.",
    failing="`pg_dump` failed, but `gzip` exited with status 0.",
    harmless="The dump is small but has its end marker.",
)
DUMP_NOT_LOADED = Rule(
    "DumpNotLoaded",
    summary="A database dump cannot be loaded into a new server.",
    remediation="",
    failing="The dump needs an extension that the image lacks.",
    harmless="The dump refers to a role that exists only on the production database server.",
)
NO_ROOM_FOR_RESTORE = Rule(
    "NoRoomForRestore",
    summary="There is not enough free space for the restore, or it was stopped because a disk was nearly full.",
    remediation="Free up disk space, or set drills.storage_class in the inventory to another StorageClass.",
    failing="The backup is 40 GiB, but the node has only 30 GiB free.",
    harmless="The PVC is 100 GiB, but its backup is only 2 GiB.",
)
RESTORE_FAILED = Rule(
    "RestoreFailed",
    summary="A backup is readable, but restoring it failed.",
    remediation="",
    failing="The custom restore command exits with an error.",
    harmless="The command prints a warning and exits with status 0.",
)
NOT_STARTING_ON_COPY = Rule(
    "NotStartingOnCopy",
    summary="The application does not start on the restored data.",
    remediation="",
    failing="The container exits because a file is missing.",
    harmless="The application starts after database crash recovery.",
)
RESTORED_DATA_WRONG = Rule(
    "RestoredDataWrong",
    summary="The restored data does not have the content that the scenario expects.",
    remediation="",
    failing="A restored table has no rows.",
    harmless="Data written after the backup is missing from the restore.",
)


_LAST_LINES, _LONGEST_LINE = 8, 300


def build_finding(
    about: Ref, rule: Rule, message: str, output: str = "", *, remediation: str | None = None
) -> Finding:
    """Build a finding for the object `about`, with the last lines of `output` as evidence.

    `remediation`, if given, replaces the rule's advice.
    """
    lines = [take_start(line.strip(), _LONGEST_LINE) for line in output.splitlines() if line.strip()]
    evidence = ("\n".join(lines[-_LAST_LINES:]),) if lines else ()
    return Finding.of(rule, about, message, *evidence, remediation=remediation)


def build_failure(
    about: Ref, rule: Rule, message: str, output: str = "", *, remediation: str | None = None
) -> Found:
    """Build the exception for a finding that aborts the restore test."""
    return Found([build_finding(about, rule, message, output, remediation=remediation)])
