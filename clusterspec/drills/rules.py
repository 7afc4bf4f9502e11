"""The ways in which a drill fails."""

from __future__ import annotations

from clusterspec.findings.finding import Finding, Found
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule

REPOSITORY_PASSWORD_WRONG = Rule(
    "RepositoryPasswordWrong",
    summary="The password of a backup does not open its repository.",
    remediation="Put back the password with which the repository was created.",
    failing="The Secret was generated anew.",
    harmless="The repository cannot be reached at all.",
)
REPOSITORY_MISSING = Rule(
    "RepositoryMissing",
    summary="There is no repository at the address of a backup.",
    remediation="Compare the repository's address with what its store has.",
    failing="The bucket was emptied.",
    harmless="The repository exists, and has no snapshot.",
)
REPOSITORY_UNREADABLE = Rule(
    "RepositoryUnreadable",
    summary="The store of a backup cannot be listed from the drill's namespace.",
    remediation="",
    failing="The store admits only certain namespaces.",
    harmless="The store answers, and refuses the repository's password.",
)
NOT_BACKED_UP = Rule(
    "NotBackedUp",
    summary="Nothing backs up the claim or database that a drill is to restore.",
    remediation="",
    failing="The claim's backup was removed.",
    harmless="A backup exists, and has never succeeded.",
)
BACKUP_MISSING = Rule(
    "BackupMissing",
    summary="The store has no snapshot or dump of a backup.",
    remediation="Run the backup, and read its log.",
    failing="The newest run has completed, and has left out the claim.",
    harmless="The newest snapshot is a month old.",
)
BACKUP_EMPTY = Rule(
    "BackupEmpty",
    summary="The newest backup has no file with content.",
    remediation="Compare the folder that the backup reads with the one that the application writes.",
    failing="The backup reads a folder beside the data.",
    harmless="Some of its files are empty.",
)
BACKUP_DAMAGED = Rule(
    "BackupDamaged",
    summary="The newest snapshot cannot be read to its end.",
    remediation="Find out how much is damaged: `restic check --read-data`",
    failing="A pack of the repository is lost.",
    harmless="The snapshot can be read, and the new volume refuses it.",
)
BACKUP_TOO_OLD = Rule(
    "BackupTooOld",
    summary="The newest backup in the store is older than the scenario allows.",
    remediation="",
    failing="The job succeeds every night, and writes elsewhere.",
    harmless="Old snapshots are kept beside last night's.",
)
DUMP_TRUNCATED = Rule(
    "DumpTruncated",
    summary="The dump of a database is cut short.",
    remediation="Make the backup fail when its dump fails, as `set -o pipefail` does.",
    failing="`pg_dump` failed, and `gzip` ended well.",
    harmless="The dump is small, and has its last line.",
)
DUMP_NOT_LOADED = Rule(
    "DumpNotLoaded",
    summary="A new server does not accept the dump of a database.",
    remediation="",
    failing="The dump needs an extension that the image lacks.",
    harmless="The dump names a role that only the source has.",
)
NO_ROOM_FOR_RESTORE = Rule(
    "NoRoomForRestore",
    summary="The copy does not fit into its StorageClass, or was stopped near a disk's reserve.",
    remediation="Make room, or name another class as drills.storage_class in the inventory.",
    failing="The backup has 40 GiB, and the node has 30 free.",
    harmless="The claim has 100 GiB, and its backup 2.",
)
RESTORE_FAILED = Rule(
    "RestoreFailed",
    summary="A backup can be read, and was not restored.",
    remediation="",
    failing="The owner's command for the restore ends with an error.",
    harmless="The command warns, and ends with 0.",
)
NOT_STARTING_ON_COPY = Rule(
    "NotStartingOnCopy",
    summary="The application does not start on the restored data.",
    remediation="",
    failing="Its container ends, since a file is missing.",
    harmless="It starts after a recovery of its database.",
)
RESTORED_DATA_WRONG = Rule(
    "RestoredDataWrong",
    summary="The restored copy does not give the answer that the scenario expects.",
    remediation="",
    failing="A table has no rows in the copy.",
    harmless="The copy lacks what was written after the backup.",
)


_LAST_LINES, _LONGEST_LINE = 8, 300


def finding(
    about: Ref, rule: Rule, message: str, output: str = "", *, remediation: str | None = None
) -> Finding:
    """Return a finding. output: of a program, whose last lines are the evidence. remediation: if not the rule's."""
    lines = [line.strip()[:_LONGEST_LINE] for line in output.splitlines() if line.strip()]
    evidence = ("\n".join(lines[-_LAST_LINES:]),) if lines else ()
    return Finding.of(rule, about, message, *evidence, remediation=remediation)


def failed(
    about: Ref, rule: Rule, message: str, output: str = "", *, remediation: str | None = None
) -> Found:
    """Return the exception for a finding after which a drill cannot go on."""
    return Found([finding(about, rule, message, output, remediation=remediation)])
