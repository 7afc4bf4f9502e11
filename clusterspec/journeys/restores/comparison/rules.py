"""Rules for differences between restored data and production data."""

from clusterspec.core.findings.rule import Rule

BACKUP_LACKS_FILES = Rule(
    "BackupLacksFiles",
    summary="Files that existed when the backup started are missing or different in the restored data.",
    remediation="Check the backup's paths and exclusions against the missing files.",
    failing="The backup lists individual directories, and the application has added a new one.",
    harmless="A folder was renamed after the backup.",
)
BACKUP_LACKS_ROWS = Rule(
    "BackupLacksRows",
    summary="Tables or rows that existed when the backup started are missing or different in the restored data.",
    remediation="Check that the backup makes a fresh, consistent dump of this database, and excludes no table.",
    failing="A SQLite file was copied without its write-ahead log.",
    harmless="Rows with old dates were imported after the backup.",
)
BACKUP_LACKS_ITEMS = Rule(
    "BackupLacksItems",
    summary="The restored application does not show items that existed when the backup started.",
    remediation="Check that the backup includes both the application's files and its database.",
    failing="A repository's files are restored, but the repository is missing from the database.",
    harmless="A commit was pushed to a branch after the backup.",
)
BACKUP_INCONSISTENT = Rule(
    "BackupInconsistent",
    summary="A restored database or Git repository is inconsistent.",
    remediation="Back up a dump or a volume snapshot instead of files that are being written.",
    failing="A SQLite file was copied during a write.",
    harmless="The production data is damaged too.",
)
NOT_COMPARED = Rule(
    "NotCompared",
    summary="Some data could not be compared, or is missing from the restore without clear evidence of data loss.",
    remediation="Run the restore test again after the next backup. "
    "If the data needs no backup, list it as an exception in the scenario.",
    failing="The backup is configured to exclude a folder.",
    harmless="The scenario names that folder as an exception.",
    level="warning",
)
