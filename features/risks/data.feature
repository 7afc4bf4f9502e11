@conformance
Feature: Volumes are mounted and backed up
  When this fails, everything still runs, but the next disk failure loses data that Git does not have.
  Data that never had a backup fails only if the inventory requires one.
  Not covered: whether a backup can be restored; backups that no object declares; file permissions; hypervisor storage pools.

  @id:backups-work @readonly @health @smoke
  Scenario: No backup is failing or overdue
    A backup is overdue once it has missed two scheduled runs, or is older than its `max_age` in `cluster.promised_backups`.

    Then every backup is recent, its source and destination exist, and no data has lost its scheduled backup

  @id:claims-mounted @needs:probe
  Scenario: Every PVC in use is mounted, and is writable unless declared read-only
    Then every container has its PVCs mounted, and each mount is writable unless it is declared read-only

  @id:pools-left @needs:probe
  Scenario: Thin-provisioned storage pools have free space
    Then no LVM thin pool and no Longhorn disk is nearly full
