@decision
Feature: Documents describe the procedures that an outage needs
  When this fails, an operator has to work out a procedure during the outage.
  Not covered: whether a procedure works (storage/restore.feature, platform/restore_drill.feature).

  @id:decision-recovery-documented @rule:recovery-is-documented
  Scenario: Every backup has a recovery procedure
    A procedure is a section on restoring or recovery that names the backup's CronJob or schedule, and has a block of commands.
    Then a document has the commands that restore each backup that the repository schedules

  @id:decision-rwo-deadlock-documented @rule:rwo-deadlock-is-documented
  Scenario: The ReadWriteOnce deadlock is documented
    In a rolling update, the new pod waits for the volume, and the old pod keeps the volume until the new pod is ready.
    Then a document describes the deadlock of a ReadWriteOnce volume, and the Recreate strategy as its fix
