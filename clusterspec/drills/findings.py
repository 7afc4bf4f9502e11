"""The ways in which a drill fails."""

from __future__ import annotations

from collections.abc import Mapping

from clusterspec.findings.finding import Finding, Found
from clusterspec.findings.ref import Ref

PASSWORD_WRONG = "RepositoryPasswordWrong"  # noqa: S105 - a reason
REPOSITORY_MISSING = "RepositoryMissing"
REPOSITORY_UNREADABLE = "RepositoryUnreadable"
NO_BACKUP = "NotBackedUp"
BACKUP_MISSING = "BackupMissing"
BACKUP_EMPTY = "BackupEmpty"
BACKUP_DAMAGED = "BackupDamaged"
BACKUP_TOO_OLD = "BackupTooOld"
DUMP_TRUNCATED = "DumpTruncated"
DUMP_NOT_LOADED = "DumpNotLoaded"
NO_ROOM = "NoRoomForRestore"
RESTORE_FAILED = "RestoreFailed"
NOT_STARTING = "NotStartingOnCopy"
DATA_WRONG = "RestoredDataWrong"
NOT_FOUND = "NotFound"

_REMEDIATIONS: Mapping[str, str] = {
    PASSWORD_WRONG: "Put back the password with which the repository was created.",
    REPOSITORY_MISSING: "Compare the repository's address with what its store has.",
    BACKUP_MISSING: "Run the backup, and read its log.",
    BACKUP_EMPTY: "Compare the folder that the backup reads with the one that the application writes.",
    BACKUP_DAMAGED: "Find out how much is damaged: `restic check --read-data`",
    DUMP_TRUNCATED: "Make the backup fail when its dump fails, as `set -o pipefail` does.",
    NO_ROOM: "Make room, or name another class as drills.storage_class in the inventory.",
}
_LAST_LINES, _LONGEST_LINE = 8, 300


def finding(about: Ref, reason: str, message: str, output: str = "") -> Finding:
    """Return a finding. output: of a program, whose last lines are the evidence."""
    lines = [line.strip()[:_LONGEST_LINE] for line in output.splitlines() if line.strip()]
    evidence = ("\n".join(lines[-_LAST_LINES:]),) if lines else ()
    return Finding(str(about), reason, message, _REMEDIATIONS.get(reason, ""), evidence)


def failed(about: Ref, reason: str, message: str, output: str = "") -> Found:
    """Return the exception for a finding after which a drill cannot go on."""
    return Found([finding(about, reason, message, output)])
