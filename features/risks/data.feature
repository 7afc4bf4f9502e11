@conformance
Feature: Volumes are mounted and backed up
  When this fails, everything still runs, but the next disk failure loses data that Git does not have.
  Data that never had a backup fails only if the inventory promises one.
  Not covered: whether a copy can be restored; backups that no object declares; permissions of files; pools of a hypervisor.

  @id:backups-work @readonly @health @smoke
  Scenario: No backup is failing or overdue
    Then every backup is recent, has its source and its destination, and none is gone

  @id:claims-mounted @needs:probe
  Scenario: Every claim is really mounted, and can be written
    Then every container has the volume of its claim, and can write to it unless it asks not to

  @id:pools-left @needs:probe
  Scenario: The pools behind thin volumes have room
    Then no thin pool of LVM and no disk of Longhorn is nearly full
