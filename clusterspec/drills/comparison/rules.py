"""What a comparison of a copy with its original can find."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

BACKUP_LACKS_FILES = Rule(
    "BackupLacksFiles",
    summary="The copy lacks files that the original had when the backup began, or has other content in them.",
    remediation="Compare the paths that the backup reads, and its exclusions, with the missing ones.",
    failing="The backup names its folders one by one, and the application has got another.",
    harmless="A folder was renamed after the backup.",
)
BACKUP_LACKS_ROWS = Rule(
    "BackupLacksRows",
    summary="The copy lacks tables or rows that the original had when the backup began, or has other values in them.",
    remediation="",
    failing="The file of SQLite was copied without its write-ahead log.",
    harmless="Rows with old dates were imported after the backup.",
)
BACKUP_LACKS_ITEMS = Rule(
    "BackupLacksItems",
    summary="The application on the copy does not show what the original showed when the backup began.",
    remediation="",
    failing="The files of a repository are restored, and the database does not know it.",
    harmless="A branch has got another commit since the backup.",
)
BACKUP_INCONSISTENT = Rule(
    "BackupInconsistent",
    summary="The parts of a database or of a Git repository in the copy do not fit together.",
    remediation="",
    failing="The file of SQLite was copied while it was written.",
    harmless="The original is damaged too.",
)
NOT_COMPARED = Rule(
    "NotCompared",
    summary="A part of the original could not be compared, or the copy lacks it and nothing shows that this is a loss.",
    remediation="Run the restore test again after the next backup. "
    "If the data needs no backup, list it as an exception in the scenario.",
    failing="The backup is told to exclude a folder.",
    harmless="The scenario names that folder as an exception.",
    level="warning",
)
